// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/purge_bound.h"
#include "daemon/core/repair/purge_watermark.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;

namespace {

constexpr NodeId kSelf = 1;

/// Node 1 in a cluster of nodes 1, 2 and 3.
struct Bench
{
    PurgeWatermark watermark{kSelf};

    explicit Bench(const std::set<NodeId> &members = {1, 2, 3}) { watermark.setMembers(members); }
    void compare(NodeId peer, quint64 mine, quint64 theirs)
    {
        watermark.compared(peer, watermark.membersHash(), mine, theirs);
    }
    void hear(NodeId peer, quint64 upTo, quint64 purged = 0)
    {
        watermark.heard(peer, {upTo, watermark.membersHash(), purged});
    }
    void save()
    {
        watermark.beginSave();
        watermark.saved();
    }
};

} // namespace

class TestPurgeWatermark : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void comparingWithEveryMemberGivesHoldings();
    void memberChangeResetsHoldings();
    void onlyStoredHoldingsAreReported();
    void watermarkIsSmallestHolding();
    void watermarkOfPeerIsLimitedByOwnHoldings();
    void singleNodeNeedsOnlyItsPromise();
    void oldestComparisonIsRepeatedFirst();
    void onlyOldTombstonesAndExpiredValuesArePurgeable_data();
    void onlyOldTombstonesAndExpiredValuesArePurgeable();
};

void TestPurgeWatermark::comparingWithEveryMemberGivesHoldings()
{
    Bench bench;
    bench.compare(2, 100, 90);
    QCOMPARE(bench.watermark.holdsUpTo(), 0ULL);
    bench.compare(3, 110, 120);
    QCOMPARE(bench.watermark.holdsUpTo(), 90ULL); // The smallest promise of all.
    bench.compare(2, 200, 210);
    QCOMPARE(bench.watermark.holdsUpTo(), 110ULL);
    bench.compare(3, 130, 10); // Never less.
    QCOMPARE(bench.watermark.holdsUpTo(), 110ULL);
}

void TestPurgeWatermark::memberChangeResetsHoldings()
{
    Bench bench;
    bench.compare(2, 100, 100);
    bench.compare(3, 100, 100);
    const quint64 before = bench.watermark.membersHash();
    bench.watermark.setMembers({1, 2, 3}); // No change.
    QCOMPARE(bench.watermark.holdsUpTo(), 100ULL);
    bench.watermark.setMembers({1, 2, 3, 4});
    QVERIFY(bench.watermark.membersHash() != before);
    QCOMPARE(bench.watermark.holdsUpTo(), 0ULL);
    // Anti-entropy sessions that began before the change.
    bench.watermark.compared(4, before, 200, 200);
    bench.watermark.compared(2, before, 200, 200);
    bench.watermark.compared(3, before, 200, 200);
    QCOMPARE(bench.watermark.holdsUpTo(), 0ULL);
    bench.watermark.setMembers({1, 2, 3});
    QCOMPARE(bench.watermark.membersHash(), before);
    QCOMPARE(bench.watermark.holdsUpTo(), 0ULL); // Everything must be compared again.
}

void TestPurgeWatermark::onlyStoredHoldingsAreReported()
{
    Bench bench;
    bench.compare(2, 100, 100);
    bench.watermark.beginSave();
    bench.compare(3, 100, 100);
    bench.watermark.saved();
    QCOMPARE(bench.watermark.storedUpTo(), 0ULL);
    bench.watermark.beginSave();
    bench.compare(2, 200, 200);
    bench.compare(3, 200, 200);
    bench.watermark.saved();
    QCOMPARE(bench.watermark.storedUpTo(), 100ULL);
    bench.watermark.beginSave();
    bench.watermark.reset();
    bench.watermark.saved();
    QCOMPARE(bench.watermark.storedUpTo(), 0ULL);
}

void TestPurgeWatermark::watermarkIsSmallestHolding()
{
    Bench bench;
    bench.compare(2, 100, 100);
    bench.compare(3, 100, 100);
    bench.hear(2, 90);
    bench.hear(3, 80);
    QCOMPARE(bench.watermark.agreed(), 0ULL); // Not stored on this node yet.
    bench.save();
    QCOMPARE(bench.watermark.agreed(), 80ULL);
    bench.watermark.heard(3, {95, bench.watermark.membersHash() + 1, 0});
    QCOMPARE(bench.watermark.agreed(), 0ULL);
    bench.hear(3, 95);
    QCOMPARE(bench.watermark.agreed(), 90ULL);
}

void TestPurgeWatermark::watermarkOfPeerIsLimitedByOwnHoldings()
{
    Bench bench;
    bench.hear(2, 0, 150);
    QCOMPARE(bench.watermark.agreed(), 0ULL);
    bench.compare(2, 100, 100);
    bench.compare(3, 100, 100);
    QCOMPARE(bench.watermark.agreed(), 100ULL);
}

void TestPurgeWatermark::singleNodeNeedsOnlyItsPromise()
{
    Bench alone({kSelf});
    alone.watermark.promised(50);
    alone.save();
    QCOMPARE(alone.watermark.agreed(), 50ULL);
    Bench two({kSelf, 2});
    two.watermark.promised(50);
    two.save();
    QCOMPARE(two.watermark.holdsUpTo(), 0ULL);
}

void TestPurgeWatermark::oldestComparisonIsRepeatedFirst()
{
    Bench bench;
    QCOMPARE(bench.watermark.longestAgo({2, 3}), NodeId{2});
    bench.compare(2, 100, 100);
    QCOMPARE(bench.watermark.longestAgo({2, 3}), NodeId{3});
    bench.compare(3, 200, 200);
    QCOMPARE(bench.watermark.longestAgo({2, 3}), NodeId{2});
}

void TestPurgeWatermark::onlyOldTombstonesAndExpiredValuesArePurgeable_data()
{
    QTest::addColumn<bool>("isTombstone");
    QTest::addColumn<quint64>("clock");
    QTest::addColumn<qint64>("expiresAtMs");
    QTest::addColumn<bool>("isPurged");
    constexpr quint64 at = quint64{1000} << 16; // The watermark.
    QTest::newRow("tombstone") << true << at << qint64{0} << true;
    QTest::newRow("later tombstone") << true << at + 1 << qint64{0} << false;
    QTest::newRow("tombstone of an expired value") << true << at << qint64{1000} << true;
    QTest::newRow("tombstone of a value that expired later") << true << at << qint64{1001} << false;
    QTest::newRow("value") << false << quint64{1} << qint64{0} << false;
    QTest::newRow("expired") << false << at << qint64{1000} << true;
    QTest::newRow("expires just after the watermark")
        << false << quint64{1} << qint64{1001} << false;
    QTest::newRow("expired, but written later") << false << at + 1 << qint64{5} << false;
}

void TestPurgeWatermark::onlyOldTombstonesAndExpiredValuesArePurgeable()
{
    QFETCH(bool, isTombstone);
    QFETCH(quint64, clock);
    QFETCH(qint64, expiresAtMs);
    Record record;
    record.kind = isTombstone ? RecordKind::Tombstone : RecordKind::Value;
    record.version = {clock, 1};
    record.expiresAtMs = expiresAtMs;
    QTEST(isPurgeable(record, {quint64{1000} << 16, 1000}), "isPurged");
}

QTEST_APPLESS_MAIN(TestPurgeWatermark)
#include "tst_purge_watermark.moc"

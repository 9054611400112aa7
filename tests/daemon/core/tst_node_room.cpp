// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/node_bench.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;
using testing::kSelf;
using Bench = testing::NodeBench;
using Status = WriteOutcome::Status;

/// A node refuses new values when it or another member is full.
class TestNodeSpace : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void fullNodeRefusesValuesButAcceptsDeletes();
    void tooLargeValueIsRefused();
    void fullMemberStopsWritesHere();
    void fullMemberThatIsDownDoesNotCount();
    void fullMemoryIsLoggedOnce();
    void recordsLoadedAboveTheLimitStay();
    void viewShowsUsedMemory();
    void fullDiskIsLoggedOnce();
};

void TestNodeSpace::fullNodeRefusesValuesButAcceptsDeletes()
{
    Bench bench;
    bench.config.memoryBytesMax = 1000;
    bench.start();
    QCOMPARE(bench.write("k", RecordKind::Value, QByteArray(902, 'v')).status, Status::Done);
    // 951 of 1000 bytes.
    const WriteOutcome refused = bench.write("l");
    QCOMPARE(refused.status, Status::NoSpace);
    QVERIFY2(refused.detail.contains("this node uses 95 %"), refused.detail.constData());
    QVERIFY2(refused.detail.contains("--max-memory"), refused.detail.constData());
    QVERIFY(!bench.records.find("l"));
    QCOMPARE(bench.write("k", RecordKind::Value, QByteArray(902, 'w')).status, Status::NoSpace);
    // The tombstone of an unknown key needs more memory, so it passes only up to the limit.
    QCOMPARE(bench.write("m", RecordKind::Tombstone, {}).status, Status::Done);
    QCOMPARE(bench.write("n", RecordKind::Tombstone, {}).status, Status::Done);
    QCOMPARE(bench.write("l", RecordKind::Tombstone, {}).status, Status::NoSpace);
    QCOMPARE(bench.write("k", RecordKind::Tombstone, {}).status, Status::Done);
    QCOMPARE(bench.write("l").status, Status::Done);
}

/// The node is not full yet, but the value would exceed its limit.
void TestNodeSpace::tooLargeValueIsRefused()
{
    Bench bench;
    bench.config.memoryBytesMax = 1000;
    bench.start();
    QCOMPARE(bench.write("k", RecordKind::Value, QByteArray(400, 'v')).status, Status::Done);
    const WriteOutcome refused = bench.write("l", RecordKind::Value, QByteArray(600, 'v'));
    QCOMPARE(refused.status, Status::NoSpace);
    QVERIFY2(refused.detail.contains("a value of 600 bytes: "), refused.detail.constData());
    QCOMPARE(bench.write("k", RecordKind::Value, QByteArray(600, 'v')).status, Status::Done);
}

void TestNodeSpace::fullMemberStopsWritesHere()
{
    Bench bench;
    bench.start();
    QCOMPARE(bench.write("k").status, Status::Done);
    Bench::Peer other = bench.join(20);
    other.memoryUsedPermille = 950;
    bench.beat(other);
    QCOMPARE(bench.write("k").status, Status::Done);
    other.memoryUsedPermille = 951;
    bench.beat(other);
    const WriteOutcome refused = bench.write("k");
    QCOMPARE(refused.status, Status::NoSpace);
    QVERIFY2(refused.detail.contains("member 0000000000000014 at 10.0.0.20:6660 uses 95 %"),
             refused.detail.constData());
    QCOMPARE(bench.write("k", RecordKind::Tombstone, {}).status, Status::Done);
    other.memoryUsedPermille = 950;
    bench.beat(other);
    QCOMPARE(bench.write("k").status, Status::Done);
}

void TestNodeSpace::fullMemberThatIsDownDoesNotCount()
{
    Bench bench;
    bench.start();
    Bench::Peer other = bench.join(20);
    other.memoryUsedPermille = 1000;
    bench.beat(other);
    QCOMPARE(bench.write("k").status, Status::NoSpace);
    bench.feed(LinkClosed{other.link});
    QCOMPARE(bench.write("k").status, Status::Done);
}

void TestNodeSpace::fullMemoryIsLoggedOnce()
{
    Bench bench;
    bench.start();
    Bench::Peer other = bench.join(20);
    // Small changes around the limit are not logged.
    for (const quint32 permille : {900U, 955U, 949U, 952U, 931U, 960U}) {
        other.memoryUsedPermille = permille;
        bench.beat(other);
        bench.tick();
    }
    QCOMPARE(bench.logged(Log::Level::Warning, "member 0000000000000014 at 10.0.0.20:6660"), 1);
    QCOMPARE(bench.logged(Log::Level::Info, "no longer full"), 0);
    other.memoryUsedPermille = 930;
    bench.beat(other);
    bench.tick();
    bench.tick();
    QCOMPARE(bench.logged(Log::Level::Warning, "full"), 1);
    QCOMPARE(bench.logged(Log::Level::Info, "no longer full"), 1);
    QCOMPARE(bench.write("k").status, Status::Done);
}

void TestNodeSpace::recordsLoadedAboveTheLimitStay()
{
    Bench bench;
    bench.config.memoryBytesMax = 100;
    bench.records.apply(testing::record("large", {1, 1}, QByteArray(1000, 'v')));
    bench.start();
    QCOMPARE(bench.readiness(), Readiness::Ready);
    bench.tick();
    QCOMPARE(bench.logged(Log::Level::Warning, "this node uses 105"), 1);
    QCOMPARE(bench.write("k").status, Status::NoSpace);
    QVERIFY(bench.records.find("large"));
}

void TestNodeSpace::viewShowsUsedMemory()
{
    Bench bench;
    bench.start();
    Bench::Peer other = bench.join(20);
    bench.beat(other);
    QVERIFY(!bench.row(kSelf).memoryUsedPermille);
    QVERIFY(!bench.row(20).memoryUsedPermille);
    other.memoryUsedPermille = 12;
    bench.beat(other);
    QCOMPARE(bench.row(20).memoryUsedPermille, std::optional<qint64>(12));

    Bench limited;
    limited.config.memoryBytesMax = 1000;
    limited.start();
    QCOMPARE(limited.row(kSelf).memoryUsedPermille, std::optional<qint64>(0));
    const Bench::Peer peer = limited.join(20);
    limited.write("k");
    limited.sent.clear();
    limited.tick(6);
    const auto beats = limited.sentOn<Heartbeat>(peer.link);
    QVERIFY(!beats.empty());
    QCOMPARE(beats.back().space.memoryUsedPermille, 50U);
    QCOMPARE(limited.row(kSelf).memoryUsedPermille, std::optional<qint64>(50));
}

void TestNodeSpace::fullDiskIsLoggedOnce()
{
    Bench bench;
    bench.start();
    bench.isDiskFull = true;
    for (int i = 0; i < 20; ++i) {
        const WriteOutcome refused = bench.write("k");
        QCOMPARE(refused.status, Status::NoSpace);
        QCOMPARE(refused.detail, "the disk is full");
        bench.tick();
    }
    // As long as some writes fail, the disk still counts as full.
    bench.isDiskFull = false;
    QCOMPARE(bench.write("k").status, Status::Done);
    bench.isDiskFull = true;
    bench.tick();
    bench.write("l");
    bench.isDiskFull = false;
    QCOMPARE(bench.logged(Log::Level::Warning, "the disk is full"), 1);
    bench.tick(40);
    QCOMPARE(bench.logged(Log::Level::Info, "space again"), 0); // Too early to be sure.
    bench.tick(30);
    QCOMPARE(bench.logged(Log::Level::Info, "space again"), 1);
    QCOMPARE(bench.logged(Log::Level::Warning, "disk"), 1);
}

QTEST_GUILESS_MAIN(TestNodeSpace)
#include "tst_node_room.moc"

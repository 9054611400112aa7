// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/purge_watermark.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr qint64 kDelayMs = 2000;

bool put(SimCluster &cluster, int node, const QByteArray &key, const WriteConcern &concern)
{
    return succeeds(cluster, cluster.put(node, key, "1", concern));
}

bool remove(SimCluster &cluster, int node, const QByteArray &key, const WriteConcern &concern)
{
    return succeeds(cluster, cluster.remove(node, key, concern));
}

/// Returns whether no running node has a record of \a key, not even a tombstone.
bool isPurged(const SimCluster &cluster, const QByteArray &key)
{
    for (int node = 0; node < cluster.count(); ++node) {
        if (cluster.isRunning(node) && cluster.records(node).find(key))
            return false;
    }
    return true;
}

bool waitForPurge(SimCluster &cluster, const QByteArray &key, qint64 maxMs = 60'000)
{
    return cluster.runUntil(maxMs, [&] { return isPurged(cluster, key); });
}

bool isReadable(const SimCluster &cluster, int node, const QByteArray &key)
{
    const auto held = cluster.records(node).find(key);
    return held && held->kind == RecordKind::Value;
}

std::vector<NodeId> membersThatDelayPurge(const SimCluster &cluster, int node)
{
    std::vector<NodeId> ids;
    for (const MemberView &member : cluster.view(node).members) {
        if (member.holdsPurgeBack)
            ids.push_back(member.id);
    }
    return ids;
}

/// Forms a cluster that purges records two seconds after they were deleted or have expired.
void form(SimCluster &cluster, int nodes = 3)
{
    cluster.setPurgeDelay(kDelayMs);
    QVERIFY(cluster.form(nodes));
}

/// Node 2 has space for about 90 tombstones of longKey().
void formWithSmallMember(SimCluster &cluster)
{
    cluster.setPurgeDelay(kDelayMs);
    for (int node = 0; node < 3; ++node)
        cluster.setMemoryMax(cluster.addNode({0}), node == 2 ? 50'000 : 1'000'000);
    cluster.startAll();
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.isFormed(); }));
}

QByteArray longKey(int number)
{
    return QByteArray(500, 'j') + QByteArray::number(number);
}

} // namespace

/// Tombstones and expired values are purged once all members have them. They never come back.
class TestPurge : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void tombstonesAndExpiredValuesArePurged();
    void singleNodePurges();
    void absentMemberDelaysPurge();
    void forgottenMemberDoesNotDelayPurge();
    void isolatedMemberGetsMissedDelete();
    void memberWithMoreDeletesThanFitNeedsMemory_data();
    void memberWithMoreDeletesThanFitNeedsMemory();
    void newMemberDelaysPurge();
    void nodeJoinsThroughNewMember();
    void lostDeleteIsRepeated();
    void readOfPurgedVersionIsAnswered();
    void purgedKeyCanBeWrittenAgain();
    void valueThatWrongClocksPurgedComesBack();
    void watermarkSurvivesRestart();
};

void TestPurge::tombstonesAndExpiredValuesArePurged()
{
    SimCluster cluster(1);
    form(cluster);
    QVERIFY(put(cluster, 0, "stays", kAll));
    QVERIFY(put(cluster, 0, "deleted", kAll));
    QVERIFY(remove(cluster, 1, "deleted", kAll));
    WriteRequest expiring{"expires", RecordKind::Value, "1"};
    expiring.ttlMs = 3000;
    expiring.concern = kAll;
    QVERIFY(succeeds(cluster, cluster.write(2, expiring)));
    QVERIFY(!isPurged(cluster, "deleted"));
    QVERIFY(waitForPurge(cluster, "deleted"));
    QVERIFY(waitForPurge(cluster, "expires"));
    cluster.run(30'000);
    QVERIFY(cluster.recordsAgree());
    QCOMPARE(cluster.records(0).recordCount(), 1);
    for (int node = 0; node < 3; ++node) {
        QVERIFY(cluster.view(node).purgedUpToMs > 0);
        QVERIFY(membersThatDelayPurge(cluster, node).empty());
    }
}

void TestPurge::singleNodePurges()
{
    SimCluster cluster(2);
    form(cluster, 1);
    QVERIFY(put(cluster, 0, "k", kAll));
    QVERIFY(remove(cluster, 0, "k", kAll));
    QVERIFY(waitForPurge(cluster, "k"));
}

void TestPurge::absentMemberDelaysPurge()
{
    SimCluster cluster(3);
    form(cluster);
    QVERIFY(put(cluster, 0, "k", kAll));
    const NodeId away = cluster.idOf(2);
    cluster.crash(2);
    QVERIFY(waitForState(cluster, 0, away, MemberState::Down, 10'000));
    QVERIFY(remove(cluster, 0, "k", kQuorum));
    cluster.run(600'000);
    QVERIFY(cluster.records(0).find("k"));
    QVERIFY(cluster.records(1).find("k"));
    QCOMPARE(membersThatDelayPurge(cluster, 0), std::vector<NodeId>{away});
    QCOMPARE(membersThatDelayPurge(cluster, 1), std::vector<NodeId>{away});
    cluster.start(2);
    QVERIFY(waitForPurge(cluster, "k", 90'000));
    QVERIFY(membersThatDelayPurge(cluster, 0).empty());
}

void TestPurge::forgottenMemberDoesNotDelayPurge()
{
    SimCluster cluster(4);
    form(cluster);
    QVERIFY(put(cluster, 0, "k", kAll));
    const NodeId away = cluster.idOf(2);
    cluster.crash(2);
    QVERIFY(waitForState(cluster, 0, away, MemberState::Down, 10'000));
    QVERIFY(remove(cluster, 0, "k", kQuorum));
    cluster.run(60'000);
    QVERIFY(!isPurged(cluster, "k"));
    QCOMPARE(forget(cluster, 0, away).status, OperatorStatus::Done);
    QVERIFY(waitForPurge(cluster, "k", 90'000));
    // The forgotten node still has the value, but must not bring it back.
    cluster.start(2);
    cluster.run(30'000);
    QVERIFY(isReadable(cluster, 2, "k"));
    QVERIFY(!cluster.records(0).find("k"));
    QVERIFY(!cluster.records(1).find("k"));
}

void TestPurge::isolatedMemberGetsMissedDelete()
{
    SimCluster cluster(5);
    form(cluster);
    QVERIFY(put(cluster, 0, "k", kAll));
    isolate(cluster, 2);
    cluster.run(10'000);
    QVERIFY(remove(cluster, 0, "k", kQuorum));
    cluster.run(300'000);
    QVERIFY(isReadable(cluster, 2, "k"));
    cluster.healAll();
    QVERIFY(waitForPurge(cluster, "k", 120'000));
    cluster.run(30'000);
    QVERIFY(isPurged(cluster, "k"));
}

void TestPurge::memberWithMoreDeletesThanFitNeedsMemory_data()
{
    QTest::addColumn<bool>("restarts");
    QTest::newRow("cut") << false;
    QTest::newRow("restart") << true;
}

void TestPurge::memberWithMoreDeletesThanFitNeedsMemory()
{
    QFETCH(const bool, restarts);
    SimCluster cluster(12);
    formWithSmallMember(cluster);
    QVERIFY(put(cluster, 0, "deleted", kAll));
    if (restarts)
        cluster.crash(2);
    else
        isolate(cluster, 2);
    QVERIFY(waitForState(cluster, 0, cluster.idOf(2), MemberState::Down, 10'000));
    QVERIFY(remove(cluster, 0, "deleted", kQuorum));
    for (int i = 0; i < 400; ++i) {
        QVERIFY(remove(cluster, 0, longKey(i), kQuorum));
        QVERIFY(i % 10 != 0 || put(cluster, 0, "missed" + QByteArray::number(i), kQuorum));
    }
    cluster.run(10'000);
    cluster.healAll();
    cluster.startAll();
    cluster.run(60'000);
    QCOMPARE_LE(cluster.records(2).memoryBytes(),
                75'000); // The tombstones need three times as much.
    QVERIFY(
        cluster.view(2).ownProblem(ProblemKind::MemoryFull)->text.contains("larger --max-memory"));
    cluster.crash(2);
    cluster.setMemoryMax(2, 0);
    cluster.start(2);
    QVERIFY(cluster.runUntil(
        120'000, [&] { return cluster.isConverged() && cluster.records(2).recordCount() == 40; }));
    QVERIFY(isPurged(cluster, "deleted"));
    cluster.run(2000);
    QVERIFY(put(cluster, 2, "new", kAll));
    QCOMPARE(cluster.violation(), "");
}

void TestPurge::newMemberDelaysPurge()
{
    SimCluster cluster(6);
    form(cluster);
    QVERIFY(put(cluster, 0, "k", kAll));
    QVERIFY(put(cluster, 0, "l", kAll));
    const int fourth = cluster.addNode({0});
    cluster.start(fourth);
    // The new node becomes a member. Then its machine loses power.
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.view(0).members.size() == 4; }));
    cluster.powerOff(fourth);
    QVERIFY(remove(cluster, 0, "k", kQuorum));
    cluster.run(120'000);
    QVERIFY(!isPurged(cluster, "k"));
    cluster.start(fourth);
    QVERIFY(waitForPurge(cluster, "k", 120'000));
    QVERIFY(isReadable(cluster, fourth, "l"));
}

/// A node loses the end of its file, with a delete that all others have already purged.
/// The new member has purged nothing yet, but the older ones have.
void TestPurge::nodeJoinsThroughNewMember()
{
    SimCluster cluster(1);
    form(cluster);
    QVERIFY(succeeds(cluster, cluster.remove(0, "gone", kAll)));
    QVERIFY(cluster.runUntil(300'000, [&] { return cluster.purged() == 3; }));
    const int first = cluster.addNode({0});
    cluster.start(first);
    QVERIFY(becomesReady(cluster, first));

    // The next node is compared with the new member before it meets the others.
    const int second = cluster.addNode({first});
    for (int old = 0; old < first; ++old)
        cluster.setCutBothWays(old, second, true);
    cluster.start(second);
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.diskState(second).caughtUpOnce; }));
    cluster.healAll();
    QVERIFY(converges(cluster));
}

void TestPurge::lostDeleteIsRepeated()
{
    SimCluster cluster(8);
    form(cluster);
    QVERIFY(put(cluster, 0, "k", kAll));
    const size_t writes = cluster.diskWrites(2);
    QVERIFY(remove(cluster, 0, "k", kAll));
    QVERIFY(waitForPurge(cluster, "k"));
    cluster.crash(2);
    cluster.truncateDisk(2, writes);
    cluster.start(2);
    QVERIFY(isReadable(cluster, 2, "k"));
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.allReady(); }));
    QVERIFY(!isReadable(cluster, 2, "k"));
    QVERIFY(waitForPurge(cluster, "k", 120'000));
    cluster.run(60'000);
    QVERIFY(isPurged(cluster, "k"));
    QVERIFY(cluster.recordsAgree());
}

/// The client has seen the delete, and asks for that version or a later one.
void TestPurge::readOfPurgedVersionIsAnswered()
{
    SimCluster cluster(9);
    form(cluster);
    QVERIFY(put(cluster, 0, "k", kAll));
    const Version deleted = outcomeOf(cluster, cluster.remove(0, "k", kAll)).version;
    QVERIFY(waitForPurge(cluster, "k"));
    cluster.run(20'000);

    const ReadOutcome outcome = readOutcomeOf(cluster, cluster.read(1, {"k", kQuorum, deleted}));
    QCOMPARE(outcome.status, ReadStatus::Done);
    QVERIFY(!outcome.record);

    // A version above the watermark cannot have been purged, so it must exist.
    const Version later{deleted.clock + (quint64{3'600'000} << 16), deleted.writer};
    QCOMPARE(readOutcomeOf(cluster, cluster.read(1, {"k", kQuorum, later})).status,
             ReadStatus::TooOld);
}

void TestPurge::purgedKeyCanBeWrittenAgain()
{
    SimCluster cluster(10);
    form(cluster);
    QVERIFY(put(cluster, 0, "k", kAll));
    const WriteOutcome removed = outcomeOf(cluster, cluster.remove(0, "k", kAll));
    QVERIFY(waitForPurge(cluster, "k"));
    const WriteOutcome written = outcomeOf(cluster, cluster.put(1, "k", "2", kAll));

    QCOMPARE(written.status, WriteStatus::Done);
    QVERIFY(removed.version < written.version);
    cluster.run(60'000);
    for (int node = 0; node < 3; ++node)
        QCOMPARE(valueOn(cluster, node, "k"), "2");
}

/// Two of three machines believe for a while that the value has expired. The third one still has
/// it.
void TestPurge::valueThatWrongClocksPurgedComesBack()
{
    SimCluster cluster(14);
    form(cluster);
    WriteRequest expiring{"k", RecordKind::Value, "1"};
    expiring.ttlMs = 119'000;
    expiring.concern = kAll;
    QVERIFY(succeeds(cluster, cluster.write(0, expiring)));
    cluster.run(60'000);
    for (const int node : {0, 1})
        cluster.setWallOffset(node, 59'000);
    QVERIFY(cluster.runUntil(
        60'000, [&] { return !isReadable(cluster, 0, "k") && !isReadable(cluster, 1, "k"); }));
    QVERIFY(isReadable(cluster, 2, "k"));
    for (const int node : {0, 1})
        cluster.setWallOffset(node, 0);
    QVERIFY(cluster.runUntil(60'000, [&] { return cluster.recordsAgree(); }));
    QVERIFY(isReadable(cluster, 0, "k"));
}

void TestPurge::watermarkSurvivesRestart()
{
    SimCluster cluster(11);
    form(cluster);
    QVERIFY(put(cluster, 0, "k", kAll));
    QVERIFY(remove(cluster, 0, "k", kAll));
    QVERIFY(waitForPurge(cluster, "k"));
    const qint64 purgedUpToMs = cluster.view(2).purgedUpToMs;
    cluster.crash(2);
    cluster.start(2);
    QVERIFY(cluster.view(2).purgedUpToMs >= purgedUpToMs);
    QVERIFY(!cluster.records(2).find("k")); // The file may still contain it.
}

QTEST_APPLESS_MAIN(TestPurge)
#include "tst_purge.moc"

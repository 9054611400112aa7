// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Forms a cluster of three whose versions are a day ahead of its wall clocks.
bool formWithVersionsAhead(SimCluster &cluster)
{
    if (!cluster.form(3))
        return false;
    return std::ranges::all_of(std::array{86'400'000, 0}, [&](qint64 offsetMs) {
        for (int node = 0; node < 3; ++node)
            cluster.setWallOffset(node, offsetMs);
        cluster.run(10'000);
        return outcomeAfter(cluster, 1000, cluster.put(0, "k", "0")).status == WriteStatus::Done;
    });
}

} // namespace

/// Failures, cuts and wrong clocks in a small cluster.
class TestClusterSim : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void writesReachAllNodes();
    void quorumWritesThatWaitTogetherShareOnePush();
    void writesThatArriveTogetherShareOnePush();
    void laterWriteWinsOnNodeWithSlowClock();
    void crashedProcessIsDownWithinTwoSeconds();
    void deadHostIsDownWithinSevenSeconds();
    void pausedProcessIsDownAndRejoins();
    void restartedNodeExchangesMissedWrites();
    void keyDeletedWhileNodeWasDownStaysDeleted();
    void healedPartitionKeepsWritesOfBothSides();
    void oneWayCutCausesNoFalseDowns();
    void refutedSuspicionIsNotRepeatedAtOnce();
    void writeReportsNumberOfReplicas();
    void minorityRefusesQuorumWrites();
    void nodeWithWrongClockRefusesWrites();
    void writeIsDatedByClockOfMajority();
    void recordFromFutureCanBeReplaced();
    void clusterWhoseClocksWereAheadGoesOn();
    void correctedSlowClockMovesNoVersionAhead();
    void restartWithoutContactKeepsUpWithVersionsThatAreAhead();
    void restartedMajorityKeepsUpWithVersionsThatAreAhead_data();
    void restartedMajorityKeepsUpWithVersionsThatAreAhead();
    void writeReportsRequestedDurability();
    void shortPausesCauseNoFalseDowns();
};

void TestClusterSim::writesReachAllNodes()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(3));
    for (int node = 0; node < 3; ++node)
        cluster.put(node, "key" + QByteArray::number(node), "\"v\"");
    cluster.run(50);
    for (const auto &result : cluster.allWrites())
        QCOMPARE(result.outcome.status, WriteStatus::Done);
    QVERIFY(cluster.recordsAgree());
    QCOMPARE(cluster.records(1).liveCount(), 3);
}

void TestClusterSim::quorumWritesThatWaitTogetherShareOnePush()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    cluster.resetSent();
    const auto keyOf = [](int i) { return "key" + QByteArray::number(i); };
    for (int i = 0; i < 30; ++i)
        cluster.put(0, keyOf(i), "1", {dynakv::core::WriteConcern::Kind::Quorum});
    cluster.run(200);

    QVERIFY(cluster.sent<dynakv::core::Push>() <= 4); // The first write has its own question.
    for (int i = 0; const auto &result : cluster.allWrites()) {
        QCOMPARE(result.outcome.status, WriteStatus::Done);
        QCOMPARE(result.outcome.version, cluster.records(1).find(keyOf(i++)).value().version);
    }
}

void TestClusterSim::writesThatArriveTogetherShareOnePush()
{
    SimCluster cluster(3);
    cluster.setGatherMs(1);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    cluster.resetSent();
    const auto keyOf = [](int i) { return "key" + QByteArray::number(i % 20); };
    for (int i = 0; i < 30; ++i)
        cluster.put(0, keyOf(i), QByteArray::number(i));
    // These cannot join: the options differ, or the kind does.
    const std::size_t all = cluster.put(0, "all", "1", dynakv::sim::kAll);
    const std::size_t removal = cluster.remove(0, keyOf(10));
    cluster.run(200);

    QCOMPARE(cluster.sent<dynakv::core::Push>(), 3 * 2);
    QCOMPARE(cluster.result(all).outcome.acked, 3);
    QVERIFY(cluster.result(removal).outcome.existed);
    QCOMPARE(cluster.records(1).liveCount(), 20);
    for (int i = 11; i < 30; ++i) { // The last write of each key has won.
        const auto record = cluster.records(1).find(keyOf(i)).value();
        QCOMPARE(record.value, QByteArray::number(i));
        QCOMPARE(cluster.result(std::size_t(i)).outcome.version, record.version);
    }
}

void TestClusterSim::laterWriteWinsOnNodeWithSlowClock()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(3));
    cluster.setWallOffset(1, -30'000);
    const WriteOutcome first = outcomeAfter(cluster, 100, cluster.put(0, "k", "1"));
    const WriteOutcome second = outcomeAfter(cluster, 100, cluster.put(1, "k", "2"));

    QVERIFY(first.version < second.version);
    QVERIFY(second.existed);
    QCOMPARE(valueOn(cluster, 0, "k"), "2");
}

void TestClusterSim::crashedProcessIsDownWithinTwoSeconds()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    cluster.crash(1);
    QVERIFY(cluster.runUntil(2000, [&] { return cluster.membershipsAgree(); }));
    cluster.start(1);
    QVERIFY(cluster.runUntil(6000, [&] { return cluster.isFormed(); }));
}

void TestClusterSim::deadHostIsDownWithinSevenSeconds()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    cluster.powerOff(2);
    isolate(cluster, 2);
    QVERIFY(cluster.runUntil(7000, [&] { return cluster.membershipsAgree(); }));
    cluster.healAll();
    cluster.start(2);
    QVERIFY(cluster.runUntil(9000, [&] { return cluster.isFormed(); }));
}

void TestClusterSim::pausedProcessIsDownAndRejoins()
{
    SimCluster cluster(6);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    cluster.setPaused(1, true);
    QVERIFY(cluster.runUntil(7000, [&] {
        return cluster.aliveSeenBy(0) == std::vector{0, 2} &&
               cluster.aliveSeenBy(2) == std::vector{0, 2};
    }));
    cluster.put(0, "k", "1");
    cluster.run(10'000);
    cluster.setPaused(1, false);
    QVERIFY(cluster.runUntil(8000, [&] { return cluster.membershipsAgree(); }));
    QVERIFY(cluster.runUntil(12'000, [&] { return cluster.recordsAgree(); }));
    QCOMPARE(valueOn(cluster, 1, "k"), "1");
}

void TestClusterSim::restartedNodeExchangesMissedWrites()
{
    SimCluster cluster(7);
    QVERIFY(cluster.form(3));
    // Only node 2 has the key "own" when it crashes.
    isolate(cluster, 2);
    cluster.put(2, "own", "\"kept\"");
    cluster.run(200);
    cluster.crash(2);
    cluster.put(0, "missed", "1");
    cluster.put(1, "missed too", "2");
    cluster.run(20'000);
    cluster.healAll();
    cluster.start(2);
    QVERIFY(converges(cluster, 10'000));
    QCOMPARE(valueOn(cluster, 0, "own"), "\"kept\"");
    QCOMPARE(valueOn(cluster, 2, "missed"), "1");
    QCOMPARE(valueOn(cluster, 2, "missed too"), "2");
}

void TestClusterSim::keyDeletedWhileNodeWasDownStaysDeleted()
{
    SimCluster cluster(8);
    QVERIFY(cluster.form(3));
    cluster.put(0, "k", "1");
    cluster.run(500);
    cluster.crash(2);
    cluster.run(5000);
    QVERIFY(outcomeAfter(cluster, 500, cluster.remove(0, "k")).existed);
    cluster.start(2);
    QVERIFY(converges(cluster, 10'000));
    for (int node = 0; node < 3; ++node)
        QCOMPARE(valueOn(cluster, node, "k"), "(deleted)");
}

void TestClusterSim::healedPartitionKeepsWritesOfBothSides()
{
    SimCluster cluster(9);
    QVERIFY(cluster.form(3));
    cluster.put(0, "deleted", "1");
    cluster.run(500);
    isolate(cluster, 2);
    cluster.run(10'000);
    cluster.put(0, "both", "\"early\"");
    cluster.put(0, "left", "1");
    cluster.run(1000);
    cluster.put(2, "both", "\"late\"");
    cluster.put(2, "right", "2");
    cluster.remove(2, "deleted");
    cluster.run(60'000);
    cluster.healAll();
    QVERIFY(converges(cluster, 10'000));
    QCOMPARE(valueOn(cluster, 0, "both"), "\"late\"");
    QCOMPARE(valueOn(cluster, 0, "right"), "2");
    QCOMPARE(valueOn(cluster, 0, "deleted"), "(deleted)");
    QCOMPARE(valueOn(cluster, 2, "left"), "1");
}

void TestClusterSim::oneWayCutCausesNoFalseDowns()
{
    SimCluster cluster(10);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    cluster.setCut(0, 1, true);
    for (int i = 0; i < 60; ++i) {
        cluster.run(500);
        for (int node = 0; node < 3; ++node)
            QVERIFY(cluster.stateSeenBy(2, node) != MemberState::Down);
    }
}

/// Node 0 suspects node 2 and cannot reach it, but node 1 sees that it is back.
void TestClusterSim::refutedSuspicionIsNotRepeatedAtOnce()
{
    SimCluster cluster(31);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    cluster.crash(2);
    cluster.run(500);
    cluster.setCutBothWays(0, 2, true);
    cluster.start(2);
    const auto lines = cluster.log().size();
    cluster.run(10'000);
    const auto suspicions = std::count_if(
        cluster.log().begin() + static_cast<std::ptrdiff_t>(lines), cluster.log().end(),
        [](const QByteArray &line) { return line.endsWith("is suspect"); });
    QCOMPARE_LT(suspicions, 5);
    QCOMPARE(cluster.stateSeenBy(0, 2), MemberState::Alive);
}

void TestClusterSim::writeReportsNumberOfReplicas()
{
    SimCluster cluster(22);
    QVERIFY(cluster.form(3));
    const auto quorum = cluster.put(0, "q", "1", kQuorum);
    const auto all = cluster.put(1, "a", "1", kAll);
    const auto tooMany = cluster.put(1, "n", "1", {WriteConcern::Kind::Count, 4});
    cluster.run(200);

    QCOMPARE(cluster.result(quorum).outcome.status, WriteStatus::Done);
    QVERIFY(cluster.result(quorum).outcome.acked >= 2);
    QCOMPARE(cluster.result(all).outcome.acked, 3);
    QCOMPARE(cluster.result(tooMany).outcome.status, WriteStatus::NotReady);
}

void TestClusterSim::minorityRefusesQuorumWrites()
{
    SimCluster cluster(23);
    QVERIFY(cluster.form(3));
    isolate(cluster, 2);
    cluster.run(10'000);
    const auto write = cluster.put(2, "k", "1", kQuorum);
    const auto one = cluster.put(2, "k1", "1");
    cluster.run(4000);
    QCOMPARE(cluster.result(write).outcome.status, WriteStatus::NotReady);
    QCOMPARE(cluster.result(write).outcome.required, 2);
    QVERIFY(!cluster.records(2).find("k"));
    QCOMPARE(cluster.result(one).outcome.status, WriteStatus::Done);
}

void TestClusterSim::nodeWithWrongClockRefusesWrites()
{
    SimCluster cluster(25);
    QVERIFY(cluster.form(3));
    cluster.setWallOffset(1, 3'600'000);
    cluster.run(2000);
    const auto wrong = cluster.put(1, "k", "1");
    const auto right = cluster.put(0, "k", "2");
    cluster.run(100);

    QCOMPARE(cluster.result(wrong).outcome.status, WriteStatus::ClockOff);
    QCOMPARE(cluster.result(right).outcome.status, WriteStatus::Done);
}

void TestClusterSim::writeIsDatedByClockOfMajority()
{
    SimCluster cluster(28);
    QVERIFY(cluster.form(3));
    cluster.setWallOffset(2, 45'000);
    cluster.run(10'000);
    QCOMPARE(outcomeAfter(cluster, 1000, cluster.put(2, "k", "1")).status, WriteStatus::Done);
    QVERIFY(std::abs(updatedAtMsOf(*cluster.records(0).find("k")) - cluster.wallMs(0)) < 5000);
}

void TestClusterSim::recordFromFutureCanBeReplaced()
{
    SimCluster cluster(28);
    QVERIFY(cluster.form(3));
    // An isolated node cannot notice that its clock is two hours ahead.
    isolate(cluster, 2);
    cluster.run(10'000);
    cluster.setWallOffset(2, 7'200'000);
    cluster.run(1000);
    const WriteOutcome future = outcomeAfter(cluster, 1000, cluster.put(2, "k", "1"));
    QCOMPARE(future.status, WriteStatus::Done);
    cluster.setWallOffset(2, 0);
    cluster.healAll();
    QVERIFY(converges(cluster, 15'000));
    const auto next = cluster.put(0, "k", "2");
    cluster.run(1000);
    QCOMPARE(valueOn(cluster, 1, "k"), "2");
    QVERIFY(future.version < cluster.result(next).outcome.version);
    // The version is in the future, but the time of the write is not.
    const qint64 updatedAtMs = updatedAtMsOf(*cluster.records(1).find("k"));
    QVERIFY(std::abs(updatedAtMs - cluster.wallMs(1)) < 5000);
}

/// The wall clocks of all machines were a day ahead, and have been corrected.
void TestClusterSim::clusterWhoseClocksWereAheadGoesOn()
{
    SimCluster cluster(29);
    QVERIFY(cluster.form(3));
    for (int node = 0; node < 3; ++node)
        cluster.setWallOffset(node, 86'400'000);
    cluster.run(10'000);
    QCOMPARE(outcomeAfter(cluster, 1000, cluster.put(0, "k", "1")).status, WriteStatus::Done);
    cluster.run(600'000); // By now, the others have purged what is from before tomorrow.
    for (int node = 0; node < 3; ++node)
        cluster.setWallOffset(node, 0);
    cluster.run(10'000);
    const int added = cluster.addNode({0});
    cluster.start(added);
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.isFormed(); }));
    const WriteOutcome next = outcomeAfter(cluster, 1000, cluster.put(added, "k", "2"));
    QCOMPARE(next.status, WriteStatus::Done);
    QCOMPARE(valueOn(cluster, 0, "k"), "2");
    const qint64 updatedAtMs = updatedAtMsOf(*cluster.records(0).find("k"));
    QVERIFY(std::abs(updatedAtMs - cluster.wallMs(0)) < 5000);
    for (const MemberView &member : cluster.view(added).members)
        QVERIFY(member.sinceMs <= cluster.wallMs(added));
}

void TestClusterSim::restartedMajorityKeepsUpWithVersionsThatAreAhead_data()
{
    QTest::addColumn<int>("bootOffsetMs");
    QTest::newRow("right clocks") << 0;
    QTest::newRow("clocks that stood still") << -100'000;
}

void TestClusterSim::restartedMajorityKeepsUpWithVersionsThatAreAhead()
{
    QFETCH(const int, bootOffsetMs);
    SimCluster cluster(32);
    QVERIFY(formWithVersionsAhead(cluster));
    cluster.crash(0);
    cluster.crash(1);
    cluster.run(100'000);
    QCOMPARE(outcomeAfter(cluster, 5000, cluster.put(2, "k", "old")).status, WriteStatus::Done);
    isolate(cluster, 2);
    for (const int node : {0, 1}) {
        cluster.setWallOffset(node, bootOffsetMs);
        cluster.start(node);
    }
    cluster.run(20'000);
    for (const int node : {0, 1})
        cluster.setWallOffset(node, 0);
    cluster.run(5000);
    QCOMPARE(outcomeAfter(cluster, 5000, cluster.put(0, "k", "new")).status, WriteStatus::Done);
    cluster.healAll();
    QVERIFY(converges(cluster, 30'000));
    QCOMPARE(valueOn(cluster, 0, "k"), "new");
}

void TestClusterSim::restartWithoutContactKeepsUpWithVersionsThatAreAhead()
{
    SimCluster cluster(30);
    QVERIFY(formWithVersionsAhead(cluster));
    cluster.crash(2);
    cluster.run(100'000);
    QCOMPARE(outcomeAfter(cluster, 5000, cluster.put(0, "k", "old")).status, WriteStatus::Done);
    isolate(cluster, 2);
    cluster.setWallOffset(2, 86'400'000); // A wrong clock at the start must do no harm.
    cluster.start(2);
    cluster.run(2000);
    cluster.setWallOffset(2, 0);
    cluster.run(20'000);
    for (const char *key : {"k", "j"})
        QCOMPARE(outcomeAfter(cluster, 5000, cluster.put(2, key, "new")).status, WriteStatus::Done);
    QCOMPARE(outcomeAfter(cluster, 5000, cluster.put(0, "j", "newest")).status, WriteStatus::Done);
    cluster.healAll();
    QVERIFY(converges(cluster, 30'000));
    QCOMPARE(valueOn(cluster, 0, "k"), "new");
    QCOMPARE(valueOn(cluster, 0, "j"), "newest");
}

void TestClusterSim::correctedSlowClockMovesNoVersionAhead()
{
    SimCluster cluster(31);
    QVERIFY(cluster.form(3));
    QCOMPARE(outcomeAfter(cluster, 1000, cluster.put(0, "k", "1")).status, WriteStatus::Done);
    for (const qint64 offsetMs : {-86'400'000, 0}) {
        cluster.crash(2);
        cluster.setWallOffset(2, offsetMs);
        cluster.start(2);
        cluster.run(20'000);
    }
    const WriteOutcome outcome = outcomeAfter(cluster, 1000, cluster.put(2, "k", "2"));
    QCOMPARE(outcome.status, WriteStatus::Done);
    QVERIFY(static_cast<qint64>(outcome.version.clock >> 16) < cluster.wallMs(0) + 60'000);
}

void TestClusterSim::writeReportsRequestedDurability()
{
    SimCluster cluster(43);
    QVERIFY(cluster.form(3));
    for (const Durability durability : {Durability::Os, Durability::Sync}) {
        for (const auto kind : {WriteConcern::Kind::Count, WriteConcern::Kind::All}) {
            const WriteOutcome outcome =
                outcomeAfter(cluster, 100, cluster.put(0, "k", "1", {kind}, durability));
            QCOMPARE(outcome.status, WriteStatus::Done);
            QCOMPARE(outcome.durability, durability);
        }
    }
}

void TestClusterSim::shortPausesCauseNoFalseDowns()
{
    SimCluster cluster(26);
    cluster.addNode({});
    for (int node = 1; node < 10; ++node)
        cluster.addNode({0});
    cluster.startAll();
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.isFormed(); }));
    cluster.watchDowns();
    for (int minute = 0; minute < 10; ++minute) {
        const int paused = cluster.randomBelow(10);
        cluster.setPaused(paused, true);
        cluster.run(1500);
        cluster.setPaused(paused, false);
        cluster.run(58'500);
    }
    QCOMPARE(cluster.falseDowns(), 0);
    QVERIFY(cluster.membershipsAgree());
}

QTEST_APPLESS_MAIN(TestClusterSim)
#include "tst_cluster_sim.moc"

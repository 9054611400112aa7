// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Adds nodes that have run alone and are stopped now, as after the installation of a package. The
/// first \a withData of them have a key.
void addSingles(SimCluster &cluster, int count, int withData = 0)
{
    for (int i = 0; i < count; ++i) {
        const int node = cluster.addNode({});
        cluster.start(node);
        cluster.run(200);
        if (i < withData)
            cluster.put(node, keyOf(i), "v");
        cluster.run(200);
        cluster.crash(node);
    }
}

/// Writes the keys of production once more, and lets them end: one is deleted, and one expires.
void writeAndEnd(SimCluster &cluster, int node)
{
    WriteRequest session{"expired", RecordKind::Value, "test"};
    session.ttlMs = 1000;
    cluster.write(node, session);
    cluster.put(node, "deleted", "test");
    cluster.run(100);
    cluster.remove(node, "deleted");
    cluster.run(2000);
}

bool hasProductionKeys(SimCluster &cluster)
{
    const auto hasBoth = [&](int node) {
        return valueOn(cluster, node, "deleted") == "real" &&
               valueOn(cluster, node, "expired") == "real";
    };
    return converges(cluster, 60'000) && hasBoth(0) && hasBoth(1);
}

/// Starts production as node 0, and a test machine as node 1. Both run alone.
void startBoth(SimCluster &cluster)
{
    addSingles(cluster, 2);
    cluster.startAll();
    cluster.run(200);
    cluster.put(0, "deleted", "real");
    cluster.put(0, "expired", "real");
    cluster.run(200);
}

void restartWith(SimCluster &cluster, int node, const std::vector<int> &join)
{
    cluster.crash(node);
    cluster.setJoin(node, join);
    cluster.start(node);
}

} // namespace

/// Nodes that have run alone before they join, see core::SingleNode.
class TestSingleNodes : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void singleNodeMergesItsDataWhenItJoins();
    void singleNodesWithOneListFormOneCluster();
    void singleNodesWaitForTheListedCluster();
    void lastMemberKeepsItsCluster();
    void lastMemberForgetsItsAddress();
    void joiningNodeServesWhenAllOthersAreForgotten();
    void emptiedNodeOfOtherClusterEndsTheProblem();
    void nodeWithMostKeysLeads();
    void emptySingleNodeWaitsLikeANewOne();
    void lastMemberJoinsNoOtherCluster();
    void deletesOfOneSideKeepKeysOfTheOther_data();
    void deletesOfOneSideKeepKeysOfTheOther();
    void deletesAreForgottenBeforeTheMerge();
    void clusterDialsAgainAfterThePurge();
    void joiningNodeTakesNoDeletesAfterItsPurge();
    void busyNodeUnderSharedNameIsJoined();
    void newNodesFoundNothingBesidePurgingNode();
    void oneFastClockCostsNoValues();
    void memberThatLostItsDiskKeepsItsDeletes();
    void nodeServesWhenItsLeaderWasEmptied();
    void leaderTakesNoNodeThatWaitsForAnother();
    void leaderOutsideTheListTakesNodesThatHaveMet();
};

void TestSingleNodes::singleNodeMergesItsDataWhenItJoins()
{
    SimCluster cluster(14);
    cluster.addNode({});
    cluster.addNode({0});
    cluster.addNode({});
    cluster.start(0);
    cluster.start(1);
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.isFormed(); }));
    cluster.put(0, "ours", "1");
    // Node 2 founds its own cluster and stores a value. Then it restarts with a join address.
    cluster.start(2);
    cluster.run(500);
    cluster.put(2, "theirs", "2");
    cluster.run(500);
    cluster.crash(2);
    cluster.setJoin(2, {1});
    cluster.start(2);
    QVERIFY(converges(cluster, 10'000));
    QCOMPARE(cluster.view(2).clusterId, cluster.view(0).clusterId);
    QCOMPARE(valueOn(cluster, 0, "theirs"), "2");
    QCOMPARE(valueOn(cluster, 2, "ours"), "1");
}

void TestSingleNodes::singleNodesWithOneListFormOneCluster()
{
    for (quint64 seed = 0; seed < 100; ++seed) {
        SimCluster cluster(seed);
        const auto withData = static_cast<int>(seed / 4 % 6);
        addSingles(cluster, 5, withData);
        const quint64 firstCluster = cluster.diskState(0).clusterId;
        for (const int node : {0, 1, 2, 3, 4})
            cluster.setJoin(node, {0, 1, 2, 3, 4});
        for (const int one : {0, 2}) {
            for (const int other : {1, 3, 4})
                cluster.setCutBothWays(one, other, seed % 4 < 2);
        }
        for (const int node : {0, 1, 2, 3, 4}) {
            cluster.start(node);
            cluster.run(cluster.randomBelow(seed % 3 == 0 ? 3000 : 3));
        }
        cluster.run(3000);
        cluster.healAll();
        QVERIFY(converges(cluster, 60'000));
        QVERIFY(withData != 1 || cluster.view(0).clusterId == firstCluster);
        for (int key = 0; key < withData; ++key)
            QVERIFY(readOutcomeOf(cluster, cluster.read(4, {keyOf(key)})).record);
    }
}

void TestSingleNodes::singleNodesWaitForTheListedCluster()
{
    SimCluster cluster(22);
    QVERIFY(cluster.form(2));
    addSingles(cluster, 2, 1);
    for (const int node : {2, 3}) {
        cluster.setJoin(node, {0, 1, 2, 3});
        cluster.setCutBothWays(0, node, true);
        cluster.setCutBothWays(1, node, true);
        cluster.start(node);
    }
    cluster.run(20'000);
    QVERIFY(isApart(cluster, 2));
    QVERIFY(!isReady(cluster, 3));
    cluster.healAll();
    QVERIFY(converges(cluster, 60'000));
    QVERIFY(!isApart(cluster, 2) && !isApart(cluster, 3));
}

/// The list names a machine that is lost for ever.
void TestSingleNodes::lastMemberKeepsItsCluster()
{
    for (quint64 seed = 0; seed < 10; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(cluster.form(2));
        const quint64 clusterId = cluster.view(1).clusterId;
        QCOMPARE(operatorOutcomeOf(cluster, 0, {OperatorRequest::Kind::Leave}, 30'000).status,
                 OperatorStatus::Done);
        cluster.crash(0);
        cluster.put(1, "k", "v");
        cluster.run(2000);
        QVERIFY(!isApart(cluster, 1));
        cluster.crash(1);
        cluster.start(1);
        addSingles(cluster, 1, static_cast<int>(seed % 2));
        cluster.setJoin(2, {0, 1, 2});
        cluster.start(2);
        QVERIFY(cluster.runUntil(20'000, [&] { return cluster.view(2).clusterId == clusterId; }));
    }
}

/// No link would tell the node of a new address.
void TestSingleNodes::lastMemberForgetsItsAddress()
{
    SimCluster cluster(36);
    cluster.addNode({}, true);
    cluster.addNode({0});
    cluster.startAll();
    QVERIFY(converges(cluster));
    const auto ownAddress = [&cluster] {
        const ClusterView view = cluster.view(0);
        return std::ranges::find(view.members, cluster.idOf(0), &MemberView::id)->address;
    };
    QCOMPARE(ownAddress(), "10.0.0.1:6660");
    QCOMPARE(operatorOutcomeOf(cluster, 1, {OperatorRequest::Kind::Leave}, 30'000).status,
             OperatorStatus::Done);
    cluster.crash(1);
    cluster.run(2000);
    QCOMPARE(ownAddress(), "127.0.0.1:6660");
    cluster.start(cluster.addNode({0}));
    QVERIFY(becomesReady(cluster, 2));
    QCOMPARE(ownAddress(), "10.0.0.1:6660");
}

void TestSingleNodes::joiningNodeServesWhenAllOthersAreForgotten()
{
    for (const int joiners : {1, 2}) {
        SimCluster cluster(23);
        QVERIFY(cluster.form(1));
        cluster.put(0, "k", "v");
        addSingles(cluster, joiners, joiners);
        cluster.setDelay([](int from, int, const Message &message) {
            const bool isLost = from == 0 && std::holds_alternative<RootsReply>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
        for (int node = 1; node <= joiners; ++node) {
            cluster.setJoin(node, {0});
            cluster.start(node);
        }
        cluster.run(2000);
        cluster.crash(0);
        cluster.run(70'000);
        QCOMPARE(cluster.readiness(1), Readiness::Joining);
        QCOMPARE(operatorOutcomeOf(cluster, 1, {OperatorRequest::Kind::Forget}, 5000).status,
                 OperatorStatus::Conflict);
        const OperatorRequest forget{.kind = OperatorRequest::Kind::Forget, .isForced = true};
        QCOMPARE(operatorOutcomeOf(cluster, 1, forget, 5000).status, OperatorStatus::Done);
        QVERIFY(cluster.runUntil(60'000, [&] { return cluster.allReady(); }));
        for (int key = 0; key < joiners; ++key)
            QCOMPARE(valueOn(cluster, 1, keyOf(key)), "v");
    }
}

void TestSingleNodes::emptiedNodeOfOtherClusterEndsTheProblem()
{
    SimCluster cluster(24);
    QVERIFY(cluster.form(2));
    addSingles(cluster, 1, 1);
    cluster.start(2);
    cluster.crash(1);
    cluster.setJoin(1, {0, 2});
    cluster.start(1);
    cluster.run(5000);
    QVERIFY(isApart(cluster, 1));
    cluster.crash(2);
    cluster.setJoin(2, {0});
    cluster.start(2);
    QVERIFY(converges(cluster));
    QVERIFY(cluster.runUntil(2000, [&] { return !isApart(cluster, 1); }));
}

/// The other machines were only tried out. The last one starts late.
void TestSingleNodes::nodeWithMostKeysLeads()
{
    for (quint64 seed = 0; seed < 10; ++seed) {
        SimCluster cluster(seed);
        addSingles(cluster, 3, 3);
        cluster.start(0);
        cluster.run(200);
        cluster.put(0, "lock", "held");
        cluster.run(200);
        cluster.crash(0);
        const quint64 clusterId = cluster.diskState(0).clusterId;
        for (const int node : {0, 1, 2})
            cluster.setJoin(node, {0, 1, 2});
        cluster.start(0);
        cluster.start(1);
        QVERIFY(!cluster.runUntil(60'000, [&] { return isReady(cluster, 1); }));
        QVERIFY(isReady(cluster, 0));
        cluster.crash(0);
        QVERIFY(!cluster.runUntil(60'000, [&] { return isReady(cluster, 1); }));
        cluster.start(0);
        cluster.start(2);
        QVERIFY(cluster.runUntil(30'000, [&] { return isReady(cluster, 2); }));
        QCOMPARE(valueOn(cluster, 2, "lock"), "held");
        QVERIFY(converges(cluster));
        QCOMPARE(cluster.view(0).clusterId, clusterId);
    }
}

void TestSingleNodes::emptySingleNodeWaitsLikeANewOne()
{
    SimCluster cluster(25);
    addSingles(cluster, 2);
    cluster.setJoin(1, {0});
    cluster.start(1);
    QVERIFY(!cluster.runUntil(60'000, [&] { return isReady(cluster, 1); }));
}

/// Somebody tries out a node at an old join address.
void TestSingleNodes::lastMemberJoinsNoOtherCluster()
{
    SimCluster cluster(26);
    QVERIFY(cluster.form(2));
    QVERIFY(succeeds(cluster, cluster.put(1, "k", "v")));
    const quint64 clusterId = cluster.view(1).clusterId;
    QCOMPARE(operatorOutcomeOf(cluster, 0, {OperatorRequest::Kind::Leave}, 30'000).status,
             OperatorStatus::Done);
    cluster.crashAll();
    addSingles(cluster, 1, 1);
    cluster.setJoin(1, {2});
    cluster.start(2);
    cluster.start(1);
    cluster.run(60'000);
    QCOMPARE(cluster.view(1).clusterId, clusterId);
    QVERIFY(isReady(cluster, 1) && isApart(cluster, 1));
}

void TestSingleNodes::deletesOfOneSideKeepKeysOfTheOther_data()
{
    QTest::addColumn<int>("testKeys");
    QTest::addColumn<bool>("productionHasList");
    QTest::addColumn<bool>("testHasList");
    for (const int keys : {0, 1, 5}) {
        QTest::addRow("%d keys left, the test machine joins", keys) << keys << false << true;
        QTest::addRow("%d keys left, production joins", keys) << keys << true << false;
        QTest::addRow("%d keys left, both have the list", keys) << keys << true << true;
    }
}

/// With the list, a third machine is new. It can be the first one that joins the leader.
void TestSingleNodes::deletesOfOneSideKeepKeysOfTheOther()
{
    QFETCH(const int, testKeys);
    QFETCH(const bool, productionHasList);
    QFETCH(const bool, testHasList);
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        startBoth(cluster);
        const quint64 clusterId = cluster.view(0).clusterId;
        for (int i = 0; i < testKeys; ++i)
            cluster.put(1, keyOf(i), "test");
        writeAndEnd(cluster, 1);
        std::vector list{0, 1};
        if (productionHasList && testHasList) {
            list.push_back(cluster.addNode({0, 1, 2}));
            cluster.crashAll();
            for (const int node : list)
                cluster.setJoin(node, list);
            cluster.startAll();
        } else {
            restartWith(cluster, testHasList ? 1 : 0, list);
        }
        // In half of the runs, one machine crashes in the middle.
        cluster.run(cluster.randomBelow(seed % 4 == 0 ? 20 : 500));
        if (seed % 2 == 0)
            cluster.crash(testHasList ? 1 : 0);
        cluster.startAll();
        QVERIFY(hasProductionKeys(cluster));
        QVERIFY(testKeys > 0 || cluster.view(0).clusterId == clusterId);
        cluster.crashAll();
        cluster.startAll();
        QVERIFY(hasProductionKeys(cluster));
    }
}

/// The test machine has a full disk when they meet, and is restarted then. A read at either node
/// would bring a tombstone to the other one.
void TestSingleNodes::deletesAreForgottenBeforeTheMerge()
{
    for (int run = 0; run < 4; ++run) {
        SimCluster cluster(27);
        startBoth(cluster);
        if (run % 2 == 0)
            cluster.put(1, "k", "test");
        writeAndEnd(cluster, 1);
        cluster.setDiskFull(1, true);
        restartWith(cluster, 0, {1});
        cluster.run(5000);
        QVERIFY(run % 2 != 0 || !isReady(cluster, 0)); // It has found the cluster to join.
        for (const int node : {0, 1})
            cluster.read(node, {"deleted"});
        cluster.run(run < 2 ? 1000 : 30'000);
        cluster.setDiskFull(1, false);
        if (run < 2) {
            cluster.crash(1);
            cluster.start(1);
        }
        QVERIFY(hasProductionKeys(cluster));
    }
}

/// A member that serves dials its join addresses no more, unless it has a reason.
void TestSingleNodes::clusterDialsAgainAfterThePurge()
{
    SimCluster cluster(32);
    QVERIFY(cluster.form(2));
    addSingles(cluster, 1);
    cluster.start(2);
    cluster.run(200);
    writeAndEnd(cluster, 2);
    cluster.setDiskFull(2, true);
    restartWith(cluster, 1, {0, 2});
    cluster.run(20'000);
    QVERIFY(isApart(cluster, 1));
    cluster.setDiskFull(2, false);
    QVERIFY(converges(cluster, 60'000));
}

/// A client deletes one key of production after the other at the test machine, until the merge.
void TestSingleNodes::joiningNodeTakesNoDeletesAfterItsPurge()
{
    constexpr int kKeys = 50;
    for (quint64 seed = 0; seed < 12; ++seed) {
        SimCluster cluster(seed);
        startBoth(cluster);
        for (int key = 0; key < kKeys; ++key)
            cluster.put(0, keyOf(key), "real");
        QVERIFY(succeeds(cluster, cluster.put(1, "test", "test")));
        cluster.setCutBothWays(0, 1, true);
        restartWith(cluster, 1, {0});
        QVERIFY(becomesReady(cluster, 1));
        cluster.setSyncMs(1, std::array{1, 30, 400}[seed % 3]);
        cluster.healAll();
        for (int ms = 0; cluster.view(1).clusterId != cluster.view(0).clusterId; ++ms) {
            QVERIFY(ms < 30'000);
            WriteRequest removal{keyOf(ms % kKeys), RecordKind::Tombstone};
            if (seed % 2 == 0) { // A write with a condition can wait for the disk first.
                cluster.put(1, removal.key, "real");
                removal.condition.ifMatch = VersionSet{true};
            }
            cluster.write(1, removal);
            cluster.run(1);
        }
        QVERIFY(hasProductionKeys(cluster));
        for (int key = 0; key < kKeys; ++key)
            QCOMPARE(valueOn(cluster, 0, keyOf(key)), "real");
    }
}

/// Production starts late, has a slow disk, and deletes all the time. Its first purge is enough for
/// a node that dials the same address of the name again.
void TestSingleNodes::busyNodeUnderSharedNameIsJoined()
{
    for (quint64 seed = 0; seed < 10; ++seed) {
        SimCluster cluster(seed);
        addSingles(cluster, 4, 4);
        cluster.setHostsOfName(4);
        for (const int node : {1, 2, 3}) {
            cluster.setJoinByName(node, 0);
            cluster.start(node);
        }
        cluster.run(60'000);
        cluster.start(0);
        cluster.setSyncMs(0, 2000);
        for (int second = 0; second < 20; ++second) {
            cluster.remove(0, "k");
            cluster.run(1000);
        }
        QVERIFY(cluster.view(1).clusterId == cluster.view(0).clusterId);
    }
}

/// The first new node starts late, meets the others, and then reaches a node that cannot purge.
void TestSingleNodes::newNodesFoundNothingBesidePurgingNode()
{
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        for (int i = 0; i < 3; ++i)
            cluster.setJoinByName(cluster.addNode({}), 3);
        addSingles(cluster, 1, 1);
        cluster.setHostsOfName(4);
        cluster.setCutBothWays(1, 3, true);
        cluster.setCutBothWays(2, 3, true);
        for (const int node : {1, 2, 3})
            cluster.start(node);
        cluster.run(5000);
        cluster.setDiskFull(3, true);
        cluster.start(0);
        cluster.run(60'000);
        QVERIFY(cluster.view(0).detail.contains("write to its disk first"));
        QVERIFY(cluster.view(1).clusterId == 0 && cluster.view(2).clusterId == 0);
        cluster.setDiskFull(3, false);
        QVERIFY(becomesReady(cluster, 0));
        QCOMPARE(cluster.view(0).clusterId, cluster.view(3).clusterId);
    }
}

void TestSingleNodes::oneFastClockCostsNoValues()
{
    for (const int fast : {0, 1}) {
        SimCluster cluster(28);
        startBoth(cluster);
        WriteRequest session{"session", RecordKind::Value, "v"};
        session.ttlMs = 600'000;
        QVERIFY(succeeds(cluster, cluster.write(1, session)));
        cluster.setWallOffset(fast, 7'200'000);
        restartWith(cluster, 1, {0});
        cluster.run(2000);
        cluster.setWallOffset(fast, 0);
        QVERIFY(hasProductionKeys(cluster));
        QCOMPARE(valueOn(cluster, 0, "session"), "v");
    }
}

void TestSingleNodes::memberThatLostItsDiskKeepsItsDeletes()
{
    SimCluster cluster(29);
    QVERIFY(cluster.form(3));
    QVERIFY(succeeds(cluster, cluster.put(1, "k", "v", kAll)));
    cluster.crash(0);
    cluster.wipe(0);
    cluster.setCutBothWays(0, 1, true);
    cluster.setCutBothWays(0, 2, true);
    cluster.start(0);
    cluster.run(200);
    QVERIFY(succeeds(cluster, cluster.remove(0, "k")));
    cluster.healAll();
    QVERIFY(cluster.runUntil(120'000, [&] { return cluster.records(1).liveCount() == 0; }));
}

/// The third machine of the list does not run.
void TestSingleNodes::nodeServesWhenItsLeaderWasEmptied()
{
    SimCluster cluster(30);
    startBoth(cluster);
    for (int i = 0; i < 5; ++i)
        cluster.put(1, keyOf(i), "test");
    cluster.run(200);
    cluster.addNode({});
    restartWith(cluster, 1, {0, 1, 2});
    restartWith(cluster, 0, {0, 1, 2});
    QVERIFY(!cluster.runUntil(30'000, [&] { return isReady(cluster, 0); }));
    QVERIFY(cluster.view(0).detail.contains("the node at 10.0.0.2:6660"));
    cluster.crash(1);
    cluster.wipe(1);
    cluster.start(1);
    QVERIFY(cluster.runUntil(30'000, [&] { return isReady(cluster, 0); }));
}

/// Each machine names the one before it. The first one answers late.
void TestSingleNodes::leaderTakesNoNodeThatWaitsForAnother()
{
    SimCluster cluster(31);
    addSingles(cluster, 2, 2);
    const int fresh = cluster.addNode({0});
    cluster.setJoin(1, {fresh});
    cluster.start(fresh);
    cluster.start(1);
    QVERIFY(!cluster.runUntil(30'000, [&] { return isReady(cluster, fresh); }));
    QVERIFY(isApart(cluster, 1));
    cluster.start(0);
    QVERIFY(converges(cluster, 60'000));
}

/// No list names node 0, which has the most keys.
void TestSingleNodes::leaderOutsideTheListTakesNodesThatHaveMet()
{
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        addSingles(cluster, 3, 3);
        cluster.start(0);
        cluster.run(200);
        QVERIFY(succeeds(cluster, cluster.put(0, "more", "v")));
        cluster.crash(0);
        cluster.setJoin(0, {1});
        cluster.setJoin(1, {2});
        cluster.setJoin(2, {1});
        cluster.startAll();
        QVERIFY(converges(cluster, 60'000));
    }
}

QTEST_APPLESS_MAIN(TestSingleNodes)
#include "tst_single_nodes.moc"

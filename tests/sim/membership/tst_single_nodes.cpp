// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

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

void restartWith(SimCluster &cluster, int node, const std::vector<int> &join)
{
    cluster.crash(node);
    cluster.setJoin(node, join);
    cluster.start(node);
}

/// Returns whether all nodes form the cluster \a clusterId.
bool formCluster(SimCluster &cluster, quint64 clusterId)
{
    return converges(cluster, 60'000) && cluster.view(0).clusterId == clusterId;
}

} // namespace

/// Nodes that have run alone before they get join addresses, see core::Founding. The daemon imports
/// the files that are set aside here, see tst_becoming_a_cluster.
class TestSingleNodes : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void singleNodeJoinsWithAnEmptyFile();
    void nodeWithMostKeysKeepsItsCluster();
    void machinesRestartOneByOneWithOneList_data();
    void machinesRestartOneByOneWithOneList();
    void machinesMayListOnlyTheOthers();
    void machinesMayShareOneName();
    void unusedNodeInTheListHoldsNobodyUp();
    void singleNodesWaitForTheListedCluster();
    void nodeOutsideTheListWaitsForItsCluster();
    void imageOfSingleNodeJoinsAsNewNode();
    void machinesFromOneImageFormOneCluster();
    void nodeKeepsTheClusterThatAMemberNames();
    void lastMemberKeepsItsCluster();
    void lastMemberForgetsItsAddress();
    void joiningNodeServesWhenAllOthersAreForgotten();
    void lastMemberJoinsNoOtherCluster();
};

void TestSingleNodes::singleNodeJoinsWithAnEmptyFile()
{
    SimCluster cluster(14);
    QVERIFY(cluster.form(2));
    addSingles(cluster, 1, 1);
    const NodeId old = cluster.idOf(2);
    isolate(cluster, 2);
    cluster.setJoin(2, {1});
    cluster.start(2);
    QVERIFY(!becomesReady(cluster, 2, 60'000));
    QVERIFY(cluster.view(2).detail.contains("restart it without JOIN"));
    restartWith(cluster, 2, {});
    QVERIFY(becomesReady(cluster, 2));
    QCOMPARE(valueOn(cluster, 2, keyOf(0)), "v");
    cluster.healAll();
    restartWith(cluster, 2, {1});
    QVERIFY(formCluster(cluster, cluster.view(0).clusterId));
    QVERIFY(cluster.idOf(2) != old);
    QCOMPARE(valueOn(cluster, 0, keyOf(0)), "(none)");
}

/// All machines get one list and are restarted in any order, with cuts and crashes in between.
void TestSingleNodes::nodeWithMostKeysKeepsItsCluster()
{
    const int seeds = environmentOr("DYNAKV_SIM_SEEDS", 150);
    for (int seed = 0; seed < seeds; ++seed) {
        SimCluster cluster(static_cast<quint64>(seed));
        const int count = 2 + seed % 4;
        addSingles(cluster, count, 1 + cluster.randomBelow(count));
        cluster.startAll();
        cluster.run(200);
        QVERIFY(succeeds(cluster, cluster.put(0, "lock", "held")));
        const quint64 clusterId = cluster.view(0).clusterId;
        std::vector<int> list(static_cast<size_t>(count));
        std::iota(list.begin(), list.end(), 0);
        // A node without JOIN lets others join at once. So only the one with most keys may go on.
        for (int node = seed % 3 == 0 ? 1 : 0; node < count; ++node) {
            if (node == 0 || cluster.records(node).liveCount() > 0)
                restartWith(cluster, node, list);
        }
        for (int step = 0; step < 20; ++step) {
            const int node = cluster.randomBelow(count);
            if (step % 4 == 0)
                cluster.healAll();
            if (cluster.randomBelow(2) == 0)
                restartWith(cluster, node, list);
            else if (const int other = cluster.randomBelow(count); other != node)
                cluster.setCutBothWays(node, other, true);
            cluster.run(cluster.randomBelow(seed % 2 == 0 ? 3000 : 30));
        }
        cluster.healAll();
        for (const int node : list)
            restartWith(cluster, node, list);
        const auto isOne = [&](int node) {
            return isReady(cluster, node) && cluster.view(node).clusterId == clusterId;
        };
        const bool isFormed =
            cluster.runUntil(120'000, [&] { return std::ranges::all_of(list, isOne); });
        if (!isFormed)
            printEnd(cluster.log());
        QVERIFY2(isFormed, QByteArray::number(seed).constData());
        QCOMPARE(readOutcomeOf(cluster, cluster.read(count - 1, {"lock"})).record.value().value,
                 "held");
    }
}

void TestSingleNodes::machinesRestartOneByOneWithOneList_data()
{
    QTest::addColumn<int>("withData");
    for (const int withData : {0, 1, 3})
        QTest::addRow("%d have keys", withData) << withData;
}

void TestSingleNodes::machinesRestartOneByOneWithOneList()
{
    QFETCH(const int, withData);
    std::vector order{0, 1, 2};
    do {
        SimCluster cluster(static_cast<quint64>(order[0] * 3 + order[1]));
        addSingles(cluster, 3, withData);
        cluster.startAll();
        const quint64 clusterId = cluster.view(0).clusterId;
        for (const int node : order) {
            restartWith(cluster, node, {0, 1, 2});
            cluster.run(5000);
        }
        QVERIFY(converges(cluster, 5000));
        QVERIFY(withData != 1 || cluster.view(0).clusterId == clusterId);
    } while (std::ranges::next_permutation(order).found);
}

/// No machine lists itself.
void TestSingleNodes::machinesMayListOnlyTheOthers()
{
    for (quint64 seed = 0; seed < 10; ++seed) {
        SimCluster cluster(seed);
        addSingles(cluster, 3, 1);
        const quint64 clusterId = cluster.diskState(0).clusterId;
        for (const int node : {0, 1, 2})
            cluster.setJoin(node, {(node + 1) % 3, (node + 2) % 3});
        cluster.startAll();
        QVERIFY(formCluster(cluster, clusterId));
    }
}

void TestSingleNodes::machinesMayShareOneName()
{
    for (quint64 seed = 0; seed < 10; ++seed) {
        SimCluster cluster(seed);
        addSingles(cluster, 3, 1);
        const quint64 clusterId = cluster.diskState(0).clusterId;
        cluster.setHostsOfName(3);
        for (const int node : {0, 1, 2})
            cluster.setJoinByName(node, 3);
        cluster.startAll();
        QVERIFY(formCluster(cluster, clusterId));
    }
}

/// The second new machine still runs the node of its package.
void TestSingleNodes::unusedNodeInTheListHoldsNobodyUp()
{
    SimCluster cluster(21);
    QVERIFY(cluster.form(2));
    addSingles(cluster, 2);
    cluster.start(3);
    cluster.setJoin(2, {0, 1, 2, 3});
    cluster.start(2);
    QVERIFY(becomesReady(cluster, 2, 5000));
    QCOMPARE(cluster.view(2).clusterId, cluster.view(0).clusterId);
    QVERIFY(cluster.runUntil(10'000, [&] { return isApart(cluster, 2); }));
    restartWith(cluster, 3, {0, 1, 2, 3});
    QVERIFY(converges(cluster));
    QVERIFY(cluster.runUntil(5000, [&] { return !isApart(cluster, 2); }));
}

void TestSingleNodes::singleNodesWaitForTheListedCluster()
{
    SimCluster cluster(22);
    QVERIFY(cluster.form(2));
    addSingles(cluster, 3, 1);
    for (const int node : {2, 3, 4}) {
        cluster.setJoin(node, node == 4 ? std::vector<int>() : std::vector{0, 1, 2, 3, 4});
        cluster.setCutBothWays(0, node, true);
        cluster.setCutBothWays(1, node, true);
        cluster.start(node);
    }
    QVERIFY(!cluster.runUntil(60'000, [&] { return isReady(cluster, 2) || isReady(cluster, 3); }));
    cluster.healAll();
    restartWith(cluster, 4, {0});
    QVERIFY(formCluster(cluster, cluster.view(0).clusterId));
}

/// Each machine names the one before it. The first one answers late.
void TestSingleNodes::nodeOutsideTheListWaitsForItsCluster()
{
    SimCluster cluster(31);
    addSingles(cluster, 2, 2);
    const int fresh = cluster.addNode({0});
    cluster.setJoin(1, {fresh});
    cluster.start(fresh);
    cluster.start(1);
    QVERIFY(!cluster.runUntil(30'000, [&] { return isReady(cluster, 1); }));
    cluster.start(0);
    QVERIFY(formCluster(cluster, cluster.diskState(0).clusterId));
}

void TestSingleNodes::imageOfSingleNodeJoinsAsNewNode()
{
    SimCluster cluster(9);
    addSingles(cluster, 1, 1);
    cluster.copyDisk(0, cluster.addNode({0}));
    cluster.startAll();
    QVERIFY(converges(cluster));
    QVERIFY(cluster.idOf(1) != cluster.idOf(0));
}

/// All three have the id and the cluster of the image.
void TestSingleNodes::machinesFromOneImageFormOneCluster()
{
    for (quint64 seed = 0; seed < 40; ++seed) {
        SimCluster cluster(seed);
        addSingles(cluster, 1, 1);
        for (int i = 0; i < 2; ++i)
            cluster.copyDisk(0, cluster.addNode({}));
        for (const int node : {0, 1, 2}) {
            cluster.setJoin(node, {0, 1, 2});
            cluster.start(node);
            cluster.run(cluster.randomBelow(2000));
        }
        QVERIFY2(converges(cluster), QByteArray::number(seed).constData());
        QCOMPARE(cluster.view(0).members.size(), 3U);
    }
}

/// The disk loses the first member, but that member knows the cluster.
void TestSingleNodes::nodeKeepsTheClusterThatAMemberNames()
{
    SimCluster cluster(10);
    addSingles(cluster, 1, 1);
    const NodeId id = cluster.idOf(0);
    const std::size_t writes = cluster.diskWrites(0);
    cluster.addNode({0});
    cluster.startAll();
    QVERIFY(converges(cluster));
    cluster.crash(0);
    cluster.truncateDisk(0, writes);
    cluster.setJoin(0, {1});
    cluster.start(0);
    QVERIFY(converges(cluster));
    QCOMPARE(cluster.idOf(0), id);
}

/// The list names a machine that is lost permanently.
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
        cluster.setDelay([](int from, int, const Message &message) {
            const bool isLost = from == 0 && std::holds_alternative<RootsReply>(message);
            return isLost ? std::nullopt : std::optional(0);
        });
        for (int node = 1; node <= joiners; ++node) {
            cluster.start(cluster.addNode({0}));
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
    }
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

QTEST_APPLESS_MAIN(TestSingleNodes)
#include "tst_single_nodes.moc"

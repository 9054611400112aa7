// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <numeric>
#include <set>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Adds \a count empty machines. Each has the addresses of all of them as its join addresses.
void addNodes(SimCluster &cluster, int count)
{
    std::vector<int> all(static_cast<size_t>(count));
    std::iota(all.begin(), all.end(), 0);
    for (int node = 0; node < count; ++node)
        cluster.addNode(all);
}

/// Returns the ids of all clusters that are stored on any disk.
std::set<quint64> clustersOf(const SimCluster &cluster)
{
    std::set<quint64> clusters;
    for (int node = 0; node < cluster.count(); ++node)
        clusters.insert(cluster.diskState(node).clusterId);
    clusters.erase(0);
    return clusters;
}

bool isOneCluster(const SimCluster &cluster)
{
    return cluster.isFormed() && clustersOf(cluster).size() == 1;
}

} // namespace

/// Empty nodes with the same join addresses found one cluster.
class TestCommonList : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void nodesFoundOneCluster_data();
    void nodesFoundOneCluster();
    void founderWaitsForLateNode();
    void nodeWithClusterIsJoined();
    void nodesWithDifferentListsDoNotFound();
    void wipedNodesDoNotFoundAnotherCluster();
    void nodesWithOneNameFoundClusterOfGivenSize();
    void nodeThatFindsOnlyItselfWaits();
    void faultsNeverLeadToTwoClusters();
    void surplusNodesFoundNoSecondCluster();
};

void TestCommonList::nodesFoundOneCluster_data()
{
    QTest::addColumn<int>("nodes");
    for (const int nodes : {1, 2, 3, 5, 9})
        QTest::addRow("%d", nodes) << nodes;
}

void TestCommonList::nodesFoundOneCluster()
{
    QFETCH(int, nodes);
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        cluster.setCopies(3);
        addNodes(cluster, nodes);
        for (int node = 0; node < nodes; ++node) {
            cluster.start(node);
            cluster.run(cluster.randomBelow(3000));
        }
        QVERIFY(cluster.runUntil(10'000, [&] { return isOneCluster(cluster); }));
        QCOMPARE(cluster.view(0).members.size(), static_cast<size_t>(nodes));
    }
}

void TestCommonList::founderWaitsForLateNode()
{
    SimCluster cluster(1);
    addNodes(cluster, 3);
    cluster.start(0);
    cluster.start(2);
    cluster.run(600'000);
    QVERIFY(clustersOf(cluster).empty());
    const QByteArray waiting =
        "waiting for 10.0.0.2:6660 (port 16660: connection refused) to found a new cluster";
    QCOMPARE(cluster.view(0).detail, waiting);
    QVERIFY(isLogged(cluster, waiting));
    cluster.start(1);
    QVERIFY(cluster.runUntil(15'000, [&] { return isOneCluster(cluster); }));
}

void TestCommonList::nodeWithClusterIsJoined()
{
    SimCluster cluster(2);
    addNodes(cluster, 3);
    cluster.setJoin(1, {});
    cluster.start(1);
    cluster.run(1000);
    cluster.put(1, "k", "old");
    cluster.run(1000);
    cluster.crash(1);
    cluster.setJoin(1, {0, 1, 2});
    cluster.startAll();
    QVERIFY(cluster.runUntil(15'000, [&] { return isOneCluster(cluster); }));
    QCOMPARE(valueOn(cluster, 0, "k"), "old");
}

void TestCommonList::nodesWithDifferentListsDoNotFound()
{
    SimCluster cluster(3);
    addNodes(cluster, 3);
    cluster.setJoin(1, {0, 1});
    cluster.startAll();
    cluster.run(60'000);
    QVERIFY(clustersOf(cluster).empty());
    QVERIFY2(cluster.view(0).detail.startsWith("10.0.0.2:6660 would found a new cluster with other "
                                               "nodes than this one"),
             cluster.view(0).detail.constData());
    cluster.crash(1);
    cluster.setJoin(1, {0, 1, 2});
    cluster.start(1);
    QVERIFY(cluster.runUntil(30'000, [&] { return isOneCluster(cluster); }));
}

/// Two of three nodes lose their disks while the third does not run.
void TestCommonList::wipedNodesDoNotFoundAnotherCluster()
{
    SimCluster cluster(4);
    addNodes(cluster, 3);
    cluster.startAll();
    QVERIFY(cluster.runUntil(10'000, [&] { return isOneCluster(cluster); }));
    const quint64 clusterId = cluster.view(0).clusterId;
    cluster.put(0, "k", "1", kAll);
    cluster.run(1000);
    cluster.crashAll();
    cluster.wipe(0);
    cluster.wipe(1);
    cluster.start(0);
    cluster.start(1);
    cluster.run(120'000);
    QCOMPARE(cluster.view(0).clusterId, 0U);
    QCOMPARE(cluster.view(1).clusterId, 0U);
    cluster.start(2);
    const auto joins = [&](int node) { return cluster.view(node).clusterId == clusterId; };
    QVERIFY(cluster.runUntil(30'000, [&] { return joins(0) && joins(1); }));
}

/// The join address is one name for all nodes. At first it leads only to node 0.
void TestCommonList::nodesWithOneNameFoundClusterOfGivenSize()
{
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        for (int node = 0; node < 4; ++node) {
            cluster.addNode({});
            cluster.setJoinByName(node, 4);
        }
        cluster.startAll();
        cluster.run(20'000);
        QVERIFY(clustersOf(cluster).empty());
        QCOMPARE(cluster.view(1).detail,
                 "waiting to form a cluster of 4 nodes (--cluster-size): found 2");
        cluster.setHostsOfName(4);
        QVERIFY(cluster.runUntil(30'000, [&] { return isOneCluster(cluster); }));
    }
}

/// The name may also belong to nodes that have not started yet.
void TestCommonList::nodeThatFindsOnlyItselfWaits()
{
    SimCluster cluster(5);
    cluster.addNode({});
    cluster.setJoinByName(0, 0);
    cluster.start(0);
    cluster.run(60'000);
    QVERIFY(clustersOf(cluster).empty());
    QVERIFY(cluster.view(0).detail.contains("remove it to found a new cluster"));
    cluster.crash(0);
    cluster.setJoinByName(0, 1);
    cluster.start(0);
    QVERIFY(cluster.runUntil(5000, [&] { return isOneCluster(cluster); }));
}

/// Nodes start late, crash, are cut off or lose their disks. There are never two clusters. In the
/// end there is one, unless a founder lost its disk.
void TestCommonList::faultsNeverLeadToTwoClusters()
{
    int founded = 0;
    for (quint64 seed = 0; seed < 300; ++seed) {
        SimCluster cluster(seed);
        const int nodes = 2 + cluster.randomBelow(4);
        addNodes(cluster, nodes);
        bool isAnyWiped = false;
        for (int step = 0; step < 60; ++step) {
            const int node = cluster.randomBelow(nodes);
            const int other = cluster.randomBelow(nodes);
            switch (cluster.randomBelow(8)) {
            case 0:
            case 1:
            case 2:
                if (!cluster.isRunning(node))
                    cluster.start(node);
                break;
            case 3:
                if (cluster.isRunning(node))
                    cluster.crash(node);
                break;
            case 4:
                if (seed % 3 == 0 && !cluster.isRunning(node) &&
                    cluster.diskState(node).clusterId == 0) {
                    isAnyWiped = true;
                    cluster.wipe(node);
                }
                break;
            case 5:
                if (node != other)
                    cluster.setCut(node, other, true);
                break;
            case 6:
                cluster.healAll();
                break;
            default:
                break;
            }
            cluster.run(cluster.randomBelow(700));
            QVERIFY2(clustersOf(cluster).size() <= 1, QByteArray::number(seed).constData());
        }
        cluster.healAll();
        cluster.startAll();
        const bool isOne = cluster.runUntil(60'000, [&] { return isOneCluster(cluster); });
        founded += isOne ? 1 : 0;
        QVERIFY(clustersOf(cluster).size() <= 1);
        // A node never agrees to other founders. If one of them lost its disk, and so its id, an
        // operator has to help.
        QVERIFY2(isOne || isAnyWiped, QByteArray::number(seed).constData());
    }
    QVERIFY(founded > 200);
}

/// The name leads to five nodes, but three found the cluster. Any two groups of three founders have
/// a node in common, which agrees only once.
void TestCommonList::surplusNodesFoundNoSecondCluster()
{
    constexpr int kSize = 3;
    constexpr int kNodes = 2 * kSize - 1;
    int founded = 0;
    for (quint64 seed = 0; seed < 300; ++seed) {
        SimCluster cluster(seed);
        for (int node = 0; node < kNodes; ++node) {
            cluster.addNode({});
            cluster.setJoinByName(node, kSize);
        }
        cluster.setHostsOfName(kNodes);
        // In each round another group of three nodes runs for a random time.
        for (int round = 0; round < 6; ++round) {
            const int one = cluster.randomBelow(kNodes);
            const int other = (one + 1 + cluster.randomBelow(kNodes - 1)) % kNodes;
            for (int node = 0; node < kNodes; ++node) {
                if (cluster.isRunning(node))
                    cluster.crash(node);
                if (node != one && node != other)
                    cluster.start(node);
            }
            cluster.run(cluster.randomBelow(5000));
            QVERIFY2(clustersOf(cluster).size() <= 1, QByteArray::number(seed).constData());
        }
        founded += clustersOf(cluster).empty() ? 0 : 1;
    }
    qInfo("%d of 300 founded a cluster", founded);
    QVERIFY(founded > 30);
}

QTEST_APPLESS_MAIN(TestCommonList)
#include "tst_common_list.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <array>
#include <numeric>
#include <set>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Where each name in the list leads.
using Names = std::vector<std::vector<QByteArray>>;

QByteArray secondHostOf(int node)
{
    return "10.8.0." + QByteArray::number(node + 1);
}

/// Adds \a count empty machines with two addresses each. All have the same list of \a names.
void addNodes(SimCluster &cluster, int count, const Names &names)
{
    std::vector<int> list(names.size());
    std::iota(list.begin(), list.end(), 0);
    for (int node = 0; node < count; ++node) {
        cluster.addNode({}, true);
        cluster.addAddress(node, secondHostOf(node));
    }
    for (int node = 0; node < count; ++node)
        cluster.setJoinNames(node, list);
    for (size_t name = 0; name < names.size(); ++name)
        cluster.setAddressesOfName(static_cast<int>(name), names[name]);
}

/// Cuts the network into two random parts.
void splitNetwork(SimCluster &cluster)
{
    cluster.healAll();
    std::vector<int> parts[2];
    for (int node = 0; node < cluster.count(); ++node)
        parts[cluster.randomBelow(2)].push_back(node);
    for (const int one : parts[0]) {
        for (const int other : parts[1])
            cluster.setCutBothWays(one, other, true);
    }
}

/// Returns how many clusters are stored on all disks.
size_t clusterCount(const SimCluster &cluster)
{
    std::set<quint64> clusters;
    for (int node = 0; node < cluster.count(); ++node)
        clusters.insert(cluster.diskState(node).clusterId);
    clusters.erase(0);
    return clusters.size();
}

/// Forms a cluster of \a size machines that join through the name of the first one. With
/// \a hasFullLists, they name all machines. Then the last one loses its disk.
bool loseLastMember(SimCluster &cluster, int size, bool hasFullLists)
{
    std::vector<int> list(static_cast<size_t>(hasFullLists ? size : 1));
    std::iota(list.begin(), list.end(), 0);
    for (int node = 0; node < size; ++node)
        cluster.addNode({}, true);
    for (int node = hasFullLists ? 0 : 1; node < size; ++node)
        cluster.setJoinNames(node, list);
    cluster.startAll();
    const bool isFormed = cluster.runUntil(20'000, [&] { return cluster.isFormed(); });
    cluster.crash(size - 1);
    cluster.wipe(size - 1);
    return isFormed;
}

/// Forms a cluster of five that all list the first two. These two are then lost and forgotten.
bool loseBothSeeds(SimCluster &cluster, bool hasNames)
{
    for (int node = 0; node < 5; ++node)
        cluster.addNode({}, true);
    for (int node = 0; node < 5; ++node) {
        if (hasNames)
            cluster.setJoinNames(node, {0, 1});
        else
            cluster.setJoin(node, {0, 1});
    }
    cluster.startAll();
    const bool isFormed = cluster.runUntil(60'000, [&] { return cluster.isFormed(); });
    for (const int node : {0, 1}) {
        cluster.crash(node);
        cluster.wipe(node);
    }
    cluster.run(20'000);
    forget(cluster, 2, kAllDown);
    cluster.run(60'000);
    return isFormed;
}

/// Starts the two seeds, which reach only each other.
void startSeedsCutOff(SimCluster &cluster)
{
    for (const int node : {0, 1}) {
        for (const int other : {2, 3, 4})
            cluster.setCutBothWays(node, other, true);
        cluster.start(node);
    }
}

} // namespace

/// Empty nodes found a cluster with a list of names, of which some have several IP addresses.
class TestNames : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void nodesFoundOneCluster_data();
    void nodesFoundOneCluster();
    void nodesAskForSizeIfNamesMayBeShared_data();
    void nodesAskForSizeIfNamesMayBeShared();
    void listedNodesIgnoreDeadAddresses();
    void newClusterMayReuseAddressOfLostMember();
    void wipedMemberRejoinsWithNewList();
    void secondClusterOfSeedsIsReported();
    void formerSeedMayServeAlone();
    void oneListNeverLeadsToTwoClusters();
};

void TestNames::nodesFoundOneCluster_data()
{
    QTest::addColumn<Names>("names");
    QTest::newRow("two networks") << Names{
        {"10.0.0.1", "10.8.0.1"}, {"10.0.0.2", "10.8.0.2"}, {"10.0.0.3", "10.8.0.3"}};
    QTest::newRow("one dead address")
        << Names{{"10.0.0.1"}, {"10.0.0.2"}, {"10.9.9.9", "10.0.0.3"}};
    QTest::newRow("two networks, one dead address")
        << Names{{"10.0.0.1", "10.8.0.1"}, {"10.0.0.2", "10.8.0.2"}, {"10.0.0.3", "10.9.9.9"}};
}

void TestNames::nodesFoundOneCluster()
{
    QFETCH(const Names, names);
    for (quint64 seed = 0; seed < 10; ++seed) {
        SimCluster cluster(seed);
        addNodes(cluster, 3, names);
        for (int node = 0; node < 3; ++node) {
            cluster.start(node);
            cluster.run(cluster.randomBelow(5000));
        }
        const bool isOne = cluster.runUntil(20'000, [&] { return cluster.isFormed(); });
        QVERIFY2(isOne, cluster.view(0).detail.constData());
        QCOMPARE(clusterCount(cluster), 1U);
    }
}

void TestNames::nodesAskForSizeIfNamesMayBeShared_data()
{
    QTest::addColumn<int>("nodes");
    QTest::addColumn<Names>("names");
    QTest::newRow("one name for all") << 3 << Names{{"10.0.0.1", "10.0.0.2", "10.0.0.3"}};
    QTest::newRow("the first node, and one name for all")
        << 3 << Names{{"10.0.0.1"}, {"10.0.0.1", "10.0.0.2", "10.0.0.3"}};
    QTest::newRow("two names for two nodes each")
        << 4 << Names{{"10.0.0.1", "10.0.0.2"}, {"10.0.0.3", "10.0.0.4"}};
    QTest::newRow("a dead address at each name")
        << 2 << Names{{"10.0.0.1", "10.9.9.1"}, {"10.0.0.2", "10.9.9.2"}};
}

void TestNames::nodesAskForSizeIfNamesMayBeShared()
{
    QFETCH(const int, nodes);
    QFETCH(const Names, names);
    for (quint64 seed = 0; seed < 10; ++seed) {
        SimCluster cluster(seed);
        addNodes(cluster, nodes, names);
        cluster.startAll();
        cluster.run(60'000);
        QCOMPARE(clusterCount(cluster), 0U);
        for (int node = 0; node < nodes; ++node) {
            const QByteArray detail = cluster.view(node).detail;
            QVERIFY2(detail.contains("--cluster-size N"), detail.constData());
        }
    }
}

/// The daemon leaves the own host name out, and says so to the node.
void TestNames::listedNodesIgnoreDeadAddresses()
{
    SimCluster cluster(1);
    const Names names{{"10.0.0.1", "10.9.9.1"}, {"10.0.0.2", "10.9.9.2"}};
    addNodes(cluster, 2, names);
    cluster.setJoinNames(0, {1});
    cluster.setJoinNames(1, {0});
    for (int node = 0; node < 2; ++node) {
        cluster.setAddressesOfName(node, names[static_cast<size_t>(node)]);
        cluster.setListed(node);
    }
    cluster.startAll();
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.isFormed(); }));
}

void TestNames::newClusterMayReuseAddressOfLostMember()
{
    for (quint64 seed = 0; seed < 24; ++seed) {
        SimCluster cluster(seed);
        const int size = (seed & 1) != 0 ? 2 : 3; // One of two has no majority.
        QVERIFY(loseLastMember(cluster, size, (seed & 2) != 0));
        const std::vector list{size - 1, cluster.addNode({}, true)};
        cluster.resetSent();
        for (const int node : list) {
            if ((seed & 4) != 0)
                cluster.setJoinNames(node, list);
            else
                cluster.setJoin(node, list);
            cluster.start(node);
            cluster.run(30'000);
        }
        QCOMPARE(clusterCount(cluster), 2U);
        QCOMPARE(cluster.view(list[0]).clusterId, cluster.view(list[1]).clusterId);
        // Each old member dials its lost one, less than four times a second.
        QCOMPARE_LT(cluster.sent<Hello>(), 400 + (size - 1) * 60 * 4 * 2);
    }
}

void TestNames::wipedMemberRejoinsWithNewList()
{
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(loseLastMember(cluster, 3, seed % 2 == 0));
        cluster.run(cluster.randomBelow(1000));
        cluster.setJoinNames(2, {1});
        cluster.start(2);
        // A new node replaces a member that has been down for a minute.
        QVERIFY(cluster.runUntil(70'000, [&] { return cluster.allReady(); }));
        QCOMPARE(clusterCount(cluster), 1U);
    }
}

void TestNames::secondClusterOfSeedsIsReported()
{
    for (quint64 seed = 0; seed < 4; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(loseBothSeeds(cluster, seed % 2 == 0));
        startSeedsCutOff(cluster);
        cluster.run(5000);
        cluster.healAll();
        const auto apartCount = [&] {
            return std::ranges::count_if(std::array{0, 1, 2, 3, 4},
                                         [&](int node) { return isApart(cluster, node); });
        };
        QVERIFY(cluster.runUntil(15'000, [&] { return apartCount() == 3; }));
        QVERIFY(!cluster.runUntil(120'000, [&] { return apartCount() < 3; }));
        for (const int node : {0, 1}) {
            cluster.crash(node);
            cluster.wipe(node);
            cluster.setJoin(node, {2});
        }
        for (const int node : {0, 1})
            cluster.start(node);
        QVERIFY(cluster.runUntil(15'000, [&] { return cluster.allReady() && apartCount() == 0; }));
        QCOMPARE(clusterCount(cluster), 1U);
    }
}

void TestNames::formerSeedMayServeAlone()
{
    SimCluster cluster(1);
    QVERIFY(loseBothSeeds(cluster, true));
    cluster.setJoin(0, {});
    cluster.start(0);
    cluster.run(60'000);
    QCOMPARE(clusterCount(cluster), 2U);
    QVERIFY(isReady(cluster, 0) && isApart(cluster, 2));
}

/// Each name leads to one or two machines and maybe to a dead address. Nodes start late or
/// crash, and the network is cut.
void TestNames::oneListNeverLeadsToTwoClusters()
{
    const int seeds = 4 * environmentOr("DYNAKV_SIM_SEEDS", 50);
    int founded = 0;
    for (int seed = 0; seed < seeds; ++seed) {
        SimCluster cluster(static_cast<quint64>(seed));
        Names names(static_cast<size_t>(1 + cluster.randomBelow(3)));
        int nodes = 0;
        for (std::vector<QByteArray> &hosts : names) {
            for (int machines = 1 + cluster.randomBelow(2); machines > 0; --machines) {
                ++nodes;
                hosts.push_back("10.0.0." + QByteArray::number(nodes));
                if (cluster.randomBelow(3) == 0)
                    hosts.push_back(secondHostOf(nodes - 1));
            }
            if (cluster.randomBelow(3) == 0)
                hosts.push_back("10.9.9.9");
        }
        addNodes(cluster, nodes, names);
        for (int step = 0; step < 30; ++step) {
            const int node = cluster.randomBelow(nodes);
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
                splitNetwork(cluster);
                break;
            case 5:
                cluster.healAll();
                break;
            default:
                break;
            }
            cluster.run(cluster.randomBelow(10'000));
            QVERIFY2(clusterCount(cluster) <= 1, QByteArray::number(seed).constData());
        }
        founded += static_cast<int>(clusterCount(cluster));
    }
    qInfo("%d of %d lists founded a cluster", founded, seeds);
    QVERIFY(founded > seeds / 10);
}

QTEST_APPLESS_MAIN(TestNames)
#include "tst_names.moc"

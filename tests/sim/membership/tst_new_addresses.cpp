// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <algorithm>
#include <numeric>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

std::vector<int> firstNodes(int count)
{
    std::vector<int> nodes(static_cast<size_t>(count));
    std::iota(nodes.begin(), nodes.end(), 0);
    return nodes;
}

std::vector<QByteArray> newHosts(int count)
{
    std::vector<QByteArray> hosts;
    for (int i = 1; i <= count; ++i)
        hosts.push_back("10.9.9." + QByteArray::number(i));
    return hosts;
}

/// Starts \a count nodes that listen on all addresses and join each other by name.
bool formByName(SimCluster &cluster, int count)
{
    for (int node = 0; node < count; ++node)
        cluster.addNode({}, true);
    for (int node = 0; node < count; ++node)
        cluster.setJoinNames(node, firstNodes(count));
    cluster.startAll();
    return cluster.runUntil(15'000, [&] { return cluster.isFormed(); });
}

/// Returns whether the running nodes are one cluster, and each of them knows the present address of
/// every machine.
bool isFoundAgain(const SimCluster &cluster)
{
    for (int node = 0; node < cluster.count(); ++node) {
        for (int other = 0; other < cluster.count(); ++other) {
            const MemberView member = memberSeenBy(cluster, node, cluster.idOf(other));
            if (member.address != cluster.hostOf(other) + ":6660")
                return false;
        }
        if (!cluster.isLinkedWithAll(node))
            return false;
    }
    return cluster.isConverged();
}

} // namespace

/// Machines get new addresses while their nodes run.
class TestNewAddresses : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void allMachinesMove();
    void twoOfThreeMachinesMove();
    void machinesSwapAddresses();
    void memberAtOwnAddressIsDialledOften();
    void machinesMoveSoonAfterSwap();
    void machinesMoveInQuickSuccession();
    void movedFounderWithoutJoinIsFoundByName();
    void addressOfMovedMachineIsReused();
    void restartedNodesWithOneNameFindEachOther();
    void restartedNodeWithoutLinkKeepsItsAddress();
};

/// No name helps, so the last node needs the new addresses of the others from its own disk.
void TestNewAddresses::machinesMoveInQuickSuccession()
{
    SimCluster cluster(1);
    for (int node = 0; node < 3; ++node)
        cluster.addNode(firstNodes(3), true);
    cluster.startAll();
    QVERIFY(converges(cluster));
    cluster.run(3000);
    for (const int node : {1, 0, 2}) {
        cluster.crash(node);
        cluster.moveTo({node}, {newHosts(3).at(static_cast<size_t>(node))});
        cluster.start(node);
        cluster.run(200);
    }
    QVERIFY(cluster.runUntil(30'000, [&] { return isFoundAgain(cluster); }));
}

/// Each node goes on alone, with the default number of replicas, and all their writes survive.
void TestNewAddresses::allMachinesMove()
{
    SimCluster cluster(1);
    QVERIFY(formByName(cluster, 3));
    cluster.moveTo({0, 1, 2}, newHosts(3));
    cluster.run(10'000);
    for (int node = 0; node < 3; ++node) {
        const size_t write = cluster.put(node, keyOf(node), "alone");
        const size_t toQuorum = cluster.put(node, "quorum", "alone", kQuorum);
        QCOMPARE(outcomeOf(cluster, write).status, WriteStatus::Done);
        QVERIFY(outcomeOf(cluster, toQuorum).status != WriteStatus::Done);
        QCOMPARE(cluster.aliveSeenBy(node), std::vector<int>{node});
    }
    cluster.updateNames();
    QVERIFY(cluster.runUntil(15'000, [&] { return isFoundAgain(cluster); }));
    for (int node = 0; node < 3; ++node)
        QCOMPARE(valueOn(cluster, 0, keyOf(node)), "alone");
}

/// The nodes were started with the IP address of the first one.
void TestNewAddresses::twoOfThreeMachinesMove()
{
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        cluster.addNode({}, true);
        cluster.addNode({0}, true);
        cluster.addNode({0}, true);
        cluster.startAll();
        QVERIFY(cluster.runUntil(15'000, [&] { return isFoundAgain(cluster); }));
        cluster.moveTo({1, 2}, newHosts(2));
        QVERIFY(cluster.runUntil(30'000, [&] { return isFoundAgain(cluster); }));
    }
}

/// As when the network of containers is reconnected. The names follow a little later.
void TestNewAddresses::machinesSwapAddresses()
{
    for (quint64 seed = 0; seed < 100; ++seed) {
        SimCluster cluster(seed);
        const int count = 3 + cluster.randomBelow(4);
        QVERIFY(formByName(cluster, count));
        std::vector<QByteArray> hosts;
        for (int node = 0; node < count; ++node)
            hosts.push_back(cluster.hostOf(node));
        for (int i = count - 1; i > 0; --i)
            std::swap(hosts[static_cast<size_t>(i)],
                      hosts[static_cast<size_t>(cluster.randomBelow(i + 1))]);
        cluster.moveTo(firstNodes(count), hosts);
        cluster.run(cluster.randomBelow(20'000));
        cluster.updateNames();
        QVERIFY2(cluster.runUntil(60'000, [&] { return isFoundAgain(cluster); }),
                 QByteArray::number(seed).constData());
    }
}

/// After a swap, the name that a member advertises leads to the dialling node for a while.
void TestNewAddresses::memberAtOwnAddressIsDialledOften()
{
    SimCluster cluster(1);
    cluster.addNode({}, true);
    cluster.addNode({0}, true);
    cluster.startAll();
    QVERIFY(converges(cluster));
    cluster.crash(1);
    cluster.moveTo({0, 1}, {cluster.hostOf(1), cluster.hostOf(0)});
    cluster.resetSent();
    cluster.run(60'000);
    QCOMPARE_GE(cluster.sent<Hello>(), 20); // Two for each dial.
}

/// After the swap, the name has led to a linked node. The next dial of it must not wait for 30 s.
void TestNewAddresses::machinesMoveSoonAfterSwap()
{
    constexpr int kCount = 6;
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        cluster.addNode({}, true);
        for (int node = 1; node < kCount; ++node)
            cluster.setJoinNames(cluster.addNode({}, true), {0});
        cluster.startAll();
        QVERIFY(cluster.runUntil(60'000, [&] { return isFoundAgain(cluster); }));
        std::vector<QByteArray> hosts;
        for (int node = 0; node < kCount; ++node)
            hosts.push_back(cluster.hostOf((node + 1) % kCount));
        cluster.moveTo(firstNodes(kCount), hosts);
        cluster.updateNames();
        cluster.run(3000 + cluster.randomBelow(9000));
        cluster.moveTo(firstNodes(kCount), newHosts(kCount));
        cluster.updateNames();
        QVERIFY2(cluster.runUntil(20'000, [&] { return isFoundAgain(cluster); }),
                 QByteArray::number(seed).constData());
    }
}

void TestNewAddresses::movedFounderWithoutJoinIsFoundByName()
{
    SimCluster cluster(4);
    for (int node = 0; node < 3; ++node)
        cluster.addNode({}, true);
    cluster.setJoinNames(1, {0});
    cluster.setJoinNames(2, {0});
    cluster.startAll();
    QVERIFY(cluster.runUntil(15'000, [&] { return isFoundAgain(cluster); }));
    cluster.moveTo({0, 1, 2}, newHosts(3));
    cluster.updateNames();
    QVERIFY(cluster.runUntil(30'000, [&] { return isFoundAgain(cluster); }));
}

/// Node 2 gets the old address of the founder, to which the founder's name leads for a while.
void TestNewAddresses::addressOfMovedMachineIsReused()
{
    for (quint64 seed = 0; seed < 20; ++seed) {
        SimCluster cluster(seed);
        for (int node = 0; node < 3; ++node)
            cluster.addNode({}, true);
        cluster.setJoinNames(1, {0});
        cluster.setJoinNames(2, {1});
        cluster.startAll();
        QVERIFY(cluster.runUntil(15'000, [&] { return isFoundAgain(cluster); }));
        const QByteArray reused = cluster.hostOf(0);
        cluster.moveTo({0, 1, 2}, {"10.9.9.1", "10.9.9.2", reused});
        cluster.run(20'000);
        cluster.updateNames();
        QVERIFY2(cluster.runUntil(60'000, [&] { return isFoundAgain(cluster); }),
                 QByteArray::number(seed).constData());
    }
}

void TestNewAddresses::restartedNodesWithOneNameFindEachOther()
{
    for (quint64 seed = 0; seed < 100; ++seed) {
        SimCluster cluster(seed);
        const int count = 3 + cluster.randomBelow(4);
        for (int node = 0; node < count; ++node) {
            cluster.addNode({}, true);
            cluster.setJoinByName(node, count);
        }
        cluster.setHostsOfName(count);
        cluster.startAll();
        QVERIFY(cluster.runUntil(60'000, [&] { return isFoundAgain(cluster); }));
        cluster.crashAll();
        cluster.moveTo(firstNodes(count), newHosts(count));
        cluster.startAll();
        QVERIFY2(cluster.runUntil(60'000, [&] { return isFoundAgain(cluster); }),
                 QByteArray::number(seed).constData());
    }
}

void TestNewAddresses::restartedNodeWithoutLinkKeepsItsAddress()
{
    SimCluster cluster(1);
    QVERIFY(formByName(cluster, 3));
    cluster.run(10'000);
    cluster.crashAll();
    cluster.start(1);
    QCOMPARE(memberSeenBy(cluster, 1, cluster.idOf(1)).address, cluster.hostOf(1) + ":6660");
}

QTEST_APPLESS_MAIN(TestNewAddresses)
#include "tst_new_addresses.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/dialer.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Crashes \a node and replaces its disk by an empty one.
void loseDisk(SimCluster &cluster, int node)
{
    cluster.crash(node);
    cluster.wipe(node);
}

/// Forms a cluster of machines that join each other by name.
bool formByName(SimCluster &cluster)
{
    for (int node = 0; node < 3; ++node)
        cluster.addNode({}, true);
    for (int node = 0; node < 3; ++node)
        cluster.setJoinNames(node, {0, 1, 2});
    cluster.startAll();
    return cluster.runUntil(15'000, [&] { return cluster.isFormed(); });
}

/// Returns the number of members that \a node knows, without those that have left.
int membersOf(const SimCluster &cluster, int node)
{
    const ClusterView view = cluster.view(node);
    return static_cast<int>(
        std::count_if(view.members.begin(), view.members.end(),
                      [](const auto &each) { return each.state != MemberState::Left; }));
}

/// Returns whether all running nodes are ready and know this number of members.
bool hasMembers(const SimCluster &cluster, int members)
{
    for (int node = 0; node < cluster.count(); ++node) {
        if (cluster.isRunning(node) &&
            (cluster.readiness(node) != Readiness::Ready || membersOf(cluster, node) != members))
            return false;
    }
    return true;
}

} // namespace

/// A node without data takes the place of the member that had its address or name before.
class TestReplacedNodes : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void wipedNodeReplacesItsPredecessor();
    void firstNodeNeedsJoinAfterItsLoss();
    void emptyFirstNodeIsFoundWithinItsWait();
    void predecessorIsNotReplacedWithinAMinute();
    void predecessorThatReturnsIsNotReplaced();
    void startsThatNeverJoinedAreForgotten_data();
    void startsThatNeverJoinedAreForgotten();
    void startWithoutDataVolumeIsForgotten();
    void memberKeepsJoiningNodeWhoseAddressItGets();
    void replacementsNeverGrowTheCluster();
    void newMachinesWithOldNamesReplaceLostOnes();
    void membersKeepTheirNamesAfterSwap();
    void runningMemberIsNotReplacedByNamesake();
    void operatorReplacesTwoLostMembers();
    void oldMemberDoesNotServeBesideNewCluster();
};

void TestReplacedNodes::wipedNodeReplacesItsPredecessor()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    cluster.put(0, "k", "1");
    cluster.run(1000);
    const NodeId old = cluster.idOf(2);
    cluster.addNode({0});
    cluster.crash(2);
    cluster.copyDisk(2, 3);
    cluster.wipe(2);
    cluster.run(90'000);
    cluster.start(2);
    QVERIFY(cluster.runUntil(20'000, [&] { return hasMembers(cluster, 3); }));
    QVERIFY(cluster.idOf(2) != old);
    QCOMPARE(stateSeenBy(cluster, 0, old), MemberState::Left);
    QCOMPARE(valueOn(cluster, 2, "k"), "1");
    const WriteOutcome outcome = outcomeOf(cluster, cluster.put(0, "k", "2", kAll));
    QCOMPARE(outcome.status, WriteStatus::Done);
    QCOMPARE(outcome.replicas, 3);
    // The old disk is now in another machine.
    cluster.start(3);
    QVERIFY(cluster.runUntil(20'000, [&] { return isForgotten(cluster, 3); }));
    QCOMPARE(valueOn(cluster, 3, "k"), "1");
}

/// The predecessor may return with its disk in another machine.
void TestReplacedNodes::predecessorIsNotReplacedWithinAMinute()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(3));
    const NodeId old = cluster.idOf(2);
    loseDisk(cluster, 2);
    cluster.start(2);
    cluster.run(50'000);
    QCOMPARE(cluster.readiness(2), Readiness::Joining);
    QVERIFY2(cluster.view(2).detail.contains("it replaces node " + toHex16(old)),
             cluster.view(2).detail.constData());
    QCOMPARE(stateSeenBy(cluster, 0, old), MemberState::Down);
    // The new node is not counted yet.
    QCOMPARE(outcomeOf(cluster, cluster.put(0, "k", "1")).replicas, 3);
    QVERIFY(cluster.runUntil(30'000, [&] { return hasMembers(cluster, 3); }));
}

/// The disk of the predecessor is now in another machine.
void TestReplacedNodes::predecessorThatReturnsIsNotReplaced()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(3));
    cluster.addNode({0});
    cluster.crash(2);
    cluster.copyDisk(2, 3);
    cluster.wipe(2);
    cluster.start(2);
    cluster.run(30'000);
    cluster.start(3);
    QVERIFY(cluster.runUntil(20'000, [&] { return hasMembers(cluster, 4); }));
}

void TestReplacedNodes::startsThatNeverJoinedAreForgotten_data()
{
    QTest::addColumn<bool>("moves");
    QTest::newRow("same address") << false;
    QTest::newRow("same name") << true;
}

void TestReplacedNodes::startsThatNeverJoinedAreForgotten()
{
    QFETCH(const bool, moves);
    SimCluster cluster(4);
    QVERIFY(formByName(cluster));
    QCOMPARE(outcomeOf(cluster, cluster.put(0, "k", "1", kAll)).status, WriteStatus::Done);
    for (int start = 0; start < 4; ++start) {
        loseDisk(cluster, 2);
        if (moves)
            cluster.moveTo({2}, {"10.9.9." + QByteArray::number(start)});
        cluster.updateNames();
        cluster.start(2);
        cluster.run(10'000);
    }
    QCOMPARE(membersOf(cluster, 0), 7);
    QVERIFY(cluster.runUntil(120'000, [&] { return hasMembers(cluster, 3); }));
    QCOMPARE(valueOn(cluster, 2, "k"), "1");
}

/// The volume is mounted too late, so the machine first starts with an empty directory.
void TestReplacedNodes::startWithoutDataVolumeIsForgotten()
{
    for (const bool hasNames : {false, true}) {
        SimCluster cluster(6);
        QVERIFY(hasNames ? formByName(cluster) : cluster.form(3));
        const NodeId member = cluster.idOf(2);
        const int volume = cluster.addNode({});
        cluster.run(5000);
        cluster.crash(2);
        cluster.copyDisk(2, volume);
        for (int start = 0; start < 2; ++start) {
            cluster.wipe(2);
            cluster.start(2);
            cluster.run(10'000);
            cluster.crash(2);
        }
        cluster.copyDisk(volume, 2);
        cluster.start(2);
        QCOMPARE(membersOf(cluster, 0), 5);
        QVERIFY(cluster.runUntil(90'000, [&] { return hasMembers(cluster, 3); }));
        QCOMPARE(cluster.idOf(2), member);
    }
}

void TestReplacedNodes::memberKeepsJoiningNodeWhoseAddressItGets()
{
    SimCluster cluster(5);
    QVERIFY(formByName(cluster));
    const int joiner = cluster.addNode({0}, true);
    cluster.moveTo({joiner}, {"10.9.9.1"});
    cluster.start(joiner);
    QVERIFY(cluster.runUntil(10'000, [&] { return membersOf(cluster, 0) == 4; }));
    cluster.crash(joiner);
    cluster.moveTo({joiner, 2}, {"10.9.9.2", "10.9.9.1"});
    cluster.updateNames();
    cluster.run(120'000);
    QCOMPARE(membersOf(cluster, 0), 4);
    cluster.crash(2);
    cluster.start(2);
    cluster.run(120'000);
    QCOMPARE(membersOf(cluster, 0), 4);
    cluster.start(joiner);
    QVERIFY(cluster.runUntil(60'000, [&] { return hasMembers(cluster, 4); }));
}

/// The nodes lose their disks one after the other, during writes and short cuts. No acknowledged
/// write is lost, and in the end the cluster has three members.
void TestReplacedNodes::replacementsNeverGrowTheCluster()
{
    for (quint64 seed = 0; seed < 30; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(cluster.form(3));
        std::map<QByteArray, QByteArray> acknowledged;
        for (int round = 0; round < 6; ++round) {
            const int lost = cluster.randomBelow(3);
            const int other = (lost + 1) % 3;
            loseDisk(cluster, lost);
            cluster.setJoin(lost, {other});
            cluster.run(cluster.randomBelow(90'000));
            cluster.start(lost);
            for (int step = 0; step < 20; ++step) {
                const QByteArray key = keyOf(step % 7);
                const QByteArray value = QByteArray::number(round) + '/' + QByteArray::number(step);
                const auto outcome = outcomeOf(cluster, cluster.put(other, key, value, kQuorum));
                if (outcome.status == WriteStatus::Done)
                    acknowledged[key] = value;
                else
                    acknowledged.erase(key); // The write may have taken effect.
                if (step == 10)
                    cluster.setCutBothWays(lost, other, true);
                if (step == 12)
                    cluster.healAll();
                cluster.run(cluster.randomBelow(5000));
            }
            QVERIFY2(cluster.runUntil(120'000, [&] { return hasMembers(cluster, 3); }),
                     QByteArray::number(seed).constData());
        }
        for (const auto &[key, value] : acknowledged) {
            for (int node = 0; node < 3; ++node)
                QCOMPARE(valueOn(cluster, node, key), value);
        }
    }
}

/// Each machine is lost and made anew with another address, as containers are. Its name leads there
/// at once or a little later. Before that, some members have been restarted.
void TestReplacedNodes::newMachinesWithOldNamesReplaceLostOnes()
{
    for (quint64 seed = 0; seed < 30; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(formByName(cluster));
        QCOMPARE(outcomeOf(cluster, cluster.put(0, "k", "1", kAll)).status, WriteStatus::Done);
        for (int round = 0; round < 6; ++round) {
            const int node = round % 3;
            const NodeId old = cluster.idOf(node);
            if (const int other = cluster.randomBelow(3); other != node) {
                cluster.crash(other);
                cluster.start(other);
                QVERIFY(cluster.runUntil(20'000, [&] { return hasMembers(cluster, 3); }));
            }
            loseDisk(cluster, node);
            cluster.moveTo({node}, {"10.9.9." + QByteArray::number(round)});
            cluster.start(node);
            cluster.run(cluster.randomBelow(2) * cluster.randomBelow(30'000));
            cluster.updateNames();
            QVERIFY2(cluster.runUntil(90'000, [&] { return hasMembers(cluster, 3); }),
                     QByteArray::number(seed).constData());
            QCOMPARE(stateSeenBy(cluster, node, old), MemberState::Left);
        }
        QCOMPARE(valueOn(cluster, 0, "k"), "1");
    }
}

/// Two members restart with each other's address, and the names follow late.
void TestReplacedNodes::membersKeepTheirNamesAfterSwap()
{
    for (quint64 seed = 0; seed < 6; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(formByName(cluster));
        cluster.run(5000);
        cluster.crash(1);
        cluster.crash(2);
        cluster.moveTo({1, 2}, {cluster.hostOf(2), cluster.hostOf(1)});
        cluster.startAll();
        cluster.run(20'000);
        cluster.updateNames();
        cluster.run(60'000);
        loseDisk(cluster, 1);
        cluster.moveTo({1}, {"10.9.9.1"});
        cluster.updateNames();
        cluster.start(1);
        QVERIFY(cluster.runUntil(90'000, [&] { return hasMembers(cluster, 3); }));
    }
}

/// The name of a running member leads to a new machine now.
void TestReplacedNodes::runningMemberIsNotReplacedByNamesake()
{
    for (quint64 seed = 0; seed < 30; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(formByName(cluster));
        cluster.addNode({}, true);
        cluster.setJoinNames(3, {0, 1, 2});
        cluster.setAddressesOfName(2, {cluster.hostOf(3)});
        cluster.start(3);
        QVERIFY(cluster.runUntil(20'000, [&] { return hasMembers(cluster, 4); }));
        cluster.run(120'000);
        QVERIFY(hasMembers(cluster, 4));
    }
}

/// The two members may still run behind a cut, so only an operator can decide that they are lost.
void TestReplacedNodes::operatorReplacesTwoLostMembers()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(3));
    cluster.put(0, "k", "1", kAll);
    cluster.run(1000);
    for (const int node : {1, 2})
        loseDisk(cluster, node);
    cluster.run(90'000);
    for (const int node : {1, 2})
        cluster.start(node);
    cluster.run(120'000);
    for (const int node : {1, 2})
        QCOMPARE(cluster.readiness(node), Readiness::Joining);
    const OperatorOutcome outcome = forget(cluster, 0, kAllDown);
    QCOMPARE(outcome.status, OperatorStatus::Done);
    QCOMPARE(outcome.members, 2);
    QVERIFY(outcome.detail.contains("never run again"));
    QVERIFY(cluster.runUntil(30'000, [&] { return hasMembers(cluster, 3); }));
    QCOMPARE(valueOn(cluster, 2, "k"), "1");
    QCOMPARE(forget(cluster, 0, kAllDown).status, OperatorStatus::Conflict);
}

/// A new cluster was founded on one machine. An old member is started with it as join address.
void TestReplacedNodes::oldMemberDoesNotServeBesideNewCluster()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(3));
    cluster.put(0, "k", "old", kAll);
    cluster.run(1000);
    cluster.crashAll();
    cluster.wipe(0);
    cluster.setJoin(0, {});
    cluster.start(0);
    cluster.run(200);
    cluster.put(0, "k", "new");
    cluster.setJoin(1, {0});
    cluster.start(1);
    for (int second = 0; second < 120; ++second) {
        cluster.run(1000);
        QVERIFY(cluster.readiness(1) != Readiness::Ready);
    }
    QVERIFY2(cluster.view(1).detail.startsWith("another cluster runs at all join addresses"),
             cluster.view(1).detail.constData());
    QVERIFY(isLogged(cluster, "another cluster runs at all join addresses"));
    // It serves again when it meets a member of its own cluster.
    cluster.setJoin(2, {1});
    cluster.start(2);
    QVERIFY(cluster.runUntil(30'000, [&] {
        return cluster.readiness(1) == Readiness::Ready && cluster.readiness(2) == Readiness::Ready;
    }));
    QCOMPARE(valueOn(cluster, 1, "k"), "old");
    QCOMPARE(valueOn(cluster, 0, "k"), "new");
}

/// The first node has no join address. With an empty disk it founds a cluster.
void TestReplacedNodes::firstNodeNeedsJoinAfterItsLoss()
{
    SimCluster cluster(31);
    QVERIFY(cluster.form(3));
    QVERIFY(succeeds(cluster, cluster.put(0, "old", "1", kAll)));
    loseDisk(cluster, 0);
    cluster.start(0);
    cluster.run(6000);
    QVERIFY(!becomesReady(cluster, 0, 200'000));
    QVERIFY(cluster.view(0).detail.contains("as JOIN"));
    QVERIFY(memberSeenBy(cluster, 1, cluster.idOf(1)).problems.empty());
    cluster.crash(0);
    cluster.setJoin(0, {1});
    cluster.start(0);
    QVERIFY(cluster.runUntil(20'000, [&] { return hasMembers(cluster, 3); }));
    QCOMPARE(valueOn(cluster, 0, "old"), "1");
}

/// Its clients wait for Dialer::kFirstWaitMs. Afterwards it must not serve as a cluster of its own.
void TestReplacedNodes::emptyFirstNodeIsFoundWithinItsWait()
{
    for (quint64 seed = 1; seed <= 40; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(cluster.form(2 + static_cast<int>(seed % 2)));
        for (int start = 0; start < 3; ++start) {
            // Dials to a machine without power hang.
            const bool losesPower = cluster.randomBelow(2) == 0;
            losesPower ? cluster.powerOff(0) : cluster.crash(0);
            if (start == 0)
                cluster.wipe(0);
            cluster.run((losesPower ? 6000 : 0) +
                        cluster.randomBelow(2) * cluster.randomBelow(40'000));
            cluster.start(0);
            cluster.run(Dialer::kFirstWaitMs - kTickMs);
            QVERIFY2(cluster.view(0).detail.contains("as JOIN"),
                     QByteArray::number(seed).constData());
            cluster.run(cluster.randomBelow(10'000));
        }
        const auto isRefusal = [](const QByteArray &line) { return line.contains(" 1: refused"); };
        QCOMPARE_LE(std::ranges::count_if(cluster.log(), isRefusal), 6);
    }
}

QTEST_APPLESS_MAIN(TestReplacedNodes)
#include "tst_replaced_nodes.moc"

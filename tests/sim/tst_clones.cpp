// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// A real cluster of three, and machines behind a firewall that have its members in their JOIN.
struct Drill
{
    SimCluster cluster;
    std::vector<int> real{0, 1, 2};
    std::vector<int> clone = {};

    explicit Drill(int seed)
        : cluster(static_cast<quint64>(seed))
    {
    }
    bool form(qint64 purgeDelayMs = 20'000)
    {
        cluster.setPurgeDelay(purgeDelayMs);
        return cluster.form(static_cast<int>(real.size())) &&
               statusAfter(cluster, 5000, cluster.put(0, "old", "1", kAll)) == WriteStatus::Done;
    }
    /// Adds a machine behind the firewall, with a copy of the disk of \a original or an empty one.
    int add(std::optional<int> original = {})
    {
        std::vector<int> join = clone;
        join.insert(join.end(), real.begin(), real.end());
        const int node = clone.emplace_back(cluster.addNode(join));
        if (original)
            cluster.copyDisk(*original, node);
        for (const int other : real)
            cluster.setCutBothWays(node, other, true);
        return node;
    }
    void start(const std::vector<int> &nodes)
    {
        for (const int node : nodes)
            cluster.start(node);
        cluster.run(30'000);
    }
    void stop(const std::vector<int> &nodes)
    {
        for (const int node : nodes)
            cluster.crash(node);
    }
    /// Afterwards \a nodes remember none of their earlier runs.
    void restartOften(const std::vector<int> &nodes)
    {
        for (std::size_t i = 0; i <= kRunsPerNodeMax; ++i) {
            stop(nodes);
            start(nodes);
        }
    }
    bool leaves(int node)
    {
        const OperatorRequest leave{OperatorRequest::Kind::Leave};
        return operatorOutcomeOf(cluster, node, leave, 60'000).status == OperatorStatus::Done;
    }
    bool forgetsOthers()
    {
        const bool isDone = forget(cluster, clone[0], kAllDown).status == OperatorStatus::Done;
        cluster.run(100); // Time to save the state.
        return isDone;
    }
    /// Writes on both sides, and waits for the purge.
    bool diverges()
    {
        const bool isDone = succeeds(cluster, cluster.put(real[1], "new", "1", kAll)) &&
                            succeeds(cluster, cluster.put(clone[0], "drill", "1")) &&
                            succeeds(cluster, cluster.remove(clone[0], "old"));
        cluster.run(90'000);
        return isDone;
    }
    /// Says what the clone has done to the real cluster. Empty: nothing.
    QByteArray damage()
    {
        for (const int node : real) {
            if (!becomesReady(cluster, node))
                return cluster.view(node).detail;
            for (const char *key : {"old", "new"}) {
                if (valueOn(cluster, node, key) != "1")
                    return QByteArray("lost: ") + key;
            }
            if (cluster.records(node).find("drill"))
                return "a write of the clone has arrived";
        }
        const WriteOutcome probe = outcomeOf(cluster, cluster.put(real[0], "probe", "1", kAll));
        return probe.status == WriteStatus::Done && probe.replicas == std::ssize(real)
                   ? ""
                   : "the members have changed";
    }
    bool isReported()
    {
        return std::ranges::any_of(real, [this](int node) {
            if (!cluster.isRunning(node))
                return false;
            const auto problems = memberSeenBy(cluster, node, cluster.idOf(node)).problems;
            return std::ranges::count(problems, ProblemKind::DuplicateId, &Problem::kind) > 0;
        });
    }
    /// Restarts, cuts and pauses machines on both sides, except those that are off now.
    void runFaults()
    {
        std::vector<int> nodes;
        for (int node = 0; node < cluster.count(); ++node) {
            if (cluster.isRunning(node))
                nodes.push_back(node);
        }
        for (int step = 0; step < 40; ++step) {
            const int node = nodes[cluster.random().below(nodes.size())];
            const int fault = cluster.randomBelow(6);
            if (fault == 0)
                isolate(cluster, node);
            else if (fault == 1)
                cluster.setPaused(node, true);
            else
                stop(fault == 2 ? real : fault == 3 ? nodes : std::vector{node});
            cluster.run(cluster.randomBelow(20'000));
            cluster.healAll();
            cluster.setPaused(node, false);
            for (const int each : nodes) {
                if (!cluster.isRunning(each))
                    cluster.start(each);
                cluster.run(cluster.randomBelow(3000));
            }
        }
        cluster.run(30'000);
    }
};

} // namespace

/// Somebody has made a second cluster from copies of the disks. See core::RunHistory.
class TestClones : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void cloneDoesNoHarm_data();
    void cloneDoesNoHarm();
    void cloneCallsFirstWhileOriginalIsOff();
    void cloneWithFastClockIsRefused();
    void cloneIsRefusedAfterClocksWereFast();
    void cutOffMemberRefusesCloneOfAllDisks();
    void cloneIsKnownAfterManyRestarts();
    void lostMembersStopAfterManyRestarts();
    void quietClusterKnowsCloneAfterRestart_data();
    void quietClusterKnowsCloneAfterRestart();
    void largeClusterKnowsClone();
    void laterMemberKnowsCloneOfRetiredDisk();
    void newNodeDoesNotConnectBothClusters();
    void copyWaitsUntilOriginalIsLost();
    void copyGetsInIfMembersWaitUnequally();
    void oldSiteStopsAfterFailover();
    void oldSiteStopsAfterFailoverOfAllDisks();
    void imageWithSlowClockRejoins();
    void restoredSnapshotsAcceptNewerMember();
    void missedRunOfForgottenMemberIsNoCopy();
    void movedMembersAreLetInByJoin();
    void restartsWithWrongClocksMakeNoClone();
};

void TestClones::cloneDoesNoHarm_data()
{
    QTest::addColumn<int>("copies");
    QTest::addColumn<QByteArray>("steps");
    QTest::newRow("one copy") << 1 << QByteArray();
    QTest::newRow("one copy forgets the others") << 1 << QByteArray("forget");
    QTest::newRow("a new node joins it") << 1 << QByteArray("forget grow");
    QTest::newRow("only the new node is left") << 1 << QByteArray("forget grow stop");
    QTest::newRow("two copies") << 2 << QByteArray();
    QTest::newRow("two copies forget the third") << 2 << QByteArray("forget");
    QTest::newRow("all disks") << 3 << QByteArray();
    QTest::newRow("one of all leaves") << 3 << QByteArray("leave");
}

void TestClones::cloneDoesNoHarm()
{
    QFETCH(int, copies);
    QFETCH(QByteArray, steps);
    for (int seed = 1; seed <= environmentOr("DYNAKV_SIM_DRILLS", 3); ++seed) {
        Drill drill(seed);
        SimCluster &cluster = drill.cluster;
        QVERIFY(drill.form());
        for (int node = 0; node < copies; ++node)
            drill.add(node);
        drill.start(drill.clone);
        if (steps.contains("forget"))
            QVERIFY(drill.forgetsOthers());
        if (steps.contains("grow"))
            drill.start({drill.add()});
        if (steps.contains("leave"))
            QVERIFY(drill.leaves(drill.clone[2]));
        QVERIFY(drill.diverges());
        if (steps.contains("stop"))
            cluster.crash(drill.clone[0]);
        cluster.healAll();
        QVERIFY(cluster.runUntil(40'000, [&] { return drill.isReported(); }));
        drill.runFaults();
        const QByteArray damage = drill.damage();
        QVERIFY2(damage.isEmpty(), ("seed " + QByteArray::number(seed) + ": " + damage).data());
    }
}

void TestClones::cloneCallsFirstWhileOriginalIsOff()
{
    Drill drill(1);
    QVERIFY(drill.form());
    drill.start({drill.add(0)});
    QVERIFY(drill.forgetsOthers() && drill.diverges());
    drill.stop(drill.real);
    drill.cluster.healAll();
    drill.start({1, 2});
    QVERIFY(drill.isReported());
    drill.start({0});
    QCOMPARE(drill.damage(), "");
}

/// The clock of the copy is fast, so its run seems to follow that of the original.
void TestClones::cloneWithFastClockIsRefused()
{
    Drill drill(1);
    QVERIFY(drill.form());
    drill.cluster.setWallOffset(drill.add(0), 86'400'000);
    drill.start(drill.clone);
    QVERIFY(drill.forgetsOthers() && drill.diverges());
    drill.cluster.healAll();
    drill.cluster.run(30'000);
    QCOMPARE(drill.damage(), "");
    drill.runFaults();
    QCOMPARE(drill.damage(), "");
}

/// The claims of the members lie in the future, so nobody seems to run when the copy starts.
void TestClones::cloneIsRefusedAfterClocksWereFast()
{
    Drill drill(1);
    QVERIFY(drill.form());
    for (const qint64 offsetMs : {3'600'000, 0}) {
        drill.stop(drill.real);
        for (const int node : drill.real)
            drill.cluster.setWallOffset(node, offsetMs * (node + 1));
        drill.start(drill.real);
    }
    drill.start({drill.add(0)});
    QVERIFY(drill.forgetsOthers());
    drill.start({drill.add()});
    QVERIFY(drill.diverges());
    drill.cluster.healAll();
    drill.cluster.run(40'000);
    QCOMPARE(drill.damage(), "");
}

/// The member has not heard the other originals since their copies were started.
void TestClones::cutOffMemberRefusesCloneOfAllDisks()
{
    for (int seed = 1; seed <= environmentOr("DYNAKV_SIM_DRILLS", 3); ++seed) {
        Drill drill(seed);
        SimCluster &cluster = drill.cluster;
        QVERIFY(drill.form());
        const std::vector copies{drill.add(0), drill.add(1), drill.add(2)};
        QVERIFY(succeeds(cluster, cluster.put(0, "new", "1", kAll)));
        isolate(cluster, 2);
        cluster.run(2000);
        drill.start(copies);
        QVERIFY(succeeds(cluster, cluster.remove(copies[0], "old")));
        for (const int copy : copies)
            cluster.setCutBothWays(2, copy, false);
        cluster.run(60'000);
        cluster.healAll();
        cluster.run(30'000);
        QCOMPARE(drill.damage(), "");
    }
}

void TestClones::cloneIsKnownAfterManyRestarts()
{
    Drill drill(1);
    QVERIFY(drill.form());
    drill.start({drill.add(0)});
    QVERIFY(drill.forgetsOthers());
    drill.start({drill.add()});
    QVERIFY(drill.diverges() && drill.leaves(drill.clone[0]));
    drill.stop({drill.clone[0]});
    drill.restartOften({0});
    drill.cluster.healAll();
    drill.cluster.run(40'000);
    QCOMPARE(drill.damage(), "");
    QVERIFY(drill.isReported());
}

/// The same steps with a real survivor instead of a copy.
void TestClones::lostMembersStopAfterManyRestarts()
{
    Drill drill(1);
    QVERIFY(drill.form());
    drill.real = {1, 2};
    drill.clone = {0};
    isolate(drill.cluster, 0);
    drill.cluster.run(30'000);
    QVERIFY(drill.forgetsOthers());
    drill.start({drill.add()});
    QVERIFY(drill.leaves(0));
    drill.stop({0});
    drill.restartOften(drill.real);
    drill.cluster.healAll();
    drill.cluster.run(40'000);
    QVERIFY(isForgotten(drill.cluster, 1) && isForgotten(drill.cluster, 2));
}

void TestClones::quietClusterKnowsCloneAfterRestart_data()
{
    QTest::addColumn<bool>("isCrash");
    QTest::newRow("stop at once") << false;
    QTest::newRow("crash later") << true;
}

/// With a long purge delay, the members have no other reason to save their state.
void TestClones::quietClusterKnowsCloneAfterRestart()
{
    QFETCH(bool, isCrash);
    Drill drill(1);
    SimCluster &cluster = drill.cluster;
    QVERIFY(drill.form(86'400'000));
    cluster.run(200'000);
    drill.start({drill.add(0)});
    QVERIFY(drill.forgetsOthers());
    if (!isCrash) {
        for (const int node : drill.real)
            cluster.beginStop(node);
    }
    cluster.run(isCrash ? 60'000 : 100);
    drill.stop(drill.real);
    drill.start(drill.real);
    QVERIFY(drill.diverges());
    cluster.healAll();
    cluster.run(40'000);
    QCOMPARE(drill.damage(), "");
}

/// The members have more runs than fit into a Hello.
void TestClones::largeClusterKnowsClone()
{
    Drill drill(1);
    drill.real = {0, 1, 2, 3, 4, 5, 6, 7, 8};
    QVERIFY(drill.real.size() * kRunsPerNodeMax > kToldRunsMax);
    QVERIFY(drill.form());
    drill.restartOften(drill.real);
    drill.start({drill.add(0)});
    QVERIFY(drill.forgetsOthers());
    drill.start({drill.add()});
    QVERIFY(drill.diverges());
    drill.cluster.healAll();
    drill.cluster.run(40'000);
    QCOMPARE(drill.damage(), "");
    QVERIFY(drill.isReported());
}

void TestClones::laterMemberKnowsCloneOfRetiredDisk()
{
    Drill drill(1);
    SimCluster &cluster = drill.cluster;
    QVERIFY(drill.form());
    cluster.crash(0);
    cluster.run(30'000);
    QCOMPARE(forget(cluster, 1, kAllDown).status, OperatorStatus::Done);
    drill.real[0] = cluster.addNode({1});
    drill.start({drill.real[0]});
    drill.start({drill.add(0)});
    QVERIFY(drill.forgetsOthers());
    drill.start({drill.add()});
    QVERIFY(drill.diverges());
    cluster.healAll();
    cluster.run(40'000);
    QCOMPARE(drill.damage(), "");
    QVERIFY(drill.isReported());
}

void TestClones::newNodeDoesNotConnectBothClusters()
{
    for (int seed = 1; seed <= environmentOr("DYNAKV_SIM_DRILLS", 10); ++seed) {
        Drill drill(seed);
        QVERIFY(drill.form());
        drill.start({drill.add(0)});
        QVERIFY(drill.forgetsOthers() && drill.diverges());
        const int added = drill.add();
        drill.cluster.healAll();
        drill.start({added});
        if (drill.cluster.stateSeenBy(1, added))
            drill.real.push_back(added);
        drill.runFaults();
        const QByteArray damage = drill.damage();
        QVERIFY2(damage.isEmpty(), ("seed " + QByteArray::number(seed) + ": " + damage).data());
    }
}

void TestClones::copyWaitsUntilOriginalIsLost()
{
    Drill drill(1);
    QVERIFY(drill.form());
    const int copy = drill.add(0);
    drill.start({copy});
    QVERIFY(drill.diverges());
    drill.stop({0});
    drill.start({0}); // Now the copy has the earlier claim.
    drill.cluster.healAll();
    drill.cluster.run(30'000);
    QCOMPARE(drill.damage(), "");
    drill.stop({0});
    QVERIFY(!becomesReady(drill.cluster, copy, 55'000));
    QVERIFY(becomesReady(drill.cluster, copy));
}

/// One member lets the copy in while the other one still refuses it.
void TestClones::copyGetsInIfMembersWaitUnequally()
{
    for (int seed = 1; seed <= 20; ++seed) {
        Drill drill(seed);
        QVERIFY(drill.form());
        drill.start({drill.add(0)});
        drill.cluster.healAll();
        drill.cluster.setCutBothWays(0, 1, true);
        drill.cluster.run(30'000);
        drill.stop({0});
        QVERIFY(drill.cluster.runUntil(80'000, [&] { return drill.cluster.allReady(); }));
    }
}

/// The copy was started while all members were off, so that was no drill.
void TestClones::oldSiteStopsAfterFailover()
{
    Drill drill(1);
    SimCluster &cluster = drill.cluster;
    QVERIFY(drill.form());
    const int copy = drill.add(0);
    cluster.run(20'000);
    drill.stop(drill.real);
    drill.start({copy});
    QVERIFY(drill.forgetsOthers());
    drill.start(drill.real);
    cluster.healAll();
    cluster.run(30'000);
    QVERIFY(isForgotten(cluster, 1) && isForgotten(cluster, 2) && !isReady(cluster, 0));
    QVERIFY(isReady(cluster, copy));
}

void TestClones::oldSiteStopsAfterFailoverOfAllDisks()
{
    Drill drill(1);
    QVERIFY(drill.form());
    drill.stop(drill.real);
    drill.cluster.run(5000);
    drill.start({drill.add(0), drill.add(1), drill.add(2)});
    drill.start(drill.real);
    drill.cluster.healAll();
    drill.cluster.run(60'000);
    for (const int node : drill.real)
        QVERIFY(!isReady(drill.cluster, node));
    QVERIFY(succeeds(drill.cluster, drill.cluster.put(drill.clone[0], "k", "1", kAll)));
}

void TestClones::imageWithSlowClockRejoins()
{
    Drill drill(1);
    SimCluster &cluster = drill.cluster;
    drill.start({cluster.addNode({})});
    drill.stop({0});
    const auto image = cluster.diskSnapshot(0);
    drill.start({0, cluster.addNode({0}), cluster.addNode({0})});
    QVERIFY(succeeds(cluster, cluster.put(1, "k", "1", kAll)));
    drill.stop({0});
    cluster.restoreDisk(0, image);
    cluster.setWallOffset(0, -3'600'000);
    drill.start({0});
    QCOMPARE(valueOn(cluster, 0, "k"), "1");
}

/// The newer member knows runs that the snapshots have lost.
void TestClones::restoredSnapshotsAcceptNewerMember()
{
    Drill drill(1);
    SimCluster &cluster = drill.cluster;
    QVERIFY(drill.form());
    std::map<int, SimCluster::DiskSnapshot> snapshots;
    for (const int node : {0, 1}) {
        drill.stop({node});
        snapshots[node] = cluster.diskSnapshot(node);
        drill.start({node});
    }
    const int added = cluster.addNode({0, 1});
    drill.start({added});
    QVERIFY(succeeds(cluster, cluster.put(added, "k", "1", kAll)));
    drill.stop(drill.real);
    isolate(cluster, added);
    for (const auto &[node, snapshot] : snapshots)
        cluster.restoreDisk(node, snapshot);
    drill.start({0, 1});
    cluster.healAll();
    cluster.run(30'000);
    QVERIFY(cluster.isLinkedWithAll(added) && !drill.isReported());
}

/// Member 0 misses the last restart of one member, and later the replacement of another.
void TestClones::missedRunOfForgottenMemberIsNoCopy()
{
    for (const qint64 offsetMs : {0, 86'400'000}) {
        Drill drill(1);
        SimCluster &cluster = drill.cluster;
        drill.real = {0, 1, 2, 3};
        QVERIFY(drill.form());
        drill.stop({0, 3});
        cluster.setWallOffset(3, offsetMs);
        drill.start({3});
        drill.stop({3});
        drill.start({0});
        QCOMPARE(forget(cluster, 1, kAllDown).status, OperatorStatus::Done);
        cluster.run(60'000);
        drill.stop({0});
        const int added = cluster.addNode({1});
        drill.start({added});
        const NodeId replaced = cluster.idOf(2);
        drill.stop({2});
        cluster.run(30'000);
        QCOMPARE(forget(cluster, 1, replaced).status, OperatorStatus::Done);
        cluster.run(30'000);
        drill.stop({1});
        drill.start({0});
        QVERIFY(!drill.isReported());
        QVERIFY(cluster.stateSeenBy(0, added));
    }
}

/// The operator has started the copies of two members before stopping the originals.
void TestClones::movedMembersAreLetInByJoin()
{
    Drill drill(1);
    QVERIFY(drill.form());
    drill.start({drill.add(0), drill.add(1)});
    drill.stop(drill.real);
    drill.cluster.healAll();
    drill.cluster.setJoin(2, drill.clone);
    drill.start({2});
    drill.cluster.run(60'000);
    QVERIFY(succeeds(drill.cluster, drill.cluster.put(2, "k", "1", kAll)));
}

/// Four of five machines boot in pairs, with new addresses and clocks that are an hour slow.
void TestClones::restartsWithWrongClocksMakeNoClone()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(5));
    cluster.run(200'000);
    for (int node = 1; node < 5; ++node) {
        cluster.powerOff(node);
        cluster.moveTo({node}, {"10.9.0." + QByteArray::number(node)});
        cluster.setWallOffset(node, -3'600'000);
    }
    isolate(cluster, 0);
    cluster.setJoin(2, {0, 1});
    cluster.setJoin(4, {0, 3});
    cluster.startAll();
    cluster.run(30'000);
    cluster.healAll();
    QVERIFY(converges(cluster));
}

QTEST_APPLESS_MAIN(TestClones)
#include "tst_clones.moc"

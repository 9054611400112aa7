// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

bool isApart(const SimCluster &cluster, int node)
{
    const auto problems = memberSeenBy(cluster, node, cluster.idOf(node)).problems;
    return std::ranges::count(problems, ProblemKind::NotJoined, &Problem::kind) > 0;
}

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

} // namespace

/// Founding and joining clusters.
class TestFounding : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void newNodesJoinRestartingCluster();
    void clusterRecoversFromFullRestart();
    void singleRestartedNodeServes();
    void joiningNodeIsReadyOnlyWithAllRecords();
    void joiningNodeFetchesEachRecordOnce();
    void singleNodeMergesItsDataWhenItJoins();
    void singleNodesWithOneListFormOneCluster();
    void singleNodesWaitForTheListedCluster();
    void lastMemberKeepsItsCluster();
    void joiningNodeServesWhenAllOthersAreForgotten();
    void emptiedNodeOfOtherClusterEndsTheProblem();
    void nodeWithMostKeysLeads();
    void emptySingleNodeWaitsLikeANewOne();
    void lastMemberJoinsNoOtherCluster();
    void emptyFounderJoinsClusterThatDialsIt();
    void clustersWithSeveralMembersDoNotMerge();
    void nodeThatJoinsItselfFoundsCluster();
    void founderCanCrashDuringFirstJoin();
    void wildcardListenerLearnsItsAddress();
    void joiningNodeRefusesWrites();
};

/// The old members compare with each other before any of them is ready. They have to repeat that
/// soon.
void TestFounding::newNodesJoinRestartingCluster()
{
    for (quint64 seed = 400; seed < 410; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(cluster.form(3));
        for (int i = 0; i < 50; ++i)
            cluster.put(i % 3, keyOf(i), "1");
        cluster.run(500);
        cluster.crashAll();
        cluster.addNode({0});
        cluster.addNode({1});
        cluster.startAll();
        QVERIFY(cluster.runUntil(5000, [&] { return cluster.isFormed(); }));
        QVERIFY(cluster.recordsAgree());
    }
}

void TestFounding::clusterRecoversFromFullRestart()
{
    SimCluster cluster(11);
    QVERIFY(cluster.form(3));
    for (int i = 0; i < 50; ++i)
        cluster.put(i % 3, keyOf(i), QByteArray::number(i));
    cluster.run(500);
    cluster.crashAll();
    cluster.run(1000);
    cluster.startAll();
    QVERIFY(converges(cluster, 10'000));
    QCOMPARE(cluster.records(1).liveCount(), 50);
}

void TestFounding::singleRestartedNodeServes()
{
    SimCluster cluster(12);
    QVERIFY(cluster.form(3));
    cluster.crashAll();
    cluster.start(1);
    QVERIFY(cluster.runUntil(5000, [&] { return cluster.allReady(); }));
    const WriteOutcome outcome = outcomeAfter(cluster, 100, cluster.put(1, "k", "1"));
    QCOMPARE(outcome.status, WriteStatus::Done);
    QCOMPARE(outcome.replicas, 3);
}

void TestFounding::joiningNodeIsReadyOnlyWithAllRecords()
{
    SimCluster cluster(13);
    cluster.addNode({});
    cluster.start(0);
    cluster.run(200);
    for (int i = 0; i < 5000; ++i) {
        cluster.put(0, keyOf(i), QByteArray(100, 'v'));
        if (i % 100 == 0)
            cluster.run(10);
    }
    cluster.run(30'000);
    cluster.addNode({0});
    cluster.start(1);
    QVERIFY(cluster.runUntil(60'000, [&] { return cluster.readiness(1) != Readiness::Joining; }));
    QVERIFY(isReady(cluster, 1));
    QVERIFY(cluster.recordsAgree());
    QCOMPARE(cluster.records(1).liveCount(), 5000);
}

void TestFounding::joiningNodeFetchesEachRecordOnce()
{
    for (quint64 seed = 300; seed < 310; ++seed) {
        SimCluster cluster(seed);
        QVERIFY(cluster.form(3));
        for (int i = 0; i < 2000; ++i)
            cluster.put(i % 3, keyOf(i), QByteArray(100, 'v'));
        cluster.run(20'000);
        const int joiner = cluster.addNode({1});
        cluster.start(joiner);
        QVERIFY(converges(cluster));
        cluster.run(30'000);
        // If all three members sent everything, it would be 6000.
        QCOMPARE_LT(cluster.recordsAppended(joiner), 2200);
    }
}

void TestFounding::singleNodeMergesItsDataWhenItJoins()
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

void TestFounding::singleNodesWithOneListFormOneCluster()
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

void TestFounding::singleNodesWaitForTheListedCluster()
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
void TestFounding::lastMemberKeepsItsCluster()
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

void TestFounding::joiningNodeServesWhenAllOthersAreForgotten()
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

void TestFounding::emptiedNodeOfOtherClusterEndsTheProblem()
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
void TestFounding::nodeWithMostKeysLeads()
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

void TestFounding::emptySingleNodeWaitsLikeANewOne()
{
    SimCluster cluster(25);
    addSingles(cluster, 2);
    cluster.setJoin(1, {0});
    cluster.start(1);
    QVERIFY(!cluster.runUntil(60'000, [&] { return isReady(cluster, 1); }));
}

/// Somebody tries out a node at an old join address.
void TestFounding::lastMemberJoinsNoOtherCluster()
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

void TestFounding::emptyFounderJoinsClusterThatDialsIt()
{
    SimCluster cluster(16);
    QVERIFY(cluster.form(2));
    cluster.addNode({});
    cluster.start(2);
    cluster.run(500);
    // Node 1 restarts with the empty founder as its join address.
    cluster.crash(1);
    cluster.setJoin(1, {2});
    cluster.setCutBothWays(0, 1, true);
    cluster.start(1);
    QVERIFY(cluster.runUntil(
        30'000, [&] { return cluster.view(2).clusterId == cluster.view(1).clusterId; }));
    cluster.healAll();
    QVERIFY(cluster.runUntil(15'000, [&] { return cluster.isFormed(); }));
}

void TestFounding::clustersWithSeveralMembersDoNotMerge()
{
    SimCluster cluster(17);
    cluster.addNode({});
    cluster.addNode({0});
    cluster.addNode({});
    cluster.addNode({2});
    cluster.startAll();
    cluster.run(10'000);
    QVERIFY(cluster.allReady());
    cluster.crash(3);
    cluster.setJoin(3, {0});
    cluster.setCutBothWays(2, 3, true);
    cluster.start(3);
    cluster.run(40'000);
    QVERIFY(cluster.view(3).clusterId != cluster.view(0).clusterId);
    QCOMPARE(cluster.view(0).members.size(), 2U);
    QVERIFY(isLogged(cluster, "grown clusters never merge"));
    cluster.healAll();
    cluster.run(60'000);
    QVERIFY(isApart(cluster, 3));
    cluster.crash(0);
    QVERIFY(cluster.runUntil(60'000, [&] { return !isApart(cluster, 3); }));
}

void TestFounding::nodeThatJoinsItselfFoundsCluster()
{
    SimCluster cluster(18);
    cluster.addNode({0});
    cluster.start(0);
    QVERIFY(cluster.runUntil(5000, [&] { return cluster.allReady(); }));
}

void TestFounding::founderCanCrashDuringFirstJoin()
{
    for (quint64 seed = 200; seed < 300; ++seed) {
        SimCluster cluster(seed);
        cluster.addNode({});
        cluster.addNode({0});
        cluster.start(0);
        cluster.start(1);
        cluster.run(static_cast<qint64>(1 + seed % 8));
        cluster.crash(0);
        cluster.run(500);
        cluster.start(0);
        QVERIFY(cluster.runUntil(20'000, [&] { return cluster.isFormed(); }));
    }
}

void TestFounding::wildcardListenerLearnsItsAddress()
{
    SimCluster cluster(20);
    cluster.addNode({}, true);
    cluster.addNode({0}, true);
    cluster.addNode({1});
    cluster.startAll();
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.isFormed(); }));
    for (const MemberView &row : cluster.view(2).members)
        QVERIFY2(row.address.startsWith("10.0.0."), row.address.constData());
}

void TestFounding::joiningNodeRefusesWrites()
{
    SimCluster cluster(21);
    cluster.addNode({});
    cluster.addNode({0});
    cluster.start(1);
    cluster.run(1000);
    QCOMPARE(statusAfter(cluster, 100, cluster.put(1, "k", "1")), WriteStatus::NotReady);
    QCOMPARE(cluster.records(1).recordCount(), 0);
}

QTEST_APPLESS_MAIN(TestFounding)
#include "tst_founding.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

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
    void nodeJoinsNoClusterThatDialsIt();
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
        for (int node = 0; node < cluster.count(); ++node)
            QCOMPARE(cluster.records(node).recordCount(), 50);
        QVERIFY(converges(cluster, kTickMs)); // The last layout may be on its way to a disk.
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

void TestFounding::nodeJoinsNoClusterThatDialsIt()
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
    cluster.run(30'000);
    QVERIFY(isReady(cluster, 2));
    QCOMPARE(cluster.view(2).members.size(), 1U);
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
    QVERIFY(isLogged(cluster, "clusters never merge"));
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

// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

#include <algorithm>

using namespace dynakv::core;
using namespace dynakv::sim;

/// Members return after hours, without addresses or with an old directory.
class TestReturns : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void nodeRejoinsInSecondsAfterHours();
    void memberThatLostItsStateIsRepaired();
    void directoryFromBeforeTheLastStartIsRefused();
    void rolledBackDirectoryRestoresNoDeletedKeys_data();
    void rolledBackDirectoryRestoresNoDeletedKeys();
    void nodeWaitsForItsNetwork();
    void recentSnapshotIsAccepted();
    void nodeWithTwoClustersInJoinJoinsNone();
};

void TestReturns::nodeRejoinsInSecondsAfterHours()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    cluster.crash(2);
    cluster.run(qint64{3} * 3600 * 1000);
    cluster.put(0, "k", "1");
    cluster.setJoin(2, {});
    cluster.start(2);
    QVERIFY(converges(cluster, 10'000));
    QVERIFY(cluster.records(2).find("k"));
}

void TestReturns::memberThatLostItsStateIsRepaired()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    cluster.crash(2);
    // The first write to the disk contains only the node's id.
    cluster.truncateDisk(2, 1);
    QVERIFY(cluster.diskState(2).members.empty());
    QCOMPARE(cluster.diskState(2).clusterId, 0U);
    cluster.run(qint64{1800} * 1000);
    cluster.put(0, "k", "1");
    cluster.start(2);
    QVERIFY(converges(cluster));
    QCOMPARE(cluster.view(0).members.size(), 3U);
    QVERIFY(cluster.records(2).find("k"));
}

/// An operator restored a snapshot of the machine.
void TestReturns::directoryFromBeforeTheLastStartIsRefused()
{
    for (const int restarts : {1, 2, 5}) {
        SimCluster cluster(3);
        QVERIFY(cluster.form(3));
        cluster.run(1000);
        const SimCluster::DiskSnapshot old = cluster.diskSnapshot(2);
        for (int restart = 0; restart < restarts; ++restart) {
            cluster.crash(2);
            cluster.start(2);
            QVERIFY(converges(cluster));
        }
        cluster.crash(2);
        cluster.restoreDisk(2, old);
        cluster.start(2);
        QVERIFY(!becomesReady(cluster, 2, 30'000));
        QVERIFY(cluster.view(2).detail.contains("`dynakvd set-aside`"));
        const MemberView row = memberSeenBy(cluster, 0, cluster.idOf(2));
        QVERIFY(!row.problems.empty() && row.problems[0].text.contains("`dynakvd set-aside`"));
        cluster.crash(2);
        cluster.wipe(2);
        cluster.start(2);
        QVERIFY(becomesReady(cluster, 2, 60'000));
    }
}

/// Nothing shows that the snapshot is old, and the node catches up as after any restart.
void TestReturns::recentSnapshotIsAccepted()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    const SimCluster::DiskSnapshot old = cluster.diskSnapshot(2);
    QVERIFY(succeeds(cluster, cluster.put(2, "k", "1", kAll)));
    cluster.crash(2);
    cluster.restoreDisk(2, old);
    cluster.start(2);
    QVERIFY(converges(cluster));
    QCOMPARE(valueOn(cluster, 2, "k"), "1");
}

void TestReturns::nodeWithTwoClustersInJoinJoinsNone()
{
    SimCluster cluster(1);
    for (const int founder : {0, 2}) {
        cluster.addNode({});
        cluster.addNode({founder});
    }
    cluster.startAll();
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.allReady(); }));
    cluster.start(cluster.addNode({0, 2}));
    cluster.run(60'000);
    QCOMPARE(cluster.view(4).clusterId, 0U);
    QVERIFY(cluster.view(4).detail.contains("lead to different clusters"));
    cluster.crash(2);
    QVERIFY(becomesReady(cluster, 4, 30'000));
}

void TestReturns::rolledBackDirectoryRestoresNoDeletedKeys_data()
{
    QTest::addColumn<int>("node");
    QTest::addColumn<int>("ageMs");
    QTest::newRow("a member that has joined") << 2 << 60'000;
    QTest::newRow("the founder, before it has told what it holds") << 0 << 50;
}

/// The restored directory lacks a delete that all members have purged. The generation does not show
/// that the directory is old, because the node was not restarted since.
void TestReturns::rolledBackDirectoryRestoresNoDeletedKeys()
{
    QFETCH(const int, node);
    QFETCH(const int, ageMs);
    SimCluster cluster(4);
    cluster.setPurgeDelay(5000);
    QVERIFY(cluster.form(3));
    cluster.put(0, "deleted", "1");
    cluster.put(0, "kept", "1");
    cluster.run(ageMs);
    cluster.addNode({}); // Never started. Its disk keeps the old directory.
    cluster.copyDisk(node, 3);
    cluster.remove(0, "deleted");
    QVERIFY(cluster.runUntil(300'000, [&] {
        const auto isPurged = [&](int each) { return !cluster.records(each).stampOf("deleted"); };
        return isPurged(0) && isPurged(1) && isPurged(2);
    }));
    cluster.run(20'000);
    cluster.crash(node);
    cluster.run(1000);
    cluster.copyDisk(3, node);
    cluster.wipe(3);
    cluster.start(node);
    QVERIFY(!becomesReady(cluster, node, 30'000));
    QVERIFY(isLogged(cluster, "lacks deletes that the other members have purged"));
    QCOMPARE(valueOn(cluster, 1, "deleted"), "(none)");
    QCOMPARE(cluster.violation(), QByteArray());
}

/// The node could serve outdated data if it did not wait.
void TestReturns::nodeWaitsForItsNetwork()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(3));
    cluster.crash(2);
    cluster.run(1000);
    cluster.put(0, "missed", "1");
    cluster.run(1000);
    isolate(cluster, 2);
    cluster.start(2);
    cluster.run(6000);
    QCOMPARE(cluster.readiness(2), Readiness::CatchingUp);
    cluster.healAll();
    QVERIFY(becomesReady(cluster, 2, 10'000));
    QVERIFY(cluster.records(2).find("missed"));

    // After a while without any other member, a node serves what it has.
    cluster.crash(2);
    isolate(cluster, 2);
    cluster.start(2);
    QVERIFY(becomesReady(cluster, 2, 16'000));
}

QTEST_APPLESS_MAIN(TestReturns)
#include "tst_returns.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

/// A node whose file was truncated lacks acknowledged writes. The other members repair it.
class TestTruncatedFiles : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void truncatedNodeIsFencedUntilRepaired();
    void truncatedNodeComparesWithEveryMember();
    void versionsAreNotReusedAfterTruncation();
    void truncatedMembersRepairEachOther();
    void truncatedNewMembersStillJoin();
    void truncatedSingleNodeServesWhatIsLeft();
};

/// All three nodes hold all keys. Then node 2 loses half of its file.
void TestTruncatedFiles::truncatedNodeIsFencedUntilRepaired()
{
    SimCluster cluster(44);
    QVERIFY(cluster.form(3));
    std::map<QByteArray, Version> acknowledged;
    for (int i = 0; i < 60; ++i) {
        const QByteArray key = keyOf(i);
        const WriteOutcome outcome = outcomeAfter(cluster, 30, cluster.put(2, key, "1", kAll));
        QCOMPARE(outcome.status, WriteStatus::Done);
        acknowledged[key] = outcome.version;
    }
    const quint64 generation = cluster.diskState(2).generation;
    cluster.crash(2);
    cluster.truncateDisk(2, cluster.diskWrites(2) / 2);
    isolate(cluster, 2);
    cluster.start(2);

    QVERIFY(cluster.diskState(2).generation > generation);
    cluster.run(20'000);
    QVERIFY(cluster.diskState(2).mayLack);
    QCOMPARE(cluster.readiness(2), Readiness::CatchingUp);
    QVERIFY2(cluster.view(2).detail.contains("damaged or cut"), cluster.view(2).detail.constData());
    QCOMPARE(statusAfter(cluster, 10, cluster.put(2, "k0", "x")), WriteStatus::NotReady);

    // Node 2 reaches only node 0, so the repair cannot end. Node 0 shows that node 2 may lack
    // records.
    cluster.setCutBothWays(2, 0, false);
    QVERIFY(cluster.runUntil(20'000,
                             [&] { return memberSeenBy(cluster, 0, cluster.idOf(2)).mayLack; }));
    QVERIFY(!isReady(cluster, 2));
    cluster.healAll();
    // In steps of 1 ms: the node must hold everything at the moment when it becomes ready.
    for (int i = 0; i < 20'000 && !isReady(cluster, 2); ++i)
        cluster.run(1);
    QVERIFY(isReady(cluster, 2));
    for (const auto &[key, version] : acknowledged) {
        const auto held = cluster.records(2).find(key);
        QVERIFY2(held && held->version == version, key.constData());
    }
    cluster.run(1000);
    QVERIFY(!cluster.diskState(2).mayLack);
    QVERIFY(cluster.runUntil(6000, [&] { return cluster.membershipsAgree(); }));
    for (const MemberView &row : cluster.view(0).members)
        QVERIFY(!row.mayLack);
}

/// Only one other member holds the record that the node lost.
void TestTruncatedFiles::truncatedNodeComparesWithEveryMember()
{
    SimCluster cluster(45);
    QVERIFY(cluster.form(3));
    cluster.run(2000);
    const size_t before = cluster.diskWrites(2);
    cluster.crash(0);
    QVERIFY(succeeds(cluster, cluster.put(2, "k", "1", {WriteConcern::Kind::Count, 2})));
    cluster.crash(2);
    cluster.truncateDisk(2, before);
    cluster.setCutBothWays(0, 1, true);
    cluster.start(0);
    QVERIFY(becomesReady(cluster, 0));
    cluster.start(2);
    cluster.run(5); // The nodes connect. From now on, messages from node 1 are held back.
    cluster.setCut(1, 2, true);
    cluster.run(300);
    QVERIFY(!cluster.records(0).find("k"));
    QVERIFY(!isReady(cluster, 2));
    cluster.setCut(1, 2, false);
    QVERIFY(becomesReady(cluster, 2));
    QCOMPARE(valueOn(cluster, 2, "k"), "1");
}

/// A node loses its latest writes, and the only other member that holds them is down. After a
/// restart the node must not use the versions of these writes again.
void TestTruncatedFiles::versionsAreNotReusedAfterTruncation()
{
    SimCluster cluster(46);
    QVERIFY(cluster.form(5));
    cluster.run(20'000);
    cluster.crash(0);
    cluster.run(100);
    const size_t before = cluster.diskWrites(0);
    cluster.start(0);
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.allReady(); }));
    for (const int node : {2, 3, 4})
        cluster.crash(node);
    const auto writeAll = [&](const QByteArray &value) {
        for (int i = 0; i < 50; ++i)
            cluster.put(0, keyOf(i), value);
        cluster.run(100);
    };
    writeAll("\"lost\"");
    cluster.powerOff(1);
    cluster.crash(0);
    cluster.truncateDisk(0, before);
    for (const int node : {0, 2, 3, 4})
        cluster.start(node);
    QVERIFY(becomesReady(cluster, 0));
    QVERIFY(!cluster.records(0).find("k0"));
    writeAll("\"new\"");
    cluster.healAll();
    cluster.start(1);
    QVERIFY(converges(cluster));
    std::map<Version, int> versions;
    for (const WriteResult &result : cluster.allWrites()) {
        QCOMPARE(result.outcome.status, WriteStatus::Done);
        QCOMPARE(++versions[result.outcome.version], 1);
    }
    QCOMPARE(versions.size(), 100U);
    QCOMPARE(valueOn(cluster, 1, "k7"), "\"new\"");
}

void TestTruncatedFiles::truncatedMembersRepairEachOther()
{
    SimCluster cluster(47);
    QVERIFY(cluster.form(3));
    for (int i = 0; i < 30; ++i) {
        cluster.put(i % 3, keyOf(i), "1", kAll);
        cluster.run(30);
    }
    cluster.crashAll();
    // Nodes 0 and 2 lose their latest writes. Node 1 loses nothing, but does not know that.
    for (int node = 0; node < 3; ++node)
        cluster.truncateDisk(node, cluster.diskWrites(node) - (node == 1 ? 0U : 20U));
    cluster.start(0);
    cluster.start(2);
    cluster.run(20'000);
    for (const int node : {0, 2})
        QVERIFY(!isReady(cluster, node));
    cluster.start(1);
    QVERIFY(converges(cluster));
    for (const WriteResult &result : cluster.allWrites())
        QVERIFY(cluster.records(0).find(result.key));
}

void TestTruncatedFiles::truncatedNewMembersStillJoin()
{
    SimCluster cluster(48);
    QVERIFY(cluster.form(1));
    for (int i = 0; i < 5000; ++i)
        cluster.put(0, keyOf(i), QByteArray(1000, 'v'));
    cluster.run(1000);
    for (const int node : {1, 2}) {
        cluster.addNode({0});
        cluster.start(node);
    }
    for (int ms = 0; cluster.records(1).recordCount() + cluster.records(2).recordCount() < 1000;
         ++ms) {
        QVERIFY(ms < 5000);
        cluster.run(1);
    }
    for (const int node : {1, 2}) {
        QVERIFY(!isReady(cluster, node));
        cluster.crash(node);
        cluster.truncateDisk(node, cluster.diskWrites(node) - 1);
    }
    cluster.run(1000);
    for (const int node : {1, 2})
        cluster.start(node);
    QVERIFY(converges(cluster, 10'000));
}

void TestTruncatedFiles::truncatedSingleNodeServesWhatIsLeft()
{
    SimCluster cluster(48);
    QVERIFY(cluster.form(1));
    for (int i = 0; i < 10; ++i) {
        cluster.put(0, keyOf(i), "1");
        cluster.run(30);
    }
    cluster.crash(0);
    cluster.truncateDisk(0, cluster.diskWrites(0) - 5);
    cluster.start(0);
    cluster.run(200);
    QVERIFY(isReady(cluster, 0));
    QVERIFY(!cluster.diskState(0).mayLack);
    QVERIFY(isLogged(cluster, "serves what is left"));
}

QTEST_APPLESS_MAIN(TestTruncatedFiles)
#include "tst_truncated_files.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/sim_questions.h"

#include <QTest>

#include <algorithm>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

quint64 generationSeenBy(const SimCluster &cluster, int node, NodeId id)
{
    for (const MemberRecord &member : cluster.diskState(node).members) {
        if (member.id == id)
            return member.generation;
    }
    return 0;
}

} // namespace

/// Members return after hours, without addresses or with an old directory.
class TestReturns : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void nodeRejoinsInSecondsAfterHours();
    void nodeWithoutAddressesIsFoundByTheOthers();
    void rolledBackDirectoryIsAccepted();
    void rolledBackDirectoryRestoresNoDeletedKeys_data();
    void rolledBackDirectoryRestoresNoDeletedKeys();
    void rolledBackMajorityAgreesWithTheOthers_data();
    void rolledBackMajorityAgreesWithTheOthers();
    void nodeWaitsForItsNetwork();
    void nodeWithTwoClustersInJoinJoinsOne_data();
    void nodeWithTwoClustersInJoinJoinsOne();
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

/// The returning node knows no addresses. The others never stop dialling members that are down.
void TestReturns::nodeWithoutAddressesIsFoundByTheOthers()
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
    cluster.setJoin(2, {2}); // Only its own address.
    cluster.put(0, "k", "1");
    cluster.start(2);
    QVERIFY(converges(cluster));
    QCOMPARE(cluster.view(2).clusterId, cluster.view(0).clusterId);
    QVERIFY(cluster.records(2).find("k"));
}

/// An operator restored an older data directory. The others know a later generation of the node.
void TestReturns::rolledBackDirectoryIsAccepted()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    const NodeId id = cluster.idOf(2);
    cluster.addNode({}); // Never started. Its disk keeps the old directory.
    cluster.copyDisk(2, 3);
    for (int restart = 0; restart < 5; ++restart) {
        cluster.crash(2);
        cluster.run(8000);
        cluster.start(2);
        cluster.put(0, keyOf(restart), "1");
        QVERIFY(cluster.runUntil(20'000, [&] {
            return isReady(cluster, 2) && cluster.recordsAgree() && cluster.isLinkedWithAll(2);
        }));
    }
    cluster.run(500); // Time for both sides of each new link to exchange messages.
    const WriteOutcome last = outcomeAfter(cluster, 3000, cluster.put(2, "mine", "1", kAll));
    QCOMPARE(last.status, WriteStatus::Done);
    const quint64 known = generationSeenBy(cluster, 0, id);
    cluster.crash(2);
    cluster.run(8000);
    cluster.copyDisk(3, 2);
    cluster.wipe(3);
    QVERIFY(cluster.diskState(2).generation + 1 < known);
    cluster.start(2);
    QVERIFY(converges(cluster, 20'000));
    cluster.run(2000);
    QCOMPARE(generationSeenBy(cluster, 0, id), known);
    QVERIFY(!isLogged(cluster, "one data directory is a copy"));
    const WriteOutcome next = outcomeAfter(cluster, 3000, cluster.put(2, "mine", "2", kAll));
    QCOMPARE(next.status, WriteStatus::Done);
    QVERIFY(next.version > last.version);
    QVERIFY(cluster.recordsAgree());
    QCOMPARE(cluster.violation(), QByteArray());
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
    bool hasServedIt = false;
    QVERIFY(cluster.runUntil(20'000, [&] {
        hasServedIt |= valueOn(cluster, node, "deleted") == "1" && isReady(cluster, node);
        return cluster.isConverged();
    }));
    QVERIFY(!hasServedIt);
    QVERIFY(isLogged(cluster, "an older state of itself"));
    QVERIFY(valueOn(cluster, 1, "deleted") != "1");
    QVERIFY(cluster.records(node).find("kept"));

    // Purging continues, also for the repeated delete.
    cluster.remove(1, "kept");
    QVERIFY(cluster.runUntil(300'000, [&] { return cluster.records(0).recordCount() == 0; }));
    QCOMPARE(cluster.violation(), QByteArray());
}

void TestReturns::rolledBackMajorityAgreesWithTheOthers_data()
{
    QTest::addColumn<int>("ageMs");
    QTest::addColumn<bool>("isOneByOne");
    for (const int ageMs : {0, 4000, 25'000, 60'000}) {
        for (const bool isOneByOne : {false, true})
            QTest::addRow("after %d ms, %s", ageMs, isOneByOne ? "one by one" : "at once")
                << ageMs << isOneByOne;
    }
}

/// A host with two of the three machines was put back to a snapshot. They bring back keys that were
/// deleted and purged, and lack newer writes.
void TestReturns::rolledBackMajorityAgreesWithTheOthers()
{
    QFETCH(const int, ageMs);
    QFETCH(const bool, isOneByOne);
    for (quint64 seed = 1; seed <= 10; ++seed) {
        SimCluster cluster(seed);
        cluster.setPurgeDelay(5000);
        QVERIFY(cluster.form(3));
        for (const char *key : {"deleted", "changed", "kept"})
            QVERIFY(succeeds(cluster, cluster.put(0, key, "1", kAll)));
        cluster.run(ageMs);
        const std::map<int, SimCluster::DiskSnapshot> old = {{1, cluster.diskSnapshot(1)},
                                                             {2, cluster.diskSnapshot(2)}};
        QVERIFY(succeeds(cluster, cluster.remove(0, "deleted", kAll)));
        QVERIFY(succeeds(cluster, cluster.put(2, "changed", "2", kAll)));
        QVERIFY(succeeds(cluster, cluster.put(2, "new", "1", kAll)));
        QVERIFY(cluster.runUntil(300'000, [&] {
            return valueOn(cluster, 0, "deleted") == "(none)" &&
                   valueOn(cluster, 1, "deleted") == "(none)" &&
                   valueOn(cluster, 2, "deleted") == "(none)";
        }));
        cluster.run(cluster.randomBelow(20'000));
        cluster.crashAll();
        for (const auto &[node, disk] : old)
            cluster.restoreDisk(node, disk);
        for (const int node : {1, 0, 2}) {
            cluster.start(node);
            cluster.run(isOneByOne ? 5000 : 0);
        }
        QVERIFY2(cluster.runUntil(180'000, [&] { return cluster.isConverged(); }),
                 cluster.difference().constData());
        for (int node = 0; node < 3; ++node) {
            QCOMPARE(valueOn(cluster, node, "changed"), "2");
            QCOMPARE(valueOn(cluster, node, "new"), "1");
            QCOMPARE(valueOn(cluster, node, "kept"), "1");
            QVERIFY(valueOn(cluster, node, "deleted") != "1");
        }
    }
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

void TestReturns::nodeWithTwoClustersInJoinJoinsOne_data()
{
    QTest::addColumn<quint64>("seed");
    for (quint64 seed = 1; seed <= 10; ++seed)
        QTest::addRow("seed %d", static_cast<int>(seed)) << seed;
}

/// The two clusters stay apart, even after restarts of the node.
void TestReturns::nodeWithTwoClustersInJoinJoinsOne()
{
    QFETCH(const quint64, seed);
    SimCluster cluster(seed);
    for (const int founder : {0, 2}) {
        cluster.addNode({});
        cluster.addNode({founder});
    }
    cluster.startAll();
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.allReady(); }));
    cluster.put(0, "one", "1");
    cluster.put(2, "other", "1");
    cluster.run(5000);
    cluster.addNode({0, 2});
    cluster.start(4);
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.allReady(); }));
    const quint64 joined = cluster.view(4).clusterId;
    for (int restart = 0; restart < 3; ++restart) {
        cluster.run(15'000);
        QVERIFY(cluster.view(0).clusterId != cluster.view(2).clusterId);
        QCOMPARE(cluster.view(4).clusterId, joined);
        const int inOne = static_cast<int>(cluster.aliveSeenBy(0).size());
        const int inOther = static_cast<int>(cluster.aliveSeenBy(2).size());
        QVERIFY(std::min(inOne, inOther) == 2 && std::max(inOne, inOther) == 3);
        QVERIFY(!cluster.records(0).find("other") && !cluster.records(2).find("one"));
        cluster.crash(4);
        cluster.run(8000);
        cluster.start(4);
        QVERIFY(cluster.runUntil(20'000, [&] { return cluster.allReady(); }));
    }
}

QTEST_APPLESS_MAIN(TestReturns)
#include "tst_returns.moc"

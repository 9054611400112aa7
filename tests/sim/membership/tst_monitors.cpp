// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/links.h"
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Each node has kMonitors monitors, so most pairs of nodes rarely send heartbeats.
constexpr int kNodes = 16;
constexpr int kMonitors = static_cast<int>(Links::kMonitorsMax);

} // namespace

/// Clusters in which only some members, the monitors, get frequent heartbeats of a node.
class TestMonitors : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void mostPairsRarelySendHeartbeats();
    void failureIsKnownToAllInTime_data();
    void failureIsKnownToAllInTime();
    void failureTogetherWithAllMonitorsIsNoticed();
    void machineThatRestartsAtOnceIsAccepted();
    void oneWayCutCausesNoFalseDowns();
    void fullMemberIsKnownToAllAtOnce();
    void updatesReachLargeClusterWithFewMessages();
};

void TestMonitors::mostPairsRarelySendHeartbeats()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(kNodes));
    cluster.run(30'000);
    cluster.resetSent();
    cluster.watchDowns();
    cluster.run(60'000);
    const qint64 frequent = kNodes * kMonitors * 60 * 2;
    const qint64 rare = kNodes * (kNodes - 1 - kMonitors) * 4;
    QCOMPARE_GT(cluster.sent<Heartbeat>(), frequent * 9 / 10);
    QCOMPARE_LT(cluster.sent<Heartbeat>(), frequent + rare * 2);
    QCOMPARE(cluster.falseDowns(), 0);
    QVERIFY(cluster.membershipsAgree());
}

void TestMonitors::failureIsKnownToAllInTime_data()
{
    QTest::addColumn<bool>("isMachineLost");
    QTest::addColumn<int>("maxMs");
    QTest::newRow("a process") << false << 1550;
    QTest::newRow("a machine") << true << 4500;
}

void TestMonitors::failureIsKnownToAllInTime()
{
    QFETCH(const bool, isMachineLost);
    QFETCH(const int, maxMs);
    SimCluster cluster(2);
    QVERIFY(cluster.form(kNodes));
    for (int victim = 0; victim < kNodes; ++victim) {
        cluster.run(700);
        if (isMachineLost)
            cluster.powerOff(victim);
        else
            cluster.crash(victim);
        QVERIFY2(cluster.runUntil(maxMs, [&] { return areStoppedNodesDown(cluster); }),
                 QByteArray::number(victim).constData());
        cluster.start(victim);
        QVERIFY(cluster.runUntil(20'000, [&] { return cluster.membershipsAgree(); }));
    }
}

void TestMonitors::failureTogetherWithAllMonitorsIsNoticed()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(kNodes));
    cluster.run(5000);
    // Some of these nodes lose all their monitors at the same time.
    for (int node = 0; node <= kNodes - 4; ++node)
        cluster.powerOff(node);
    QVERIFY(cluster.runUntil(60'000, [&] { return areStoppedNodesDown(cluster); }));
}

/// The others still have half-open links with it. Most would not notice that for half a minute.
void TestMonitors::machineThatRestartsAtOnceIsAccepted()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(kNodes));
    for (const int awayMs : {50, 1000, 3000}) {
        cluster.run(3000);
        cluster.powerOff(5);
        cluster.run(awayMs);
        cluster.start(5);
        QVERIFY2(cluster.runUntil(20'000, [&] { return cluster.isFormed(); }),
                 QByteArray::number(awayMs).constData());
        // All members accept its writes.
        QVERIFY2(cluster.runUntil(
                     20'000, [&] { return succeeds(cluster, cluster.put(5, "k", "1", kAll)); }),
                 QByteArray::number(awayMs).constData());
    }
}

void TestMonitors::oneWayCutCausesNoFalseDowns()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(kNodes));
    cluster.watchDowns();
    for (int other = 1; other < kNodes; ++other) {
        cluster.setCut(0, other, true);
        cluster.run(15'000);
        cluster.setCut(0, other, false);
    }
    QCOMPARE(cluster.falseDowns(), 0);
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.membershipsAgree(); }));
}

void TestMonitors::fullMemberIsKnownToAllAtOnce()
{
    SimCluster cluster(6);
    cluster.setCopies(kNodes);
    QVERIFY(cluster.formFromDisks(kNodes));
    cluster.crash(3);
    cluster.setMemoryMax(3, 20'000);
    cluster.start(3);
    QVERIFY(converges(cluster));
    cluster.run(3000);
    const QByteArray value(1500, 'v');
    for (int i = 0; i < 13; ++i) {
        cluster.put(0, keyOf(i), value);
        cluster.run(200);
    }
    QVERIFY(cluster.records(3).memoryBytes() > 19'000);
    for (int node = 0; node < kNodes; ++node) {
        QCOMPARE(statusOf(cluster, cluster.put(node, "more", value)), WriteStatus::NoSpace);
    }
}

/// If every node forwarded each update to all others, there would be a message for each pair.
void TestMonitors::updatesReachLargeClusterWithFewMessages()
{
    constexpr int kMany = 60;
    SimCluster cluster(7);
    QVERIFY(cluster.form(kMany));
    cluster.run(20'000);
    qint64 updates = 0;
    cluster.onSend([&updates](const Message &message) {
        const auto *gossip = std::get_if<Gossip>(&message);
        updates += gossip ? static_cast<qint64>(gossip->members.size()) : 0;
        return 0;
    });
    cluster.powerOff(kMany - 1); // Its monitors notice it and tell the others.
    QVERIFY(cluster.runUntil(5000, [&] { return cluster.membershipsAgree(); }));
    QCOMPARE_LT(updates, qint64{kMany} * kMany / 2);
    cluster.start(kMany - 1);
    // The others know at once that the node is ready.
    while (!isReady(cluster, kMany - 1))
        cluster.run(1);
    cluster.run(200);
    for (int node = 0; node < kMany; ++node)
        QCOMPARE(cluster.stateSeenBy(node, kMany - 1), MemberState::Alive);
}

QTEST_APPLESS_MAIN(TestMonitors)
#include "tst_monitors.moc"

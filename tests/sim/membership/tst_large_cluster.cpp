// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

/// How fast a large cluster notices that a node is lost or back. Runs 200 nodes, or another number:
///
///   DYNAKV_SIM_LARGE=1000 QTEST_FUNCTION_TIMEOUT=3600000 tst_large_cluster
class TestLargeCluster : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void lostAndReturningNodesAreNoticedInTime();
};

void TestLargeCluster::lostAndReturningNodesAreNoticedInTime()
{
    const int nodes = std::max(20, environmentOr("DYNAKV_SIM_LARGE", 200));
    const int powerOffMsMax = nodes > 100 ? 5000 : 4500;
    const int returnMsMax = nodes > 128 ? 1000 : 200;
    SimCluster cluster(1);
    cluster.disableJournals();
    qint64 updates = 0;
    cluster.onSend([&updates](const Message &message) {
        const auto *gossip = std::get_if<Gossip>(&message);
        updates += gossip ? static_cast<qint64>(gossip->members.size()) : 0;
        return 0;
    });
    cluster.setCopies(3);
    QVERIFY(cluster.formFromDisks(nodes));
    cluster.run(2000);
    // If each link began with the whole member table, it would be a hundred times as much.
    const qint64 perPair = updates / (qint64{nodes} * nodes);
    qInfo("%d nodes are back after %.2f s; %d member updates per pair", nodes,
          static_cast<double>(cluster.nowMs()) / 1000, static_cast<int>(perPair));
    QCOMPARE_LT(perPair, 120);

    for (const bool isMachineLost : {false, true}) {
        const int victim = isMachineLost ? nodes / 2 : nodes - 1;
        cluster.run(700);
        const qint64 lostMs = cluster.nowMs();
        if (isMachineLost)
            cluster.powerOff(victim);
        else
            cluster.crash(victim);
        QVERIFY(cluster.runUntil(isMachineLost ? powerOffMsMax : 1500,
                                 [&] { return areStoppedNodesDown(cluster); }));
        qInfo("%s: down for all others after %.2f s", isMachineLost ? "a machine" : "a process",
              static_cast<double>(cluster.nowMs() - lostMs) / 1000);
        cluster.run(2000);
        cluster.start(victim);
        QVERIFY(becomesReady(cluster, victim));
        QVERIFY(cluster.runUntil(returnMsMax, [&] { return cluster.membershipsAgree(); }));
    }
    cluster.run(5000);
    QVERIFY(cluster.membershipsAgree());
}

QTEST_APPLESS_MAIN(TestLargeCluster)
#include "tst_large_cluster.moc"

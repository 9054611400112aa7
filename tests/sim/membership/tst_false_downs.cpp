// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

/// No running node is declared down although 5 % of all segments are lost and sent again, and nodes
/// pause for 2 s. By default, a hundred nodes run for three minutes. For a day:
///
///   DYNAKV_SIM_MINUTES=1440 QTEST_FUNCTION_TIMEOUT=100000000 tst_false_downs
class TestFalseDowns : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void healthyNodesAreNeverDeclaredDown();
};

void TestFalseDowns::healthyNodesAreNeverDeclaredDown()
{
    const int nodes = environmentOr("DYNAKV_SIM_NODES", environmentOr("DYNAKV_SIM_LARGE", 200) / 2);
    const int minutes = environmentOr("DYNAKV_SIM_MINUTES", 3);
    SimCluster cluster(static_cast<quint64>(environmentOr("DYNAKV_SIM_FIRST", 1)));
    cluster.disableJournals();
    cluster.setCopies(3);
    QVERIFY(cluster.formFromDisks(nodes));
    cluster.setLoss(50);
    cluster.watchDowns();
    cluster.resetSent();
    int pauses = 0;
    const qint64 endMs = cluster.nowMs() + minutes * qint64{60'000};
    while (cluster.nowMs() < endMs) {
        cluster.run(cluster.randomBelow(20'000));
        // Sometimes two nodes pause. They may monitor each other.
        std::set<int> paused;
        while (paused.size() < 1 + cluster.random().below(2))
            paused.insert(cluster.randomBelow(nodes));
        for (const int node : paused)
            cluster.setPaused(node, true);
        cluster.run(2000);
        for (const int node : paused)
            cluster.setPaused(node, false);
        pauses += static_cast<int>(paused.size());
        if (cluster.falseDowns() > 0)
            break;
    }
    const auto suspicions =
        std::count_if(cluster.log().begin(), cluster.log().end(),
                      [](const QByteArray &line) { return line.endsWith("is suspect"); });
    qInfo("%d nodes, %.1f hours, %d pauses of 2 s, %d suspicions", nodes,
          static_cast<double>(cluster.nowMs()) / 3'600'000, pauses, static_cast<int>(suspicions));
    if (cluster.falseDowns() > 0)
        printEnd(cluster.log());
    QCOMPARE(cluster.falseDowns(), 0);
    QVERIFY(cluster.sent<ProbeRequest>() > 0); // Otherwise the faults were too mild.
    cluster.setLoss(0);
    QVERIFY(cluster.runUntil(5000, [&] { return cluster.membershipsAgree(); }));
}

QTEST_APPLESS_MAIN(TestFalseDowns)
#include "tst_false_downs.moc"

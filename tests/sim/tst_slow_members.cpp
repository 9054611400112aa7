// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

/// Returns how many ms a write without `w` takes at \a node.
qint64 timeOfWrite(SimCluster &cluster, int node)
{
    const qint64 beganMs = cluster.nowMs();
    outcomeAtOnce(cluster, cluster.put(node, "k", "v", kDefaultWriteConcern));
    return cluster.nowMs() - beganMs;
}

} // namespace

/// A paused member delays only one write of the others, and serves no old data when it resumes.
class TestSlowMembers : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void pausedMemberDelaysOneWrite();
    void resumedMemberReadsThroughOthersUntilItKeepsUp();
    void slowMemberServesWhenItsOnlyPeerStops();
};

void TestSlowMembers::pausedMemberDelaysOneWrite()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    QVERIFY(timeOfWrite(cluster, 0) < 30);
    cluster.setPaused(2, true);
    const qint64 firstMs = timeOfWrite(cluster, 0);
    QVERIFY2(firstMs >= 250 && firstMs <= 400, QByteArray::number(firstMs).constData());
    for (int i = 0; i < 200; ++i) {
        const qint64 tookMs = timeOfWrite(cluster, 0);
        QCOMPARE_LT(tookMs, 30);
        cluster.run(50);
    }
}

void TestSlowMembers::resumedMemberReadsThroughOthersUntilItKeepsUp()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(3));
    cluster.run(1000);
    QVERIFY(!cluster.view(2).isBehind);
    cluster.setPaused(2, true);
    timeOfWrite(cluster, 0);
    cluster.run(500);
    cluster.setPaused(2, false);
    cluster.run(20);
    QVERIFY(cluster.view(2).isBehind);
    QVERIFY(!cluster.view(1).isBehind);
    const ReadOutcome outcome = readOutcomeOf(cluster, cluster.read(2, {"k"}));
    QVERIFY(outcome.record);
    QCOMPARE(outcome.record->value, "v");
    QVERIFY(cluster.runUntil(5000, [&] { return !cluster.view(2).isBehind; }));
    QVERIFY(timeOfWrite(cluster, 0) < 30);
    QCOMPARE(cluster.records(2).find("k")->version, cluster.records(0).find("k")->version);
}

void TestSlowMembers::slowMemberServesWhenItsOnlyPeerStops()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(2));
    cluster.run(1000);
    cluster.setPaused(1, true);
    outcomeAfter(cluster, 600, cluster.put(0, "k", "v", kDefaultWriteConcern));
    cluster.setPaused(1, false);
    cluster.run(50);
    QVERIFY(cluster.view(1).isBehind);
    cluster.crash(0);
    QVERIFY(cluster.runUntil(2000, [&] { return !cluster.view(1).isBehind; }));
}

QTEST_APPLESS_MAIN(TestSlowMembers)
#include "tst_slow_members.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr qint64 kFarFuture = 4'000'000'000;

/// Revokes \a token at \a node and returns the answer.
OperatorOutcome revoke(SimCluster &cluster, int node, const RevokedToken &token)
{
    OperatorRequest request{OperatorRequest::Kind::Revoke};
    request.token = token;
    return operatorOutcomeOf(cluster, node, request, 5000);
}

std::vector<quint64> revokedOn(const SimCluster &cluster, int node)
{
    std::vector<quint64> ids;
    for (const RevokedToken &each : cluster.view(node).revokedTokens)
        ids.push_back(each.id);
    return ids;
}

bool areRevokedEverywhere(const SimCluster &cluster, const std::vector<quint64> &ids)
{
    for (int node = 0; node < cluster.count(); ++node) {
        if (cluster.isRunning(node) && revokedOn(cluster, node) != ids)
            return false;
    }
    return true;
}

} // namespace

/// All nodes get the list of revoked tokens and keep it.
class TestRevocations : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void connectedNodesRefuseTokenAtOnce();
    void answerNamesMembersNotReached();
    void nodesMergeTheirLists();
    void newNodeGetsListBeforeItIsReady();
    void answerSaysIfTokenWasNotStored();
    void entriesSurviveAWrongClock();
    void listIsLimited();
};

void TestRevocations::connectedNodesRefuseTokenAtOnce()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(3));
    const OperatorOutcome outcome = revoke(cluster, 1, {7, kFarFuture});
    QCOMPARE(outcome.status, OperatorStatus::Done);
    QCOMPARE(outcome.members, 3);
    QVERIFY(outcome.notReached.empty());
    QVERIFY(areRevokedEverywhere(cluster, {7}));
    // The list survives a restart of all nodes.
    cluster.crashAll();
    cluster.startAll();
    QVERIFY(areRevokedEverywhere(cluster, {7}));
}

void TestRevocations::answerNamesMembersNotReached()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(4));
    isolate(cluster, 2);
    cluster.crash(3);
    const OperatorOutcome outcome = revoke(cluster, 0, {7, kFarFuture});
    QCOMPARE(outcome.status, OperatorStatus::Done);
    QCOMPARE(outcome.members, 2);
    std::vector<QByteArray> expected;
    for (const MemberView &member : cluster.view(0).members) {
        if (member.id == cluster.idOf(2) || member.id == cluster.idOf(3))
            expected.push_back(member.address);
    }
    QCOMPARE(outcome.notReached, expected);
    QVERIFY(revokedOn(cluster, 2).empty());
    isolate(cluster, 2, false);
    cluster.start(3);
    QVERIFY(cluster.runUntil(30'000, [&] { return areRevokedEverywhere(cluster, {7}); }));
}

void TestRevocations::nodesMergeTheirLists()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(3));
    isolate(cluster, 2);
    (void)revoke(cluster, 0, {7, kFarFuture});
    (void)revoke(cluster, 2, {5, kFarFuture});
    QCOMPARE(revokedOn(cluster, 0), std::vector<quint64>{7});
    QCOMPARE(revokedOn(cluster, 2), std::vector<quint64>{5});
    isolate(cluster, 2, false);
    QVERIFY(cluster.runUntil(30'000, [&] { return areRevokedEverywhere(cluster, {5, 7}); }));
}

void TestRevocations::newNodeGetsListBeforeItIsReady()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(2));
    (void)revoke(cluster, 0, {7, kFarFuture});
    cluster.start(cluster.addNode({0}));
    QVERIFY(becomesReady(cluster, 2));
    QCOMPARE(revokedOn(cluster, 2), std::vector<quint64>{7});
}

void TestRevocations::answerSaysIfTokenWasNotStored()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(1));
    cluster.setDiskFull(0, true);
    QVERIFY(!revoke(cluster, 0, {7, kFarFuture}).detail.isEmpty());
    QVERIFY(areRevokedEverywhere(cluster, {7}));
    cluster.setDiskFull(0, false);
    // The token can be revoked again.
    cluster.run(2000);
    const OperatorOutcome again = revoke(cluster, 0, {7, kFarFuture});
    QCOMPARE(again.status, OperatorStatus::Done);
    QVERIFY2(again.detail.isEmpty(), again.detail.constData());
}

/// Otherwise a wrong clock would make a revoked token valid again.
void TestRevocations::entriesSurviveAWrongClock()
{
    SimCluster cluster(6);
    QVERIFY(cluster.form(2));
    (void)revoke(cluster, 0, {7, cluster.wallMs(0) / 1000 + 60});
    cluster.crash(0);
    cluster.setWallOffset(0, 3 * qint64{86'400'000});
    cluster.start(0);
    cluster.run(30'000);
    cluster.setWallOffset(0, 0);
    (void)revoke(cluster, 0, {8, kFarFuture});
    QVERIFY(areRevokedEverywhere(cluster, {7, 8}));
}

void TestRevocations::listIsLimited()
{
    SimCluster cluster(7);
    QVERIFY(cluster.form(1));
    PersistedState state = cluster.diskState(0);
    for (quint64 id = 1; id <= kRevokedTokensMax; ++id)
        state.revokedTokens.push_back({id, kFarFuture});
    cluster.crash(0);
    auto disk = cluster.diskSnapshot(0);
    disk.state = state;
    cluster.restoreDisk(0, disk);
    cluster.start(0);
    QCOMPARE(revoke(cluster, 0, {5, kFarFuture}).status, OperatorStatus::Done);
    QCOMPARE(revoke(cluster, 0, {~quint64{0}, kFarFuture}).status, OperatorStatus::Conflict);
    QCOMPARE(cluster.view(0).revokedTokens.size(), kRevokedTokensMax);
    // An expired entry makes space.
    cluster.crash(0);
    disk.state.revokedTokens.front().untilSeconds = 1;
    cluster.restoreDisk(0, disk);
    cluster.start(0);
    QCOMPARE(revoke(cluster, 0, {~quint64{0}, kFarFuture}).status, OperatorStatus::Done);
}

QTEST_APPLESS_MAIN(TestRevocations)
#include "tst_revocations.moc"

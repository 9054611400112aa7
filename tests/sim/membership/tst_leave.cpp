// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kNodes = 3;

/// Lets \a node leave and waits for its answer.
OperatorOutcome leave(SimCluster &cluster, int node, qint64 maxMs = 5000)
{
    return operatorOutcomeOf(cluster, node, {OperatorRequest::Kind::Leave}, maxMs);
}

/// Lets \a node leave without waiting.
void beginLeave(SimCluster &cluster, int node)
{
    cluster.beginOperation(node, {OperatorRequest::Kind::Leave});
}

} // namespace

/// An operator can remove a member without losing data.
class TestLeave : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void leavingNodeHandsOverItsData();
    void leavingNodeHandsOverWritesInFlight();
    void nodeLeavesAlthoughItCannotStore();
    void formerMemberIsNotCountedAndStaysOut();
    void nodeDoesNotLeaveIfNoMemberHasItsData();
    void nodeDoesNotLeaveIfOtherMemberIsFull();
    void nodeDoesNotLeaveIfOtherDiskIsFull();
    void singleOrUnreadyNodeCannotLeave();
    void nodeLeavesOnlyWhileAllAreUp();
    void crashCancelsLeaving();
    void memberLostWhileLeavingCanBeForgotten();
};

void TestLeave::leavingNodeHandsOverItsData()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(kNodes));
    isolate(cluster, 2);
    for (int i = 0; i < 50; ++i)
        QVERIFY(succeeds(cluster, cluster.put(2, "alone" + QByteArray::number(i), "1")));
    QVERIFY(!cluster.records(0).find("alone0") && !cluster.records(1).find("alone0"));
    isolate(cluster, 2, false);
    QVERIFY(cluster.runUntil(10'000, [&] { return cluster.isLinkedWithAll(2); }));
    cluster.run(20);
    const OperatorOutcome outcome = leave(cluster, 2, 60'000);
    QCOMPARE(outcome.status, OperatorStatus::Done);
    QCOMPARE(outcome.members, 2);
    QVERIFY(outcome.detail.contains("have all of its data. "));
    for (int i = 0; i < 50; ++i) {
        const QByteArray key = "alone" + QByteArray::number(i);
        QVERIFY(cluster.records(0).find(key) && cluster.records(1).find(key));
    }
}

void TestLeave::nodeLeavesAlthoughItCannotStore()
{
    SimCluster cluster(12);
    QVERIFY(cluster.form(kNodes));
    const Version version{static_cast<quint64>(cluster.wallMs(2)) << 16, 1};
    cluster.storeLocally(2, {"only there", RecordKind::Value, version});
    fillDisks(cluster, {2});
    for (int i = 0; i < 500; ++i)
        QVERIFY(succeeds(cluster, cluster.put(0, keyOf(i), "1")));
    QCOMPARE(leave(cluster, 2).status, OperatorStatus::Done);
    QVERIFY(cluster.records(0).find("only there") && cluster.records(1).find("only there"));
}

void TestLeave::leavingNodeHandsOverWritesInFlight()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(kNodes));
    std::vector<size_t> writes;
    for (int i = 0; i < 20; ++i)
        writes.push_back(cluster.put(2, keyOf(i), "1"));
    QCOMPARE(leave(cluster, 2).status, OperatorStatus::Done);
    for (const size_t write : writes) {
        const WriteResult &result = cluster.result(write);
        QCOMPARE(result.outcome.status, WriteStatus::Done);
        QVERIFY(cluster.records(0).find(result.key) && cluster.records(1).find(result.key));
    }
}

void TestLeave::formerMemberIsNotCountedAndStaysOut()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = cluster.idOf(2);
    QCOMPARE(outcomeOf(cluster, cluster.put(0, "k", "1")).replicas, 3);
    QCOMPARE(leave(cluster, 2).status, OperatorStatus::Done);
    cluster.run(200);
    QVERIFY(isForgotten(cluster, 2));
    for (const int other : {0, 1}) {
        QCOMPARE(stateSeenBy(cluster, other, id), MemberState::Left);
        QCOMPARE(outcomeOf(cluster, cluster.put(other, "k", "1")).replicas, 2);
    }
    QCOMPARE(statusOf(cluster, cluster.put(2, "k", "1")), WriteStatus::NotReady);
    cluster.run(1000); // Time to save the state.
    cluster.crash(2);
    cluster.start(2);
    cluster.run(20'000);
    QVERIFY(isForgotten(cluster, 2));
    QCOMPARE(stateSeenBy(cluster, 0, id), MemberState::Left);
    // With an empty disk, it joins as a new node.
    cluster.crash(2);
    cluster.wipe(2);
    cluster.start(2);
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.membershipsAgree(); }));
    QVERIFY(cluster.idOf(2) != id);
}

void TestLeave::nodeDoesNotLeaveIfNoMemberHasItsData()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(kNodes));
    isolate(cluster, 2);
    QVERIFY(succeeds(cluster, cluster.put(2, "alone", "1")));
    QCOMPARE(leave(cluster, 2, 70'000).status, OperatorStatus::NotInTime);
    QCOMPARE(cluster.readiness(2), Readiness::Ready);
    QVERIFY(succeeds(cluster, cluster.put(2, "again", "1")));
    isolate(cluster, 2, false);
    QVERIFY(cluster.runUntil(60'000, [&] { return isForgotten(cluster, 2); }));
    QVERIFY(cluster.records(0).find("alone") && cluster.records(0).find("again"));
}

void TestLeave::nodeDoesNotLeaveIfOtherMemberIsFull()
{
    SimCluster cluster(7);
    QVERIFY(cluster.form(2));
    cluster.crash(0);
    cluster.setMemoryMax(0, 2000);
    cluster.start(0);
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.allReady(); }));
    isolate(cluster, 1);
    for (int i = 0; i < 100; ++i)
        QVERIFY(succeeds(cluster, cluster.put(1, keyOf(i), "1")));
    isolate(cluster, 1, false);
    QVERIFY(leave(cluster, 1, 70'000).status != OperatorStatus::Done);
    QVERIFY(cluster.allReady());
    QVERIFY(!cluster.recordsAgree());
}

void TestLeave::nodeDoesNotLeaveIfOtherDiskIsFull()
{
    SimCluster cluster(12);
    QVERIFY(cluster.form(kNodes));
    cluster.setDiskFull(1, true);
    QVERIFY(succeeds(cluster, cluster.put(0, "k", "1")));
    cluster.run(2000);
    const OperatorOutcome outcome = leave(cluster, 2, 30'000);
    QCOMPARE(outcome.status, OperatorStatus::Conflict);
    QVERIFY(outcome.detail.contains("full or failing disk"));
}

void TestLeave::singleOrUnreadyNodeCannotLeave()
{
    SimCluster alone(8);
    QVERIFY(alone.form(1));
    QCOMPARE(leave(alone, 0).status, OperatorStatus::Conflict);
    QCOMPARE(alone.view(0).readiness, Readiness::Ready);

    SimCluster cluster(9);
    QVERIFY(cluster.form(kNodes));
    isolate(cluster, 2);
    cluster.crash(2);
    cluster.start(2);
    QVERIFY(!isReady(cluster, 2));
    QCOMPARE(leave(cluster, 2).status, OperatorStatus::Conflict);
    beginLeave(cluster, 1);
    QVERIFY(!cluster.operationOutcome());
    QCOMPARE(leave(cluster, 1).status, OperatorStatus::Conflict); // Already leaving.
}

void TestLeave::crashCancelsLeaving()
{
    SimCluster cluster(10);
    QVERIFY(cluster.form(kNodes));
    cluster.setCut(2, 0, true); // Node 2 hears the others, but they do not hear it.
    cluster.setCut(2, 1, true);
    beginLeave(cluster, 2);
    cluster.run(200);
    QVERIFY(!cluster.operationOutcome());
    cluster.crash(2);
    cluster.healAll();
    cluster.start(2);
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.membershipsAgree(); }));
    QVERIFY(succeeds(cluster, cluster.put(2, "k", "1")));
}

void TestLeave::memberLostWhileLeavingCanBeForgotten()
{
    SimCluster cluster(11);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = cluster.idOf(2);
    cluster.setDelay([](int from, int, const Message &message) {
        const auto *const gossip = std::get_if<Gossip>(&message);
        return from == 2 && gossip && !gossip->forgotten.empty() ? std::nullopt : std::optional(0);
    });
    beginLeave(cluster, 2);
    QVERIFY(waitForState(cluster, 0, id, MemberState::Leaving, 2000));
    QCOMPARE(forget(cluster, 0, id).status, OperatorStatus::Conflict);
    cluster.powerOff(2);
    QVERIFY(waitForState(cluster, 0, id, MemberState::Down, 30'000));
    QCOMPARE(forget(cluster, 0, id).status, OperatorStatus::Done);
    QVERIFY(waitForState(cluster, 1, id, MemberState::Left, 5000));
}

void TestLeave::nodeLeavesOnlyWhileAllAreUp()
{
    SimCluster cluster(13);
    QVERIFY(cluster.form(3));
    cluster.crash(1);
    QVERIFY(cluster.runUntil(10'000, [&] { return areStoppedNodesDown(cluster); }));
    QCOMPARE(leave(cluster, 2).status, OperatorStatus::Conflict);
    QCOMPARE(forget(cluster, 2, cluster.idOf(1)).status, OperatorStatus::Done);
    QCOMPARE(leave(cluster, 2).status, OperatorStatus::Done);
}

QTEST_APPLESS_MAIN(TestLeave)
#include "tst_leave.moc"

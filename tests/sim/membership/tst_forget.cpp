// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/sim_questions.h"

#include <QTest>

using namespace dynakv::core;
using namespace dynakv::sim;

namespace {

constexpr int kNodes = 3;

bool waitForState(SimCluster &cluster, NodeId id, MemberState state, int maxMs = 20'000)
{
    return cluster.runUntil(maxMs, [&] {
        return stateSeenBy(cluster, 0, id) == state && stateSeenBy(cluster, 1, id) == state;
    });
}

/// Crashes \a node and lets the cluster forget it. Returns its id, or 0 on failure.
NodeId crashAndForget(SimCluster &cluster, int node)
{
    const NodeId id = cluster.idOf(node);
    cluster.crash(node);
    const bool isGone = waitForState(cluster, id, MemberState::Down) &&
                        forget(cluster, 0, id).status == OperatorStatus::Done &&
                        waitForState(cluster, id, MemberState::Left, 1000);
    return isGone ? id : 0;
}

int replicasOf(SimCluster &cluster, int node)
{
    return outcomeOf(cluster, cluster.put(node, "probe", "1")).replicas;
}

} // namespace

/// An operator makes the cluster forget a member that will not return.
class TestForget : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void minorityForgetsOnlyByForce();
    void forgettingDuringRepairNeedsForce();
    void forgottenMajorityStopsWhenItReturns();
    void forgottenMemberIsNotCounted();
    void newMemberCopiesFromBothThatRemain();
    void oneOfTwoThatRemainIsReplaced();
    void answerReportsLastContact();
    void restartedNodeDoesNotKnowLastContact();
    void wipedNodeReturnsWithoutItsOldData();
    void runningMemberIsNotForgotten();
    void forgottenNodeStaysOut();
    void writesOfForgottenNodeAreNotMerged();
    void wipedNodeReturnsWithNewId();
    void absentMemberLearnsOfForgetting();
    void repairComparesWithConnectedMembers();
};

/// Otherwise the new member and the full one would be a majority without the write.
void TestForget::newMemberCopiesFromBothThatRemain()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(kNodes));
    fillDisks(cluster, {0});
    QVERIFY(succeeds(cluster, cluster.put(1, "k", "1", kQuorum)));
    QVERIFY(crashAndForget(cluster, 2) != 0);
    cluster.crash(1);
    const int added = cluster.addNode({0});
    cluster.start(added);
    cluster.run(30'000);
    const ReadOutcome outcome = readOutcomeOf(cluster, cluster.read(added, {"k", kQuorum}));
    QCOMPARE(outcome.status, ReadStatus::TooFewReplicas);
    cluster.start(1);
    QVERIFY(cluster.runUntil(30'000, [&] { return cluster.view(added).placement.hasAllKeys(); }));
    QCOMPARE(valueOn(cluster, added, "k"), "1");
}

void TestForget::oneOfTwoThatRemainIsReplaced()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(kNodes));
    QVERIFY(crashAndForget(cluster, 2) != 0);
    cluster.crash(1);
    cluster.wipe(1);
    cluster.start(1);
    QVERIFY(cluster.runUntil(90'000, [&] { return isReady(cluster, 1); }));
}

void TestForget::forgottenMemberIsNotCounted()
{
    SimCluster cluster(1);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = cluster.idOf(2);
    cluster.crash(2);
    QVERIFY(waitForState(cluster, id, MemberState::Down));
    QCOMPARE(replicasOf(cluster, 0), 3);
    const OperatorOutcome outcome = forget(cluster, 0, id);
    QCOMPARE(outcome.status, OperatorStatus::Done);
    QVERIFY(waitForState(cluster, id, MemberState::Left, 1000));
    QCOMPARE(replicasOf(cluster, 0), 2);
    QCOMPARE(replicasOf(cluster, 1), 2);
    QCOMPARE(forget(cluster, 1, id).status, OperatorStatus::Done); // Can be repeated.
}

/// The answer tells the operator which writes may be lost.
void TestForget::answerReportsLastContact()
{
    SimCluster cluster(11);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = cluster.idOf(2);
    QVERIFY(cluster.runUntil(60'000, [&] { return memberSeenBy(cluster, 0, id).comparedMs != 0; }));
    isolate(cluster, 2);
    cluster.run(1000);
    const qint64 cutMs = cluster.wallMs(0);
    QVERIFY(waitForState(cluster, id, MemberState::Down, 30'000));
    cluster.crash(1);
    cluster.run(2000);
    cluster.start(1);
    cluster.run(15'000);
    QVERIFY(stateSeenBy(cluster, 1, id) == MemberState::Down);
    const OperatorOutcome outcome = forget(cluster, 0, id);

    QCOMPARE(outcome.status, OperatorStatus::Done);
    QVERIFY(outcome.contactMs && outcome.comparedMs);
    QVERIFY(*outcome.contactMs > cutMs - 3000 && *outcome.contactMs <= cutMs);
    QVERIFY(*outcome.comparedMs <= *outcome.contactMs);
    QVERIFY(outcome.partitionsEqual > 0 && outcome.partitionsEqual <= 256);
}

void TestForget::restartedNodeDoesNotKnowLastContact()
{
    SimCluster cluster(12);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = cluster.idOf(2);
    cluster.crash(2);
    QVERIFY(waitForState(cluster, id, MemberState::Down, 30'000));
    cluster.crash(1);
    cluster.run(1000);
    cluster.start(1);
    cluster.run(15'000);
    const OperatorOutcome outcome = forget(cluster, 1, id);

    QCOMPARE(outcome.status, OperatorStatus::Done);
    QVERIFY(!outcome.contactMs && !outcome.comparedMs);
}

/// Deleted keys stay deleted, and writes that only the forgotten node had do not return.
void TestForget::wipedNodeReturnsWithoutItsOldData()
{
    SimCluster cluster(10);
    QVERIFY(cluster.form(kNodes));
    cluster.put(0, "deleted", "1", kAll);
    cluster.put(0, "kept", "1", kAll);
    cluster.run(1000);
    isolate(cluster, 2);
    const NodeId id = cluster.idOf(2);
    QVERIFY(waitForState(cluster, id, MemberState::Down, 30'000));
    cluster.put(2, "alone", "1");
    cluster.remove(0, "deleted");
    cluster.run(1000);
    QVERIFY(cluster.records(2).find("alone"));
    cluster.crash(2);
    cluster.healAll();
    QCOMPARE(forget(cluster, 0, id).status, OperatorStatus::Done);
    cluster.start(2);
    QVERIFY(cluster.runUntil(20'000, [&] { return isForgotten(cluster, 2); }));
    cluster.run(1000);
    cluster.crash(2);
    cluster.wipe(2); // The command `set-aside` does the same.
    cluster.start(2);
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.isFormed(); }));
    cluster.run(30'000);
    QVERIFY(cluster.recordsAgree());
    for (int node = 0; node < kNodes; ++node) {
        QCOMPARE(valueOn(cluster, node, "alone"), "(none)");
        QCOMPARE(valueOn(cluster, node, "deleted"), "(deleted)");
        QCOMPARE(valueOn(cluster, node, "kept"), "1");
    }
    QCOMPARE(replicasOf(cluster, 2), 3);
}

void TestForget::runningMemberIsNotForgotten()
{
    SimCluster cluster(2);
    QVERIFY(cluster.form(kNodes));
    QCOMPARE(forget(cluster, 0, cluster.idOf(1)).status, OperatorStatus::Conflict);
    QCOMPARE(forget(cluster, 0, cluster.idOf(0)).status, OperatorStatus::Conflict);
    QCOMPARE(forget(cluster, 0, 12345).status, OperatorStatus::UnknownMember);
    cluster.run(2000);
    QVERIFY(cluster.membershipsAgree());
}

void TestForget::forgottenNodeStaysOut()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = crashAndForget(cluster, 2);
    QVERIFY(id != 0);
    cluster.start(2);
    QVERIFY(cluster.runUntil(10'000, [&] { return isForgotten(cluster, 2); }));
    cluster.run(1000); // Time to save the state.

    // It also stays out when it reaches no member.
    cluster.crash(2);
    isolate(cluster, 2);
    cluster.start(2);
    cluster.run(20'000);
    QVERIFY(isForgotten(cluster, 2));
    QCOMPARE(statusAfter(cluster, 1000, cluster.put(2, "k", "1")), WriteStatus::NotReady);
    QCOMPARE(stateSeenBy(cluster, 0, id), MemberState::Left);
    QCOMPARE(stateSeenBy(cluster, 1, id), MemberState::Left);
}

void TestForget::writesOfForgottenNodeAreNotMerged()
{
    SimCluster cluster(4);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = cluster.idOf(2);
    isolate(cluster, 2);
    QVERIFY(waitForState(cluster, id, MemberState::Down));
    QCOMPARE(statusAfter(cluster, 1000, cluster.put(2, "alone", "1")), WriteStatus::Done);
    QCOMPARE(forget(cluster, 1, id).status, OperatorStatus::Done);
    cluster.healAll();
    QVERIFY(cluster.runUntil(60'000, [&] { return isForgotten(cluster, 2); }));
    cluster.run(20'000);
    QVERIFY(!cluster.records(0).find("alone"));
    QVERIFY(!cluster.records(1).find("alone"));
    QVERIFY(cluster.records(2).find("alone")); // An operator can still export it.
}

void TestForget::wipedNodeReturnsWithNewId()
{
    SimCluster cluster(5);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = crashAndForget(cluster, 2);
    QVERIFY(id != 0);
    cluster.wipe(2);
    cluster.start(2);
    QVERIFY(cluster.runUntil(20'000, [&] { return cluster.allReady(); }));
    QVERIFY(cluster.idOf(2) != id);
    QVERIFY(waitForState(cluster, cluster.idOf(2), MemberState::Alive, 2000));
    QCOMPARE(replicasOf(cluster, 2), 3);
}

void TestForget::absentMemberLearnsOfForgetting()
{
    SimCluster cluster(6);
    QVERIFY(cluster.form(kNodes));
    const NodeId id = cluster.idOf(2);
    cluster.crash(2);
    QVERIFY(waitForState(cluster, id, MemberState::Down));
    cluster.crash(1);
    cluster.run(2000);
    forget(cluster, 0, id);
    cluster.start(1);
    QVERIFY(waitForState(cluster, id, MemberState::Left));
    // Both members refuse node 2 now.
    cluster.start(2);
    QVERIFY(cluster.runUntil(10'000, [&] { return isForgotten(cluster, 2); }));
}

void TestForget::repairComparesWithConnectedMembers()
{
    SimCluster cluster(7);
    QVERIFY(cluster.form(kNodes));
    cluster.run(3000); // Time for the anti-entropy sessions after joining.
    const auto completed = cluster.view(0).counts.syncs.completed;
    QCOMPARE(cluster.operate(0, {OperatorRequest::Kind::Repair, 0}).members, 2);
    // The regular anti-entropy sessions would take longer.
    QVERIFY(cluster.runUntil(
        2000, [&] { return cluster.view(0).counts.syncs.completed >= completed + 2; }));
}

void TestForget::minorityForgetsOnlyByForce()
{
    SimCluster cluster(21);
    QVERIFY(cluster.form(3));
    isolate(cluster, 2);
    QVERIFY(waitForState(cluster, 2, cluster.idOf(0), MemberState::Down, 60'000));
    for (const NodeId id : {kAllDown, cluster.idOf(0)}) {
        const OperatorOutcome outcome = cluster.operate(2, {OperatorRequest::Kind::Forget, id});
        QCOMPARE(outcome.status, OperatorStatus::Conflict);
        QVERIFY(outcome.detail.contains("--force"));
    }
    cluster.healAll();
    QVERIFY(converges(cluster));
}

/// Only the dials of the survivor can tell them, because they do not know its new address.
void TestForget::forgottenMajorityStopsWhenItReturns()
{
    SimCluster cluster(22);
    QVERIFY(cluster.form(3));
    isolate(cluster, 2);
    cluster.run(30'000);
    QCOMPARE(forget(cluster, 2, kAllDown).status, OperatorStatus::Done);
    cluster.run(1000); // Time to save the state.
    cluster.crash(2);
    cluster.moveTo({2}, {"10.9.0.1"});
    cluster.setJoin(2, {0, 1});
    cluster.healAll();
    cluster.start(2);
    QVERIFY(cluster.runUntil(10'000,
                             [&] { return isForgotten(cluster, 0) && isForgotten(cluster, 1); }));
    QVERIFY(isReady(cluster, 2));
}

/// Only the member that is down still has the write.
void TestForget::forgettingDuringRepairNeedsForce()
{
    SimCluster cluster(3);
    QVERIFY(cluster.form(kNodes));
    cluster.run(2000);
    const size_t before = cluster.diskWrites(1);
    cluster.crash(0);
    QVERIFY(succeeds(cluster, cluster.put(1, "k", "v", kQuorum)));
    cluster.crashAll();
    cluster.truncateDisk(1, before);
    cluster.start(0);
    cluster.start(1);
    QVERIFY(waitForState(cluster, cluster.idOf(2), MemberState::Down));
    for (const NodeId id : {cluster.idOf(2), kAllDown}) {
        for (const int asked : {0, 1}) {
            const OperatorOutcome refused =
                cluster.operate(asked, {OperatorRequest::Kind::Forget, id});
            QCOMPARE(refused.status, OperatorStatus::Conflict);
            QVERIFY(refused.detail.contains("is being repaired") &&
                    refused.detail.contains("--force"));
        }
    }
    QCOMPARE(forget(cluster, 0, cluster.idOf(2)).status, OperatorStatus::Done);
}

QTEST_APPLESS_MAIN(TestForget)
#include "tst_forget.moc"

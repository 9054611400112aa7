// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/node_bench.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;
using testing::kSelf;
using Bench = testing::NodeBench;
using Status = WriteOutcome::Status;

/// A node whose disk may lack acknowledged writes.
class TestNodeRepairing : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void incompleteNodeIsNotReadyAfterTimeout();
    void incompleteNodeComparesWithEveryMember();
    void incompletePeerIsComparedAgain();
    void incompleteSingleNodeServesWhatIsLeft();
    void incompleteNodeAsksJoinAddresses();
};

void TestNodeRepairing::incompleteNodeIsNotReadyAfterTimeout()
{
    Bench bench;
    bench.setMembers(1);
    bench.state.mayLack = true;
    bench.start();
    QCOMPARE(bench.logged(Log::Level::Warning, "damaged or cut"), 1);
    Bench::Peer peer = bench.connect(20, 2, 0xabc);
    for (int i = 0; i < 100; ++i) {
        bench.tick();
        bench.beat(peer);
    }
    QCOMPARE(bench.readiness(), Readiness::CatchingUp);
    QCOMPARE(bench.node->view().detail,
             QByteArray(
                 "its data file was damaged or cut; it is being compared with the other members"));
    QVERIFY(bench.row(kSelf).mayLack);
    QCOMPARE(bench.write("k").status, Status::NotReady);
    const auto beats = bench.sentOn<Heartbeat>(peer.link);
    QVERIFY(!beats.empty() && beats.back().repair.mayLack && !beats.back().repair.caughtUp);
    // The view shows the same for another member.
    bench.receive(peer, Heartbeat{.timing = {.sequence = 1000}, .repair = {.mayLack = true}});
    QVERIFY(bench.row(20).mayLack);
}

void TestNodeRepairing::incompleteNodeComparesWithEveryMember()
{
    Bench bench;
    bench.setMembers(2);
    bench.state.mayLack = true;
    bench.start();
    Bench::Peer first = bench.connect(20, 3, 0xabc);
    Bench::Peer second = bench.connect(21, 3, 0xabc);
    for (int i = 0; i < 50; ++i) {
        bench.beatCaughtUp(first);
        bench.beatCaughtUp(second);
        bench.answerComparisons(first, true);
        bench.tick();
    }
    QVERIFY(first.answered != 0);
    QCOMPARE(bench.readiness(), Readiness::CatchingUp);
    // The anti-entropy session with the silent member times out and is repeated.
    for (int i = 0; i < 100; ++i) {
        bench.beatCaughtUp(first);
        bench.beatCaughtUp(second);
        bench.answerComparisons(second, true);
        bench.tick();
    }
    QCOMPARE(bench.readiness(), Readiness::Ready);
    QVERIFY(!bench.node->persistedState().mayLack);
    QVERIFY(!bench.row(kSelf).mayLack);
    QCOMPARE(bench.logged(Log::Level::Info, "repaired"), 1);
    QCOMPARE(bench.write("k").status, Status::Done);
}

/// The peer was still fetching data during the first anti-entropy session.
void TestNodeRepairing::incompletePeerIsComparedAgain()
{
    Bench bench;
    bench.setMembers(1);
    bench.state.mayLack = true;
    bench.start();
    Bench::Peer peer = bench.connect(20, 2, 0xabc);
    for (int i = 0; i < 5; ++i) {
        bench.beat(peer);
        bench.answerComparisons(peer, false);
        bench.tick();
    }
    const quint64 answered = peer.answered;
    QVERIFY(answered != 0);
    QCOMPARE(bench.readiness(), Readiness::CatchingUp);
    for (int i = 0; i < 5; ++i) {
        bench.beatCaughtUp(peer);
        bench.answerComparisons(peer, true);
        bench.tick();
    }
    QVERIFY(peer.answered != answered);
    QCOMPARE(bench.readiness(), Readiness::Ready);
}

void TestNodeRepairing::incompleteSingleNodeServesWhatIsLeft()
{
    Bench bench;
    bench.setMembers(0);
    bench.state.mayLack = true;
    bench.start();
    QCOMPARE(bench.readiness(), Readiness::Ready);
    QCOMPARE(bench.logged(Log::Level::Warning, "serves what is left"), 1);
    QVERIFY(!bench.node->persistedState().mayLack);
}

/// The lost part of the file may have named other members, so the join addresses are asked.
void TestNodeRepairing::incompleteNodeAsksJoinAddresses()
{
    Bench bench;
    bench.setMembers(0);
    bench.state.mayLack = true;
    bench.config.join = {{{"10.0.0.20", 6660}, {"10.0.0.20", 16660}}};
    bench.start();
    QCOMPARE(bench.readiness(), Readiness::Joining);
    bench.connect(20, 2, 0xabc); // The member names the cluster of this node.
    Bench::Peer peer = bench.connect(20, 2, 0xabc);
    bench.gossip(peer, {Bench::memberRecord(20, MemberState::Alive)});
    for (int i = 0; i < 60; ++i) {
        bench.beat(peer);
        bench.tick();
    }
    QCOMPARE(bench.readiness(), Readiness::CatchingUp);
    bench.beatCaughtUp(peer);
    bench.answerComparisons(peer, true);
    QCOMPARE(bench.readiness(), Readiness::Ready);
}

QTEST_GUILESS_MAIN(TestNodeRepairing)
#include "tst_node_repairing.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/hybrid_clock.h"
#include "tests/daemon/core/node_bench.h"

#include <QTest>

using namespace dynakv;
using namespace dynakv::core;
using Bench = testing::NodeBench;

namespace {

/// A ready node in a cluster of two. Its peer holds the same records.
struct Pair : Bench
{
    Pair()
    {
        setMembers(1);
        start();
        peer = join(20);
        records.setTreeKey(clusterId());
        for (int i = 0; i < 50 && node->view().readiness != Readiness::Ready; ++i)
            turn();
        // No comparison is running or due.
        peer.answered = lastRoots();
    }
    void turn(bool answers = true)
    {
        beatCaughtUp(peer);
        tick();
        if (answers)
            answerComparisons(peer, true);
        const auto gossip = sentOn<Gossip>(peer.link);
        if (!gossip.empty() && !gossip.back().forgotten.empty())
            receive(peer, Refusal{Refusal::Reason::Forgotten});
    }
    void leave() { feed(Asked<OperatorRequest>{7, {OperatorRequest::Kind::Leave, 0}}); }
    [[nodiscard]] quint64 lastRoots() const
    {
        const auto asked = sentOn<RootsRequest>(peer.link);
        return asked.empty() ? 0 : asked.back().id;
    }

    Peer peer = {};
};

} // namespace

/// A node leaves only when none of its writes is in flight and its peer has all its data.
class TestNodeLeave : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void leavingWaitsForWritesInFlight();
    void leavingDoesNotWaitForPushesOfPeers();
    void earlierComparisonDoesNotCount();
    void peerThatLacksDataDoesNotCount();
    void leavingIsAnnouncedToPeers();
    void oldDataDirectoryEndsLeaving();
    void leavingMemberIsAskedForReads();
};

void TestNodeLeave::leavingWaitsForWritesInFlight()
{
    Pair pair;
    QCOMPARE(pair.readiness(), Readiness::Ready);
    pair.isDiskHeld = true;
    pair.feed(Asked<WriteRequest>{1, {.key = "k", .value = "1"}});
    QCOMPARE(pair.appends.size(), 1U);
    pair.leave();
    for (int i = 0; i < 20; ++i)
        pair.turn();
    QVERIFY(pair.operated.empty());
    pair.isDiskHeld = false;
    pair.releaseDisk();
    const auto pushes = pair.sentOn<Push>(pair.peer.link);
    QCOMPARE(pushes.size(), 1U);
    pair.receive(pair.peer, PushAck{pushes[0].id, true, Durability::Sync});
    for (int i = 0; i < 20 && pair.operated.empty(); ++i)
        pair.turn();
    QCOMPARE(pair.operated.size(), 1U);
    QCOMPARE(pair.operated[0].request, RequestId{7});
    QCOMPARE(pair.operated[0].outcome.status, OperatorOutcome::Status::Done);
}

/// Under constant load, there are always pushes in flight to the disk.
void TestNodeLeave::leavingDoesNotWaitForPushesOfPeers()
{
    Pair pair;
    pair.isDiskHeld = true;
    pair.receive(pair.peer, Push{99, {testing::record("k", {clockAt(testing::kWallMs), 20})}});
    QCOMPARE(pair.appends.size(), 1U);
    pair.leave();
    for (int i = 0; i < 20 && pair.operated.empty(); ++i)
        pair.turn();
    QCOMPARE(pair.operated.size(), 1U);
    QCOMPARE(pair.operated[0].outcome.status, OperatorOutcome::Status::Done);
}

void TestNodeLeave::earlierComparisonDoesNotCount()
{
    Pair pair;
    pair.feed(Asked<OperatorRequest>{6, {OperatorRequest::Kind::Repair, 0}});
    pair.turn(false);
    const quint64 before = pair.lastRoots();
    QVERIFY(before > pair.peer.answered);
    pair.leave();
    pair.turn(false);
    pair.receive(pair.peer, RootsReply{before, pair.records.treeRoots(), true});
    pair.turn(false);
    QCOMPARE(pair.operated.size(), 1U); // The answer to the repair request.
    QVERIFY(pair.lastRoots() > before); // It compares again,
    for (int i = 0; i < 20 && pair.operated.size() < 2; ++i)
        pair.turn();
    QCOMPARE(pair.operated.size(), 2U); // and the new comparison counts.
}

void TestNodeLeave::peerThatLacksDataDoesNotCount()
{
    Pair pair;
    pair.leave();
    for (int i = 0; i < 100; ++i) {
        pair.turn(false);
        pair.answerComparisons(pair.peer, false);
    }
    QVERIFY(pair.operated.empty());
    for (int i = 0; i < 20 && pair.operated.empty(); ++i)
        pair.turn();
    QCOMPARE(pair.operated.size(), 1U);
}

void TestNodeLeave::leavingIsAnnouncedToPeers()
{
    Pair pair;
    pair.leave();
    for (int i = 0; i < 20 && pair.operated.empty(); ++i)
        pair.turn();
    const auto gossip = pair.sentOn<Gossip>(pair.peer.link);
    QVERIFY(!gossip.empty());
    QCOMPARE(gossip.back().forgotten, std::vector{testing::kSelf});
    QVERIFY(pair.isClosed(pair.peer));
    QVERIFY(pair.node->persistedState().isForgotten);
}

void TestNodeLeave::oldDataDirectoryEndsLeaving()
{
    Pair pair;
    pair.leave();
    MemberRecord later = Bench::memberRecord(testing::kSelf, MemberState::Down);
    later.generation = 5;
    later.run = 1;
    pair.gossip(pair.peer, {later});
    QCOMPARE(pair.operated.at(0).outcome.status, OperatorOutcome::Status::Conflict);
    QVERIFY(pair.node->persistedState().isRefused && !pair.node->persistedState().isForgotten);
}

void TestNodeLeave::leavingMemberIsAskedForReads()
{
    Pair pair;
    pair.gossip(pair.peer, {Bench::memberRecord(20, MemberState::Leaving)});
    pair.beat(pair.peer);
    pair.feed(Asked<ReadRequest>{1, {"k", {ReadConcern::Kind::Quorum}}});
    QCOMPARE(pair.sentOn<CopyRequest>(pair.peer.link).size(), 1U);
}

QTEST_APPLESS_MAIN(TestNodeLeave)
#include "tst_node_leave.moc"

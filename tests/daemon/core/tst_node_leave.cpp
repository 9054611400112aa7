// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/hybrid_clock.h"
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
        // No anti-entropy session is running or due.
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
    void leave() { feed(Requested<OperatorRequest>{7, {OperatorRequest::Kind::Leave, 0}}); }
    [[nodiscard]] quint64 lastRoots() const
    {
        const auto asked = sentOn<RootsRequest>(peer.link);
        return asked.empty() ? 0 : asked.back().id;
    }

    Peer peer = {};
};

} // namespace

/// tests/sim/membership/tst_leave.cpp has the cases that need a whole cluster.
class TestNodeLeave : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void oldDataDirectoryEndsLeaving();
};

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

QTEST_APPLESS_MAIN(TestNodeLeave)
#include "tst_node_leave.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/context_bench.h"

#include <QTest>

using namespace dynakv::core;

namespace {

constexpr NodeId kReadyPeer = 2;
constexpr NodeId kStartingPeer = 3;

/// A node with one peer that is caught up and one that is not.
struct GapBench : dynakv::testing::ContextBench
{
    Gap &gap = node.gap;

    GapBench()
    {
        addLink(kReadyPeer, 1);
        addLink(kStartingPeer, 2);
        node.links.at(1).last.caughtUp = true;
        node.links.at(1).last.sequence = node.links.at(2).last.sequence = 1;
    }
};

} // namespace

/// Tests when a node stops counting as behind. The simulations test what opens a gap.
class TestGap : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void earlierComparisonDoesNotCloseGap();
    void gapStaysWhileStartingPeerGives();
    void missingRoomOutlastsLaterCause();
    void gapWaitsForFirstHeartbeat();
    void laterLinksOfOneReturnOpenGapAgain();
    void joiningNodeDoesNotHideAbsentMember();
};

void TestGap::earlierComparisonDoesNotCloseGap()
{
    GapBench bench;
    const quint64 earlierId = bench.node.ids++;
    bench.gap.open(Gap::Cause::Away, 0);
    bench.gap.visited(kReadyPeer, earlierId);
    QVERIFY(bench.gap.isOpen());
    bench.gap.visited(kReadyPeer, bench.node.ids);
    QVERIFY(!bench.gap.isOpen());
}

void TestGap::gapStaysWhileStartingPeerGives()
{
    GapBench bench;
    bench.gap.open(Gap::Cause::Away, 0);
    bench.gap.fetching(kStartingPeer, 0);
    bench.gap.visited(kReadyPeer, bench.node.ids);
    QVERIFY(bench.gap.lacksWrites(100));
    bench.gap.fetching(kStartingPeer, 60'000);
    QVERIFY(bench.gap.lacksWrites(60'100));
    QVERIFY(!bench.gap.lacksWrites(120'000)); // No more records have come.
}

void TestGap::missingRoomOutlastsLaterCause()
{
    GapBench bench;
    bench.gap.open(Gap::Cause::Unstored, 0);
    bench.gap.open(Gap::Cause::Away, 100);
    QVERIFY(bench.gap.needsRoom() && bench.gap.lacksWrites(60'000));
    bench.gap.visited(kReadyPeer, bench.node.ids);
    QVERIFY(!bench.gap.lacksWrites(60'000));
}

void TestGap::gapWaitsForFirstHeartbeat()
{
    GapBench bench;
    Heartbeat &heartbeat = bench.node.links.at(2).last = {};
    bench.gap.open(Gap::Cause::Away, 0);
    bench.gap.visited(kReadyPeer, bench.node.ids);
    heartbeat = bench.node.links.at(1).last;
    QVERIFY(bench.gap.isOpen());
}

void TestGap::laterLinksOfOneReturnOpenGapAgain()
{
    GapBench bench;
    bench.node.members.setSelf({.id = 1});
    for (const NodeId id : {2U, 4U, 5U, 6U})
        bench.node.members.merge({.id = id});
    QVERIFY(!bench.gap.reachesMajority());
    bench.gap.linking(0);
    QVERIFY(bench.gap.awaitsLinks(900) && !bench.gap.awaitsLinks(1000));
    bench.node.members.merge({.id = kStartingPeer});
    bench.addLink(4, 3);
    bench.node.links.at(3).last.sequence = 1;
    for (const qint64 nowMs : {4000, 60'000}) {
        bench.gap.visited(kReadyPeer, bench.node.ids);
        QVERIFY(bench.gap.reachesMajority());
        bench.gap.linking(nowMs);
        QCOMPARE(bench.gap.isOpen(), nowMs == 4000);
    }
}

void TestGap::joiningNodeDoesNotHideAbsentMember()
{
    GapBench bench;
    MemberTable &members = bench.node.members;
    members.setSelf({.id = 1});
    members.merge({.id = kReadyPeer});
    members.merge({.id = kStartingPeer, .standing = Standing::New});
    members.merge({.id = 4});
    bench.gap.open(Gap::Cause::Away, 0);
    QVERIFY(bench.gap.lacksWrites(19'000));
    QVERIFY(!bench.gap.lacksWrites(20'000));
}

QTEST_APPLESS_MAIN(TestGap)
#include "tst_gap.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/core/node_bench.h"

#include <QTest>

using namespace dynakv;
using namespace core;
using Bench = testing::NodeBench;
using testing::kSelf;

namespace {

constexpr qint64 kIntroductionMs = 10'000;

} // namespace

/// Connected nodes that are not members have no influence, and are disconnected.
class TestNodeNonMembers : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void addressIsLearnedAfterHello();
    void nodeWithoutMemberRecordIsDisconnected();
    void nodeWithMemberRecordStaysConnected();
    void watermarkOfNonMemberIsIgnored();
};

void TestNodeNonMembers::addressIsLearnedAfterHello()
{
    Bench bench;
    bench.config.api = {"0.0.0.0", 6660};
    bench.start();
    QCOMPARE(bench.row(kSelf).address, "127.0.0.1:6660");
    const Bench::Peer peer = bench.open(20, 1, bench.clusterId());
    QCOMPARE(bench.row(kSelf).address, "127.0.0.1:6660");
    bench.greet(peer);
    QCOMPARE(bench.row(kSelf).address, "10.0.0.10:6660");
}

void TestNodeNonMembers::nodeWithoutMemberRecordIsDisconnected()
{
    Bench bench;
    bench.start();
    const Bench::Peer peer = bench.connect(20, 0, 0);
    while (bench.now.monoMs <= 1000 + kIntroductionMs) {
        QVERIFY(!bench.isClosed(peer));
        bench.tick();
    }
    bench.tick(20);
    QVERIFY(bench.isClosed(peer));
}

void TestNodeNonMembers::nodeWithMemberRecordStaysConnected()
{
    Bench bench;
    bench.start();
    Bench::Peer peer = bench.connect(20, 0, 0);
    bench.gossip(peer, {Bench::memberRecord(20, MemberState::Joining)});
    while (bench.now.monoMs <= 1000 + 2 * kIntroductionMs) {
        bench.tick();
        bench.beat(peer);
    }
    QVERIFY(!bench.isClosed(peer));
}

/// It could move the versions of this node far ahead, or make it distrust its own directory.
void TestNodeNonMembers::watermarkOfNonMemberIsIgnored()
{
    Bench bench;
    bench.start();
    const Bench::Peer nonMember = bench.connect(20, 0, 0);
    const Holdings ahead{.watermark = quint64{2 * testing::kWallMs} << 16};
    bench.receive(nonMember, Heartbeat{.timing = {.sequence = 1},
                                       .clocks = {.wallMs = bench.now.wallMs},
                                       .repair = {.holdings = ahead}});
    bench.receive(nonMember, RootsReply{.id = 1, .holdings = ahead});
    bench.receive(nonMember, StampsReply{.id = 1, .watermark = ahead.watermark});
    QCOMPARE(bench.write("k").status, WriteOutcome::Status::Done);
    QVERIFY(bench.write("k").version.clock < ahead.watermark);
    QCOMPARE(bench.logged(Log::Level::Warning, "an older state"), 0);
}

QTEST_GUILESS_MAIN(TestNodeNonMembers)
#include "tst_node_non_members.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/hybrid_clock.h"
#include "tests/daemon/core/node_bench.h"

#include <QTest>

using namespace dynakv;
using namespace core;
using Bench = testing::NodeBench;
using Status = WriteOutcome::Status;
using testing::kWallMs;

namespace {

constexpr qint64 kHourMs = 3'600'000;
constexpr qint64 kDayMs = 24 * kHourMs;

struct TwoPeers
{
    Bench bench;
    Bench::Peer peers[2];

    TwoPeers()
    {
        bench.start();
        for (int i = 0; i < 2; ++i)
            peers[i] = bench.join(20 + static_cast<NodeId>(i));
        beat(0);
    }
    /// \a offsetMs: how far the peers' wall clocks are ahead of this node's.
    void beat(qint64 offsetMs)
    {
        for (Bench::Peer &peer : peers)
            bench.beat(peer, 0, offsetMs);
    }
    void pass(int ticks, qint64 offsetMs)
    {
        for (int i = 0; i < ticks; ++i) {
            bench.tick();
            beat(offsetMs);
        }
    }
};

} // namespace

/// The wall clock of a node jumps, or is wrong for a while.
class TestNodeClock : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void changedWallClockIsNoticedAtOnce();
    void wrongClockIsDescribed();
    void wrongClockIsCorrectedByThoseOfThePeers();
    void otherThreadsIgnoreAStepUntilTheNodeHasSeenIt();
    void nodeThatWakesWithoutPeersTakesWrites();
    void correctionSurvivesLossOfPeers();
    void lastMemberFollowsItsOwnClock();
    void peerWithoutHeartbeatDoesNotConfirmWrongClock();
    void oneOfTwoClocksCorrectsNothing();
    void wrongWallClockDoesNotMoveVersions();
    void wrongWallClockDoesNotMoveStoredFloor();
    void writesAreAboveWhatOthersHavePurged();
    void timesAreRealAfterClockWasSetBack();
    void valuesSurviveAClockThatIsAheadForAMinute();
    void newValuesAreKeptAfterAFastClockWasCorrected();
    void nodeAloneDoesNotPurgeByItsOwnClock();
    void deletedKeysArePurgedWhileVersionsAreAhead();
};

void TestNodeClock::changedWallClockIsNoticedAtOnce()
{
    TwoPeers two;
    QCOMPARE(two.bench.write("k").status, Status::Done);
    two.bench.now.wallMs += kHourMs;
    QCOMPARE(two.bench.write("k").status, Status::ClockOff);
    two.bench.now.wallMs -= kHourMs;
    QCOMPARE(two.bench.write("k").status, Status::Done);
}

void TestNodeClock::wrongClockIsDescribed()
{
    constexpr qint64 kAheadMs = 2 * kHourMs + 5000;
    TwoPeers two;
    two.bench.now.wallMs += kAheadMs;
    two.pass(10, -kAheadMs);
    const auto refusal = [&two] {
        const ClusterView view = two.bench.node->view();
        return view.writeRefusal() ? view.writeRefusal()->text : QByteArray();
    };
    QCOMPARE(refusal(), "10.0.0.10:6660 refuses writes: this node's clock is 2 h ahead of those of "
                        "most other members; set it");
    QVERIFY(two.bench.logs.back().text.contains("clock is 2 h ahead"));
    // One peer alone does not show which of the two clocks is right.
    two.bench.feed(LinkClosed{two.peers[1].link});
    two.bench.tick();
    QCOMPARE(refusal(), "10.0.0.10:6660 refuses writes: the clocks of this node and of "
                        "10.0.0.20:6660 differ by 2 h; set the one that is wrong");
}

/// So that values expire on all members at the same time.
void TestNodeClock::wrongClockIsCorrectedByThoseOfThePeers()
{
    TwoPeers both;
    QCOMPARE(both.bench.node->view().clock.correctionMs, 0);
    both.beat(-kDayMs);
    both.bench.tick();
    QCOMPARE(both.bench.node->view().clock.correctionMs, -kDayMs);
    both.bench.beat(both.peers[0], 0, 5); // Only the other one is wrong.
    both.bench.tick();
    QCOMPARE(both.bench.node->view().clock.correctionMs, 0);
    both.beat(30'000);
    both.bench.tick();
    QCOMPARE(both.bench.node->view().clock.correctionMs, 30'000);
}

/// Otherwise reads would miss live values, and watchers would hear that they have expired.
void TestNodeClock::otherThreadsIgnoreAStepUntilTheNodeHasSeenIt()
{
    TwoPeers both;
    const Time before = both.bench.now;
    const CommonClock clock = both.bench.node->view().clock;
    QCOMPARE(clock.at({before.monoMs + 20, before.wallMs + 21}), before.wallMs + 21);
    QCOMPARE(clock.at({before.monoMs + 20, before.wallMs + kHourMs}), before.wallMs + 20);
}

/// A suspend looks like a clock that was set, because the monotonic clock stands still.
void TestNodeClock::nodeThatWakesWithoutPeersTakesWrites()
{
    TwoPeers both;
    both.bench.now.wallMs += kDayMs;
    both.bench.tick();
    for (const Bench::Peer &peer : both.peers)
        both.bench.feed(LinkClosed{peer.link});
    both.bench.tick();
    QCOMPARE(both.bench.write("k").status, Status::Done);
}

/// Otherwise the time would jump, and a lock that is held would expire.
void TestNodeClock::correctionSurvivesLossOfPeers()
{
    for (const qint64 offsetMs : {qint64{-59'000}, kDayMs}) {
        TwoPeers both;
        both.beat(offsetMs);
        for (const Bench::Peer &peer : both.peers) {
            both.bench.feed(LinkClosed{peer.link});
            both.bench.tick();
            QCOMPARE(both.bench.node->view().clock.correctionMs, offsetMs);
        }
        both.bench.now.wallMs += offsetMs; // The operator sets the clock.
        both.bench.tick();
        QCOMPARE(both.bench.node->view().clock.correctionMs, 0);
    }
}

void TestNodeClock::lastMemberFollowsItsOwnClock()
{
    TwoPeers both;
    both.beat(kDayMs);
    for (const Bench::Peer &peer : both.peers)
        both.bench.feed(LinkClosed{peer.link});
    both.bench.tick(100);
    QCOMPARE(both.bench.node->view().clock.correctionMs, kDayMs);
    for (const NodeId member : {NodeId{20}, NodeId{21}})
        both.bench.feed(
            Requested<OperatorRequest>{1, {OperatorRequest::Kind::Forget, member, {}, true}});
    both.bench.tick();
    QCOMPARE(both.bench.node->view().clock.correctionMs, 0);
}

/// In that moment, a quorum read would replace live values with tombstones.
void TestNodeClock::peerWithoutHeartbeatDoesNotConfirmWrongClock()
{
    TwoPeers both;
    both.beat(-kDayMs);
    both.bench.feed(LinkClosed{both.peers[1].link});
    both.bench.join(21);
    both.bench.tick();
    QCOMPARE(both.bench.node->view().clock.correctionMs, -kDayMs);
    QCOMPARE(both.bench.write("k").status, WriteOutcome::Status::ClockOff);
}

void TestNodeClock::oneOfTwoClocksCorrectsNothing()
{
    Bench bench;
    bench.start();
    Bench::Peer peer = bench.join(20);
    bench.beat(peer, 0, 86'400'000);
    bench.tick();
    QCOMPARE(bench.node->view().clock.correctionMs, 0);
}

/// Promises do not use the wrong time either.
void TestNodeClock::wrongWallClockDoesNotMoveVersions()
{
    TwoPeers two;
    two.bench.now.wallMs += kHourMs;
    two.pass(50, -kHourMs);
    two.bench.receive(two.peers[0], RootsRequest{7});
    two.pass(10, -kHourMs);
    two.bench.now.wallMs -= kHourMs;
    two.pass(1, 0);
    const WriteOutcome outcome = two.bench.write("k");
    QCOMPARE(outcome.status, Status::Done);
    QVERIFY(outcome.version.clockMs() < two.bench.now.wallMs + 5000);
}

void TestNodeClock::wrongWallClockDoesNotMoveStoredFloor()
{
    TwoPeers two;
    two.bench.now.wallMs += kHourMs;
    two.pass(static_cast<int>(two.bench.config.purgeDelayMs) / kTickMs, -kHourMs);
    const quint64 floor = two.bench.node->persistedState().clockFloor;
    QVERIFY(static_cast<qint64>(floor >> 16) < kWallMs + kHourMs / 2);
}

/// The cluster's versions are a day ahead, because its wall clocks were. A new node must write
/// above what the others have purged, or they would refuse it.
void TestNodeClock::writesAreAboveWhatOthersHavePurged()
{
    Bench bench;
    bench.state.clusterId = 77; // It has not founded the cluster.
    bench.state.caughtUpOnce = true;
    bench.start();
    Bench::Peer peer = bench.join(20);
    const quint64 watermark = clockAt(bench.now.wallMs + kDayMs);
    bench.receive(peer, Heartbeat{.timing = {.sequence = ++peer.sequence},
                                  .clocks = {.wallMs = bench.now.wallMs},
                                  .repair = {.holdings = {.watermark = watermark}}});
    const WriteOutcome outcome = bench.write("k");
    QCOMPARE(outcome.status, Status::Done);
    QVERIFY(outcome.version.clock > watermark);
}

/// Versions stay ahead, but every time that people see is real.
void TestNodeClock::timesAreRealAfterClockWasSetBack()
{
    Bench bench;
    bench.start();
    bench.now.wallMs += kDayMs;
    const Version early = bench.write("early").version;
    bench.now.wallMs -= kDayMs;
    bench.submit(1, {.key = "k", .value = "1", .ttlMs = 3000});
    const Record record = bench.records.find("k").value();
    QVERIFY(record.version > early);
    QVERIFY(std::abs(updatedAtMsOf(record) - bench.now.wallMs) < 1000);
    QCOMPARE(record.expiresAtMs, bench.now.wallMs + 3000);
    QVERIFY(bench.row(bench.node->view().self).sinceMs <= bench.now.wallMs);
}

/// A clock that is wrong for a minute must not cost a value that expires later.
void TestNodeClock::valuesSurviveAClockThatIsAheadForAMinute()
{
    Bench bench;
    bench.start();
    bench.submit(1, {.key = "k", .value = "1", .ttlMs = kHourMs});
    bench.tick(2 * static_cast<int>(bench.config.purgeDelayMs) / kTickMs);
    bench.now.wallMs += kDayMs;
    bench.tick(60'000 / kTickMs);
    bench.now.wallMs -= kDayMs;
    bench.tick(60'000 / kTickMs);
    QVERIFY(bench.records.find("k"));
    bench.tick(static_cast<int>(kHourMs + 2 * bench.config.purgeDelayMs) / kTickMs);
    QVERIFY(!bench.records.find("k"));
}

/// The clock was wrong for so long that the node believed it.
void TestNodeClock::newValuesAreKeptAfterAFastClockWasCorrected()
{
    Bench bench;
    bench.start();
    bench.now.wallMs += kDayMs;
    bench.tick(3 * static_cast<int>(bench.config.purgeDelayMs) / kTickMs);
    bench.now.wallMs -= kDayMs;
    bench.submit(1, {.key = "k", .value = "1", .ttlMs = 2 * kHourMs});
    bench.tick(static_cast<int>(kHourMs) / kTickMs);
    QVERIFY(bench.records.find("k"));
    bench.tick(static_cast<int>(kHourMs + 2 * bench.config.purgeDelayMs) / kTickMs);
    QVERIFY(!bench.records.find("k"));
}

/// Nobody can tell such a node that its clock is wrong, and the others still have the value.
void TestNodeClock::nodeAloneDoesNotPurgeByItsOwnClock()
{
    Bench bench;
    bench.setMembers(2);
    Record value = testing::record("k", {clockAt(kWallMs) - 5, 20});
    value.expiresAtMs = kWallMs + kHourMs;
    bench.records.apply(value);
    bench.state.watermark = bench.state.heldUpTo = bench.state.clockFloor = clockAt(kWallMs);
    bench.now.wallMs += kDayMs;
    bench.start();
    bench.tick(5 * static_cast<int>(bench.config.purgeDelayMs) / kTickMs);
    QCOMPARE(bench.readiness(), Readiness::Ready);
    QVERIFY(bench.records.find("k"));
}

/// Deleted keys are purged at the usual pace, although all versions are a day ahead.
void TestNodeClock::deletedKeysArePurgedWhileVersionsAreAhead()
{
    Bench bench;
    bench.start();
    bench.now.wallMs += kDayMs;
    bench.write("early");
    bench.now.wallMs -= kDayMs;
    bench.submit(1, {.key = "k", .kind = RecordKind::Tombstone});
    QVERIFY(bench.records.find("k"));
    bench.tick(2 * static_cast<int>(bench.config.purgeDelayMs) / kTickMs);
    QVERIFY(!bench.records.find("k"));
}

QTEST_GUILESS_MAIN(TestNodeClock)
#include "tst_node_clock.moc"

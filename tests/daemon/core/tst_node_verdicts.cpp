// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/failure_detector.h"
#include "tests/daemon/core/node_bench.h"

#include <QTest>

#include <algorithm>
#include <limits>

using namespace dynakv;
using namespace dynakv::core;
using testing::kWallMs;
using Bench = testing::NodeBench;

/// A node does not believe every report that a member is down.
class TestNodeVerdicts : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void reportsAgainstHeardMemberAreIgnored_data();
    void reportsAgainstHeardMemberAreIgnored();
    void reportAgainstSilentMemberCounts();
    void rarelyHeardMemberNeedsTwoReports_data();
    void rarelyHeardMemberNeedsTwoReports();
    void refutationBeatsSingleReport();
    void refusedDialDoesNotAffectLinkedMember();
    void newLinkReplacesHalfOpenOne();
    void silentLinkIsClosedDespiteVouching();
    void invalidHeartbeatGivesNoRoundTripTime_data();
    void invalidHeartbeatGivesNoRoundTripTime();
};

void TestNodeVerdicts::reportsAgainstHeardMemberAreIgnored_data()
{
    QTest::addColumn<MemberState>("state");
    QTest::newRow("suspect") << MemberState::Suspect;
    QTest::newRow("down") << MemberState::Down;
}

/// A node with a broken network path reports that everyone else is down.
void TestNodeVerdicts::reportsAgainstHeardMemberAreIgnored()
{
    QFETCH(const MemberState, state);
    Bench bench;
    bench.start();
    Bench::Peer healthy = bench.join(20);
    const Bench::Peer accuser = bench.join(30);
    const Bench::Peer secondAccuser = bench.join(40);
    bench.beat(healthy);
    bench.sent.clear();
    bench.gossip(accuser, {Bench::memberRecord(20, state)});
    QCOMPARE(bench.row(20).state, MemberState::Alive);
    // The report is forwarded to its subject, which can refute it at once.
    const auto sent = bench.sentOn<Gossip>(healthy.link);
    QCOMPARE(sent.size(), 1U);
    QVERIFY(sent[0].members == std::vector{Bench::memberRecord(20, state)});
    // The number of reports does not matter while the member is heard.
    bench.gossip(secondAccuser, {Bench::memberRecord(20, state)});
    QCOMPARE(bench.row(20).state, MemberState::Alive);
    bench.gossip(healthy, {Bench::memberRecord(20, MemberState::Alive, 1)});
    QCOMPARE(bench.row(20).state, MemberState::Alive);
}

void TestNodeVerdicts::reportAgainstSilentMemberCounts()
{
    Bench bench;
    bench.start();
    bench.join(20);
    Bench::Peer other = bench.join(30);
    for (int i = 0; i < 27; ++i) {
        bench.tick();
        bench.beat(other);
    }
    bench.gossip(other, {Bench::memberRecord(20, MemberState::Down)});
    QCOMPARE(bench.row(20).state, MemberState::Down);
}

void TestNodeVerdicts::rarelyHeardMemberNeedsTwoReports_data()
{
    QTest::addColumn<bool>("isByTwo");
    QTest::newRow("two members report it") << true;
    QTest::newRow("one member reports it twice") << false;
}

void TestNodeVerdicts::rarelyHeardMemberNeedsTwoReports()
{
    QFETCH(const bool, isByTwo);
    Bench bench;
    bench.start();
    const Bench::Peer rare = bench.join(20);
    Bench::Peer one = bench.join(30);
    Bench::Peer other = bench.join(31);
    bench.receive(rare, Heartbeat{.timing = {.sequence = 1, .intervalMs = 10'000}});
    const auto pass = [&](int ms) {
        for (; ms > 0; ms -= 100) {
            bench.tick();
            bench.beat(one);
            bench.beat(other);
        }
    };
    pass(3000);
    bench.sent.clear();
    bench.gossip(one, {Bench::memberRecord(20, MemberState::Suspect)});
    QCOMPARE(bench.row(20).state, MemberState::Alive);
    QCOMPARE(bench.sentOn<Gossip>(rare.link).size(), 1U);
    QCOMPARE(bench.sentOn<Gossip>(other.link).size(), 0U);
    pass(1500);
    bench.gossip(isByTwo ? other : one, {Bench::memberRecord(20, MemberState::Down)});
    QCOMPARE(bench.row(20).state, isByTwo ? MemberState::Down : MemberState::Alive);
    pass(600);
    QCOMPARE(bench.row(20).state, MemberState::Down);
}

void TestNodeVerdicts::refutationBeatsSingleReport()
{
    Bench bench;
    bench.start();
    const Bench::Peer rare = bench.join(20);
    Bench::Peer one = bench.join(30);
    Bench::Peer other = bench.join(31);
    bench.receive(rare, Heartbeat{.timing = {.sequence = 1, .intervalMs = 10'000}});
    for (int i = 0; i < 30; ++i) {
        bench.tick();
        bench.beat(one);
        bench.beat(other);
    }
    bench.gossip(one, {Bench::memberRecord(20, MemberState::Down)});
    bench.gossip(other, {Bench::memberRecord(20, MemberState::Alive, 1)});
    // This report has an older incarnation.
    bench.gossip(other, {Bench::memberRecord(20, MemberState::Down)});
    for (int i = 0; i < 50; ++i) {
        bench.tick();
        bench.beat(one);
        bench.beat(other);
        QCOMPARE(bench.row(20).state, MemberState::Alive);
    }
}

void TestNodeVerdicts::refusedDialDoesNotAffectLinkedMember()
{
    Bench bench;
    bench.start();
    Bench::Peer other = bench.join(30);
    bench.gossip(other, {Bench::memberRecord(20, MemberState::Alive)});
    bench.tick();
    QCOMPARE(bench.dials.size(), 1U);
    bench.join(20); // It connected first. Then the dial to its old address fails.
    bench.feed(DialFailed{bench.dials[0].dial, DialFailed::Reason::Refused});
    bench.tick();
    QCOMPARE(bench.row(20).state, MemberState::Alive);
}

/// After a power cut, the peer opens a new link. This node still has the old one, because a third
/// member vouches that the peer is alive.
void TestNodeVerdicts::newLinkReplacesHalfOpenOne()
{
    Bench bench;
    bench.start();
    const Bench::Peer old = bench.open(20, 3, bench.clusterId(), true); // Outgoing: preferred.
    bench.greet(old);
    bench.gossip(old, {Bench::memberRecord(20, MemberState::Alive)});
    bench.advance(FailureDetector::kProbeAfterMs + 100);
    bench.feed(Tick{});
    QVERIFY(!bench.isClosed(old));
    const Bench::Peer renewed = bench.connect(20, 3, bench.clusterId());
    QVERIFY(!bench.isClosed(renewed));
    QVERIFY(bench.isClosed(old));
    QVERIFY(!bench.sentOn<Gossip>(renewed.link).empty());
}

void TestNodeVerdicts::silentLinkIsClosedDespiteVouching()
{
    Bench bench;
    bench.start();
    const Bench::Peer silent = bench.join(20);
    Bench::Peer voucher = bench.join(30);
    for (int i = 0; i < 100; ++i) {
        bench.advance(100);
        bench.sent.clear();
        bench.feed(Tick{});
        bench.beat(voucher);
        for (const ProbeRequest &request : bench.sentOn<ProbeRequest>(voucher.link))
            bench.receive(voucher, ProbeReply{request.id, request.subject, true});
    }
    QCOMPARE(bench.row(20).state, MemberState::Alive);
    QVERIFY(bench.isClosed(silent));
    QVERIFY(!bench.isClosed(voucher));
    // The node dials the member again.
    QVERIFY(std::any_of(bench.dials.begin(), bench.dials.end(),
                        [](const Dial &dial) { return dial.target.host == "10.0.0.20"; }));
}

void TestNodeVerdicts::invalidHeartbeatGivesNoRoundTripTime_data()
{
    QTest::addColumn<Heartbeat>("beat");
    const auto row = [](const char *name, auto change) {
        Heartbeat beat;
        beat.timing.sequence = 1;
        beat.clocks.wallMs = kWallMs;
        beat.timing.echoMs = 900;
        change(beat);
        QTest::newRow(name) << beat;
    };
    constexpr qint64 lowest = std::numeric_limits<qint64>::min();
    constexpr qint64 greatest = std::numeric_limits<qint64>::max();
    row("lowest echo", [](Heartbeat &b) { b.timing.echoMs = lowest; });
    row("old echo", [](Heartbeat &b) { b.timing.echoMs = -1'000'000'000; });
    row("echo from the future", [](Heartbeat &b) { b.timing.echoMs = greatest; });
    row("greatest hold time", [](Heartbeat &b) { b.timing.echoHeldMs = greatest; });
    row("negative hold time", [](Heartbeat &b) { b.timing.echoHeldMs = lowest; });
    row("held longer than the round trip", [](Heartbeat &b) { b.timing.echoHeldMs = 101; });
}

void TestNodeVerdicts::invalidHeartbeatGivesNoRoundTripTime()
{
    QFETCH(Heartbeat, beat);
    Bench bench;
    bench.start();
    const Bench::Peer peer = bench.join(20);
    for (const qint64 wallMs : {std::numeric_limits<qint64>::min(), qint64{-1}, kWallMs,
                                std::numeric_limits<qint64>::max()}) {
        beat.clocks.wallMs = wallMs;
        bench.receive(peer, beat);
        QVERIFY(!bench.row(20).rttMs);
    }
    beat = {};
    beat.timing.sequence = 2;
    beat.clocks.wallMs = kWallMs;
    beat.timing.echoMs = 900;
    beat.timing.echoHeldMs = 30;
    bench.receive(peer, beat);
    QCOMPARE(bench.row(20).rttMs, std::optional(70.0));
}

QTEST_GUILESS_MAIN(TestNodeVerdicts)
#include "tst_node_verdicts.moc"

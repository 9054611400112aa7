// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/random.h"
#include "daemon/core/state/failure_detector.h"

#include <QTest>

#include <functional>
#include <limits>

using namespace dynakv::core;

namespace {

using Kind = FailureDetector::Finding::Kind;

constexpr NodeId kPeer = 7;
constexpr NodeId kOther = 8;

constexpr qint64 kBeatMs = 500;

/// A failure detector with a manual clock. Applies its findings to `members`, as a node does.
struct Watcher
{
    FailureDetector detector = {};
    std::map<NodeId, MemberState> members = {{kPeer, MemberState::Alive}};
    qint64 nowMs = 1000;
    std::map<Kind, qint64> firstMs = {};
    int findings = 0;

    Watcher() { tick(); }

    void tick()
    {
        for (const FailureDetector::Finding &finding :
             detector.tick({members.begin(), members.end()}, nowMs)) {
            ++findings;
            firstMs.try_emplace(finding.kind, nowMs);
            if (finding.kind == Kind::Suspect)
                members[finding.id] = MemberState::Suspect;
            if (finding.kind == Kind::Down)
                members[finding.id] = MemberState::Down;
        }
    }

    /// Ticks every \a tickMs for \a ms. Calls \a each before each tick.
    void run(qint64 ms, const std::function<void()> &each = {}, qint64 tickMs = 100)
    {
        for (const qint64 endMs = nowMs + ms; nowMs < endMs;) {
            nowMs += tickMs;
            if (each)
                each();
            tick();
        }
    }

    /// Receives a heartbeat that announces the next one within \a intervalMs.
    void beat(qint64 intervalMs = kBeatMs)
    {
        detector.heard(kPeer, nowMs);
        detector.expectWithin(kPeer, intervalMs, nowMs);
    }
    /// Sends regular heartbeats for \a ms.
    void beatFor(qint64 ms)
    {
        for (const qint64 endMs = nowMs + ms; nowMs < endMs;) {
            run(kBeatMs);
            beat();
        }
    }
    /// Carries out steps such as "silent 1900, beat". The numbers are milliseconds.
    void play(const QByteArray &steps)
    {
        qint64 ms = 0;
        const auto set = [this](MemberState state) {
            return [=, this] { members[kPeer] = state; };
        };
        const std::map<QByteArray, std::function<void()>> actions{
            {"beat", [&] { beat(); }},
            {"beats", [&] { beatFor(ms); }},
            {"heard", [&] { run(ms, [&] { detector.heard(kPeer, nowMs); }); }},
            {"vouched", [&] { run(ms, [&] { detector.vouched(kPeer, nowMs); }); }},
            {"silent", [&] { run(ms); }},
            {"pause", [&] { run(ms, {}, ms); }}, // Of this node.
            {"refused", [&] { detector.refused(kPeer, nowMs); }},
            {"calm", [&] { QVERIFY(detector.isCalm(nowMs + ms)); }},
            {"not-calm", [&] { QVERIFY(!detector.isCalm(nowMs + ms)); }},
            {"unknown", [&] { members.clear(); }},
            {"alive", set(MemberState::Alive)},
            {"suspect", set(MemberState::Suspect)},
            {"down", set(MemberState::Down)}};
        for (const QByteArray &step : steps.split(',')) {
            const QByteArrayList words = step.trimmed().split(' ');
            ms = words.value(1).toLongLong();
            actions.at(words.first())();
        }
    }

    /// Returns the time from \a sinceMs to the first finding of \a kind, or -1.
    [[nodiscard]] qint64 foundAfter(Kind kind, qint64 sinceMs) const
    {
        const auto at = firstMs.find(kind);
        return at == firstMs.end() ? -1 : at->second - sinceMs;
    }
    [[nodiscard]] bool isFound(Kind kind) const { return firstMs.contains(kind); }
};

} // namespace

class TestFailureDetector : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void calmDetectorMissesNothing();
    void silentMemberIsProbedSuspectedAndDeclaredDown_data();
    void silentMemberIsProbedSuspectedAndDeclaredDown();
    void vouchingPreventsSuspicion();
    void shortPauseOfMemberIsNotSuspected();
    void onlyDirectMessagesCountAsHeard();
    void rareHeartbeatsExtendTheLimits();
    void announcedIntervalIsLimited();
    void timeToDownDependsOnThePast_data();
    void timeToDownDependsOnThePast();
};

void TestFailureDetector::rareHeartbeatsExtendTheLimits()
{
    Watcher watcher;
    watcher.beat(10'000);
    const qint64 heardMs = watcher.nowMs;
    watcher.run(30'000);
    QCOMPARE(watcher.findings, 0);
    QVERIFY(!watcher.detector.isHeard(kPeer, watcher.nowMs));
    QVERIFY(watcher.detector.isOnTime(kPeer, watcher.nowMs));
    QVERIFY(!watcher.detector.isSilent(kPeer, watcher.nowMs + 3000));
    QVERIFY(watcher.detector.isSilent(kPeer, watcher.nowMs + 3001));
    watcher.run(5000);
    QVERIFY(watcher.foundAfter(Kind::Probe, heardMs) > 30'000);
    QVERIFY(watcher.foundAfter(Kind::Down, heardMs) <= 33'000);
    QVERIFY(!watcher.detector.isOnTime(kPeer, watcher.nowMs));
    // With frequent heartbeats, the normal limits apply again.
    watcher.beat();
    watcher.members[kPeer] = MemberState::Alive;
    watcher.firstMs.clear();
    const qint64 silentMs = watcher.nowMs;
    watcher.run(10'000);
    QVERIFY(watcher.foundAfter(Kind::Down, silentMs) <= 5000);
}

void TestFailureDetector::announcedIntervalIsLimited()
{
    Watcher watcher;
    watcher.detector.heard(kPeer, watcher.nowMs);
    for (const qint64 interval : {std::numeric_limits<qint64>::max(), qint64{60'001}}) {
        watcher.detector.expectWithin(kPeer, interval, watcher.nowMs);
        QVERIFY(!watcher.detector.isOnTime(kPeer, watcher.nowMs + 180'001));
        QVERIFY(watcher.detector.isOnTime(kPeer, watcher.nowMs + 180'000));
    }
    watcher.detector.expectWithin(kPeer, -5, watcher.nowMs);
    QVERIFY(watcher.detector.isOnTime(kPeer, watcher.nowMs + 2000));
    QVERIFY(!watcher.detector.isOnTime(kPeer, watcher.nowMs + 2001));
}

/// A detector that skips its checks while it is calm finds the same as one that never skips.
void TestFailureDetector::calmDetectorMissesNothing()
{
    int calmTicks = 0;
    int findings = 0;
    for (quint64 seed = 1; seed <= 50; ++seed) {
        Random random(seed);
        FailureDetector always;
        FailureDetector lazy;
        std::map<NodeId, MemberState> members;
        std::map<NodeId, qint64> beatMs;
        for (NodeId id = 1; id <= 6; ++id) {
            members[id] = MemberState::Alive;
            beatMs[id] = id <= 2 ? 10'000 : 500;
        }
        bool isChanged = true;
        for (qint64 nowMs = 1000; nowMs < 200'000; nowMs += 100) {
            for (auto &[id, everyMs] : beatMs) {
                if (random.below(300) == 0)
                    everyMs = random.below(2) == 0 ? 1'000'000 : id <= 2 ? 10'000 : 500;
                const quint64 chance = random.below(static_cast<quint64>(everyMs));
                for (FailureDetector *each : {&always, &lazy}) {
                    if (chance < 100) {
                        each->heard(id, nowMs);
                        each->expectWithin(id, std::min<qint64>(everyMs, 10'000), nowMs);
                    } else if (chance == 100) {
                        each->vouched(id, nowMs);
                    } else if (chance == 101 && everyMs > 10'000) {
                        each->refused(id, nowMs);
                    }
                }
                if (members[id] != MemberState::Alive && chance < 100) {
                    members[id] = MemberState::Alive;
                    isChanged = true;
                }
            }
            const FailureDetector::Members states{members.begin(), members.end()};
            const auto expected = always.tick(states, nowMs);
            const bool isCalm = !isChanged && lazy.isCalm(nowMs);
            calmTicks += isCalm ? 1 : 0;
            if (isCalm)
                QVERIFY2(expected.empty(), QByteArray::number(seed).constData());
            else
                QVERIFY2(lazy.tick(states, nowMs) == expected,
                         QByteArray::number(seed).constData());
            findings += static_cast<int>(expected.size());
            isChanged = false;
            for (const FailureDetector::Finding &finding : expected) {
                isChanged |= finding.kind != Kind::Probe;
                if (finding.kind == Kind::Suspect)
                    members[finding.id] = MemberState::Suspect;
                if (finding.kind == Kind::Down)
                    members[finding.id] = MemberState::Down;
            }
        }
    }
    QCOMPARE_GT(calmTicks, 10'000);
    QCOMPARE_GT(findings, 500);
}

void TestFailureDetector::silentMemberIsProbedSuspectedAndDeclaredDown_data()
{
    QTest::addColumn<qint64>("tickMs");
    QTest::newRow("ticks on time") << qint64{100};
    QTest::newRow("ticks a bit late") << qint64{130};
    QTest::newRow("busy loop") << qint64{250};
}

void TestFailureDetector::silentMemberIsProbedSuspectedAndDeclaredDown()
{
    QFETCH(const qint64, tickMs);
    Watcher watcher;
    watcher.run(
        2000, [&] { watcher.detector.heard(kPeer, watcher.nowMs); }, tickMs);
    const qint64 silentMs = watcher.nowMs;
    watcher.run(10'000, {}, tickMs);
    const qint64 probe = watcher.foundAfter(Kind::Probe, silentMs);
    const qint64 suspect = watcher.foundAfter(Kind::Suspect, silentMs);
    const qint64 down = watcher.foundAfter(Kind::Down, silentMs);
    QVERIFY(probe > 2000 && probe <= 2000 + tickMs);
    QVERIFY(suspect >= probe + 500 && suspect <= 2500 + 2 * tickMs);
    QVERIFY(down >= suspect + 1500);
    QCOMPARE_LE(down, 5000);
    QCOMPARE_GT(watcher.findings, 3); // A suspect is probed again.
}

void TestFailureDetector::vouchingPreventsSuspicion()
{
    Watcher watcher;
    watcher.run(60'000, [&] {
        // The answer to the probe comes in time.
        if (watcher.firstMs.erase(Kind::Probe) > 0)
            watcher.detector.vouched(kPeer, watcher.nowMs);
    });
    QVERIFY(watcher.findings > 10);
    QVERIFY(!watcher.isFound(Kind::Suspect));
    QVERIFY(!watcher.isFound(Kind::Down));
}

void TestFailureDetector::shortPauseOfMemberIsNotSuspected()
{
    // The pause of 1.9 s may begin at any point of the heartbeat interval and of the tick.
    for (qint64 phase = 0; phase < 500; phase += 10) {
        for (qint64 tickPhase = 0; tickPhase < 100; tickPhase += 25) {
            Watcher watcher;
            watcher.nowMs += tickPhase;
            const qint64 pauseMs = 10'000 + phase;
            const qint64 wokenMs = pauseMs + 1900 + 100; // Its first tick sends the heartbeat.
            qint64 beatMs = 1000;
            watcher.run(20'000, [&] {
                while (beatMs <= watcher.nowMs) {
                    watcher.detector.heard(kPeer, beatMs);
                    beatMs += 500;
                    if (beatMs > pauseMs && beatMs < wokenMs)
                        beatMs = wokenMs;
                }
            });
            QVERIFY2(!watcher.isFound(Kind::Suspect), QByteArray::number(phase).constData());
        }
    }
}

void TestFailureDetector::onlyDirectMessagesCountAsHeard()
{
    Watcher watcher;
    watcher.detector.heard(kPeer, watcher.nowMs);
    QVERIFY(watcher.detector.isHeard(kPeer, watcher.nowMs));
    QVERIFY(watcher.detector.isHeard(kPeer, watcher.nowMs + FailureDetector::kProbeAfterMs));
    QVERIFY(!watcher.detector.isHeard(kPeer, watcher.nowMs + FailureDetector::kProbeAfterMs + 1));
    watcher.detector.vouched(kPeer, watcher.nowMs + 5000);
    QVERIFY(!watcher.detector.isHeard(kPeer, watcher.nowMs + 5000));
    QVERIFY(!watcher.detector.isSilent(kPeer, watcher.nowMs + FailureDetector::kLinkDeadMs));
    QVERIFY(watcher.detector.isSilent(kPeer, watcher.nowMs + FailureDetector::kLinkDeadMs + 1));
    QVERIFY(!watcher.detector.isSilent(kOther, watcher.nowMs + 60'000));
}

void TestFailureDetector::timeToDownDependsOnThePast_data()
{
    QTest::addColumn<QByteArray>("past");
    QTest::addColumn<int>("kindsInPast"); // Of probe, suspect and down.
    QTest::addColumn<int>("downMs");      // After the past, in silence. -1: never.
    const auto row = [](const char *name, const QByteArray &past, int kinds, int downMs) {
        QTest::newRow(name) << past << kinds << downMs;
    };
    row("regular", "beats 600000", 0, 4000);
    row("a little late", "beats 2000, silent 600, beat", 0, 4000);
    row("1.4 s late, so twice that more", "beats 2000, silent 1900, beat", 0, 5300);
    row("extra time fades", "beats 2000, silent 1900, beat, beats 5000", 0, 4500);
    row("extra time ends", "beats 2000, silent 1900, beat, beats 30000", 0, 4000);
    row("extra time is limited", "beats 1000, silent 3400, beat, alive, silent 5500, beat", 2,
        8000);
    row("no extra time for an outage", "beats 1000, silent 1900, beat, silent 20000, beat, alive",
        3, 4000);
    row("no extra time for an own pause", "beats 1000, pause 1900, beat", 0, 4000);
    row("refused", "heard 1000, refused", 0, 1000);
    row("heard after refusal", "refused, silent 600, alive, heard 20000", 2, 4000);
    row("vouched", "vouched 10000", 0, 4000);
    row("short own pause", "silent 1900, pause 1100", 0, 4000);
    row("own pause of a day", "silent 1900, pause 86400000", 0, 4000);
    row("own pause with a suspect", "silent 4000, pause 5000", 2, 3500);
    row("suspect is heard", "silent 3500, heard 20000", 2, 3500);
    row("suspect recovers", "silent 3900, heard 100, alive", 2, 4000);
    row("suspected by others", "suspect", 0, 3500);
    row("suspected by others, but heard", "suspect, heard 60000", 0, 3500);
    row("returns to the table", "silent 2400, unknown, silent 5000, alive", 1, 4000);
    row("never heard", "unknown, silent 5000, alive", 0, 4000);
    row("refused while unknown", "unknown, silent 100, refused, alive", 0, 4000);
    row("refusal ends the calm", "calm 0, refused, not-calm 0", 0, 1000);
    row("own pause ends the calm", "calm 0, not-calm 1100", 0, 4000);
    row("down", "down, refused, silent 60000", 0, -1);
}

void TestFailureDetector::timeToDownDependsOnThePast()
{
    QFETCH(const QByteArray, past);
    QFETCH(const int, downMs);
    Watcher watcher;
    watcher.play(past);
    QTEST(static_cast<int>(std::exchange(watcher.firstMs, {}).size()), "kindsInPast");
    const qint64 sinceMs = watcher.nowMs;
    watcher.run(20'000);
    // Each of the three steps can take a tick longer.
    QCOMPARE_GE(watcher.foundAfter(Kind::Down, sinceMs), downMs);
    QCOMPARE_LE(watcher.foundAfter(Kind::Down, sinceMs), downMs < 0 ? -1 : downMs + 300);
}

QTEST_GUILESS_MAIN(TestFailureDetector)
#include "tst_failure_detector.moc"

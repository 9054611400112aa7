// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/dialer.h"

#include <QTest>

#include <functional>

using namespace dynakv;
using namespace dynakv::core;

namespace {

using Key = Dialer::Key;
using Wanted = std::map<Key, Dialer::Wanted>;

constexpr Key kMember{Key::Kind::Member, 5};
constexpr Key kJoin{Key::Kind::Join, 5};

Dialer::Wanted target(quint16 port = 16660, qint64 delayMs = 0)
{
    return {{"10.0.0.1", port}, delayMs};
}

/// A dialer with one join address and a manual clock.
struct Bench
{
    Dialer dialer = {};
    Random random{1};
    qint64 nowMs = 0;
    Dial last = {};

    /// Returns the time until the next dial, or -1 if there is none within a minute.
    qint64 awaitDial()
    {
        for (qint64 waitedMs = 0; waitedMs < 60'000; waitedMs += 10, nowMs += 10) {
            if (const auto dials = dialer.due(nowMs); !dials.empty()) {
                last = dials.front();
                return waitedMs;
            }
        }
        return -1;
    }
    void want(const Dialer::Wanted &wanted) { dialer.want({{kJoin, wanted}}, nowMs); }
    void play(const QByteArray &steps)
    {
        const std::map<QByteArray, std::function<void()>> actions{
            {"want", [&] { want(target(1)); }},
            {"want-in-300ms", [&] { want(target(1, 300)); }},
            {"moved", [&] { want(target(2)); }},
            {"unwanted", [&] { dialer.want({}, nowMs); }},
            {"200ms", [&] { nowMs += 200; }},
            {"hour", [&] { nowMs += 3'600'000; }},
            {"dial", [&] { QVERIFY(awaitDial() >= 0); }},
            {"fail", [&] { QVERIFY(dialer.closed(last.dial, nowMs, false, random) == kJoin); }},
            {"open", [&] { QVERIFY(dialer.opened(last.dial) == kJoin); }},
            {"close", [&] { dialer.closed(last.dial, nowMs, false, random); }},
            {"foreign", [&] { dialer.closed(last.dial, nowMs, true, random); }},
            {"idle", [&] { QCOMPARE(awaitDial(), -1); }},
            {"open-unknown", [&] { QVERIFY(!dialer.opened(last.dial + 1)); }},
            {"close-unknown", [&] { QVERIFY(!dialer.closed(last.dial, nowMs, true, random)); }},
            {"hurry", [&] { dialer.hurry(nowMs); }}};
        for (const QByteArray &step : steps.split(' '))
            actions.at(step)();
    }
};

} // namespace

class TestDialer : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void deadTargetIsDialledForever();
    void memberIsDialledTwiceASecond_data();
    void memberIsDialledTwiceASecond();
    void onlyTheFirstDialThatOpensCounts();
    void dialsInFlightAreLimited();
    void everyTargetIsDialled();
    void unwantedTargetLeavesNoFault();
    void nextDialDependsOnThePast_data();
    void nextDialDependsOnThePast();
};

void TestDialer::deadTargetIsDialledForever()
{
    Dialer dialer;
    Random random(3);
    qint64 lastMs = 0;
    int dials = 0;
    for (qint64 now = 0; now < 86'400'000; now += 100) {
        dialer.want({{kJoin, target()}}, now);
        for (const Dial &dial : dialer.due(now)) {
            QVERIFY(now - lastMs <= 6600); // 5 s plus or minus 30 %, and a tick.
            QVERIFY(dials < 10 || now - lastMs >= 3500);
            lastMs = now;
            ++dials;
            QVERIFY(dialer.closed(dial.dial, now, false, random) == kJoin);
            QCOMPARE(dialer.failureCount(kJoin), dials);
        }
    }
    QVERIFY(dials > 15'000);
}

void TestDialer::memberIsDialledTwiceASecond_data()
{
    QTest::addColumn<qint64>("takesMs");
    QTest::addColumn<bool>("opens");
    QTest::newRow("refused") << qint64{0} << false;
    QTest::newRow("refused late") << qint64{300} << false;
    QTest::newRow("hangs") << qint64{kDialTimeoutMs} << false;
    QTest::newRow("another node answers") << qint64{0} << true;
}

void TestDialer::memberIsDialledTwiceASecond()
{
    QFETCH(const qint64, takesMs);
    QFETCH(const bool, opens);
    Dialer dialer;
    Random random(3);
    dialer.want({{kMember, target()}}, 0);
    std::map<qint64, DialId> inFlight;
    qint64 lastMs = 0;
    for (qint64 now = 0; now < 600'000; now += kTickMs) {
        for (const Dial &dial : dialer.due(now)) {
            QVERIFY(now == 0 || now - lastMs >= 200);
            inFlight[lastMs = now] = dial.dial;
        }
        QCOMPARE_LT(now - lastMs, 500);
        if (const auto ended = inFlight.extract(now - takesMs)) {
            QVERIFY(!opens || dialer.opened(ended.mapped()) == kMember);
            QVERIFY(dialer.closed(ended.mapped(), now, false, random) == kMember);
        }
    }
}

void TestDialer::onlyTheFirstDialThatOpensCounts()
{
    for (const std::size_t first : {0U, 1U}) {
        Dialer dialer;
        dialer.want({{kMember, target()}}, 0);
        const std::array dials{dialer.due(0).at(0).dial, dialer.due(400).at(0).dial};
        QVERIFY(dialer.opened(dials.at(first)) == kMember);
        QVERIFY(!dialer.opened(dials.at(1 - first)));
        QVERIFY(dialer.due(5000).empty());
    }
}

void TestDialer::unwantedTargetLeavesNoFault()
{
    Bench bench;
    bench.play("want dial fail dial unwanted");
    QVERIFY(bench.dialer.isOutdated(1));
    bench.dialer.closed(bench.last.dial, bench.nowMs, false, bench.random, "timed out");
    QCOMPARE(bench.dialer.faultOf(kJoin), QByteArray());
    QVERIFY(bench.dialer.isOutdated(1));
}

void TestDialer::dialsInFlightAreLimited()
{
    Dialer dialer;
    Random random(7);
    Wanted wanted;
    for (quint64 id = 0; id < 100; ++id)
        wanted[{Key::Kind::Member, id}] = target();
    dialer.want(wanted, 0);
    const auto first = dialer.due(0);
    QCOMPARE(first.size(), size_t{Dialer::kDialsMax});
    QVERIFY(dialer.due(0).empty());
    dialer.closed(first[0].dial, 0, false, random);
    dialer.opened(first[1].dial); // An open link is not in flight.
    QCOMPARE(dialer.due(0).size(), 2U);
}

/// Dials to an unreachable part of the cluster all time out. The first few must not block the
/// others.
void TestDialer::everyTargetIsDialled()
{
    Dialer dialer;
    Random random(8);
    Wanted wanted;
    for (quint64 id = 0; id < 200; ++id)
        wanted[{Key::Kind::Member, id}] = target(static_cast<quint16>(1 + id));
    std::map<DialId, qint64> inFlight;
    std::map<quint16, int> dials;
    for (qint64 now = 0; now < 300'000; now += 100) {
        for (auto it = inFlight.begin(); it != inFlight.end();) {
            if (now - it->second < kDialTimeoutMs) {
                ++it;
                continue;
            }
            dialer.closed(it->first, now, false, random);
            it = inFlight.erase(it);
        }
        dialer.want(wanted, now);
        for (const Dial &dial : dialer.due(now)) {
            inFlight[dial.dial] = now;
            ++dials[dial.target.port];
        }
        QVERIFY(inFlight.size() <=
                size_t{Dialer::kDialsMax * kDialTimeoutMs / Dialer::kPatienceMs});
    }
    QCOMPARE(dials.size(), wanted.size());
    for (const auto &[port, count] : dials)
        QVERIFY2(count >= 4, QByteArray::number(port).constData());
}

void TestDialer::nextDialDependsOnThePast_data()
{
    QTest::addColumn<QByteArray>("past");
    QTest::addColumn<qint64>("fromMs"); // -1: there is no further dial.
    QTest::addColumn<qint64>("toMs");
    const auto row = [](const char *name, const QByteArray &past, qint64 fromMs, qint64 toMs) {
        QTest::newRow(name) << past << fromMs << toMs;
    };
    const QByteArray dead = "want" + QByteArray(" dial fail").repeated(20);
    row("new target", "want", 0, 0);
    row("dial under way", "want dial want", -1, -1);
    row("delay does not restart", "want-in-300ms 200ms want-in-300ms", 100, 100);
    row("first retry", "want dial fail", 100, 600);
    row("target after idle time", "idle want", 0, 0);
    row("failure after idle time", "want dial idle fail", 100, 600);
    row("answers to unknown dials", "want open-unknown close-unknown", 0, 0);
    row("hurry", dead + " hurry", 0, Dialer::kFirstRetryMs);
    row("hurry during a dial", "want dial hurry open", Dialer::kForeignRetryMs,
        Dialer::kForeignRetryMs);
    row("broken link", dead + " dial open unwanted hour unwanted close want", 0, 500);
    row("other cluster", "want dial open foreign", 21'000, 39'000);
    row("other node", "want dial open want", Dialer::kForeignRetryMs, Dialer::kForeignRetryMs);
    row("unwanted", "want-in-300ms unwanted", -1, -1);
    row("unwanted during the dial", "want dial unwanted fail unwanted", -1, -1);
    row("wanted again", "want unwanted want", 0, 0);
    row("new address during the dial", "want dial moved", -1, -1);
    row("new address after a failure", "want dial moved fail moved", 0, 600);
    row("other node at the old address", "want dial open moved", 0, 0);
}

void TestDialer::nextDialDependsOnThePast()
{
    QFETCH(const QByteArray, past);
    QFETCH(const qint64, fromMs);
    QFETCH(const qint64, toMs);
    Bench bench;
    bench.play(past);
    const DialId before = bench.last.dial;
    const qint64 waitedMs = bench.awaitDial();
    QCOMPARE_GE(waitedMs, fromMs);
    QCOMPARE_LE(waitedMs, toMs);
    if (waitedMs >= 0) {
        QCOMPARE_GT(bench.last.dial, before);
        QCOMPARE(int{bench.last.target.port}, past.contains("moved") ? 2 : 1);
    }
}

QTEST_GUILESS_MAIN(TestDialer)
#include "tst_dialer.moc"

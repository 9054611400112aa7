// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/hybrid_clock.h"
#include "daemon/core/data/random.h"

#include <QTest>

using namespace dynakv::core;

namespace {

constexpr qint64 kWallMs = 1'700'000'000'000;
constexpr qint64 kDayMs = 86'400'000;

} // namespace

class TestHybridClock : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void clockFollowsWallClock();
    void clockRisesDespiteWallClockJumps();
    void counterOverflowContinuesInNextMillisecond();
    void clockExceedsGivenFloor_data();
    void clockExceedsGivenFloor();
    void clockRunsOnWhileItIsAhead();
    void realTimeCatchesUp();
    void markIsRenewedOnlyIfItIsWrongOrOld();
    void jumpIsNotedAsLateAsItCame();
    void clocksAtTheEndOfTimeAreNotFollowed();
};

void TestHybridClock::clockFollowsWallClock()
{
    HybridClock clock;
    QCOMPARE(clock.next({0, kWallMs}, 0), clockAt(kWallMs));
    QCOMPARE(clock.next({5, kWallMs + 5}, 0), clockAt(kWallMs + 5));
}

void TestHybridClock::clockRisesDespiteWallClockJumps()
{
    Random random(7);
    HybridClock clock;
    quint64 last = 0;
    Time now{0, kWallMs};
    for (int i = 0; i < 20'000; ++i) {
        now.monoMs += static_cast<qint64>(random.below(1000));
        now.wallMs += static_cast<qint64>(random.below(2001)) - 1000;
        if (random.below(1000) == 0)
            now.wallMs += (random.below(2) == 0 ? -1 : 1) * qint64{3'600'000};
        if (random.below(4) == 0) {
            last = clockAt(now.wallMs + static_cast<qint64>(random.below(100'000)));
            clock.observe(last, now);
        }
        const quint64 floor =
            random.below(3) == 0 ? clockAt(now.wallMs) + random.below(1U << 20) : 0;
        clock.note(now, 5000);
        const quint64 promised = clock.before(now, 1000);
        clock.observe(promised, now);
        const quint64 given = clock.next(now, floor);
        QVERIFY(given > last);
        QVERIFY(given > promised);
        QVERIFY(given > floor);
        QVERIFY(given >= clockAt(now.wallMs));
        last = given;
    }
}

void TestHybridClock::counterOverflowContinuesInNextMillisecond()
{
    HybridClock clock;
    const Time now{0, kWallMs};
    quint64 last = clock.next(now, 0);
    for (int i = 0; i < 70'000; ++i) {
        const quint64 given = clock.next(now, 0);
        QCOMPARE(given, last + 1);
        last = given;
    }
    QVERIFY(last >= clockAt(kWallMs + 1));
}

void TestHybridClock::clockExceedsGivenFloor_data()
{
    QTest::addColumn<quint64>("floor");
    QTest::addColumn<quint64>("expected");
    const quint64 now = clockAt(kWallMs);
    QTest::newRow("none") << quint64{0} << now;
    QTest::newRow("just below") << now - 1 << now;
    QTest::newRow("the wall clock") << now << now + 1;
    QTest::newRow("a century ahead") << clockAt(2 * kWallMs) << clockAt(2 * kWallMs) + 1;
    QTest::newRow("near the end") << ~quint64{1} << ~quint64{0};
}

void TestHybridClock::clockExceedsGivenFloor()
{
    QFETCH(const quint64, floor);
    QFETCH(const quint64, expected);
    HybridClock clock;
    QCOMPARE(clock.next({0, kWallMs}, floor), expected);
}

/// Purging needs this: it waits until the clock has moved on.
void TestHybridClock::clockRunsOnWhileItIsAhead()
{
    HybridClock clock;
    clock.observe(clockAt(kWallMs + kDayMs), {0, kWallMs});
    const qint64 passedMs = 3'600'000;
    const quint64 later = clock.next({passedMs, kWallMs + passedMs}, 0);
    QVERIFY(later > clockAt(kWallMs + kDayMs + passedMs * 9 / 10));
    QVERIFY(later < clockAt(kWallMs + kDayMs + passedMs));
}

void TestHybridClock::markIsRenewedOnlyIfItIsWrongOrOld()
{
    HybridClock clock;
    const Time start{0, kWallMs};
    clock.observe(clockAt(kWallMs + 50'000), start);
    QVERIFY(clock.mark({}, start) == ClockMark());
    clock.observe(clockAt(kWallMs + 9 * kDayMs), start);
    const ClockMark mark = clock.mark({}, start);
    const Time later{600'000, kWallMs + 600'000};
    QCOMPARE(mark.clockBy(later.wallMs), clock.at(later));
    QVERIFY(clock.mark(mark, later) == mark);
    QVERIFY(clock.mark(mark, {later.monoMs, later.wallMs + 5000}) != mark);
    QVERIFY(clock.mark(mark, {kDayMs / 2, kWallMs + kDayMs / 2}) != mark);
    // A wrong wall clock at the next start does not move the clock far.
    QCOMPARE(mark.clockBy(0), mark.clock);
    QCOMPARE(mark.clockBy(2 * kWallMs), mark.clockBy(kWallMs + kDayMs));
}

void TestHybridClock::realTimeCatchesUp()
{
    HybridClock clock;
    clock.observe(clockAt(kWallMs + kDayMs), {0, kWallMs});
    const qint64 passedMs = 17 * kDayMs;
    QCOMPARE(clock.next({passedMs, kWallMs + passedMs}, 0), clockAt(kWallMs + passedMs));
}

/// A clock that was ahead for a moment must not count as time that has passed.
void TestHybridClock::jumpIsNotedAsLateAsItCame()
{
    constexpr qint64 delayMs = 300'000;
    HybridClock clock;
    clock.restart(clockAt(kWallMs - delayMs), {0, kWallMs}, delayMs);
    QCOMPARE(clock.before({0, kWallMs}, delayMs), clockAt(kWallMs - delayMs));
    const quint64 jump = clockAt(kWallMs + kDayMs);
    qint64 ms = 0;
    for (; ms < 100'000; ms += 100)
        clock.note({ms, kWallMs + ms}, delayMs);
    clock.observe(jump, {ms, kWallMs + ms});
    for (; clock.before({ms, kWallMs + ms}, delayMs) < jump; ms += 100)
        clock.note({ms, kWallMs + ms}, delayMs);
    QVERIFY(ms >= 100'000 + delayMs);
    QVERIFY(ms < 100'000 + delayMs * 11 / 10);
}

void TestHybridClock::clocksAtTheEndOfTimeAreNotFollowed()
{
    HybridClock clock;
    const Time now{0, kWallMs};
    clock.observe(~quint64{0}, now);
    clock.observe(HybridClock::kFollowedMax + 1, now);
    QCOMPARE(clock.next(now, 0), clockAt(kWallMs));
    QCOMPARE(clock.next({1, std::numeric_limits<qint64>::max()}, 0), HybridClock::kFollowedMax);
}

QTEST_GUILESS_MAIN(TestHybridClock)
#include "tst_hybrid_clock.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/background_pacer.h"
#include "shared/base/mailbox.h"

#include <QTest>

#include <vector>

using namespace dynakv;
using namespace dynakv::cluster;

namespace {

/// A pacer with a fake clock. Each task advances the clock by its duration.
struct Bench
{
    base::Mailbox inbox = base::Mailbox{nullptr};
    qint64 nowUs = 0;
    BackgroundPacer pacer{inbox, [this] { return nowUs; }};
    std::vector<int> done = {};

    void add(int number, qint64 durationUs)
    {
        pacer.add([this, number, durationUs] {
            nowUs += durationUs;
            done.push_back(number);
        });
    }
    /// Runs until \a count tasks are done. Timers do not run during this call, so the rest that
    /// follows cannot end before the test checks it, even on a slow machine.
    bool runUntilDone(std::size_t count)
    {
        for (int round = 0; round < 100 && done.size() < count; ++round)
            QCoreApplication::sendPostedEvents();
        return done.size() == count;
    }
};

} // namespace

class TestBackgroundPacer : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void tasksRunOneByOneAfterWaitingWork();
    void restFollowsWork();
    void shortTasksAddUpToARest();
    void lateTimerShortensNextRest();
    void tasksRunWithoutRestsWhenStopping();
};

void TestBackgroundPacer::tasksRunOneByOneAfterWaitingWork()
{
    Bench bench;
    bench.add(1, 0);
    bench.inbox.post([&] {
        bench.done.push_back(100);
        bench.inbox.post([&] { bench.done.push_back(101); });
    });
    bench.add(2, 0);
    bench.add(3, 0);
    QVERIFY(bench.done.empty());
    QTRY_COMPARE(bench.done.size(), size_t{5});
    QVERIFY((bench.done == std::vector{1, 100, 2, 101, 3}));
}

void TestBackgroundPacer::restFollowsWork()
{
    Bench bench;
    bench.add(1, 40'000);
    bench.add(2, 0);
    QVERIFY(bench.runUntilDone(1));
    QCOMPARE(bench.pacer.restMs(), 40 * BackgroundPacer::kRestPerWork);
    QTRY_COMPARE(bench.done.size(), size_t{2});
    QCOMPARE(bench.pacer.restMs(), 0);
    // After enough idle time, no rest is left from earlier tasks.
    bench.add(3, 40'000);
    QTRY_COMPARE(bench.done.size(), size_t{3});
    bench.nowUs += 1'000'000;
    bench.add(4, 0);
    QCOMPARE(bench.pacer.restMs(), 0);
    QTRY_COMPARE(bench.done.size(), size_t{4});
}

void TestBackgroundPacer::shortTasksAddUpToARest()
{
    Bench bench;
    constexpr qint64 kDurationUs =
        BackgroundPacer::kRestUsMin / BackgroundPacer::kRestPerWork / 4 + 1;
    for (int number = 1; number <= 5; ++number)
        bench.add(number, kDurationUs);
    QVERIFY(bench.runUntilDone(4));
    QVERIFY(bench.pacer.restMs() > 0);
    QTRY_COMPARE(bench.done.size(), size_t{5});
}

/// Timers are up to 1 ms late. Without this correction, the background work would get less than its
/// share. Only 1 ms is subtracted, however late the timer was.
void TestBackgroundPacer::lateTimerShortensNextRest()
{
    for (const qint64 lateUs : {BackgroundPacer::kRestUsMin, 20 * BackgroundPacer::kRestUsMin}) {
        Bench bench;
        bench.nowUs = 1'000'000;
        bench.add(1, 10'000);
        bench.add(2, 10'000);
        QVERIFY(bench.runUntilDone(1));
        bench.nowUs += bench.pacer.restMs() * qint64{1000} + lateUs;
        QTRY_COMPARE(bench.done.size(), size_t{2});
        bench.add(3, 0);
        QCOMPARE(bench.pacer.restMs(), 10 * BackgroundPacer::kRestPerWork - 1);
    }
}

void TestBackgroundPacer::tasksRunWithoutRestsWhenStopping()
{
    Bench bench;
    constexpr qint64 kHourUs = qint64{3600} * 1'000'000;
    bench.add(1, kHourUs);
    bench.add(2, kHourUs);
    bench.add(3, 0);
    QTRY_COMPARE(bench.done.size(), size_t{1});
    QVERIFY(bench.pacer.restMs() > 1'000'000);
    bench.pacer.skipRests();
    QTRY_COMPARE(bench.done.size(), size_t{3});
}

QTEST_GUILESS_MAIN(TestBackgroundPacer)
#include "tst_background_pacer.moc"

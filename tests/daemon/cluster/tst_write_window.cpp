// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/write_window.h"

#include <QTest>

#include <deque>

using namespace dynakv::cluster;

namespace {

constexpr qsizetype kMiB = qsizetype{1} << 20;

struct Bench
{
    void add(int count, int timeoutMs = 3000)
    {
        const auto start = [this](WriteWindow::Ticket ticket, int waitedMs) {
            running.push_back(ticket);
            lastWaitMs = waitedMs;
        };
        for (; count > 0; --count)
            window.add({kMiB, timeoutMs, start, [this] { ++refused; }}, nowMs);
    }
    void pass(qint64 ms, bool isBusy = true) { window.tick(isBusy, nowMs += ms); }
    void finishOldest()
    {
        const WriteWindow::Ticket ticket = running.front();
        running.pop_front();
        window.finish(ticket, nowMs);
    }

    WriteWindow window = {};
    qint64 nowMs = 10'000;
    std::deque<WriteWindow::Ticket> running = {};
    int lastWaitMs = 0;
    int refused = 0;
};

} // namespace

class TestWriteWindow : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void windowFollowsSpeedOfLine();
    void distanceDoesNotShrinkWindow();
    void writeIsRefusedAfterHalfOfItsTime();
    void lateWriteDoesNotStartAfterPause();
    void slowDiskHoldsNoWriteBack();
    void hangingWriteStopsCounting();
};

void TestWriteWindow::windowFollowsSpeedOfLine()
{
    Bench bench;
    bench.add(1000, 600'000);
    QCOMPARE(bench.running.size(), 1U);
    for (const std::size_t mibPerSecond : {20U, 4U}) {
        for (int i = 0; i < 200; ++i) {
            bench.pass(1000 / static_cast<qint64>(mibPerSecond));
            bench.finishOldest();
        }
        QVERIFY2(bench.running.size() >= mibPerSecond / 4 &&
                     bench.running.size() <= mibPerSecond / 2,
                 QByteArray::number(bench.running.size()).constData());
    }
    QCOMPARE(bench.refused, 0);
}

void TestWriteWindow::distanceDoesNotShrinkWindow()
{
    Bench bench;
    bench.add(1000, 600'000);
    bench.finishOldest(); // A write that the node refuses takes no time.
    for (int round = 0; round < 7; ++round) {
        bench.pass(450);
        for (std::size_t left = bench.running.size(); left > 0; --left)
            bench.finishOldest();
    }
    QVERIFY2(bench.running.size() >= 8, QByteArray::number(bench.running.size()).constData());
}

void TestWriteWindow::writeIsRefusedAfterHalfOfItsTime()
{
    Bench bench;
    bench.add(2, 10'000);
    bench.add(1, 3000);
    bench.pass(1500);
    QCOMPARE(bench.refused, 0);
    bench.pass(1);
    QCOMPARE(bench.refused, 1);
    bench.finishOldest();
    QCOMPARE(bench.running.size(), 1U);
    QCOMPARE(bench.lastWaitMs, 1501);
}

void TestWriteWindow::lateWriteDoesNotStartAfterPause()
{
    Bench bench;
    bench.add(2);
    bench.pass(60'000, false);
    QCOMPARE(bench.running.size(), 1U);
    QCOMPARE(bench.refused, 1);
}

void TestWriteWindow::slowDiskHoldsNoWriteBack()
{
    Bench bench;
    bench.add(20);
    bench.pass(WriteWindow::kIdleMs - 1, false);
    QCOMPARE(bench.running.size(), 1U);
    bench.pass(1, false);
    QCOMPARE(bench.running.size(), 20U);
}

void TestWriteWindow::hangingWriteStopsCounting()
{
    Bench bench;
    bench.add(3, 60'000);
    bench.pass(WriteWindow::kHoldMsMax);
    QCOMPARE(bench.running.size(), 1U);
    bench.pass(1);
    QCOMPARE(bench.running.size(), 2U);
    bench.finishOldest();
    QCOMPARE(bench.running.size(), 1U);
}

QTEST_APPLESS_MAIN(TestWriteWindow)
#include "tst_write_window.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/transfer_pace.h"
#include "shared/bulk/retry_pause.h"

#include <QTest>

using namespace dynakv;

/// Tests the progress lines and pauses of long commands.
class TestTransferPace : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void progressIsShownAtMostFourTimesASecond();
    void progressShowsKeysPerSecond();
    void terminalShowsOneLine();
    void pauseGrowsUpToALimit();
    void successResetsThePause();
};

void TestTransferPace::progressIsShownAtMostFourTimesASecond()
{
    cli::ProgressMeter meter("exported", false);
    int lines = 0;
    for (qint64 ms = 0; ms <= 10'000; ++ms)
        lines += meter.update(ms, 20'000, ms).has_value() ? 1 : 0;
    QVERIFY(lines >= 30 && lines <= 50);
    QVERIFY(meter.end().isEmpty());
}

void TestTransferPace::progressShowsKeysPerSecond()
{
    cli::ProgressMeter meter("imported", false);
    QVERIFY(!meter.update(500, 1000, 100)); // Done by an earlier run.
    QCOMPARE(*meter.update(700, 1000, 600), QByteArray("imported 700 of 1000 keys, 400 keys/s\n"));
    QCOMPARE(*meter.update(1001, 1000, 1100),
             QByteArray("imported 1001 of 1001 keys, 501 keys/s\n"));
    QCOMPARE(*meter.update(1002, 0, 2000), QByteArray("imported 1002 keys, 264 keys/s\n"));
}

void TestTransferPace::terminalShowsOneLine()
{
    cli::ProgressMeter meter("exported", true);
    QVERIFY(!meter.update(0, 10, 0));
    QCOMPARE(*meter.update(5, 10, 1000), QByteArray("\rexported 5 of 10 keys, 5 keys/s\x1b[K"));
    QCOMPARE(meter.end(), QByteArray("\r\x1b[K"));
    QVERIFY(meter.end().isEmpty());
}

void TestTransferPace::pauseGrowsUpToALimit()
{
    bulk::RetryPause pause;
    qint64 nowMs = 1'000'000;
    int last = 0;
    int tries = 0;
    while (const auto ms = pause.refused(nowMs)) {
        QVERIFY(*ms >= last && *ms >= 100 && *ms <= 5000);
        last = *ms;
        nowMs += *ms;
        ++tries;
    }
    QVERIFY(tries > 10);
    QVERIFY(nowMs - 1'000'000 > 50'000 && nowMs - 1'000'000 <= 60'000);
}

void TestTransferPace::successResetsThePause()
{
    bulk::RetryPause pause;
    (void)pause.refused(0);
    (void)pause.refused(100);
    pause.succeeded();
    QCOMPARE(pause.refused(1'000'000), std::optional<int>(100));
}

QTEST_APPLESS_MAIN(TestTransferPace)
#include "tst_transfer_pace.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/stop_signals.h"

#include <QSignalSpy>
#include <QTest>

#include <csignal>

#include <sys/wait.h>
#include <unistd.h>

using namespace dynakv;

class TestStopSignals : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void signalRequestsStop_data();
    void signalRequestsStop();
    void nohupKeepsSighupIgnored();
    void onlyCtrlCEndsTheProcessAtOnce_data() { signalRequestsStop_data(); }
    void onlyCtrlCEndsTheProcessAtOnce();
    void destructorRestoresTheSignalHandlers();
};

void TestStopSignals::signalRequestsStop_data()
{
    QTest::addColumn<int>("number");
    QTest::newRow("SIGTERM") << SIGTERM;
    QTest::newRow("SIGINT") << SIGINT;
    QTest::newRow("SIGHUP") << SIGHUP;
}

void TestStopSignals::signalRequestsStop()
{
    QFETCH(const int, number);
    std::signal(SIGHUP, SIG_DFL); // The test may run under `nohup`.
    console::StopSignals signalsOfProcess;
    const QSignalSpy spy(&signalsOfProcess, &console::StopSignals::stopRequested);
    QCOMPARE(std::raise(number), 0);
    QCOMPARE(spy.count(), 0); // The handler does not emit it. The event loop does.
    QTRY_COMPARE(spy.count(), 1);
}

void TestStopSignals::nohupKeepsSighupIgnored()
{
    std::signal(SIGHUP, SIG_IGN);
    const console::StopSignals signalsOfProcess;
    QVERIFY(std::signal(SIGHUP, SIG_IGN) == SIG_IGN);
}

void TestStopSignals::onlyCtrlCEndsTheProcessAtOnce()
{
    QFETCH(const int, number);
    std::signal(SIGHUP, SIG_DFL);
    const pid_t child = ::fork();
    QVERIFY(child >= 0);
    if (child == 0) {
        const console::StopSignals signalsOfProcess;
        std::raise(SIGTERM);
        std::raise(number);
        ::_exit(0); // Only reached if the second signal has no effect.
    }
    int status = 0;
    QCOMPARE(::waitpid(child, &status, 0), child);
    QVERIFY(number == SIGINT ? WIFSIGNALED(status) && WTERMSIG(status) == SIGINT : status == 0);
}

void TestStopSignals::destructorRestoresTheSignalHandlers()
{
    const auto handlerOf = [](int number) {
        struct sigaction action = {};
        ::sigaction(number, nullptr, &action);
        return action.sa_handler;
    };
    const auto before = handlerOf(SIGTERM);
    {
        const console::StopSignals signalsOfProcess;
        QVERIFY(handlerOf(SIGTERM) != before);
    }
    QVERIFY(handlerOf(SIGTERM) == before);
}

QTEST_GUILESS_MAIN(TestStopSignals)
#include "tst_stop_signals.moc"

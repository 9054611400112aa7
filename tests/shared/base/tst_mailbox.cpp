// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/mailbox.h"

#include <QTest>
#include <QThread>

#include <future>
#include <memory>
#include <thread>
#include <vector>

using dynakv::base::LoopWakes;
using dynakv::base::Mailbox;
using dynakv::base::Wakes;

class MailboxTest final : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void tasksRunInOrderAfterPost();
    void tasksRunOnOwnersThread();
    void concurrentPostersKeepTheirOrder();
    void taskCanPostAnotherTask();
    void depthCountsWaitingTasks();
    void waitingTasksAreDeletedWithMailbox();
    void wakeIsSentAtEndOfPostersTurn();
    void manyTasksAreWokenBeforeEndOfTurn();
    void endOfTurnCallsOnceAndOnlyWhileItExists();
    void eventLoopFlushesWakesItself();
    void eventLoopFlushesWakesBeforeItWaits();
    void wakeAfterMailboxIsDeletedIsHarmless();
    void mailboxOfEndedThreadCanBeDeleted();
};

void MailboxTest::tasksRunInOrderAfterPost()
{
    Mailbox mailbox;
    std::vector<int> order;
    for (int i = 0; i < 5; ++i)
        mailbox.post([&order, i] { order.push_back(i); });
    QVERIFY(order.empty()); // post() must not run a task, because the caller may hold a lock.
    QTRY_COMPARE(order, (std::vector<int>{0, 1, 2, 3, 4}));
}

void MailboxTest::tasksRunOnOwnersThread()
{
    Mailbox mailbox;
    QThread *ranOn = nullptr;
    std::thread poster([&] { mailbox.post([&ranOn] { ranOn = QThread::currentThread(); }); });
    poster.join();
    QTRY_COMPARE(ranOn, thread());
}

void MailboxTest::concurrentPostersKeepTheirOrder()
{
    constexpr int kPosters = 4;
    constexpr int kTasksEach = 5000;
    Mailbox mailbox;
    std::vector<int> next(kPosters, 0); // Used only by the tasks, which run on this thread.
    int outOfOrder = 0;
    int ran = 0;
    std::vector<std::thread> posters;
    for (std::size_t p = 0; p < kPosters; ++p)
        posters.emplace_back([&, p] {
            for (int i = 0; i < kTasksEach; ++i)
                mailbox.post([&, p, i] {
                    outOfOrder += next[p]++ == i ? 0 : 1;
                    ++ran;
                });
        });
    QTRY_COMPARE_WITH_TIMEOUT(ran, kPosters * kTasksEach, 30'000);
    for (std::thread &poster : posters)
        poster.join();
    QCOMPARE(outOfOrder, 0);
    QCOMPARE(mailbox.depth(), std::size_t{0});
}

void MailboxTest::taskCanPostAnotherTask()
{
    Mailbox mailbox;
    int turns = 0;
    std::function<void()> again = [&] {
        if (++turns < 100)
            mailbox.post(again);
    };
    mailbox.post(again);
    QTRY_COMPARE(turns, 100);
}

void MailboxTest::depthCountsWaitingTasks()
{
    Mailbox mailbox;
    QCOMPARE(mailbox.depth(), std::size_t{0});
    mailbox.post([] {});
    mailbox.post([] {});
    QCOMPARE(mailbox.depth(), std::size_t{2});
    QTRY_COMPARE(mailbox.depth(), std::size_t{0});
}

void MailboxTest::waitingTasksAreDeletedWithMailbox()
{
    const auto owned = std::make_shared<int>(1);
    bool ran = false;
    {
        Mailbox mailbox;
        mailbox.post([owned, &ran] { ran = true; });
    }
    QCoreApplication::processEvents();
    QVERIFY(!ran);
    QCOMPARE(owned.use_count(), 1L);
}

void MailboxTest::wakeIsSentAtEndOfPostersTurn()
{
    Mailbox mailbox;
    int ran = 0;
    Wakes wakes;
    mailbox.post([&ran] { ++ran; });
    mailbox.post([&ran] { ++ran; });
    QCoreApplication::processEvents();
    QCOMPARE(ran, 0);
    wakes.flush();
    QCoreApplication::processEvents();
    QCOMPARE(ran, 2);
}

void MailboxTest::manyTasksAreWokenBeforeEndOfTurn()
{
    Mailbox mailbox;
    int ran = 0;
    const Wakes wakes;
    for (int i = 0; i < 64; ++i)
        mailbox.post([&ran] { ++ran; });
    QCoreApplication::processEvents();
    QCOMPARE(ran, 64);
}

void MailboxTest::endOfTurnCallsOnceAndOnlyWhileItExists()
{
    int calls = 0;
    auto end = std::make_unique<dynakv::base::EndOfTurn>([&calls] { ++calls; });
    end->request();
    QCOMPARE(calls, 1); // This thread has no turns yet.
    Wakes wakes;
    end->request();
    end->request();
    QCOMPARE(calls, 1);
    wakes.flush();
    QCOMPARE(calls, 2);
    end->request();
    end.reset();
    wakes.flush();
    QCOMPARE(calls, 2);
}

void MailboxTest::eventLoopFlushesWakesItself()
{
    Mailbox mailbox;
    int ran = 0;
    const LoopWakes wakes;
    for (int turn = 0; turn < 2; ++turn) {
        mailbox.post([&ran] { ++ran; });
        QTRY_COMPARE(ran, turn + 1);
    }
}

/// Only these tasks end the wait of the loop. Each is posted while the one before runs.
void MailboxTest::eventLoopFlushesWakesBeforeItWaits()
{
    Mailbox mailbox;
    QEventLoop loop;
    const LoopWakes wakes;
    int ran = 0;
    Mailbox::Task task = [&] { ++ran < 100 ? mailbox.post(task) : loop.quit(); };
    mailbox.post(task);
    loop.exec();
    QCOMPARE(ran, 100);
}

void MailboxTest::wakeAfterMailboxIsDeletedIsHarmless()
{
    auto mailbox = std::make_unique<Mailbox>();
    Wakes wakes;
    mailbox->post([] { QFAIL("a task of a deleted mailbox has run"); });
    mailbox.reset();
    wakes.flush();
    QCoreApplication::processEvents();
}

/// The thread sanitizer must report no error here, although it cannot see that a thread has ended.
void MailboxTest::mailboxOfEndedThreadCanBeDeleted()
{
    QThread thread;
    Mailbox mailbox;
    mailbox.moveToThread(&thread);
    thread.start();
    std::promise<void> ran;
    {
        const Wakes wakes; // Wakes the thread once more after the last task.
        for (int i = 0; i < 63; ++i)
            mailbox.post([] {});
        mailbox.post([&ran] { ran.set_value(); });
        ran.get_future().wait();
    }
    thread.quit();
    while (!thread.isFinished())
        QThread::msleep(1);
}

QTEST_GUILESS_MAIN(MailboxTest)
#include "tst_mailbox.moc"

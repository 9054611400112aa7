// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

namespace dynakv::base {

/// Wakes one sleeping thread. Any thread may call wake(), also after the other has ended.
class Waker
{
public:
    virtual ~Waker() = default;
    virtual void wake() = 0;
};

/// Collects the wakes that one thread requests and sends them when the thread's turn ends. A turn
/// is one round of the thread's main loop.
///
/// Waking immediately would cost two context switches per task. Where several threads share a core,
/// this decides how many writes per second are possible. A turn must not block: until its end, the
/// tasks of other threads in the same mailbox wait too.
///
/// Thread: collects for the thread that created it. If a thread has several, the newest collects.
class Wakes
{
public:
    Wakes();
    virtual ~Wakes(); ///< Sends the wakes that still wait.
    Q_DISABLE_COPY_MOVE(Wakes)

    /// Sends all collected wakes. Called at the end of each turn.
    void flush();
    /// Ends the turn of the calling thread now, before work that must not delay it.
    static void endTurn();
    /// Wakes \a waker when the calling thread's turn ends, or immediately without a Wakes object.
    static void request(const std::shared_ptr<Waker> &waker);

private:
    friend class EndOfTurn;

    std::vector<std::shared_ptr<Waker>> m_pending;
    Wakes *m_outer; ///< The older object of the same thread, which collects again after this one.
};

/// Wakes for a thread with a Qt event loop: calls flush() by itself. A turn lasts until the loop
/// waits or begins again, so it covers, for example, all sockets that were readable.
class LoopWakes final : public QObject, public Wakes
{
public:
    LoopWakes();
};

/// Calls a function at the end of each turn in which it was requested, see Wakes. After this object
/// is destroyed, nothing is called.
///
/// Thread: the owner's.
class EndOfTurn
{
public:
    explicit EndOfTurn(std::function<void()> function);
    ~EndOfTurn();
    Q_DISABLE_COPY_MOVE(EndOfTurn)

    /// Calls the function immediately if this thread has no Wakes object.
    void request();

private:
    struct Call;
    const std::shared_ptr<Call> m_call;
};

/// Wakes the thread of one mailbox. It can outlive the mailbox: a thread that delays its wakes
/// still holds a reference. Do not lock the mailbox's mutex during wake(): the woken thread often
/// runs immediately and would have to wait for it.
class MailboxWaker final : public QObject, public Waker
{
    Q_OBJECT
public:
    void wake() override { Q_EMIT woken(); }

Q_SIGNALS:
    void woken();
};

/// Runs the tasks of other threads in order on its own. Values cross threads only this way.
///
/// The queue is guarded by a std::mutex, which the thread sanitizer understands. Qt only delivers
/// the wake-up, which has no arguments, once per batch of tasks.
///
/// Thread: post() and depth() from any thread; everything else on the owner's thread.
/// Everything that a task captures by reference must live until the task has run.
class Mailbox final : public QObject
{
    Q_OBJECT
public:
    using Task = std::function<void()>;

    explicit Mailbox(QObject *parent = nullptr);
    ~Mailbox() override; ///< Deletes the tasks that still wait. The owner's thread may have ended.
    Q_DISABLE_COPY_MOVE(Mailbox)

    /// Queues \a task. It never runs inside this call, so the caller may hold a lock.
    void post(Task task);
    /// Returns how many tasks are waiting. Producers use it to limit the queue.
    [[nodiscard]] std::size_t depth() const;

private:
    void drain();

    const std::shared_ptr<MailboxWaker> m_waker;
    mutable std::mutex m_mutex;
    std::deque<Task> m_tasks;
};

} // namespace dynakv::base

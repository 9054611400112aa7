// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/cluster/transport/node_clock.h"

#include <QObject>
#include <QTimer>

#include <deque>
#include <functional>

namespace dynakv::base {
class Mailbox;
}

namespace dynakv::cluster {

/// Limits background work for peers to about 10 % of the node thread's time, so that clients need
/// not wait for it.
///
/// It runs one task at a time, after everything that already waits in the mailbox, then rests nine
/// times as long as the task took. Any time without background tasks counts as rest.
///
/// Thread: the node thread. The mailbox must not run tasks of this object after its destruction.
class BackgroundPacer final : public QObject
{
public:
    using Task = std::function<void()>;
    /// Length of a rest as a multiple of the work before it.
    static constexpr int kRestPerWork = 9;
    /// Shortest rest, since timers have a resolution of 1 ms. Shorter rests add up to this.
    static constexpr qint64 kRestUsMin = 1000;

    /// \a nowUs is a monotonic clock in microseconds.
    explicit BackgroundPacer(base::Mailbox &inbox, std::function<qint64()> nowUs = monotonicUs);

    void add(Task task);
    /// Runs the remaining tasks without rests, because the node is stopping.
    void skipRests();
    /// Returns the length of the current rest in milliseconds, or 0 if there is none.
    [[nodiscard]] int restMs() const { return m_rest.isActive() ? m_rest.interval() : 0; }

private:
    void scheduleNext();
    void runNext();

    base::Mailbox &m_inbox;
    std::function<qint64()> m_nowUs;
    std::deque<Task> m_tasks;
    bool m_isScheduled = false; ///< runNext() will be called, by the mailbox or after a rest.
    bool m_isSkippingRests = false;
    qint64 m_restUntilUs = 0;
    QTimer m_rest;
};

} // namespace dynakv::cluster

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/limits.h"

#include <deque>
#include <functional>
#include <map>

namespace dynakv::cluster {

/// Lets large writes wait before they are stored, until the network can carry them to the other
/// members. Without it, clients fill the send queues, and all requests run out of time.
///
/// The window is the number of bytes that may be under way. It follows the measured speed, so that
/// a write spends about kQueueMs in queues. See docs/decisions/0026-write-window.md.
///
/// Thread: the node thread. Times are monotonic, in ms.
class WriteWindow
{
public:
    static constexpr qsizetype kLargeBytes = qsizetype{16} << 10; ///< Smaller writes never wait.
    static constexpr qsizetype kBytesAtStart = qsizetype{1} << 20;
    /// Small requests share the queues, and a conditional write passes them several times.
    static constexpr qint64 kQueueMs = 300;
    static constexpr qint64 kTargetMsMax = 1000; ///< The longest target time for a whole write.
    /// If no link was busy for so long, the network is not the limit, and no write waits.
    static constexpr qint64 kIdleMs = 500;
    /// A write that takes longer probably waits for one slow member. It no longer counts.
    static constexpr qint64 kHoldMsMax = base::limits::kRequestTimeoutMsDefault;

    using Ticket = quint64;
    /// Either `start` or `refuse` is called, once. They must not call the window.
    struct Write
    {
        qsizetype bytes = 0;
        int timeoutMs = 0; ///< The write is refused after half of this time.
        std::function<void(Ticket ticket, int waitedMs)> start = {};
        std::function<void()> refuse = {};
    };

    void add(Write write, qint64 nowMs);
    /// The write that was started with \a ticket has been answered.
    void finish(Ticket ticket, qint64 nowMs);
    /// \a isBusy: whether data is under way on any link, see Link::isBusy().
    void tick(bool isBusy, qint64 nowMs);

private:
    struct Waiting
    {
        Write write = {};
        qint64 sinceMs = 0;
    };
    struct Running
    {
        qsizetype bytes = 0;      ///< 0 after kHoldMsMax.
        qsizetype aheadBytes = 0; ///< All that was under way at its start, itself included.
        qint64 sinceMs = 0;
    };

    void startWaiting(qint64 nowMs);

    std::deque<Waiting> m_waiting = {};
    std::map<Ticket, Running> m_running = {};
    Ticket m_lastTicket = 0;
    qsizetype m_runningBytes = 0;
    qsizetype m_windowBytes = kBytesAtStart;
    qint64 m_quickestMs = kTargetMsMax; ///< How long a write takes without queues.
    qint64 m_busyMs = 0;                ///< When a link was last busy.
};

} // namespace dynakv::cluster

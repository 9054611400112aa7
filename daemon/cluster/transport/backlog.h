// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"

#include <deque>
#include <memory>

namespace dynakv::cluster {

/// The memory of all backlogs of a node.
struct BacklogPool
{
    qsizetype bytesMax = qsizetype{128} << 20;
    qsizetype usedBytes = 0;
};

/// Data messages that wait for space in the SendQueue of one link. A node accepts a burst of writes
/// that is much larger than that queue, and a healthy link needs only a moment to send it.
///
/// The messages are not encoded, so that the pushes to several members share their values.
///
/// The owner keeps the order: while the backlog has messages, new ones go behind them.
///
/// Thread: the node thread, also for the pool.
class Backlog
{
public:
    static constexpr qsizetype kBytesMax = qsizetype{64} << 20; ///< The limit for one link.
    /// After this time, most requests have failed, and their messages only delay newer ones.
    static constexpr qint64 kWaitMsMax = base::limits::kRequestTimeoutMsDefault;

    explicit Backlog(std::shared_ptr<BacklogPool> pool)
        : m_pool(std::move(pool))
    {
    }
    ~Backlog() { m_pool->usedBytes -= m_bytes; }
    Q_DISABLE_COPY_MOVE(Backlog)

    /// \a frameBytes is the size of the encoded \a message. See core::Send for \a waitMs. Returns
    /// false if there is no space.
    [[nodiscard]] bool add(const core::Message &message, qsizetype frameBytes, qint64 nowMs,
                           qint64 waitMs = 0);
    /// Removes and returns the oldest message. There must be one.
    core::Message take();

    [[nodiscard]] bool isEmpty() const { return m_entries.empty(); }
    /// Returns the size of the oldest message when it is encoded. There must be one.
    [[nodiscard]] qsizetype nextFrameBytes() const { return m_entries.front().frameBytes; }
    /// Whether the oldest message has waited too long. There must be one.
    [[nodiscard]] bool isStale(qint64 nowMs) const
    {
        return nowMs - m_entries.front().sinceMs > kWaitMsMax && nowMs > m_awaitedUntilMs;
    }
    [[nodiscard]] qsizetype bytes() const { return m_bytes; }

private:
    struct Entry
    {
        core::Message message = {};
        qsizetype frameBytes = 0;
        qsizetype bytes = 0; ///< The approximate size in memory.
        qint64 sinceMs = 0;
    };

    std::deque<Entry> m_entries = {};
    qsizetype m_bytes = 0;
    qint64 m_awaitedUntilMs = 0;      ///< The latest deadline of a write with a long time-out.
    std::size_t m_awaitedEntries = 0; ///< Number of entries up to the last such write.
    const std::shared_ptr<BacklogPool> m_pool;
};

} // namespace dynakv::cluster

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/message.h"

#include <deque>
#include <memory>

namespace dynakv::cluster {

/// Data messages that wait for room in the SendQueue of one link. A node accepts a burst of writes
/// that is much larger than that queue, and a healthy link needs only a moment to send it.
///
/// The messages are not encoded, so that the pushes to several members share their values.
class Backlog
{
public:
    static constexpr qsizetype kBytesMax = qsizetype{64} << 20; ///< For one link.
    static constexpr qsizetype kTotalBytesMax = 2 * kBytesMax;  ///< For all links.
    /// After this time, most requests have failed, and their messages only delay newer ones.
    static constexpr qint64 kWaitMsMax = base::limits::kRequestTimeoutMsDefault;

    /// \a totalBytes counts the bytes of all backlogs of a node.
    explicit Backlog(std::shared_ptr<qsizetype> totalBytes)
        : m_totalBytes(std::move(totalBytes))
    {
    }
    ~Backlog() { *m_totalBytes -= m_bytes; }
    Q_DISABLE_COPY_MOVE(Backlog)

    /// \a frameBytes is the size of the encoded \a message. Returns false if there is no room.
    [[nodiscard]] bool add(const core::Message &message, qsizetype frameBytes, qint64 nowMs);
    /// Removes and returns the oldest message. There must be one.
    core::Message take();

    [[nodiscard]] bool isEmpty() const { return m_entries.empty(); }
    /// Returns the size of the oldest message when it is encoded. There must be one.
    [[nodiscard]] qsizetype nextFrameBytes() const { return m_entries.front().frameBytes; }
    /// Whether the oldest message has waited too long. There must be one.
    [[nodiscard]] bool isStale(qint64 nowMs) const
    {
        return nowMs - m_entries.front().sinceMs > kWaitMsMax;
    }
    [[nodiscard]] qsizetype bytes() const { return m_bytes; }

private:
    struct Entry
    {
        core::Message message = {};
        qsizetype frameBytes = 0;
        qsizetype bytes = 0; ///< In memory, about.
        qint64 sinceMs = 0;
    };

    std::deque<Entry> m_entries = {};
    qsizetype m_bytes = 0;
    const std::shared_ptr<qsizetype> m_totalBytes;
};

} // namespace dynakv::cluster

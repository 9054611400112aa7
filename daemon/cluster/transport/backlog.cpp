// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/transport/backlog.h"

#include <algorithm>

namespace dynakv::cluster {

bool Backlog::add(const core::Message &message, qsizetype frameBytes, qint64 nowMs, qint64 waitMs)
{
    const auto *const push = std::get_if<core::Push>(&message);
    const std::size_t overhead =
        sizeof(Entry) + (push ? push->records.size() * sizeof(core::Record) : 0);
    const qsizetype bytes = frameBytes + static_cast<qsizetype>(overhead);
    if (m_bytes + bytes > kBytesMax || m_pool->usedBytes + bytes > m_pool->bytesMax)
        return false;
    if (waitMs > kWaitMsMax) {
        m_awaitedUntilMs = std::max(m_awaitedUntilMs, nowMs + waitMs);
        m_awaitedEntries = m_entries.size() + 1;
    }
    m_entries.push_back({message, frameBytes, bytes, nowMs});
    m_bytes += bytes;
    m_pool->usedBytes += bytes;
    return true;
}

core::Message Backlog::take()
{
    Entry entry = std::move(m_entries.front());
    m_entries.pop_front();
    if (m_awaitedEntries > 0 && --m_awaitedEntries == 0)
        m_awaitedUntilMs = 0;
    m_bytes -= entry.bytes;
    m_pool->usedBytes -= entry.bytes;
    return std::move(entry.message);
}

} // namespace dynakv::cluster

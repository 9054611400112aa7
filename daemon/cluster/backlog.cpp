// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/backlog.h"

namespace dynakv::cluster {

bool Backlog::add(const core::Message &message, qsizetype frameBytes, qint64 nowMs)
{
    const qsizetype bytes = frameBytes + qsizetype{sizeof(Entry)};
    if (m_bytes + bytes > kBytesMax || *m_totalBytes + bytes > kTotalBytesMax)
        return false;
    m_entries.push_back({message, frameBytes, nowMs});
    m_bytes += bytes;
    *m_totalBytes += bytes;
    return true;
}

core::Message Backlog::take()
{
    Entry entry = std::move(m_entries.front());
    m_entries.pop_front();
    const qsizetype bytes = entry.frameBytes + qsizetype{sizeof(Entry)};
    m_bytes -= bytes;
    *m_totalBytes -= bytes;
    return std::move(entry.message);
}

} // namespace dynakv::cluster

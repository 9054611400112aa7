// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/backlog.h"

namespace dynakv::cluster {

bool Backlog::add(const core::Message &message, qsizetype frameBytes, qint64 nowMs)
{
    const auto *const push = std::get_if<core::Push>(&message);
    const std::size_t overhead =
        sizeof(Entry) + (push ? push->records.size() * sizeof(core::Record) : 0);
    const qsizetype bytes = frameBytes + static_cast<qsizetype>(overhead);
    if (m_bytes + bytes > kBytesMax || *m_totalBytes + bytes > kTotalBytesMax)
        return false;
    m_entries.push_back({message, frameBytes, bytes, nowMs});
    m_bytes += bytes;
    *m_totalBytes += bytes;
    return true;
}

core::Message Backlog::take()
{
    Entry entry = std::move(m_entries.front());
    m_entries.pop_front();
    m_bytes -= entry.bytes;
    *m_totalBytes -= entry.bytes;
    return std::move(entry.message);
}

} // namespace dynakv::cluster

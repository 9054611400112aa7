// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/scripting/script.h"

#include <map>
#include <mutex>

namespace dynakv::redis {

/// The sources whose SHA-1 is known. For a large script, to compute it takes longer than the run.
///
/// Thread: any.
class CheckedScripts
{
public:
    /// Returns a copy of \a source that all calls share, or nothing unless its SHA-1 is \a sha.
    std::optional<QByteArray> shared(const QByteArray &sha, QByteArrayView source)
    {
        constexpr qsizetype kBytesMax = qsizetype{2} << 20;
        constexpr qsizetype kEntryBytes = 200;
        std::unique_lock lock(m_mutex);
        if (const auto known = m_sources.find(sha);
            known != m_sources.end() && QByteArrayView(known->second) == source)
            return known->second;
        lock.unlock();
        if (shaOf(source) != sha)
            return std::nullopt;
        lock.lock();
        m_bytes += source.size() + kEntryBytes;
        if (m_bytes > kBytesMax) {
            m_sources.clear();
            m_bytes = 0;
        }
        return m_sources[sha] = source.toByteArray();
    }

private:
    std::mutex m_mutex;
    std::map<QByteArray, QByteArray> m_sources = {};
    qsizetype m_bytes = 0;
};

} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/lock.h"

#include <atomic>
#include <map>
#include <mutex>
#include <vector>

namespace dynakv::table {

/// The keys whose records have the lock of a transaction.
///
/// Thread: any.
class LockIndex
{
public:
    /// \a context is that of the record of \a key, or empty if it has none any more.
    void set(QByteArrayView key, QByteArrayView context)
    {
        const std::scoped_lock guard(m_mutex);
        if (const auto attempt = core::lockOf(context))
            m_locks.insert_or_assign(key.toByteArray(), *attempt);
        else
            m_locks.erase(QByteArray::fromRawData(key.data(), key.size()));
        m_isEmpty = m_locks.empty();
        ++m_changes;
    }
    [[nodiscard]] quint64 changes() const { return m_changes; }
    [[nodiscard]] bool isEmpty() const { return m_isEmpty; }
    [[nodiscard]] std::vector<core::HeldLock> below(const QByteArray &prefix) const
    {
        const std::scoped_lock guard(m_mutex);
        std::vector<core::HeldLock> found;
        for (auto at = m_locks.lower_bound(prefix);
             at != m_locks.end() && at->first.startsWith(prefix); ++at)
            found.push_back({at->first, at->second});
        return found;
    }

private:
    mutable std::mutex m_mutex;
    std::map<QByteArray, core::Attempt> m_locks;
    std::atomic<bool> m_isEmpty = true;
    std::atomic<quint64> m_changes = 0;
};

} // namespace dynakv::table

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/lock.h"

#include <atomic>
#include <map>
#include <mutex>
#include <ranges>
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
        if (const auto old = m_locks.extract(QByteArray::fromRawData(key.data(), key.size()));
            old && --m_counts[old.mapped()] == 0)
            m_counts.erase(old.mapped());
        if (const auto attempt = core::lockOf(context)) {
            m_locks.emplace(key.toByteArray(), *attempt);
            ++m_counts[*attempt];
        }
        m_isEmpty = m_locks.empty();
    }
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
    [[nodiscard]] std::vector<core::Attempt> attempts() const
    {
        const std::scoped_lock guard(m_mutex);
        const auto all = std::views::keys(m_counts);
        return {all.begin(), all.end()};
    }

private:
    mutable std::mutex m_mutex;
    std::map<QByteArray, core::Attempt> m_locks;
    std::map<core::Attempt, std::size_t> m_counts;
    std::atomic<bool> m_isEmpty = true;
};

} // namespace dynakv::table

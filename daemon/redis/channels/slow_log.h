// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/resp.h"
#include "shared/security/access_token.h"

#include <atomic>
#include <deque>
#include <mutex>
#include <set>
#include <span>

namespace dynakv::redis {

/// The last slow commands and REST requests of this node. It has no values.
///
/// Thread: any.
class SlowLog
{
public:
    static constexpr std::size_t kEntriesMax = 128;

    struct Entry
    {
        qint64 wallMs = 0;
        qint64 tookUs = 0;
        QByteArray command = {};
        QByteArray script = {}; ///< Its SHA-1.
        QByteArray key = {};    ///< The first one.
        QByteArray cause = {};  ///< What it has waited for.
        QByteArray address = {};
        QByteArray clientName = {};
        quint64 token = 0;
        qint64 id = 0; ///< It grows with the time, so the entries of several nodes can be sorted.
        QByteArray node = {}; ///< Its API address.

        /// The texts have the order of the ids.
        [[nodiscard]] QByteArray toText() const;
        static Entry fromText(const QByteArray &text);
    };

    [[nodiscard]] bool wants(qint64 tookUs) const
    {
        const qint64 leastUs = slowUs.load(std::memory_order_relaxed);
        return leastUs >= 0 && tookUs >= leastUs;
    }
    void add(Entry entry);
    /// Follows a \a request: `get [COUNT [TOKEN]]`, `reset [TOKEN]` or `set MICROSECONDS`.
    /// Returns the texts of the newest entries for `get`.
    Args answer(std::span<const QByteArray> request, const QByteArray &node);
    /// Returns the newest first. A token sees its own, and one for monitoring all but their keys.
    static std::vector<Entry> entriesFor(const security::Rights &rights,
                                         const std::set<QByteArray> &texts);

    std::atomic<qint64> slowUs = 10'000; ///< Negative: no command is slow.

private:
    struct Kept : Entry
    {
        QByteArray text = {}; ///< Made when it is first asked for.
    };

    std::mutex m_mutex;
    std::deque<Kept> m_entries = {};
    qint64 m_lastId = 0;
};

} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/resp.h"

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <span>

namespace dynakv::redis {

/// The connections of this node, for CLIENT LIST and CLIENT KILL.
///
/// Thread: any.
class ClientList
{
public:
    /// What seldom changes.
    struct Facts
    {
        QByteArray address = {};
        QByteArray localAddress = {};
        QByteArray name = {};
        QByteArray library = {};
        QByteArray libraryVersion = {};
        QByteArray user = {};
        std::optional<quint64> token = {}; ///< Nothing before AUTH.
        qint64 openedMs = 0;
        std::function<void()> kill = {}; ///< Must only post a task.
    };
    /// What its session stores with each command, without a lock.
    struct Activity
    {
        std::atomic<qint64> lastMs = 0;
        std::atomic<const char *> command = "NULL";
        std::atomic<int> database = 0;
        std::atomic<int> protocol = 2;
        std::atomic<char> state = 'N'; ///< As in the field `flags`.
    };

    /// \a activity must stay valid until remove().
    void put(qint64 id, Facts facts, const Activity &activity);
    void remove(qint64 id);
    /// Returns the lines of the connections that match all \a filters, which are names and values
    /// in turn: `id`, `not`, `addr`, `laddr`, `type`, `user`, `maxage` and `token`. Several ids are
    /// alternatives.
    Args select(std::span<const QByteArray> filters, qint64 wallMs, bool kills);

private:
    std::mutex m_mutex;
    std::map<qint64, std::pair<Facts, const Activity *>> m_clients = {};
};

} // namespace dynakv::redis

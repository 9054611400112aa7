// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/redis/channels/subscriptions.h"
#include "daemon/redis/channels/task_gate.h"
#include "daemon/table/change_ring.h"

#include <QHash>

namespace dynakv::table {
class Table;
}

namespace dynakv::redis {

/// Turns the changes of the cluster into keyspace notifications, for the subscribers of this node.
/// It reads them as a watch does, and only while somebody listens and the setting is on. It reads
/// the setting after the changes have arrived, so it never drops one that has followed CONFIG SET.
///
/// Thread: want() and tick() any. The rest runs in the tasks of the gate.
class Notifications
{
public:
    /// The references must be valid until \a gate is closed.
    Notifications(const table::Table &table, core::Coordinator &node,
                  std::function<qint64()> wallMs, Subscriptions &subscriptions, TaskGate gate);

    /// Begins with the next change, or ends.
    void want(bool areWanted);
    /// See Channels::tick().
    void tick();

private:
    /// The last change of a key.
    struct Seen
    {
        core::Version version = {};
        bool isGone = false; ///< The key was deleted, or has expired.
    };

    void awaitChanges();
    void readSetting();
    void takeSetting(const std::optional<core::Record> &record);
    [[nodiscard]] bool isOn() const;
    void readUpTo(quint64 seq);
    [[nodiscard]] Seen &lastOf(QByteArrayView key);
    void notify(const table::KeyChange &change);
    void notifyPut(const table::KeyChange &change, Seen &last);
    void publish(char eventClass, const QByteArray &event, QByteArrayView key);

    const table::Table &m_table;
    core::Coordinator &m_node;
    std::function<qint64()> m_wallMs;
    Subscriptions &m_subscriptions;
    TaskGate m_gate;

    std::optional<table::ChangeCursor> m_cursor = {}; ///< Nothing while nobody listens.
    bool m_isWaiting = false; ///< A callback of the table or the node will go on.
    QByteArray m_flags = {};  ///< The setting as it was read last, without `A`.
    /// By the hash of the key, in two generations.
    QHash<std::size_t, Seen> m_seen = {};
    QHash<std::size_t, Seen> m_seenBefore = {};
};

} // namespace dynakv::redis

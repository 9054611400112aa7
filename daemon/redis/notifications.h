// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/redis/subscriptions.h"
#include "daemon/table/change_ring.h"

#include <QHash>

namespace dynakv::table {
class Table;
}

namespace dynakv::redis {

/// Turns the changes of the cluster into the keyspace notifications `del` and `expired`, for the
/// subscribers of this node. It reads them as a watch does, and only while somebody listens. It
/// reads the setting after the changes, so it never drops a change that has followed CONFIG SET.
///
/// Thread: want() and stop() any. The rest runs in the tasks of `post`.
class Notifications
{
public:
    using Post = std::function<void(const std::function<void()> &task)>;

    Notifications(const table::Table &table, core::Coordinator &node,
                  std::function<qint64()> wallMs, Subscriptions &subscriptions, Post post);

    /// Begins with the next change, or ends.
    void want(bool areWanted);
    /// After this, no task uses the table, the node or `post`.
    void stop();

private:
    struct Event
    {
        QByteArray key = {};
        bool isExpiry = false;
    };
    struct Batch
    {
        std::vector<Event> events = {};
        bool hasGap = false;
    };
    /// Lets callbacks outlive this object. The table calls one under its lock, so a task that
    /// reads the table must not hold the mutex that a callback needs.
    struct Gate
    {
        std::mutex postMutex = {};
        std::mutex taskMutex = {};
        Post post = {}; ///< Empty after stop(). A change needs both mutexes.
    };

    [[nodiscard]] Post poster() const;
    void proceed();
    [[nodiscard]] Batch readBatch();
    [[nodiscard]] bool isNew(const table::KeyChange &change);
    void takeSetting(const std::optional<core::Record> &record);
    void publish(const Batch &batch);

    const table::Table &m_table;
    core::Coordinator &m_node;
    std::function<qint64()> m_wallMs;
    Subscriptions &m_subscriptions;
    std::shared_ptr<Gate> m_gate = std::make_shared<Gate>();

    std::optional<table::ChangeCursor> m_cursor = {}; ///< Nothing while nobody listens.
    bool m_isWaiting = false; ///< A callback of the table or the node will call proceed().
    QByteArray m_flags = {};  ///< The setting as it was read last.
    /// The last versions that had an event, by the hash of their key, in two generations.
    QHash<std::size_t, core::Version> m_told = {};
    QHash<std::size_t, core::Version> m_toldBefore = {};
};

} // namespace dynakv::redis

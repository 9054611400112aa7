// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/channels/task_gate.h"
#include "daemon/table/change_ring.h"

#include <list>
#include <map>

namespace dynakv::table {
class Table;
}

namespace dynakv::redis {

/// The clients of this node that wait in a blocking command. It reads the changes of the cluster as
/// a watch does, and tells them when to try again. See docs/decisions/0057-job-queues.md.
///
/// Thread: any.
class Waiters
{
public:
    /// One blocking command. Only Waiters uses the members behind `wake`.
    struct Waiter
    {
        enum class Due : quint8 { No, Perhaps, Changed };

        std::vector<QByteArray> keys = {};
        /// Those with the same line compete for the entries of a key, so a change wakes only one.
        QByteArray line = {};
        std::function<void(bool isChanged)> wake = {}; ///< Must only post a task.

        bool isAsleep = false;
        bool wasWoken = false; ///< The others in its lines rely on its current try.
        Due due = Due::No;     ///< Whether it has to try again after that one.
        std::vector<std::list<Waiter *>::iterator> places = {};
    };

    /// \a table must be valid until \a gate is closed.
    Waiters(const table::Table &table, TaskGate gate);

    /// Call it before the first try. \a waiter must stay valid until remove().
    void add(Waiter &waiter);
    /// Call it when a try has found nothing.
    void sleep(Waiter &waiter);
    void remove(Waiter &waiter);
    [[nodiscard]] qint64 count() const { return m_count; }
    /// See Channels::tick().
    void tick();

private:
    using Lines = std::map<QByteArray, std::list<Waiter *>>;

    static void wake(Waiter &waiter, Waiter::Due why);
    static void wakeOne(const std::list<Waiter *> &line, Waiter::Due why);
    static void wakeEach(const Lines &lines, Waiter::Due why);
    void readChanges();

    const table::Table &m_table;
    TaskGate m_gate;
    std::mutex m_mutex;
    std::map<QByteArray, Lines> m_keys = {};
    std::atomic<qint64> m_count = 0;
    std::optional<table::ChangeCursor> m_cursor = {}; ///< Nothing while no changes are read.
    int m_ticks = 0;
};

} // namespace dynakv::redis

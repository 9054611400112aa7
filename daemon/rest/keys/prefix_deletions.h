// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "shared/base/job.h"
#include "shared/base/task_thread.h"

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

namespace dynakv::table {
class Table;
}

namespace dynakv::rest {

struct PrefixDeletion : base::Job
{
    QByteArray prefix = {};
    /// The node has failed to delete keys, and another one may succeed. False if the job was
    /// stopped, also with its node.
    bool hasGivenUp = false;
};

/// Why a deletion stops at a stale list.
inline constexpr char kKeysUnknown[] = "no member is sure to know all keys with this prefix; start "
                                       "or connect the members that `dynakv status` names";

/// Deletes all keys of a prefix, a thousand at a time, one prefix after the other. Each tombstone
/// has the clock of the request, see core::ClockCut. So a value that was written after the request
/// wins, even if the deletion reaches its key later.
///
/// Thread: any. The work is done on its own thread, which waits for the coordinator.
class PrefixDeletions
{
public:
    struct Order
    {
        QByteArray prefix = {};
        QByteArray after = {}; ///< The last key that has been deleted.
        core::WriteRequest options =
            {};                    ///< Each deletion, without its key. A core::PrefixDeletion.
        qint64 deleted = 0;        ///< Deleted by the request itself.
        qint64 expected = 0;       ///< All keys to delete.
        quint64 token = 0;         ///< Token of the client; 0: none that can be revoked.
        bool acceptsStale = false; ///< Without a majority, the keys that can be listed are enough.
    };

    /// \a table and \a coordinator must outlive the object.
    PrefixDeletions(const table::Table &table, core::Coordinator &coordinator,
                    std::function<qint64()> wallMs);
    ~PrefixDeletions();

    /// Returns nothing if too many jobs wait already, or after stop().
    std::optional<PrefixDeletion> begin(Order order);
    [[nodiscard]] std::optional<PrefixDeletion> find(quint64 id) const;
    /// Returns the latest jobs, newest first.
    [[nodiscard]] std::vector<PrefixDeletion> all() const;
    /// Has the job \a id fail before its next thousand keys. Does nothing if it has ended.
    void cancel(quint64 id);
    /// Stops the running job without waiting for the coordinator. Idempotent.
    void stop();

private:
    /// Shared with completions, which may run after this object is destroyed.
    struct Shared
    {
        std::mutex mutex;
        std::condition_variable changed;
        base::JobList<PrefixDeletion> jobs;
        std::set<quint64> cancelled; ///< Only jobs that have not ended.
        bool isStopping = false;
    };

    QByteArray carryOut(const Order &order, PrefixDeletion &job);
    core::ListingOutcome list(const core::ListQuery &query, int timeoutMs);
    /// Returns a function that waits for the outcome. That returns nothing after stop().
    template <typename Request>
    std::function<std::optional<typename Request::Outcome>()> submit(Request request);
    [[nodiscard]] bool isCancelled(quint64 id) const;
    void publish(const PrefixDeletion &job);

    const table::Table &m_table;
    core::Coordinator &m_coordinator;
    std::function<qint64()> m_wallMs;
    const std::shared_ptr<Shared> m_shared;
    std::optional<base::TaskThread> m_thread{std::in_place}; ///< Ends with stop().
};

} // namespace dynakv::rest

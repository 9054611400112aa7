// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/change_ring.h"

#include <atomic>
#include <mutex>

namespace dynakv::table {

/// Says whether clients watch this node, and since when they need the changes of other members.
/// The REST API sets that, and cluster::ChangeFollower brings the changes into the ring.
///
/// Times are those of steadyNs(). Thread: any.
class WatchDemand
{
public:
    /// Time for clients to come back after the last watch has ended.
    static constexpr qint64 kLingerNs = 30'000'000'000;
    /// Limit for going back before the start of a period, since all clients get those changes.
    static constexpr qint64 kRewindNs = 60'000'000'000;

    /// The ring gets all changes after `sinceNs`. It gets them late if the period is not active.
    struct Period
    {
        qint64 sinceNs = 0;
        bool isActive = false;
    };

    /// Counts a watch that needs the changes after \a sinceNs. Returns false if it gets only those
    /// after \a nowNs.
    bool begin(qint64 sinceNs, qint64 nowNs);
    void end(qint64 nowNs);
    /// Records that this node has all partitions, so the ring lacks nothing up to now.
    void setComplete(qint64 nowNs);
    [[nodiscard]] Period period(qint64 nowNs) const;
    /// Records that a client lists keys, and may then watch the changes after \a sinceNs.
    void listed(qint64 sinceNs) { m_listedNs = sinceNs; }
    /// The argument of the last listed(), or 0.
    [[nodiscard]] qint64 listedNs() const { return m_listedNs; }

private:
    mutable std::mutex m_mutex;
    int m_watches = 0;
    qint64 m_completeNs = 0;
    qint64 m_sinceNs = steadyNs();
    qint64 m_endNs = 0; ///< The period is active until then, also without watches.
    std::atomic<qint64> m_listedNs = 0;
};

} // namespace dynakv::table

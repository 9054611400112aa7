// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/voting/leases.h"

#include <functional>
#include <list>

namespace dynakv::core {

/// Lets a request wait until this node's table has each write that a majority had acknowledged
/// when the request came. That is so under a lease, or after an anti-entropy session with a
/// majority of the voters. Lists need this: they cannot ask a majority for each key.
class WriteWaits : Part
{
public:
    static constexpr std::size_t kWaitsMax = 256; ///< Further waits fail immediately.
    using Done = std::function<void(bool hasWrites, const Turn &)>;

    WriteWaits(const NodeContext &node, const Leases &leases)
        : Part(node)
        , m_leases(leases)
    {
    }

    /// Calls \a done once, at the end of this turn or a later one.
    void wait(const PartitionSet &partitions, qint64 timeoutMs, Done done, const Turn &turn);
    /// Ends the waits whose result is known. To be called at the end of each turn.
    void proceed(const Turn &turn);
    /// Like Leases::neededSync().
    [[nodiscard]] std::optional<quint64> neededSync(NodeId peer) const;
    /// Returns whether a wait has begun to need anti-entropy sessions since the last call.
    bool takeNews() { return std::exchange(m_hasNews, false); }

private:
    struct Wait
    {
        PartitionSet partitions = {};
        quint64 id = 0; ///< NodeContext::ids at its beginning.
        qint64 deadlineMs = 0;
        Done done = {};
        bool isNew = true;
    };

    [[nodiscard]] std::optional<bool> resultOf(Wait &wait, qint64 nowMs) const;

    const Leases &m_leases;
    std::list<Wait> m_waits = {};
    bool m_hasNews = false;
};

} // namespace dynakv::core

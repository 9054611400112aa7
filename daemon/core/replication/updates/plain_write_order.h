// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/writes/write_coordinator.h"
#include "daemon/core/replication/voting/write_route.h"

namespace dynakv::core {

/// Keeps updates from undoing plain writes: rules 8 and 9 of docs/decisions/0034-updates.md.
///
/// A plain write that meets updates of its key is acknowledged only after its home has ordered it.
class PlainWriteOrder : Part
{
public:
    PlainWriteOrder(const NodeContext &node, const Voters &voters, const Leases &leases,
                    const Promises &promises, Replicator &replicator, WriteCoordinator &writes,
                    WriteRoute &router)
        : Part(node)
        , m_voters(voters)
        , m_leases(leases)
        , m_promises(promises)
        , m_replicator(replicator)
        , m_writes(writes)
        , m_router(router)
    {
    }

    /// A write that is not strong gets its version here, so it needs a lease. See
    /// WriteCoordinator::write().
    [[nodiscard]] bool followsUpdates(const WriteRequest &write, const Turn &turn) const;
    /// Sends a single plain write to the home of its key. If the home refuses, this node writes it.
    /// If the home is lost or outbid, a write with a version is settled like one that was outbid.
    void followUpdates(Job<WriteGroup> job, Origin origin, const Turn &turn);
    /// Lets the homes of their keys decide the writes that were outbid, and answers their group.
    void settleOutbid(Replicator::Outbid outbid, const Turn &turn);

private:
    const Voters &m_voters;
    const Leases &m_leases;
    const Promises &m_promises;
    Replicator &m_replicator;
    WriteCoordinator &m_writes;
    WriteRoute &m_router;
};

} // namespace dynakv::core

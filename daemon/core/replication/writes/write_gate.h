// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/voting/voters.h"
#include "daemon/core/replication/writes/cluster_memory.h"
#include "daemon/core/replication/writes/replicator.h"

namespace dynakv::core {

/// Decides whether this node may coordinate a write now.
///
/// Every refusal comes before the write is stored anywhere, so the client may try another node.
class WriteGate : Part
{
public:
    WriteGate(const NodeContext &node, const Voters &voters, const DiskSpace &disk,
              const ClusterMemory &clusterMemory, const Replicator &replicator)
        : Part(node)
        , m_voters(voters)
        , m_disk(disk)
        , m_clusterMemory(clusterMemory)
        , m_replicator(replicator)
    {
    }

    /// Returns why this node cannot coordinate \a write now, whatever its size. A write that too
    /// few members can take must be refused before it is stored anywhere: later it could replace
    /// one that was acknowledged elsewhere.
    [[nodiscard]] std::optional<WriteOutcome> refusalOf(const WriteRequest &write,
                                                        bool isConditional, const Turn &turn) const;
    /// Returns why the members have no space for \a write. With \a keepsValue it needs no more.
    [[nodiscard]] std::optional<WriteOutcome> refusalForSpace(const WriteRequest &write,
                                                              bool isConditional, bool keepsValue,
                                                              const Turn &turn) const;
    /// Returns why a member could not store \a bytes more within its limit.
    [[nodiscard]] std::optional<WriteOutcome> refusalForBytes(qint64 bytes) const;
    /// Returns why this node cannot propose \a write as the judge of its key.
    [[nodiscard]] std::optional<WriteOutcome>
    refusalToPropose(const WriteRequest &write, bool keepsValue, const Turn &turn) const;
    /// Returns why this node's clock is too wrong for writes. Empty: it is not.
    [[nodiscard]] QByteArray clockFault() const;

    /// This node was paused. Writes that came meanwhile may be old: their clients may have given up
    /// and written something else. So writes are refused for half a second.
    void wokeUp(qint64 nowMs);
    [[nodiscard]] bool wasPaused(qint64 nowMs) const { return nowMs < m_awakeMs; }

private:
    [[nodiscard]] int requiredFor(const WriteRequest &write, bool isConditional,
                                  int replicas) const;

    const Voters &m_voters;
    const DiskSpace &m_disk;
    const ClusterMemory &m_clusterMemory;
    const Replicator &m_replicator;
    qint64 m_awakeMs = 0; ///< When writes are accepted again after a pause.
};

} // namespace dynakv::core

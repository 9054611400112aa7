// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/voting/homes.h"

namespace dynakv::core {

/// Tells which members count for a request right now, and which of them this node can reach.
///
/// A member counts only if it is intact. It is reachable if it has a link and is on time.
class Voters : Part
{
public:
    Voters(const NodeContext &node, const Homes &homes)
        : Part(node)
        , m_homes(homes)
    {
    }

    /// Returns whether a write that \a id holds counts.
    [[nodiscard]] bool isIntact(NodeId id) const;
    /// Returns whether the peer answers from its own table. Its gossip says so before its next
    /// heartbeat does.
    [[nodiscard]] bool isCaughtUp(const Link &link) const;
    /// Whether this node's own answer counts for \a partition.
    [[nodiscard]] bool countsItself(quint8 partition) const;
    [[nodiscard]] bool isStrong(const WriteRequest &write) const;
    /// Returns the links to the voters of \a partition. The best one for a read comes first.
    /// Members that are about equally near share the partitions.
    [[nodiscard]] std::vector<const Link *> linksOf(quint8 partition) const;

    /// Returns how many members that count can store a write now, this node included.
    [[nodiscard]] int reachableMembers(qint64 nowMs) const;
    /// The same for the voters of \a partition.
    [[nodiscard]] int reachableVoters(quint8 partition, qint64 nowMs) const;
    /// The same without the other members that report one of \a problems.
    [[nodiscard]] int votersWithout(quint32 problems, quint8 partition, qint64 nowMs) const;

private:
    const Homes &m_homes;
};

} // namespace dynakv::core

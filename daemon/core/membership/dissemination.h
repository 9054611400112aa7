// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <optional>
#include <set>
#include <vector>

namespace dynakv::core {

/// Sends changes of the member table to the other nodes (gossip).
///
/// What this node found out itself goes to each linked peer. What a peer told goes on to at most
/// kForwardsMax others, because the node that found it out has told all its peers. A node that
/// still misses something has another table hash in its heartbeats; it is sent the whole table.
class Dissemination : Part
{
public:
    static constexpr std::size_t kForwardsMax = 16;
    /// Limit for whole tables that are sent because of a difference, in records.
    static constexpr qint64 kTableRecordsPerSecond = 4000;
    static constexpr qint64 kTablesAheadMs = 250; ///< Burst allowed beyond that limit.

    Dissemination(const NodeContext &node, Random &random)
        : Part(node)
        , m_random(random)
    {
    }

    /// Until the next call, changes count as told by the peer on \a link; without one as found out
    /// by this node.
    void setSource(std::optional<LinkId> link) { m_source = link; }
    /// Notes a change to send with spread().
    void add(NodeId member) { m_changed.insert(member); }
    [[nodiscard]] bool hasChanges() const { return !m_changed.empty(); }
    /// Sends the changes of this turn, or keeps them for tick() if others were forwarded just now.
    void spread(const Turn &turn);
    /// Forwards what spread() has kept.
    void tick(const Turn &turn);

    /// Sends the first gossip on a new link. A peer that was a member before knows nearly the same
    /// table, and gets only the records of the two nodes: with whole tables, a thousand nodes that
    /// start together would send two thousand million records.
    void introduce(const Link &link, const Turn &turn) const;
    /// Sends the whole table, unless that exceeds the limit. Returns whether it was sent.
    bool sendTable(LinkId link, const Turn &turn);

private:
    [[nodiscard]] Gossip wholeTable() const;
    void forward(const std::set<NodeId> &changed, const Turn &turn);
    void send(const std::set<NodeId> &members, const std::vector<LinkId> &links,
              const Turn &turn) const;

    Random &m_random;
    std::optional<LinkId> m_source = {};
    std::set<NodeId> m_changed = {};
    std::set<NodeId> m_kept = {};
    std::optional<qint64> m_forwardedMs = {};
    qint64 m_tablesDueMs = 0; ///< When the tables sent so far are within the limit.
};

} // namespace dynakv::core

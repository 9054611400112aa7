// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/founding.h"

#include <map>
#include <set>

/// The rules for a node that has run alone. A package starts its node at once, so each new machine
/// is such a node. See docs/decisions/0025-nodes-that-have-run-alone.md.
namespace dynakv::core {

/// Whether the node has a cluster of its own without keys. If it gets join addresses, call
/// makeNew() before its start.
bool hasUnusedCluster(const PersistedState &state, qint64 keys);

/// Makes \a state that of a new node. It gets a new \a id, since machines from one image share one.
/// The number of copies is forgotten. The records stay, see SingleNode::purge().
void makeNew(PersistedState &state, NodeId id);

/// Decides which of several single nodes keeps its cluster, and what they bring along.
class SingleNode : Part
{
public:
    SingleNode(NodeContext &node, const Founding &founding)
        : Part(node)
        , m_founding(founding)
    {
    }

    /// Sets the fields of \a hello that admit() needs of a single node. \a link: where it is sent.
    void describe(Hello &hello, const Link &link, Time now) const;
    /// Notes whether the sender of the Hello on \a link would lead this node. Call it for
    /// Admission::NotYet.
    void met(const Link &link);
    /// Purges the tombstones and expired values of this node, also from its file. They would delete
    /// keys of the cluster that it merges with. Call it for Admission::PurgeFirst on \a link.
    void purge(const Link &link, Time now);

    /// Says why this node, which has a cluster, must not serve yet. Empty: it may.
    [[nodiscard]] QByteArray whyNotServing(qint64 sinceStartMs) const;
    /// Says why this node, which has a cluster, is not in one with the nodes at its join addresses.
    /// Empty: it is, as far as it knows.
    [[nodiscard]] QByteArray whyApart() const;

private:
    [[nodiscard]] bool wantsToJoin() const;
    [[nodiscard]] bool leads() const;

    const Founding &m_founding;
    const qint64 m_keysAtStart = m_node.records.liveCount(); ///< Constant, so that all nodes agree.
    /// The single nodes that would lead this one, with the addresses that they were met at. One
    /// stays here while it is down.
    std::map<NodeId, std::set<QByteArray>> m_leaders = {};
    qint64 m_purgedUntilMs = 0; ///< Until then, the last purge is recent enough for a merge.
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/admission.h"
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
/// The number of copies is forgotten. The records stay, see SingleNode::forgetDeletes().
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
    void describe(Hello &hello, const Link &link) const;
    /// Notes whether the sender of the Hello on \a link would lead this node.
    void greetedBy(const Link &link, Admission admission);
    /// Call it when \a link has been admitted, before the cluster id changes. If two clusters
    /// become one, a single node purges its tombstones and expired values. They would delete the
    /// keys of the other side. No comparison may begin while StateSaver::isPurging().
    void forgetDeletes(const Link &link, Admission admission, Time now);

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
};

} // namespace dynakv::core

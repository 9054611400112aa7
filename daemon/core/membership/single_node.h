// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/founding.h"

#include <map>
#include <optional>
#include <set>

/// The rules for a node that has run alone. A package starts its node at once, so each new machine
/// is such a node. See docs/decisions/0025-nodes-that-have-run-alone.md.
namespace dynakv::core {

/// Whether the node has a cluster of its own without keys. If it gets join addresses, call
/// makeNew() before its start.
bool hasUnusedCluster(const PersistedState &state, qint64 keys);

/// Makes \a state that of a new node. It gets a new \a id, since machines from one image share one.
/// The number of copies is forgotten. The records stay, see SingleNode::prepareMerge().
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

    /// Call it if mustPurgeFirst() on \a link. A single node purges its tombstones and expired
    /// values then, also from its file. They would delete keys of the other side. \a yields: this
    /// node is the one that will join.
    void prepareMerge(const Link &link, bool yields, Time now);
    /// A link with \a peer is admitted or refused for good.
    void endWait(NodeId peer) { m_merges.erase(peer); }
    /// Notes whether the other cluster on \a link has dialled this node to find a member. A node
    /// with other members notes only a cluster that has its join addresses.
    void stayedApart(const Link &link, qint64 nowMs);
    /// A link is established. So this node is no longer single, and joins no other cluster.
    void merged();
    /// Call it at each tick, and after each save of the state.
    void proceed(qint64 nowMs);
    /// Whether this node has found a cluster to join, and waits for a purge.
    [[nodiscard]] bool isAboutToJoin() const;
    /// Whether a merge is being prepared with the node that \a target has led to.
    [[nodiscard]] bool awaitsMergeAt(const Dialer::Key &target) const;

    /// Says what this node waits for while it has no cluster, or isAboutToJoin().
    [[nodiscard]] QByteArray whyJoining() const
    {
        return isAboutToJoin() ? mergeDetail(0) : m_founding.detail();
    }
    /// Says why this node, which has a cluster, must not serve yet. Empty: it may.
    [[nodiscard]] QByteArray whyNotServing(qint64 sinceStartMs) const;
    /// Says why this node, which has a cluster, is not in one with the nodes at its join addresses,
    /// or with those that dial it. Empty: it is, as far as it knows.
    [[nodiscard]] QByteArray whyApart() const;

private:
    /// A merge that waits for a purge.
    struct Merge
    {
        qint64 beganMs = 0;
        qint64 heardMs = 0;
        bool yields = false;
        QByteArray address = {};
        std::optional<Dialer::Key> dialled = {};
    };

    [[nodiscard]] bool mayHaveDeletes(qint64 nowMs) const;
    [[nodiscard]] QByteArray mergeDetail(qint64 waitedMsMin) const;
    [[nodiscard]] bool wantsToJoin() const;
    [[nodiscard]] bool leads() const;

    const Founding &m_founding;
    const qint64 m_keysAtStart = m_node.records.liveCount(); ///< Constant, so that all nodes agree.
    /// The single nodes that would lead this one, with the addresses that they were met at. One
    /// stays here while it is down.
    std::map<NodeId, std::set<QByteArray>> m_leaders = {};
    std::map<NodeId, Merge> m_merges = {}; ///< By the peer.
    quint64 m_purgedClock = 0;             ///< The bound of the last purge. 0: there was none.
    bool m_isPurging = false;
    qint64 m_purgedMs = 0;       ///< When that purge was stored.
    QByteArray m_dialledBy = {}; ///< The address of the peer in stayedApart(). Empty: none lately.
    qint64 m_dialledMs = 0;
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <map>
#include <optional>
#include <span>
#include <vector>

namespace dynakv::core {

/// Decides whether this node may read alone, and for which members a write has to wait (Moraru,
/// Andersen and Kaminsky, "Paxos Quorum Leases", 2014). The rules and their numbers are those of
/// docs/decisions/0038-leases.md. R is a reader, and G is another voter:
///
/// 1. **Lease.** R reads a partition alone while it has grants from a majority of its voters.
/// 2. **Count.** A copy at G counts only when each voter has the write or is excluded by G.
/// 3. **Exclude.** G gives a late R no grant. When its last grant has ended, it excludes R.
/// 4. **Compare.** After an exclusion, a new link or new voters, G's grants count only when R has
///    compared its table with G.
/// 5. **Late.** A coordinator calls R late if R lacks a write that a majority has stored.
/// 6. and 7. say what a node does without a lease, see QuorumReader and WriteCoordinator.
/// 8. **Stop.** A node that stops ends its lease, and its peers exclude it immediately.
///
/// The majority that counted a write and the majority that granted a lease share a voter G. Either
/// the write has waited for R, or G had excluded R, and R has compared with G since.
///
/// A *partner* is another voter of a partition of this node. Times are monotonic.
class Leases : Part
{
public:
    static constexpr qint64 kRenewMs = 200; ///< Between two requests. Also the wait of rule 5.
    static constexpr qint64 kLeaseMs = 700; ///< How long G keeps to a grant.
    static constexpr qint64 kMarginMs = 50; ///< R ends a grant so much earlier: clocks drift.

    using Part::Part;

    void start(qint64 nowMs) { m_startMs = nowMs; }
    /// Follows the voters and the readiness of this node. To be called when they may have changed.
    void follow(const Turn &turn);
    [[nodiscard]] const std::set<NodeId> &partners() const { return m_partners; }
    void linked(const Link &link, const Turn &turn);
    void linkLost(NodeId peer, const Turn &turn);
    /// Renews the grants, and excludes members. \a lacksWrites tells whether a member still lacks
    /// writes of this node.
    void tick(const Tick &tick, const std::function<bool(NodeId)> &lacksWrites, const Turn &turn);

    /// @name As a reader
    /// @{
    void receive(const Link &link, const LeaseStatus &status, const Turn &turn);
    /// Takes a complete anti-entropy session with \a peer, which was caught up. It began when
    /// NodeContext::ids was \a beganId.
    void compared(NodeId peer, quint64 beganId);
    /// Whether such an anti-entropy session has begun at \a id or later.
    [[nodiscard]] bool hasCompared(NodeId peer, quint64 id) const;
    /// Returns the id from which on an anti-entropy session with \a peer is needed, if one is.
    [[nodiscard]] std::optional<quint64> neededSync(NodeId peer) const;
    [[nodiscard]] const ReadLease &lease() const { return m_lease; }
    /// Returns for how long this node has lacked a lease although it reaches a majority.
    [[nodiscard]] qint64 lackingMs(qint64 nowMs) const
    {
        return nowMs - m_lackingMs.value_or(nowMs);
    }
    /// Whether this node serves, but lacks the lease for a partition that it could read alone.
    [[nodiscard]] bool isBehind(qint64 nowMs) const;
    /// @}

    /// @name As a voter that grants
    /// @{
    void receive(const Link &link, const LeaseRequest &request, const Turn &turn);
    /// \a peer has ended its lease, because it stops.
    void peerStops(NodeId peer, const Turn &turn);
    /// @}

    /// @name As a coordinator
    /// @{
    void callLate(std::span<const NodeId> members, const Turn &turn);
    /// Whether \a holder, which may be this node, excludes all of \a members.
    [[nodiscard]] bool excludes(NodeId holder, std::span<const NodeId> members) const;
    /// Whether \a member is this node, or has a link and has sent a status within kLeaseMs. Only
    /// partners send them. For other members, the failure detector decides.
    [[nodiscard]] bool isReachable(NodeId member, qint64 nowMs) const;
    [[nodiscard]] bool reachesMajority(quint8 partition, qint64 nowMs) const;
    /// The same for all partitions.
    [[nodiscard]] bool reachesEachMajority(qint64 nowMs) const;
    /// @}

    /// What has changed.
    struct News
    {
        bool lease = false;
        bool exclusions = false;
        bool neededSyncs = false;
    };
    News takeNews() { return std::exchange(m_news, {}); }

private:
    /// What ends with the link to a peer.
    struct Peer
    {
        LinkId link = 0;
        bool hasAsked = false; ///< It gets a status whenever a set changes.
        /// Since its last status. A pause of this node is one tick, so it makes nobody unreachable.
        int silentTicks = 0;
        std::optional<LeaseStatus> status = {}; ///< The last one.
        qint64 grantUntilMs = 0;                ///< Its grant for this node.
        quint64 neededId = 0; ///< An anti-entropy session counts if it began here or later.
        /// When the last complete anti-entropy session began. If there was none, it is less than
        /// any id.
        std::optional<quint64> comparedId = {};
    };

    /// Whether this node or a peer calls \a member late.
    [[nodiscard]] bool isBlamed(NodeId member) const { return m_blamed.contains(member); }
    [[nodiscard]] bool isExcludedBy(const Peer &peer) const;
    [[nodiscard]] bool mayGrant() const;
    void review(const Turn &turn);
    void updateLease();
    [[nodiscard]] qint64 leaseEndOf(quint8 partition) const;

    qint64 m_startMs = 0;
    qint64 m_ticks = 0;
    quint64 m_followed = 0;   ///< Placement::hash().
    quint64 m_votersHash = 0; ///< Hash of the voters of this node's partitions.
    bool m_serves = false;    ///< This node is ready and intact.
    bool m_isStopping = false;
    std::set<NodeId> m_partners = {};
    std::map<NodeId, Peer> m_peers = {};

    ReadLease m_lease = {};
    std::optional<qint64> m_lackingMs = {};

    std::map<NodeId, qint64> m_lateUntilMs = {};    ///< The members that this node calls late.
    std::map<NodeId, qint64> m_grantedUntilMs = {}; ///< The last grant for each member.
    std::set<NodeId> m_blamed = {};
    LeaseStatus m_status = {}; ///< The sets that the peers were told.
    News m_news = {};
};

} // namespace dynakv::core

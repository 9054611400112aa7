// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/voting/leases.h"

#include <array>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <tuple>

namespace dynakv::core {

/// Where a write goes next.
struct Route
{
    enum class Kind : quint8 {
        Here,
        Peer,
        Wait,    ///< The home is changing.
        Nowhere, ///< This node hears too few voters.
    };
    Kind kind = Kind::Here;
    LinkId link = 0; ///< The link to the peer.
    auto operator<=>(const Route &) const = default;
};

/// Chooses the *home* of each partition, the voter that judges its updates, and the route there.
/// Two homes at the same time are safe, but outbid each other. See docs/decisions/0042-homes.md.
///
/// 1. **Report.** Each member reports the peers whose link is missing, or has been silent for
///    700 ms. A connection is broken while one of its ends says so.
/// 2. **Choose.** The home is the first voter, in rendezvous order, that is ready, connected with a
///    majority, and not outgoing, stopping, just back from a pause, or unable to store. The ends of
///    a connection that stays broken come last.
/// 3. **Hand over.** A home *claims* its partitions in its heartbeats until its last round there
///    has ended. The new home starts when no reachable voter has a claim, or after kHandoverMs.
///    Updates wait at their senders until then.
///
/// Times are monotonic.
class Homes : Part
{
public:
    static constexpr qint64 kHandoverMs = 250;

    Homes(const NodeContext &node, Links &links, const Leases &leases)
        : Part(node)
        , m_links(links)
        , m_leases(leases)
    {
    }

    /// Returns the rank of \a member for \a partition. The greatest rank comes first.
    static quint64 rankOf(quint8 partition, NodeId member);

    /// Counts the silence on the links to partners, and on the links in \a awaited, which have
    /// forwarded writes under way.
    void tick(const Tick &tick, const std::set<LinkId> &awaited, const Turn &turn);
    /// Takes a heartbeat that is about to replace the last one of \a link.
    void heard(const Link &link, const Heartbeat &heartbeat);
    void linksChanged() { m_isOutdated = true; }
    /// Applies the rules to all that has changed. Cheap if nothing has. \a busy: the partitions in
    /// which this node still has updates to judge.
    void follow(const PartitionSet &busy, qint64 nowMs);

    /// Returns the route of a write in \a partition. Without \a isUpdate it needs no majority and
    /// no claim. With \a mayRelay, another voter can take it around a broken connection.
    [[nodiscard]] Route routeOf(quint8 partition, bool isUpdate, bool mayRelay) const;
    /// Whether this node takes the updates of \a partition now.
    [[nodiscard]] bool isHome(quint8 partition) const { return m_active[partition]; }
    /// Whether \a peer has a link that neither end reports.
    [[nodiscard]] bool isConnected(NodeId peer) const;
    /// Whether \a link is silent in one direction, so that no answer can be expected.
    [[nodiscard]] bool isSilent(const Link &link) const;

    [[nodiscard]] const PartitionSet &claims() const { return m_claims; }
    [[nodiscard]] const std::vector<NodeId> &unreachable() const { return m_unreachable; }
    /// Returns whether the peers need a heartbeat, because something has changed since the last
    /// call.
    bool takeReport() { return std::exchange(m_hasReport, false); }
    /// Returns whether a route may have changed since the last call.
    bool takeNewRoutes() { return std::exchange(m_hasNewRoutes, false); }

private:
    enum class Fitness : quint8 { None, CannotStore, Fit };
    struct Voter
    {
        NodeId id = 0;
        Fitness fitness = Fitness::None;
        bool reachesAll = false; ///< It has no lasting break with another voter that is up.
    };

    void findHomes(qint64 nowMs);
    [[nodiscard]] const std::vector<Voter> &reachableVoters(quint8 partition) const;
    [[nodiscard]] NodeId homeOf(quint8 partition) const;
    [[nodiscard]] Fitness fitnessOf(NodeId member) const;
    [[nodiscard]] std::span<const NodeId> reportOf(NodeId member) const;
    [[nodiscard]] std::span<const NodeId> lastingReportOf(NodeId member) const;
    [[nodiscard]] bool reports(NodeId reporter, NodeId member) const;
    [[nodiscard]] bool isBroken(NodeId one, NodeId other) const;
    [[nodiscard]] bool mayBeClaimed(quint8 partition) const;
    [[nodiscard]] bool wasJustLost(NodeId peer) const;
    [[nodiscard]] const Link *relayTo(NodeId home, quint8 partition, bool needsConnection) const;

    Links &m_links;
    const Leases &m_leases;
    /// The layout, the member table and this node's fitness at the last findHomes().
    std::tuple<quint64, quint64, Fitness> m_followed = {};
    bool m_isOutdated = true;
    qint64 m_tickMs = 0;
    std::vector<NodeId> m_unreachable = {};
    /// A cache for reachableVoters(), by Placement::groupOf().
    mutable std::map<quint8, std::vector<Voter>> m_reachable = {};
    PartitionSet m_chosen = {}; ///< This node is their home by rule 2.
    PartitionSet m_active = {}; ///< Those of them whose handover has ended.
    PartitionSet m_claims = {};
    std::array<qint64, kPartitionCount> m_chosenMs = {}; ///< When each handover began.
    std::optional<qint64> m_handoverEndMs = {};          ///< The limit of the oldest one.
    bool m_hasReport = false;
    bool m_hasNewRoutes = false;
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/placement/layout_writer.h"
#include "daemon/core/repair/anti_entropy.h"
#include "daemon/core/replication/client_requests.h"

#include <optional>
#include <set>

namespace dynakv::core {

/// Moves partitions between members. The rules are in docs/decisions/0023-layout.md:
///
/// 1. **Confirm.** A member confirms a layout when its older writes have ended, and it has since
///    compared each of its partitions with each other voter. Full voters may decline records.
/// 4. **The layout comes first.** A member sends a new layout on each link before anything else.
///    So a request is always counted by a layout that is not older than those of its answers.
/// 5. **Drop last.** A member empties a partition only after it has confirmed a layout without it.
///
/// LayoutWriter has the rules 2 and 3.
class Mover : Part
{
public:
    Mover(const NodeContext &node, Placement &placement, StateSaver &saver, HybridClock &clock,
          Links &links, ClientRequests &requests, AntiEntropy &sync)
        : Part(node)
        , m_placement(placement)
        , m_saver(saver)
        , m_clock(clock)
        , m_links(links)
        , m_requests(requests)
        , m_sync(sync)
    {
    }

    /// Sends the layout on a new link.
    void introduce(LinkId link, const Turn &turn) const;
    /// Uses \a layout from now on, if it is newer. Returns true then.
    bool adopt(const Layout &layout, const Turn &turn);
    void tick(const Turn &turn);
    void compared(const AntiEntropy::SyncResult &ended, const Turn &turn);
    /// Returns false if \a event does not answer the drop of a partition.
    bool committed(const Committed &event, const Turn &turn);
    OperatorOutcome setCopies(int copies, const Turn &turn);
    /// Sets how many versions the keys of a prefix keep, for all members.
    OperatorOutcome setHistory(HistoryRule rule, const Turn &turn);
    /// Declares a cache or ends it, for all members.
    OperatorOutcome setCache(CacheRule rule, const Turn &turn);
    /// Returns the value of Heartbeat::confirmed.
    [[nodiscard]] quint64 confirmed() const { return m_isConfirmed ? m_epoch : 0; }
    /// Whether a confirmation waits for anti-entropy sessions.
    [[nodiscard]] bool isComparing() const { return m_partners.size() > m_decliners.size(); }
    /// Whether a confirmation waits until \a peer has the records of this node.
    [[nodiscard]] bool isGivingTo(NodeId peer) const { return m_partners.contains(peer); }
    /// Returns the id from which on an anti-entropy session with \a peer counts, if one is needed.
    [[nodiscard]] std::optional<quint64> neededSync(NodeId peer) const
    {
        return isGivingTo(peer) ? m_drainedId : std::nullopt;
    }
    /// Whether this node is new to keys that lack copies, and can get them because no member is
    /// down. If it were ready, three ready nodes could acknowledge a write with one copy.
    [[nodiscard]] bool awaitsPlaces() const;
    /// Whether this node has no place and no record any more.
    [[nodiscard]] bool isEmpty() const;
    /// Fills in ClusterView::placement, and the fields of the members that belong to it.
    void show(ClusterView &view, qint64 nowMs) const;

private:
    [[nodiscard]] QByteArray obstacleToSetting() const;
    void followEpoch();
    void confirm(const Turn &turn);
    [[nodiscard]] bool hasGivenEnough() const;
    [[nodiscard]] bool allowsDecliners(quint8 partition) const;
    [[nodiscard]] PartitionSet owedPartitions() const;
    void dropNext(const Turn &turn);
    [[nodiscard]] bool hasConfirmed(const MemberRecord &member) const;

    Placement &m_placement;
    StateSaver &m_saver;
    HybridClock &m_clock;
    Links &m_links;
    ClientRequests &m_requests;
    AntiEntropy &m_sync;
    LayoutWriter m_writer{m_node, m_saver};
    /// What members confirm: a hash of the layout and of the members that belong to N.
    quint64 m_epoch = 0;
    quint64 m_followed = 0;             ///< Hash of the layout and member table that it is from.
    quint64 m_epochId = 0;              ///< NodeContext::ids when the epoch began.
    std::optional<quint64> m_drainedId; ///< The same when all older writes had ended.
    std::set<NodeId> m_partners;        ///< Voters that were not compared since then.
    std::set<NodeId> m_decliners;       ///< Those of them that had no space for some records.
    PartitionSet m_given = {};          ///< The partitions that this node had then.
    bool m_isConfirmed = false;
    std::set<Ticket> m_drops = {}; ///< Under way.
};

} // namespace dynakv::core

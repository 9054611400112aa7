// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cluster_view.h"
#include "daemon/core/data/hybrid_clock.h"
#include "daemon/core/data/version.h"
#include "shared/base/endpoint.h"
#include "shared/base/limits.h"

#include <limits>
#include <vector>

namespace dynakv::core {

/// Whether a member can be trusted with a vote. Each member says it of itself.
///
/// The table shows the life of a member. Readiness is the node's own view. The others learn
/// MemberState and Standing by gossip.
///
/// | the member       | Readiness  | MemberState | Standing | plan | acks | reads | writes |
/// |------------------|------------|-------------|----------|------|------|-------|--------|
/// | asks to join     | Joining    | Joining     | New      |      |      |       |        |
/// | gets its places  | Joining    | Joining     | Intact    | yes  | yes  |       |        |
/// | serves           | Ready      | Alive       | Intact    | yes  | yes  | yes   | yes    |
/// | has restarted    | CatchingUp | Joining     | Intact    | yes  | yes  |       |        |
/// | may lack records | CatchingUp | Joining     | Lacking  | yes  |      |       |        |
/// | has handed over  | Leaving    | Leaving     | Intact    | yes  | yes  |       |        |
///
/// - *plan*: it confirms layouts and can get places, see isReplica(). Only the layout says who
/// votes.
/// - *acks*: its copy of a write counts towards `w`, see isCounted().
/// - *reads*: it answers from its own table, while it has a lease, see Leases.
/// - *writes*: it coordinates the writes of its clients, unless Health finds a full disk or the
///   like. A member that joins or catches up forwards them.
///
/// Readiness is that of the ClusterView. A node that gets its places is Ready within the core
/// already, because it has to take part in the moves.
///
/// Other members call a silent member Suspect or Down. That changes none of the four columns.
/// A member is New until PersistedState::caughtUpOnce is set, and Lacking while
/// PersistedState::mayLack is set.
enum class Standing : quint8 {
    Intact = 0,  ///< It holds every write that it has acknowledged. It counts.
    Lacking = 1, ///< It may have lost some. It keeps its places, but its answers do not count.
    New = 2,     ///< It has not been compared yet, or waits to replace a member. It has no places.
};

/// What the cluster knows of one node. Nodes send these records to each other and store them. Only
/// the node itself raises its generation (it counts starts) and its incarnation (it counts
/// refutations).
struct MemberRecord
{
    NodeId id = 0;
    quint64 generation = 0;
    quint32 incarnation = 0;
    MemberState state = MemberState::Joining;
    base::Endpoint api = {};
    base::Endpoint cluster = {};
    QByteArray programVersion = {};
    quint64 run = 0; ///< The process that wrote this record, see Hello::bootId. 0: not known.
    Standing standing = Standing::Intact;
    /// The name in the node's own list of join addresses that leads to it alone. Empty: none.
    /// A new machine with this name replaces a lost one, see Replacement.
    base::Endpoint name = {};
    /// The highest level that the process `run` knows. Older nodes pass records on without it. So
    /// it is neither hashed nor ranked, see MemberTable::noteLevel().
    FeatureLevel knownLevel = kFirstLevel;
    bool operator==(const MemberRecord &) const = default;
};

/// Returns whether \a member has joined, so that it takes part in layouts.
inline bool isReplica(const MemberRecord &member)
{
    return member.standing != Standing::New;
}
/// Returns whether a write that \a member has acknowledged counts.
inline bool isCounted(const MemberRecord &member)
{
    return member.standing == Standing::Intact;
}
/// Returns whether \a member serves, or did so a moment ago.
inline bool isUp(const MemberRecord &member)
{
    return member.state == MemberState::Alive || member.state == MemberState::Suspect;
}

/// The decision to purge deleted keys without a dead or sick member, see Retiring.
struct Retirement
{
    NodeId member = 0;   ///< 0: there was none yet.
    quint64 id = 0;      ///< Counts the retirements of the cluster.
    quint64 endedAt = 0; ///< The clock when this node learned that the member is back. 0: open.

    [[nodiscard]] bool isOpen() const { return member != 0 && endedAt == 0; }
    bool operator==(const Retirement &) const = default;
};

/// Limit of the ids of forgotten members. One a day would reach it after 270 years.
inline constexpr std::size_t kForgottenMax = 100'000;

/// Length of PersistedState::runs.
inline constexpr std::size_t kRunsMax = 16;

/// What must survive a restart, stored in storage.db. A new generation is stored before the first
/// message is sent.
struct PersistedState
{
    NodeId node = 0;
    quint64 generation = 0;
    quint64 clusterId = 0; ///< 0: the node belongs to no cluster yet.
    /// After a restart every new version is above this clock. Promises for purging are never above
    /// it, see PurgeWatermark.
    quint64 clockFloor = 0;
    bool caughtUpOnce = false;              ///< Whether the node has finished joining.
    std::vector<MemberRecord> members = {}; ///< Sorted by id, this node included.
    /// Whether records that the node has acknowledged may be missing, for example because its file
    /// was damaged, or whether it has missed purges because it was retired. Until it has been
    /// compared with the others, the node does not answer from it.
    bool mayLack = false;
    /// Deleted keys were purged up to this clock, see PurgeWatermark.
    quint64 watermark = 0;
    /// Whether the cluster has forgotten this node. It never takes part again under this id.
    bool isForgotten = false;
    /// The greatest clock up to which the node has said that it holds everything. If the
    /// others have purged more than that, this directory was restored from an old copy. 0: not
    /// known.
    quint64 heldUpTo = 0;
    /// Whether this file contradicts what the cluster knows of the node: it is outdated, or a copy.
    /// The node never takes part again under this id.
    bool isRefused = false;
    /// The nodes with which this one has agreed to found a cluster, see Founding. 0: none.
    quint64 founders = 0;
    std::vector<RevokedToken> revokedTokens = {}; ///< Sorted by id, see Revocations.
    quint64 ballotLimit = 0; ///< Every ballot that the node has promised is below this clock.
    Layout layout = {};
    /// The time of the last purge, see PurgeBound. A start repeats that purge.
    qint64 expiredMs = 0;
    ClockMark clockMark = {};
    /// Partitions of which this node may hold the only copy of a record, see Mover.
    PartitionSet owedPartitions = {};
    /// A random number for each of the last starts, the oldest first. The last one belongs to
    /// `generation`, the one before it to the generation before, and so on.
    std::vector<quint64> runs = {};
    std::vector<NodeId> forgotten = {};      ///< See MemberTable::forgotten().
    Retirement retirement = {};              ///< The last one that this node knows.
    bool wasRetired = false;                 ///< Whether a retirement is the reason for `mayLack`.
    FeatureLevel featureLevel = kFirstLevel; ///< The level of the cluster, see FeatureLevels.

    /// Whether the node has or has had another member.
    [[nodiscard]] bool hasMetOthers() const { return members.size() + forgotten.size() > 1; }
    /// Whether the node takes part in nothing any more.
    [[nodiscard]] bool isOut() const { return isForgotten || isRefused; }
    /// Whether this node has Standing::Intact.
    [[nodiscard]] bool isIntact() const { return caughtUpOnce && !mayLack; }
    /// A record up to this clock whose key is unknown here counts as purged, and is refused. A node
    /// that is new or may lack records still needs the old records of the others.
    [[nodiscard]] quint64 refusedUpTo() const { return isIntact() ? watermark : 0; }
    bool operator==(const PersistedState &) const = default;
};

/// Notes a start in \a state, which must be stored before the first Hello. No generation may
/// repeat, since the peers would ignore the new records as old ones. If the end of the file was
/// lost, the last generations may be missing in it, so a million of them are skipped.
inline void beginRun(PersistedState &state, quint64 bootId)
{
    constexpr quint64 kLostGenerationsMax = quint64{1} << 20;
    state.generation += state.mayLack ? kLostGenerationsMax : 1;
    if (state.mayLack)
        state.runs.clear();
    if (state.runs.size() >= kRunsMax)
        state.runs.erase(state.runs.begin());
    state.runs.push_back(bootId);
}

} // namespace dynakv::core

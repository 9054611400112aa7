// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/hybrid_clock.h"
#include "daemon/core/data/node_config.h"
#include "daemon/core/state/clock_vote.h"
#include "daemon/core/state/disk_space.h"
#include "daemon/core/state/failure_detector.h"
#include "daemon/core/state/links.h"
#include "daemon/core/state/member_table.h"
#include "daemon/core/state/own_memory.h"
#include "daemon/core/state/placement.h"
#include "daemon/core/state/promises.h"

namespace dynakv::core {

/// What this node has seen of a member since its own start. All times are monotonic.
struct MemberHistory
{
    qint64 sinceMs = 0;                   ///< When it came to its state.
    std::optional<qint64> contactMs = {}; ///< The last message on a link that is closed.
    /// The result of the last complete anti-entropy session, if any.
    std::optional<int> partitionsEqual = {};
    qint64 compareBeganMs = 0;
    qint64 compareEndedMs = 0;
    QByteArray zone = {};           ///< The zone that it told on a link that is closed now.
    base::Endpoint answeredAt = {}; ///< Where it was dialled with success, during this link.
};

/// What a node knows of itself and of the other nodes. Never copy it: its fields refer to each
/// other.
struct NodeContext
{
    const NodeConfig config;
    const RecordSource &records;
    StateSaver saver;
    const PersistedState &state = saver.state();
    /// The level whose features this node may use: the one on its disk. See FeatureLevels.
    FeatureLevel featureLevel = state.featureLevel;
    /// The last number given to a ticket or a message. Each part may take the next one.
    mutable quint64 ids = 0;
    Random random{config.seed};
    HybridClock clock = {};
    Promises promises{saver, config.promiseMs};
    OwnMemory ownMemory{records, config.memoryBytesMax};
    DiskSpace disk = {};
    Readiness readiness = Readiness::Joining;
    QByteArray detail = {};    ///< Why this node is not ready.
    quint32 problems = 0;      ///< What the heartbeats tell the peers, see health.h.
    bool isStopping = false;   ///< See Stopping.
    bool isGivingAway = false; ///< This node wants to leave, so its places go to the others.

    /// True until Mover::awaitsPlaces() is false once, see shownReadiness().
    bool awaitsPlaces = true;
    qint64 startedMs = 0; ///< Monotonic.
    /// What the end of this turn has to do.
    struct Due
    {
        bool view = false; ///< Tell the driver that the view has changed.
        bool move = false; ///< Let the Mover take its next step.
        bool sync = false; ///< Begin the next anti-entropy session.
    } due = {};

    MemberTable members{state.node};
    std::map<NodeId, MemberHistory> history = {};
    FailureDetector detector = {};
    Links links = {};
    std::vector<NodeId> unreached = {}; ///< See Health::unreachedMembers().
    std::vector<NodeId> slow = {};      ///< See Health::slowMembers().
    ClockVote clockVote{links};
    Dialer dialer = {};
    Placement placement{state.node, config.copies, state.layout};

    /// For clients and other members, a node that waits for its first places is still joining.
    [[nodiscard]] Readiness shownReadiness() const
    {
        return readiness == Readiness::Ready && awaitsPlaces ? Readiness::Joining : readiness;
    }
    [[nodiscard]] const MemberHistory &historyOf(NodeId member) const
    {
        static const MemberHistory none;
        const auto found = history.find(member);
        return found == history.end() ? none : found->second;
    }
    /// Returns the member that has no links because it is retired, or 0. It can be this node.
    [[nodiscard]] NodeId retired() const
    {
        const Retirement &last = state.retirement;
        return last.isOpen() && !members.hasLeft(last.member) ? last.member : 0;
    }
    /// Whether this node is retired, and not yet well enough for its repair. See Fence.
    [[nodiscard]] bool isFenced() const { return retired() == state.node && state.node != 0; }
    /// Returns the clock up to which another member may have purged tombstones. A request that
    /// finds no record knows nothing of the deletions up to there.
    [[nodiscard]] quint64 purgeLimit() const
    {
        return std::max(state.watermark, featureLevel >= kEarlyPurgeLevel ? state.heldUpTo : 0);
    }
    /// See PersistedState::refusedUpTo(). A node that gets \a partition still needs its old
    /// records.
    [[nodiscard]] quint64 refusedUpTo(quint8 partition) const
    {
        return placement.ownRole(partition) >= Role::Outgoing ? state.refusedUpTo() : 0;
    }
};

/// One technique of a node. It owns the state of that technique, and reads the context. It changes
/// only those fields of the context that its constructor takes.
class Part
{
public:
    explicit Part(const NodeContext &node)
        : m_node(node)
    {
    }

protected:
    const NodeContext &m_node;
};

} // namespace dynakv::core

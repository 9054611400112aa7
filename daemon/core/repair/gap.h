// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/links.h"
#include "daemon/core/membership/member_table.h"

#include <optional>
#include <set>

namespace dynakv::core {

/// Remembers that this node may have missed writes, until it has compared its table with that of
/// each peer. Hints are not enough for that: a peer loses them when its process ends.
class Gap
{
public:
    enum class Cause : quint8 {
        /// This node had no room for a record of a peer, or its disk failed. So it lacks writes.
        Unstored,
        /// This node was paused, had no majority, or lost a peer that had writes for it. It counts
        /// as behind while comparisons find writes, and for the first 20 s if hints may be lost.
        /// Otherwise a peer that cannot end a comparison would keep healthy nodes behind.
        Away,
    };

    /// \a ids is NodeContext::ids.
    Gap(const Links &links, const MemberTable &members, const quint64 &ids)
        : m_links(links)
        , m_members(members)
        , m_ids(ids)
    {
    }

    /// Writes from before this call may be missing.
    void open(Cause cause, qint64 nowMs);
    /// To be called before a link with a member is established.
    void linking(qint64 nowMs);
    /// A member has a link again, but it is a new process. So it has lost its hints.
    void sawRestart(qint64 nowMs) { m_restartMs = nowMs; }
    /// A comparison with \a peer is bringing records here. Either node may lead it.
    void fetching(NodeId peer, qint64 nowMs);
    /// A comparison with \a peer has brought writes that should have been here for seconds. Opens
    /// a gap if that goes on: the peer may have been away, and this node cannot know that.
    void foundOverdue(NodeId peer, qint64 nowMs);
    /// A comparison with \a peer has visited all partitions.
    void visited(NodeId peer, quint64 beganId);
    /// No comparison is due before \a untilMs.
    void pause(qint64 untilMs) { m_pausedUntilMs = untilMs; }

    /// Whether this node and the members that it has links with are a majority.
    [[nodiscard]] bool reachesMajority() const;
    /// Whether a comparison with any peer is needed.
    [[nodiscard]] bool isOpen() const;
    /// Returns when to compare with the peer on \a link, or nothing if that is not needed.
    [[nodiscard]] std::optional<qint64> dueMs(const Link &link) const;
    /// Whether this node came back a moment ago, and no comparison has shown yet what it lacks.
    [[nodiscard]] bool isUnclear(qint64 nowMs) const;
    /// Whether this node had no majority a moment ago, and some members still have no link.
    [[nodiscard]] bool isReturning(qint64 nowMs) const;
    /// Whether that return is so recent that the other links are probably about to follow.
    [[nodiscard]] bool awaitsLinks(qint64 nowMs) const;
    /// Whether peers have records that this node has missed.
    [[nodiscard]] bool lacksWrites(qint64 nowMs) const;
    /// Whether those records are on their way.
    [[nodiscard]] bool isFetching(qint64 nowMs) const { return lacksWrites(nowMs) && !needsRoom(); }
    /// Whether that has taken so long that an operator should know.
    [[nodiscard]] bool isFetchingLong(qint64 nowMs) const;
    /// Whether waiting is useless, because those records have to find room first.
    [[nodiscard]] bool needsRoom() const { return isOpen() && m_opening->cause == Cause::Unstored; }

private:
    struct Opening
    {
        Cause cause = Cause::Unstored;
        qint64 atMs = 0;
        qint64 dueMs = 0;
        quint64 id = 0;
        qint64 fetchesUntilMs = 0;
        NodeId source = 0;             ///< The peer that has brought the last records.
        std::set<NodeId> visited = {}; ///< Peers whose comparison began after the opening.
    };

    [[nodiscard]] bool mayLackHints(qint64 nowMs) const;
    [[nodiscard]] int reachedReplicas() const;

    const Links &m_links;
    const MemberTable &m_members;
    const quint64 &m_ids;
    std::optional<Opening> m_opening = {};
    std::optional<qint64> m_restartMs = {};
    std::optional<qint64> m_returnMs = {}; ///< When it last got a link while it had no majority.
    qint64 m_pausedUntilMs = 0;
    qint64 m_overdueSinceMs = 0; ///< Overdue writes have been arriving since then.
    qint64 m_overdueUntilMs = 0; ///< A later one begins a new series.
};

} // namespace dynakv::core

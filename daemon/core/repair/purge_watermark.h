// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"
#include "daemon/core/state/member_table.h"

#include <map>
#include <optional>
#include <set>

namespace dynakv::core {

/// Finds the clock up to which this node may purge tombstones and expired values: the watermark.
///
/// A tombstone must stay until no node can bring the deleted value back. That is reached in three
/// steps:
/// 1. Each node *promises* a clock: its table has all versions up to there that it has made, and it
///    will make no others.
/// 2. After a complete anti-entropy session, two members hold the same records up to the smaller of
///    their two promises. A member that has compared itself with all others *holds everything* up
///    to the smallest of all promises.
/// 3. When every member holds everything up to a clock, members that are down included, that clock
///    is the watermark. Only a retired member is left out, see Retiring.
///
/// Later, a record up to the watermark that is unknown here must have been purged. It comes from a
/// node that is no member any more, and is refused.
///
/// All of this is true only for one set of members and one layout. When either changes it starts
/// again, and what a peer says about another one is ignored. "Everything" means the member's
/// own partitions.
class PurgeWatermark
{
public:
    explicit PurgeWatermark(NodeId self)
        : m_self(self)
    {
    }

    /// Takes over the members of \a table, except \a retired. Cheap if nothing has changed.
    /// \a layout: a hash of the layout and of the retirement.
    void follow(const MemberTable &table, quint64 layout, NodeId retired = 0);
    /// Sets the members that have to hold everything, this node included.
    void setMembers(const std::set<NodeId> &members, quint64 layout = 0);
    /// Forgets every anti-entropy session, since this node is new or may lack records.
    void reset();

    /// An anti-entropy session with \a peer is complete, and this node has left no record out. \a
    /// mine and \a theirs are the promises, \a members is membersHash() from when it began.
    void compared(NodeId peer, quint64 members, quint64 mine, quint64 theirs);
    /// Takes this node's own promise. A node without other members needs nothing else.
    void promised(quint64 mine);
    /// Takes what \a peer says in its heartbeats.
    void heard(NodeId peer, const Holdings &told);

    /// Returns up to where this node holds everything.
    [[nodiscard]] quint64 holdsUpTo() const { return m_holdsUpTo; }
    [[nodiscard]] quint64 membersHash() const { return m_membersHash; }
    /// Returns the one of \a peers whose anti-entropy session is the oldest. \a peers must not be
    /// empty.
    [[nodiscard]] NodeId longestAgo(const std::vector<NodeId> &peers) const;

    /// Returns the part of holdsUpTo() that is stored. Only that may be told to others, since a
    /// crash must not take it back.
    [[nodiscard]] quint64 storedUpTo() const { return m_storedUpTo; }
    void beginSave() { m_savingUpTo = m_holdsUpTo; }
    void saved();

    /// Returns the watermark that this node may use now: the one that it finds itself, or that
    /// another member has found, but never above holdsUpTo(). 0: none.
    [[nodiscard]] quint64 agreed() const;
    /// Returns the greatest watermark that another member has told.
    [[nodiscard]] quint64 heardWatermark() const { return m_watermark; }
    /// Returns up to where all other members hold everything, as they said last.
    [[nodiscard]] quint64 othersUpTo() const;
    /// Returns up to where \a member holds everything, as it said last.
    [[nodiscard]] quint64 upToOf(NodeId member) const;
    /// Returns the members that hold purging back: those that are away, or else those that are
    /// slow. Everything up to \a due should be purged by now. This node purges since \a runsMs.
    [[nodiscard]] std::set<NodeId> holders(const MemberTable &members, quint64 watermark,
                                           quint64 due, qint64 runsMs) const;

private:
    void findWatermark();

    NodeId m_self;
    std::optional<quint64> m_tableHash = {}; ///< The hash of the table that the members are from.
    std::set<NodeId> m_members;
    quint64 m_layout = 0;
    quint64 m_membersHash = 0;
    std::map<NodeId, quint64> m_comparedUpTo;
    std::map<NodeId, Holdings> m_told;
    quint64 m_watermark = 0; ///< The greatest one of the other members.
    quint64 m_holdsUpTo = 0;
    quint64 m_savingUpTo = 0;
    quint64 m_storedUpTo = 0;
    mutable std::optional<quint64> m_agreed; ///< Cached result of agreed().
};

} // namespace dynakv::core

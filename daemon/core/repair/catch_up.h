// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <functional>
#include <set>

namespace dynakv::core {

/// Tells whether this node holds enough to answer from its own table.
///
/// A node that restarts lacks what was written while it was away, and one whose file was damaged
/// may lack any record. Each compares its partitions with other voters:
/// - after a restart, with one that was caught up;
/// - after damage, with so many that every possible majority contains one of them.
class CatchUp : Part
{
public:
    /// After a restart, other members have this long to appear.
    static constexpr qint64 kReturnGraceMs = 3000;
    /// The same for members whose hosts do not answer at all: their network may still come up.
    static constexpr qint64 kSilentGraceMs = 15'000;

    using Part::Part;

    /// An anti-entropy session with \a peer is complete. \a isPeerCaughtUp: the peer held
    /// everything then.
    void compared(NodeId peer, bool isPeerCaughtUp);
    /// Earlier anti-entropy sessions no longer count.
    void startOver();
    /// The process of \a member does not run: its host says so, it was down before this node's
    /// start, or another node has its address.
    void markGone(NodeId member) { m_gone.insert(member); }
    void markBack(NodeId member) { m_gone.erase(member); }

    [[nodiscard]] bool wasCompared(NodeId peer) const { return m_compared.contains(peer); }
    /// Whether \a peer was compared when it was caught up.
    [[nodiscard]] bool hasAsked(NodeId peer) const { return m_caughtUp.contains(peer); }
    /// Whether a voter of each partition of this node was compared when it was caught up.
    [[nodiscard]] bool hasAskedAny() const;

    /// Whether each member that runs has sent a heartbeat, or had a second for that. Until then,
    /// writes of this node would skip the member, and this node would not know what it has missed.
    [[nodiscard]] bool hasHeardAll(qint64 sinceStartMs) const;
    /// Whether a restarted node may serve although no member was caught up. It was compared with
    /// each linked member, and all other members are gone or had time to appear.
    [[nodiscard]] bool mayReturnAlone(qint64 sinceStartMs) const;
    /// Whether this node holds what every majority of the members holds.
    [[nodiscard]] bool holdsWhatMajoritiesHold() const;
    /// Whether at least one member is up, and each of them was compared when it was caught up.
    [[nodiscard]] bool hasAskedAllThatAreUp() const;
    /// Whether this node was compared with every member, so that nothing is left to learn. After a
    /// power cut that damaged every disk, all members would otherwise wait for each other.
    [[nodiscard]] bool hasComparedWithAll() const;
    /// Whether this node has to wait before it compares with \a peer, because both are being
    /// repaired. Either may hold records that the purge has missed. Only an anti-entropy session
    /// with an intact member removes those, so the intact members come first.
    [[nodiscard]] bool mustPostpone(NodeId peer) const;
    /// Whether \a peer may compare with this node, which would give it such records otherwise. A
    /// retired node lets a damaged peer wait until it has judged its old records, see Doubts.
    [[nodiscard]] bool mayAnswer(NodeId peer) const;
    /// Returns how many partitions of this node have no other voter that is still a member.
    [[nodiscard]] int partitionsHeldAlone() const;
    /// Names the members that this node needs and does not reach, for an operator. Empty if it
    /// reaches enough.
    [[nodiscard]] QByteArray missingMembers() const;

private:
    [[nodiscard]] bool isPartOfEveryMajority(const std::function<bool(NodeId)> &isAmong) const;
    /// Other members that may have acknowledged writes of a partition.
    struct Others
    {
        int all = 0;
        int among = 0;
    };
    [[nodiscard]] std::vector<Others>
    othersByGroup(const std::function<bool(NodeId)> &isAmong) const;

    std::set<NodeId> m_compared = {};
    std::set<NodeId> m_caughtUp = {}; ///< Those of them that were caught up then.
    std::set<NodeId> m_gone = {};
};

} // namespace dynakv::core

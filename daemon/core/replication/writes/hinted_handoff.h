// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace dynakv::core {

/// Brings each member the writes of this node that it missed (Dynamo, section 4.6).
///
/// Each push is followed until the member has acknowledged it. A push that is refused, or lost with
/// its link, leaves a hint for each of its keys. So does a write while the member has no link. When
/// the member is linked again, the hints are replayed, one batch at a time.
///
/// A hint is only the key. The replay sends the version that the table holds then, so an old hint
/// never brings back an old value. Hints are only in memory, and their number is limited.
/// Anti-entropy repairs the keys without a hint.
///
/// Hints and pushes share one counter. A stored push settles the hints with a number up to its own.
class HintedHandoff : Part
{
public:
    static constexpr std::size_t kHintsMax = 100'000;          ///< The limit for one member.
    static constexpr qint64 kBytesMax = qint64{16} << 20;      ///< The limit for one member.
    static constexpr qint64 kTotalBytesMax = qint64{64} << 20; ///< The limit for all members.
    static constexpr qint64 kOverheadBytes = 128; ///< Memory of a hint without its key, about.
    /// Limits of the pushes to one member that are followed. Further ones leave hints immediately.
    static constexpr std::size_t kPushesMax = 4096;
    static constexpr std::size_t kPushedKeysMax = 65'536;

    static constexpr qint64 kAckMsMax = 10'000; ///< A batch is repeated if no answer comes in time.
    static constexpr qint64 kPauseMs = 10'000;  ///< Pause after the member had no space.
    static constexpr qint64 kStallMs = 500;     ///< Pause after the link's send queue was full.
    static constexpr qint64 kReplayFirstMsMax = 5000; ///< Longest wait of an anti-entropy session.

    /// The writes of this node that a member has not confirmed.
    struct Backlog
    {
        qint64 hints = 0;
        bool areHintsDropped = false; ///< Some hints found no space.
        qint64 pushes = 0;
        qint64 ageMs = 0; ///< See lagMs().
    };

    using Part::Part;

    /// Notes that \a absent, members without a link, miss \a records.
    void missed(const std::vector<NodeId> &absent, const std::vector<Record> &records);
    /// Follows a push. Its \a number is greater than that of the push before.
    void pushed(NodeId peer, quint64 number, std::vector<QByteArray> keys, qint64 nowMs);
    void acknowledged(NodeId peer, const PushAck &ack, const Turn &turn);
    /// The link's send queue was full: some pushes were dropped, and more may be until drained().
    void overflowed(NodeId peer, qint64 nowMs);
    void drained(NodeId peer) { edit(peer).link.isLossy = false; }
    void linked(NodeId peer, LinkId link, const Turn &turn);
    /// See Tick::busyLinks.
    void linkWasBusy(LinkId link);
    void linkLost(NodeId peer);
    /// Forgets the hints for \a peer, which must have no link.
    void dropHints(NodeId peer)
    {
        if (const auto member = m_members.extract(peer))
            m_bytes -= member.mapped().bytes;
    }
    /// An anti-entropy session with \a peer has repaired what it missed before \a beganMs, when the
    /// counter was at \a beganId. \a isWhole: the peer has stored all of it.
    void compared(NodeId peer, qint64 beganMs, quint64 beganId, bool isWhole);
    /// Continues the replays. Hints for nodes that are no longer members are dropped.
    /// Returns the members that need an anti-entropy session now, because not all their hints found
    /// space, or because they have refused a push and now store records again.
    std::vector<NodeId> tick(const Turn &turn);
    /// Sends the next batch. Returns false if \a event is not for a replay.
    bool resumed(const Resumed &event, const Turn &turn);

    /// Whether \a peer lacks writes of this node that are not on their way.
    [[nodiscard]] bool hasHints(NodeId peer) const { return at(peer).lacks(); }
    /// Whether an anti-entropy session with \a peer should wait, since it would soon find less to
    /// repair.
    [[nodiscard]] bool isReplaying(NodeId peer, qint64 nowMs) const;
    /// Returns the age of the oldest push, or for how long there have been hints.
    [[nodiscard]] qint64 lagMs(NodeId peer, qint64 nowMs) const;
    [[nodiscard]] Backlog backlogOf(NodeId peer, qint64 nowMs) const;
    [[nodiscard]] const HintCounts &counts() const { return m_counts; }

private:
    using Hints = std::map<QByteArray, quint64>; ///< The last number of each key.
    struct Sent
    {
        quint64 number = 0;
        qint64 atMs = 0;
        std::vector<QByteArray> keys = {};
        bool isStored = false;
        bool isRefused = false; ///< It stays pending until the next anti-entropy session.
    };
    /// State that ends with the link.
    struct OnLink
    {
        LinkId id = 0;                ///< 0: the member has no link.
        std::deque<Sent> pushes = {}; ///< The pushes from the oldest one that is not stored.
        std::size_t pushedKeys = 0;
        bool isLossy = false; ///< The send queue may drop pushes.
        qint64 replaySinceMs = 0;
        qint64 pausedUntilMs = 0;
        qint64 compareMs = 0; ///< When the next anti-entropy session may be asked for.
        Ticket resume = 0;    ///< The ticket of the Resume that makes the next batch, or 0.
        Sent batch = {};      ///< Its number is 0 if none is under way.
        qint64 repeatMs = 0;  ///< When the batch counts as lost.

        /// Stops following the first pushes, if they are stored or older than \a beforeMs.
        void dropPushes(qint64 beforeMs);
        [[nodiscard]] qint64 lagMs(qint64 nowMs) const;
    };
    struct Member
    {
        Hints hints = {};
        qint64 bytes = 0;
        quint64 dropped = 0;     ///< Number of the last hint that found no space, 0: none.
        qint64 lacksSinceMs = 0; ///< The time since which lacks() is true, or 0.
        OnLink link = {};

        [[nodiscard]] bool lacks() const { return !hints.empty() || dropped != 0; }
        [[nodiscard]] bool awaitsSync() const
        {
            return dropped != 0 || (!link.pushes.empty() && link.pushes.front().isRefused);
        }
    };

    [[nodiscard]] const Member &at(NodeId peer) const;
    Member &edit(NodeId peer);
    void hint(Member &member, const QByteArray &key, quint64 number);
    void hint(Member &member, const Sent &push);
    Hints::iterator erase(Member &member, Hints::iterator hint);
    void settle(Member &member, const Sent &push);
    void proceed(Member &member, const Turn &turn);
    void sendBatch(NodeId peer, Member &member, const Turn &turn);

    std::map<NodeId, Member> m_members = {};
    qint64 m_bytes = 0;
    bool m_isIdle = true; ///< A tick has nothing to do.
    HintCounts m_counts = {};
};

} // namespace dynakv::core

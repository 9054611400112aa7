// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/event.h"
#include "daemon/core/state/dialer.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace dynakv::core {

/// One connection with another node, from its opening on. It is established once both nodes have
/// accepted each other's Hello.
struct Link
{
    /// A second process with the peer's node id has sent a Hello. The linked process was probed
    /// then, to find out whether it still runs.
    struct Rival
    {
        quint64 bootId = 0;
        quint64 probe = 0;
        qint64 askedMs = 0;
        bool isAnswered = false;
    };
    /// After this many heartbeats in a row with another table hash, the tables really differ (it is
    /// not just a change in flight).
    static constexpr int kTableMismatchesMax = 2;
    static constexpr qint64 kHeartbeatMs =
        500; ///< The interval for a peer that monitors this node.
    static constexpr qint64 kClockOffMsMax = 60'000; ///< Wall clocks may differ by this much.

    LinkId id = 0;
    bool isOutgoing = false;
    DialId dial = 0;
    std::optional<Dialer::Key> dialled = {}; ///< What the dial was for.
    QByteArray peerHost = {};
    QByteArray localHost = {};
    qint64 openedMs = 0;
    Hello sent = {};
    std::optional<Hello> theirs = {};
    bool isEstablished = false;

    quint64 sequence = 0; ///< The number of the last heartbeat sent.
    qint64 heartbeatDueMs = 0;
    bool isSeldom = false;     ///< The last heartbeat sent announced a long interval.
    Heartbeat last = {};       ///< The last one received. Its sequence is 0 before the first.
    quint64 lastForwarded = 0; ///< See Heartbeat.
    qint64 peerSentMs = 0;     ///< The peer's time in that heartbeat, which the next one echoes.
    qint64 peerSentAtMs = 0;   ///< When that heartbeat arrived.
    qint64 heardMs = 0;        ///< When the last message arrived.
    int silentTicks = 0;       ///< Ticks since then in which a message was due, see Homes.
    int reportedTicks = 0;     ///< The peer is reported as unreachable for this many more ticks.
    qint64 clockOffsetMs = 0;  ///< The peer's wall clock minus this node's, about.
    static constexpr qint64 kClockErrorUnknownMs = 1'000'000;
    /// By how much clockOffsetMs can be wrong: half a round trip.
    qint64 clockErrorMs = kClockErrorUnknownMs;
    qint64 clockNotedMs = 0; ///< When it was measured.
    std::optional<double> rttMs = {};
    qint64 slowRttMs = 0; ///< The last round trip that was too long for a lease.
    qint64 slowMs = 0;    ///< Grows with the time of such round trips, and shrinks with the others.
    /// Heartbeats in a row with another table hash. A difference from before the link counts at the
    /// first one.
    int tableMismatches = kTableMismatchesMax - 1;
    int treeMismatches = 0;                ///< Heartbeats in a row with another tree hash.
    std::optional<qint64> comparedMs = {}; ///< When either node last began an anti-entropy session.
    std::optional<Rival> rival = {};
    /// NodeContext::ids when this node last failed to store a record of the peer. 0: it has not,
    /// or a later anti-entropy session was complete.
    quint64 unstoredId = 0;
    quint64 plannedId = 0; ///< The last anti-entropy session that reads or moves have needed.

    /// Whether this node has opened it to reach a member.
    [[nodiscard]] bool isForMember() const
    {
        return dialled && dialled->kind == Dialer::Key::Kind::Member;
    }
    /// Returns the index of the join address that was dialled for it.
    [[nodiscard]] std::optional<std::size_t> join() const
    {
        if (!dialled || dialled->kind != Dialer::Key::Kind::Join)
            return std::nullopt;
        return static_cast<std::size_t>(dialled->id);
    }
    /// Whether the round trips have often been too long lately, for ten seconds in all.
    [[nodiscard]] bool isSlow() const { return slowMs >= 10'000; }
    /// Takes the round trip of a heartbeat that has arrived \a gapMs after the one before.
    void noteRoundTrip(qint64 ms, qint64 gapMs);
    [[nodiscard]] bool isClockOff() const { return std::abs(clockOffsetMs) > kClockOffMsMax; }
    /// Takes a measurement of clockOffsetMs, unless a better one is less than a minute old and
    /// agrees with it: on a full line, one direction can take seconds longer than the other.
    void noteClock(qint64 offsetMs, qint64 errorMs, qint64 nowMs);
};

/// Every connection of this node, and when each one gets its next heartbeat.
class Links
{
public:
    /// Each node is monitored by this many peers, which get its heartbeats often. The others learn
    /// from them.
    static constexpr std::size_t kMonitorsMax = 8;

    Link &open(const LinkOpened &opened, qint64 nowMs);
    /// The link is the one with its peer from now on.
    void establish(Link &link, bool isNonMember, qint64 nowMs);
    /// Takes the link out. Returns nothing if it is not known.
    std::optional<Link> close(LinkId id);

    [[nodiscard]] const std::map<LinkId, Link> &all() const { return m_links; }
    [[nodiscard]] std::map<LinkId, Link> &all() { return m_links; }
    [[nodiscard]] Link &at(LinkId id) { return m_links.at(id); }
    [[nodiscard]] const Link &at(LinkId id) const { return m_links.at(id); }

    /// The established link with each peer.
    [[nodiscard]] const std::map<NodeId, Link *> &byPeer() const { return m_byPeer; }
    [[nodiscard]] bool isLinked(NodeId peer) const { return m_byPeer.contains(peer); }
    /// Returns null if there is no established link with \a peer.
    [[nodiscard]] Link *to(NodeId peer) const;
    [[nodiscard]] std::vector<LinkId> established() const;
    /// See Link::unstoredId. Ignores a link that is closed.
    void noteUnstored(LinkId link, quint64 id);
    /// Whether this node lacks records of a peer because it could not store them.
    [[nodiscard]] bool needsSpace() const;

    /// @name Non-members: linked peers that are not in the member table
    /// @{
    void markMember(NodeId peer) { m_nonMembers.erase(peer); }
    [[nodiscard]] bool isNonMember(NodeId peer) const { return m_nonMembers.contains(peer); }
    [[nodiscard]] std::size_t nonMemberCount() const { return m_nonMembers.size(); }
    /// Returns since when \a peer has been one.
    [[nodiscard]] std::optional<qint64> nonMemberSinceMs(NodeId peer) const;
    /// @}

    /// @name Heartbeats
    /// @{
    void beatAt(Link &link, qint64 dueMs);
    void beatToAll(qint64 dueMs);
    /// Returns a link whose heartbeat is due, or null. Its next one has to be scheduled.
    [[nodiscard]] Link *nextBeat(qint64 nowMs);
    /// Returns the peers that monitor \a subject: the same at each node that is linked with the
    /// same members. Nothing breaks if two nodes disagree, since each heartbeat says when the next
    /// one comes.
    [[nodiscard]] std::vector<NodeId> monitorsOf(NodeId subject) const;
    /// Finds the monitors of \a self anew if links have changed. A new one gets a heartbeat now.
    void updateMonitors(NodeId self, qint64 nowMs);
    /// Whether \a peer monitors this node.
    [[nodiscard]] bool isMonitor(NodeId peer) const
    {
        return std::ranges::count(m_monitors, peer) > 0;
    }
    /// @}

    /// Returns the links for which \a idleAfterMs has passed. That time may change with the member
    /// table, whose hash is \a tableHash.
    std::vector<LinkId> idle(quint64 tableHash, qint64 nowMs,
                             const std::function<qint64(const Link &)> &idleAfterMs);

private:
    std::map<LinkId, Link> m_links = {};
    std::map<NodeId, Link *> m_byPeer = {};
    std::map<NodeId, qint64> m_nonMembers = {};
    std::set<std::pair<qint64, LinkId>> m_beats = {};
    /// The members that monitor this node. Empty: they have to be found.
    std::vector<NodeId> m_monitors = {};
    std::optional<quint64> m_idleTable = {};
    qint64 m_idleDueMs = 0; ///< No link is idle before, while the member table stays the same.
};

} // namespace dynakv::core

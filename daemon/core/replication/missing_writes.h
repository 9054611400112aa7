// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/acceptor.h"

#include <functional>
#include <map>

namespace dynakv::core {

/// Knows whether this node is behind, and waits for the writes that it lacks.
///
/// If all disks are slow, all members are behind all the time. But their missing writes are on the
/// way. So this node sends a FlushRequest to each peer that calls it behind. The reply travels
/// behind the pushes of that peer. When those pushes are stored, this node has every write that
/// those peers acknowledged before it asked.
class MissingWrites : Part
{
public:
    static constexpr qint64 kSilentMs = 500; ///< How long a peer has for its reply.
    /// Demand::All adds a round trip up to this long. A longer one would use up a listing's time.
    static constexpr qint64 kRoundTripMsMax = 700;
    static constexpr std::size_t kWaitsMax = 256; ///< Further waits fail at once.
    using Done = std::function<void(bool hasWrites, const Turn &)>;

    MissingWrites(NodeContext &node, const Acceptor &acceptor)
        : Part(node)
        , m_acceptor(acceptor)
    {
    }

    /// Whether the latest writes of another member may be missing here: this node is slow, was
    /// away, or could not store them.
    [[nodiscard]] bool isBehind(qint64 nowMs) const;
    /// Whether other members have to answer its plain reads. Like isBehind(), but false if only a
    /// peer that is still catching up has the writes: that peer answers no reads.
    [[nodiscard]] bool needsOthers(qint64 nowMs) const;
    /// Whether a link to \a peer was lost lately, while that peer called this node behind.
    [[nodiscard]] bool wasLost(NodeId peer, qint64 nowMs) const;
    [[nodiscard]] bool wasAnyLost(qint64 nowMs) const;
    /// Whether that has happened several times in a row, without a restart of the peer.
    [[nodiscard]] bool keepsLosing(NodeId peer, qint64 nowMs) const
    {
        return wasLost(peer, nowMs) && m_losses.at(peer).isRepeatedInOneRun;
    }

    /// Calls \a done once, at the end of this turn or a later one, with whether \a demand is met.
    void wait(Demand demand, int timeoutMs, Done done, const Turn &turn);
    void answered(LinkId link, const FlushReply &reply);
    /// Ends the waits whose result is known. To be called at the end of each turn.
    void proceed(const Turn &turn);
    void linkLost(const Link &lost, qint64 nowMs);
    /// The process of \a member has ended, so waiting for its writes does not help if no other
    /// member can bring them.
    void memberStopped(NodeId member);

private:
    struct Wait
    {
        Done done = {};
        Demand demand = Demand::All;
        qint64 deadlineMs = 0;
        qint64 sinceMs = 0;
        qint64 replyMs = kSilentMs; ///< How long the awaited peers have for their replies.
        /// The links without a reply. True: Demand::Heard may skip that peer.
        std::map<LinkId, bool> awaited = {};
        bool skipsPeer = false;   ///< A lost or silent peer may have writes that this node lacks.
        Ticket lastPush = 0;      ///< All pushes up to this ticket have to be stored.
        bool awaitsLinks = false; ///< It begins again at each turn, see Gap::awaitsLinks().
        bool awaitsComparison = false; ///< The node is not behind, but see Gap::isUnclear().
        std::optional<bool> result = {};
    };
    /// A lost link whose peer called this node behind.
    struct Loss
    {
        qint64 untilMs = 0; ///< Until then, this node counts as behind.
        quint64 bootId = 0; ///< Of the peer. A new process has forgotten its hints.
        bool isRepeated = false;
        quint64 lastBootId = 0; ///< Of the peer, at the last loss.
        bool isRepeatedInOneRun = false;
        bool hasStopped = false;
    };

    void begin(quint64 id, Wait &wait, const Turn &turn);
    [[nodiscard]] std::optional<bool> resultOf(Wait &wait, qint64 nowMs) const;
    [[nodiscard]] bool hearsMajority(const Wait &wait, qint64 nowMs) const;

    const Acceptor &m_acceptor;
    std::map<quint64, Wait> m_waits = {}; ///< By the id of their messages.
    std::map<NodeId, Loss> m_losses = {};
};

} // namespace dynakv::core

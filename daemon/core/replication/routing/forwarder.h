// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/request_limit.h"
#include "daemon/core/replication/voting/homes.h"
#include "daemon/core/replication/replica/outbox.h"

#include <map>
#include <optional>
#include <set>

namespace dynakv::core {

/// Writes that travel between the node that a client asked and the one that coordinates them. An
/// update goes to the home of its key. A node that joins or catches up, or does not have the key,
/// sends all writes there. This class handles both ends, and Homes chooses the link.
///
/// If the link is lost or silent, the outcome of its writes is unknown.
class Forwarder : Part
{
public:
    Forwarder(const NodeContext &node, HybridClock &clock, Links &links, const Homes &homes)
        : Part(node)
        , m_clock(clock)
        , m_links(links)
        , m_homes(homes)
    {
    }

    void forward(Job<WriteGroup> group, LinkId link, const Turn &turn);
    /// Sends the writes of this turn.
    void sendWrites(const Turn &turn);
    /// Takes the outcomes of such writes.
    void receive(LinkId link, const GroupOutcome &told, const Turn &turn);
    /// Returns a peer's writes, whose outcomes go back to it. Refuses them if there are too many,
    /// or if the peer may have given up on them.
    std::optional<Job<WriteGroup>> accept(LinkId link, const ForwardedGroup &sent);
    /// Sends the outcomes of this turn. A refusal must follow the heartbeat that gives its reason,
    /// so that the peer can choose another home.
    void sendOutcomes(const Turn &turn);

    [[nodiscard]] bool hasWrites() const { return !m_outgoing.empty(); }
    [[nodiscard]] bool hasIncoming() const { return !m_incoming.isEmpty(); }
    /// Returns the links on which this node waits for outcomes.
    [[nodiscard]] std::set<LinkId> awaitedLinks() const;
    /// Refuses the writes that the stopping member on \a link has not taken.
    void peerStops(const Link &link, const Turn &turn);
    void linkLost(LinkId link, const Turn &turn);
    /// Answers the writes whose time is up, or whose link is silent.
    void expire(const Turn &turn);

private:
    struct Outgoing
    {
        Job<WriteGroup>::Answer answer = {};
        std::size_t count = 0; ///< Number of writes.
        LinkId link = 0;
        qint64 deadlineMs = 0;
    };

    void end(const std::function<bool(quint64 id, const Outgoing &)> &isEnded,
             const WriteOutcome &outcome, const Turn &turn);
    [[nodiscard]] const char *obstacleTo(const Link &link) const;

    HybridClock &m_clock;
    Links &m_links;
    const Homes &m_homes;
    std::map<quint64, Outgoing> m_outgoing;
    Outbox<ForwardedGroup> m_writes;
    Outbox<GroupOutcome> m_outcomes;
    RequestLimit m_incoming;
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <map>
#include <optional>

namespace dynakv::core {

/// Writes that travel between the node that a client asked and the one that coordinates them. An
/// update goes to the home of its key. A node that joins or catches up, or does not
/// have the key, sends all writes to a voter that serves, its *stand-in*. This class handles both
/// ends.
///
/// A node that does not hear the home sends the write to another member that does. That one passes
/// on the write, the record and the outcome.
class Forwarder : Part
{
public:
    /// Writes that were sent to another node, and its outcomes.
    struct Forwarded : Job<WriteGroup>
    {
        NodeId home = kNoHome;
        qint64 sentMs = 0;
        WriteGroup::Outcome outcomes = {};
    };

    Forwarder(const NodeContext &node, HybridClock &clock, Links &links)
        : Part(node)
        , m_clock(clock)
        , m_links(links)
    {
    }

    /// Sends an update to \a home over \a link, which leads there or to a member that
    /// passes it on. If \a home is kNoHome, sends any writes to the stand-in on \a link.
    void forward(Job<WriteGroup> group, NodeId home, LinkId link, bool mayReturn, const Turn &turn);
    /// Takes the outcomes of such writes. If the write was refused and \a mayReturn was set,
    /// returns it with the time it has left, so that it can be tried at another node.
    std::optional<Forwarded> receive(LinkId link, const ForwardedOutcome &told, const Turn &turn);
    /// Returns a peer's writes, whose outcomes go back to it. Refuses them if there are too many.
    std::optional<Job<WriteGroup>> accept(LinkId link, const ForwardedWrite &sent,
                                          const Turn &turn);

    [[nodiscard]] bool hasWrites() const { return !m_outgoing.empty(); }
    [[nodiscard]] bool hasIncoming() const { return m_incomingBytes > 0; }
    /// Returns the answers that the stopping member on \a link would give to the writes that it has
    /// not taken.
    [[nodiscard]] std::vector<ForwardedOutcome> refusalsOf(const Link &link) const;
    void linkLost(LinkId link, const Turn &turn);
    /// Answers the writes whose time is up.
    void expire(const Turn &turn);

private:
    struct Outgoing : Forwarded
    {
        LinkId link = 0;
        qint64 deadlineMs = 0;
        bool mayReturn = false;
    };

    void giveUp(const std::function<bool(const Outgoing &)> &isLost, const QByteArray &why,
                const Turn &turn);

    HybridClock &m_clock;
    Links &m_links;
    std::map<quint64, Outgoing> m_outgoing;
    qsizetype m_incomingBytes = 0;
};

} // namespace dynakv::core

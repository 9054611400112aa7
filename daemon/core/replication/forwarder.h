// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/node_context.h"

#include <map>
#include <optional>

namespace dynakv::core {

/// Conditional writes that travel between the node that a client asked and the home of the key:
/// those of this node's clients, and those that this node judges for others.
///
/// A client must find its write at the node that answered it. So the answer waits until this node
/// has the record too, within the time-out of the write. Only if the home has waited for every
/// reachable member, it does not wait.
///
/// A node that does not hear the home sends the write to another member that does. That one passes
/// on the write, the record and the outcome.
class Forwarder : Part
{
public:
    using Part::Part;

    /// Sends a write to \a home over \a link, which leads there or to a member that passes it on.
    void forward(Job<WriteRequest> write, NodeId home, LinkId link, bool mayReturn,
                 const Turn &turn);
    /// The home tells the outcome of such a write. If the home has refused it and \a mayReturn was
    /// set, returns the write with the time it has left: then this node judges it.
    std::optional<Job<WriteRequest>> receive(LinkId link, const ForwardedOutcome &outcome,
                                             const Turn &turn);
    /// A record was stored here. An answer may have waited for it.
    void stored(const Record &record, const Turn &turn);

    /// Returns a peer's write, whose outcome goes back to it. Refuses it if there are too many.
    std::optional<Job<WriteRequest>> accept(LinkId link, const ForwardedWrite &write,
                                            const Turn &turn);

    void linkLost(LinkId link, const Turn &turn);
    /// Answers the writes whose time is up.
    void expire(const Turn &turn);

private:
    struct Outgoing : Job<WriteRequest>
    {
        LinkId link = 0;
        qint64 deadlineMs = 0;
        bool mayReturn = false;
        WriteOutcome outcome = {};
    };

    [[nodiscard]] bool isStored(const Outgoing &write) const;
    void giveUp(const std::function<bool(const Outgoing &)> &isLost, const QByteArray &why,
                const Turn &turn);

    std::map<quint64, Outgoing> m_outgoing;
    std::multimap<QByteArray, Outgoing> m_done; ///< Writes that wait for their record, by key.
    qsizetype m_incomingBytes = 0;
};

} // namespace dynakv::core

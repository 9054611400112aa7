// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/member.h"
#include "daemon/core/record_source.h"
#include "daemon/core/time.h"
#include "daemon/core/turn.h"

#include <map>
#include <optional>

namespace dynakv::core {

/// Conditional writes that travel between the node that a client asked and the home of the key:
/// those of this node's clients, and those that this node judges for others.
///
/// A client must find its write at the node that answered it. So the answer waits until this node
/// has the record too, within the time-out of the write.
///
/// A node that does not hear the home sends the write to another member that does. That one passes
/// on the write, the record and the outcome.
class Forwarder
{
public:
    /// \a ids numbers messages and is shared with the node.
    Forwarder(const RecordSource &records, quint64 &ids)
        : m_records(records)
        , m_ids(ids)
    {
    }

    /// Sends a write to \a home over \a link, which leads there or to a member that passes it on.
    void forward(const Asked<WriteRequest> &write, const MemberRecord &home, LinkId link,
                 const Turn &turn);
    /// The home tells the outcome of such a write. Returns the write, with the time it has left, if
    /// the home has refused it: then this node judges it.
    std::optional<Asked<WriteRequest>> receive(LinkId link, const ForwardedOutcome &outcome,
                                               const Turn &turn);
    /// A record was stored here. An answer may have waited for it.
    void stored(const Record &record, const Turn &turn);

    /// Takes a peer's write. Returns the id under which it has to be done here, or nothing if there
    /// are too many.
    std::optional<RequestId> accept(LinkId link, const ForwardedWrite &write);
    /// Tells the peer the outcome of its write.
    void answered(RequestId request, WriteOutcome outcome, const Turn &turn);

    void linkLost(LinkId link, const Turn &turn);
    /// Answers the writes whose time is up.
    void expire(const Turn &turn);

private:
    struct Outgoing : Asked<WriteRequest>
    {
        QByteArray home = {}; ///< Its API address, for people.
        LinkId link = 0;
        qint64 deadlineMs = 0;
        std::optional<WriteOutcome> done = {}; ///< The outcome, while the record has not arrived.
    };
    struct Incoming
    {
        LinkId link = 0; ///< 0: it was lost, and nobody waits for the outcome.
        quint64 id = 0;
        qsizetype bytes = 0;
    };

    [[nodiscard]] bool holds(const QByteArray &key, const Version &version) const;
    void answer(const Outgoing &write, WriteOutcome outcome, const Turn &turn);
    void answerUnknown(const Outgoing &write, const char *why, const Turn &turn);

    const RecordSource &m_records;
    quint64 &m_ids;
    std::map<quint64, Outgoing> m_outgoing;
    std::multimap<QByteArray, quint64> m_awaited; ///< Writes that wait for their record, by key.
    std::map<RequestId, Incoming> m_incoming;
    RequestId m_lastIncoming = 0;
    qsizetype m_incomingBytes = 0;
};

} // namespace dynakv::core

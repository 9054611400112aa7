// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <deque>
#include <utility>
#include <variant>

namespace dynakv::core {

/// Answers the peers that compare their records with this node's: the other end of a SyncSession.
///
/// Each answer takes up to a millisecond. They are given in order, one for each Resume, so that the
/// driver decides how much time the peers get. A request for a single record is answered
/// immediately: it is little work, and a client may be waiting. So is each request during an early
/// purge.
class SyncResponder : Part
{
public:
    /// More requests on one link are dropped. A SyncSession has at most kOpenPartitionsMax at a
    /// time, and fails if an answer does not come.
    static constexpr int kWaitingMaxPerLink = 64;

    using Request = std::variant<LeavesRequest, StampsRequest, FetchRequest>;

    using Part::Part;

    void receive(LinkId link, Request request, const Turn &turn);
    /// Answers the next request. Returns false if \a event is not for this class.
    bool resumed(const Resumed &event, const Turn &turn);
    /// The link is lost, or its peer begins another anti-entropy session.
    void dropRequests(LinkId link);

private:
    void resumeNext(const Turn &turn);
    void reply(LinkId link, const Request &request, const Turn &turn) const;

    Ticket m_ticket = 0; ///< The ticket of the Resume under way, or 0.
    using Waiting = std::pair<LinkId, Request>;
    std::deque<Waiting> m_waiting = {};
};

/// Pure functions of the request and the table.
LeavesReply answer(const LeavesRequest &request, const RecordSource &records);
StampsReply answer(const StampsRequest &request, const RecordSource &records, quint64 watermark);
FetchReply answer(const FetchRequest &request, const RecordSource &records);

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/turn.h"
#include "daemon/core/message.h"
#include "daemon/core/record_source.h"

#include <deque>
#include <map>
#include <utility>
#include <variant>

namespace dynakv::core {

/// Answers the peers that compare their records with this node's: the other end of a SyncSession.
///
/// Each answer takes up to a millisecond. They are given in order, one for each Resume, so that the
/// driver decides how much time the peers get. Only a request for a single record is answered at
/// once: it is little work, and a client may be waiting.
class SyncResponder
{
public:
    /// More requests on one link are dropped. A SyncSession has at most kPartitionsAtOnce at a
    /// time, and fails if an answer does not come.
    static constexpr int kWaitingMaxPerLink = 64;

    using Request = std::variant<LeavesRequest, StampsRequest, FetchRequest>;

    /// \a ids numbers the tickets.
    SyncResponder(const RecordSource &records, quint64 &ids)
        : m_records(records)
        , m_ids(ids)
    {
    }

    void receive(LinkId link, Request request, const Turn &turn);
    /// Answers the next request. This node has purged up to \a watermark. Returns false if \a event
    /// is not for this class.
    bool resumed(const Resumed &event, quint64 watermark, const Turn &turn);
    void linkLost(LinkId link);

private:
    void resumeNext(const Turn &turn);

    const RecordSource &m_records;
    quint64 &m_ids;
    Ticket m_ticket = 0; ///< Of the Resume under way, 0: none.
    std::deque<std::pair<LinkId, Request>> m_waiting = {};
    std::map<LinkId, int> m_perLink = {};
};

/// Pure functions of the request and the table. \a caughtUp: whether this node holds everything
/// that the cluster holds.
RootsReply answer(const RootsRequest &request, const RecordSource &records, bool caughtUp,
                  quint64 promise, const Holdings &holdings);
LeavesReply answer(const LeavesRequest &request, const RecordSource &records);
StampsReply answer(const StampsRequest &request, const RecordSource &records, quint64 watermark);
FetchReply answer(const FetchRequest &request, const RecordSource &records);

} // namespace dynakv::core

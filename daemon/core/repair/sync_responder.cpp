// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/sync_responder.h"

#include "daemon/core/repair/early_purge.h"

namespace dynakv::core {

void SyncResponder::receive(LinkId link, Request request, const Turn &turn)
{
    const auto *const fetch = std::get_if<FetchRequest>(&request);
    if ((fetch && fetch->keys.size() == 1) || purgesEarly(m_node))
        return reply(link, request, turn);
    if (std::ranges::count(m_waiting, link, &Waiting::first) >= kWaitingMaxPerLink)
        return;
    m_waiting.emplace_back(link, std::move(request));
    resumeNext(turn);
}

void SyncResponder::resumeNext(const Turn &turn)
{
    if (m_ticket != 0 || m_waiting.empty())
        return;
    m_ticket = ++m_node.ids;
    turn.out.push_back(Resume{m_ticket});
}

bool SyncResponder::resumed(const Resumed &event, const Turn &turn)
{
    if (m_ticket == 0 || event.ticket != m_ticket)
        return false;
    m_ticket = 0;
    if (m_waiting.empty())
        return true;
    const auto [link, request] = std::move(m_waiting.front());
    m_waiting.pop_front();
    resumeNext(turn);
    reply(link, request, turn);
    return true;
}

void SyncResponder::reply(LinkId link, const Request &request, const Turn &turn) const
{
    if (const auto *stamps = std::get_if<StampsRequest>(&request))
        turn.send(link, answer(*stamps, m_node.records, m_node.state.watermark));
    else if (const auto *leaves = std::get_if<LeavesRequest>(&request))
        turn.send(link, answer(*leaves, m_node.records));
    else
        turn.send(link, answer(std::get<FetchRequest>(request), m_node.records));
}

void SyncResponder::dropRequests(LinkId link)
{
    std::erase_if(m_waiting, [link](const auto &each) { return each.first == link; });
}

LeavesReply answer(const LeavesRequest &request, const RecordSource &records)
{
    return {request.id, request.partition, records.treeLeaves(request.partition)};
}

StampsReply answer(const StampsRequest &request, const RecordSource &records, quint64 watermark)
{
    StampsReply reply{request.id, request.partition, {}, {}, watermark, {}};
    if (request.lacksAll) {
        RecordSlice slice = records.records(request.partition, request.leaves, request.after,
                                            {kVisitsMax, kPieceRecords, kPushBytesTarget});
        reply.records = std::move(slice.records);
        reply.reached = std::move(slice.reached);
        return reply;
    }
    StampSlice slice = records.stamps(request.partition, request.leaves, request.after, kVisitsMax);
    reply.stamps = std::move(slice.stamps);
    reply.reached = std::move(slice.reached);
    return reply;
}

FetchReply answer(const FetchRequest &request, const RecordSource &records)
{
    FetchReply reply{request.id, {}, 0};
    qsizetype bytes = 0;
    for (const QByteArray &key : request.keys) {
        if (bytes >= kPushBytesTarget)
            break;
        ++reply.answeredKeys;
        if (request.onlyTombstones && records.hasValue(key))
            continue;
        if (auto record = records.find(key)) {
            bytes += record->key.size() + record->value.size();
            reply.records.push_back(std::move(*record));
        }
    }
    return reply;
}

} // namespace dynakv::core

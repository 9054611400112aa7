// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/replica/compaction_inquiry.h"

#include <algorithm>

namespace dynakv::core {

void CompactionInquiry::ask(const Requested<OperatorRequest> &client, const Turn &turn)
{
    Open open{client.request,
              {client.what.erasure, client.what.erased},
              turn.now.monoMs + client.what.timeoutMs};
    for (const auto &[id, member] : m_node.members.all())
        open.awaited[id] = member.api.toString();
    if (!poll(open, turn))
        m_open.push_back(std::move(open));
}

std::set<Attempt> CompactionInquiry::commitsInSlots() const
{
    std::set<Attempt> commits;
    for (const auto &[key, attempt] : m_node.records.locks({})) {
        if (isSlotKey(key))
            commits.insert(attempt);
    }
    return commits;
}

void CompactionInquiry::asked(LinkId link, const CompactionRequest &request, const Turn &turn)
{
    if (std::set<Attempt> commits = commitsInSlots(); commits.empty() && !m_node.records.hasPages())
        turn.out.emplace_back(AnswerCompaction{link, request});
    else
        m_delayed.try_emplace({link, request.erasure},
                              Delayed{{link, request}, std::move(commits), turn.now.monoMs});
}

void CompactionInquiry::answered(NodeId member, const CompactionReply &reply, const Turn &turn)
{
    std::erase_if(m_open, [&](Open &open) {
        if (open.compaction.erasure != reply.erasure || !open.awaited.contains(member) ||
            !reply.hasEnded)
            return false;
        if (!reply.fault.isEmpty())
            return fail(open, member, reply.fault, turn);
        open.awaited.erase(member);
        if (open.awaited.empty())
            turn.answer<OperatorRequest>(open.request, open.outcome);
        return open.awaited.empty();
    });
}

void CompactionInquiry::tick(const Turn &turn)
{
    std::erase_if(m_delayed, [&](const auto &each) {
        const auto isAwaited = [&each](const Attempt &held) {
            return each.second.commits.contains(held);
        };
        if (std::ranges::any_of(commitsInSlots(), isAwaited) ||
            !m_hasSwept(each.second.answer.request.keys, each.second.sinceMs, turn))
            return false;
        turn.out.emplace_back(each.second.answer);
        return true;
    });
    std::erase_if(m_open, [&](Open &open) { return poll(open, turn); });
}

bool CompactionInquiry::poll(Open &open, const Turn &turn)
{
    for (const auto &[id, address] : open.awaited) {
        if (id == m_node.state.node)
            asked(kOwnLink, open.compaction, turn);
        else if (const Link *const link = m_node.links.to(id))
            turn.send(link->id, open.compaction);
        else
            return fail(open, id, "there is no connection with it", turn);
    }
    if (turn.now.monoMs < open.deadlineMs)
        return false;
    open.outcome.status = OperatorOutcome::Status::NotInTime;
    turn.answer<OperatorRequest>(open.request, open.outcome);
    return true;
}

bool CompactionInquiry::fail(Open &open, NodeId member, const QByteArray &why, const Turn &turn)
{
    turn.answer<OperatorRequest>(
        open.request, {OperatorOutcome::Status::Conflict,
                       open.awaited.at(member) + " has not compacted its data file: " + why});
    return true;
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/lists/clock_cut.h"

#include <algorithm>

namespace dynakv::core {

void ClockCut::find(Job<CutRequest> request, const Turn &turn)
{
    const qint64 deadlineMs = turn.now.monoMs + request.what.timeoutMs;
    Open &open = m_open.emplace_back(Open{std::move(request), deadlineMs});
    ask(open, turn);
    if (proceed(open, turn))
        m_open.pop_back();
}

void ClockCut::ask(Open &open, const Turn &turn)
{
    ++open.rounds;
    m_clock.observe(m_node.records.newestClock(), turn.now);
    open.question = {++m_node.ids, m_clock.next(turn.now, 0)};
    open.answered = {m_node.state.node};
    open.awaited.clear();
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        open.awaited[peer] = link->id;
        turn.send(link->id, open.question);
    }
}

bool ClockCut::proceed(Open &open, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    std::erase_if(open.awaited, [&](const auto &each) {
        return !m_node.links.all().contains(each.second) ||
               !m_leases.isReachable(each.first, nowMs);
    });
    const bool hasMajority = isMajority(open.answered);
    if (!hasMajority && !open.awaited.empty()) {
        if (nowMs >= open.deadlineMs)
            open.answer(refusalOf(open.what, "too few members answered in time"), turn);
        return nowMs >= open.deadlineMs;
    }
    open.hasMajority &= hasMajority;
    if (open.rounds == 1) {
        ask(open, turn);
        return proceed(open, turn);
    }
    open.answer({open.question.clock, open.hasMajority}, turn);
    return true;
}

/// A member that catches up may lack records, but its clock counts, as for a write.
bool ClockCut::isMajority(const std::set<NodeId> &members) const
{
    return std::ranges::all_of(m_node.placement.groups(), [&](const auto &each) {
        const quint8 group = each.first;
        const auto counts = [&](NodeId voter) {
            if (voter == m_node.state.node)
                return m_voters.countsItself(group);
            const Link *const link = m_node.links.to(voter);
            return members.contains(voter) &&
                   (m_voters.isIntact(voter) || (link != nullptr && m_voters.isCaughtUp(*link)));
        };
        return std::ranges::count_if(m_node.placement.votersOf(group), counts) >=
               majorityOf(m_node.placement.replicasOf(group));
    });
}

void ClockCut::answered(NodeId member, const ClockReply &reply, const Turn &turn)
{
    const auto at =
        std::ranges::find(m_open, reply.id, [](const Open &open) { return open.question.id; });
    if (at == m_open.end())
        return;
    at->awaited.erase(member);
    at->answered.insert(member);
    if (proceed(*at, turn))
        m_open.erase(at);
}

void ClockCut::tick(const Turn &turn)
{
    for (auto at = m_open.begin(); at != m_open.end();)
        at = proceed(*at, turn) ? m_open.erase(at) : std::next(at);
}

} // namespace dynakv::core

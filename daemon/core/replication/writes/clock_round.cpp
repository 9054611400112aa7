// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/clock_round.h"

#include "daemon/core/replication/writes/joined_writes.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

WriteOutcome noMajority(const QByteArray &why, int replicas)
{
    return {.status = WriteOutcome::Status::NotReady,
            .required = majorityOf(replicas),
            .replicas = replicas,
            .detail = "this request needs a majority of the members, but " + why +
                      "; nothing was changed"};
}

void ClockRound::refuse(const Waiting &waiting, const QByteArray &why, const Turn &turn) const
{
    waiting.answer(std::vector(waiting.what.writes.size(), noMajority(why, m_replicas)), turn);
}

Job<WriteGroup> ClockRound::Waiting::take(qint64 nowMs)
{
    what.writes.front().timeoutMs = static_cast<int>(std::max<qint64>(deadlineMs - nowMs, 1));
    return {std::move(what), std::move(answer)};
}

void ClockRound::add(Job<WriteGroup> group, qint64 nowMs)
{
    const int timeoutMs = group.what.writes.front().timeoutMs;
    m_waiting.push_back({std::move(group), nowMs + timeoutMs, m_asked + 1});
}

bool ClockRound::isQuestionDue(qint64 nowMs) const
{
    return !m_waiting.empty() && m_waiting.back().question > m_asked && nowMs >= m_nextMs;
}

void ClockRound::ask(const ClockRequest &request, std::vector<LinkId> links, bool countsItself,
                     const Turn &turn)
{
    // Writes gather while a question is under way, but not for a whole round trip of a long line.
    constexpr qint64 kGatherMs = 10;
    m_nextMs = turn.now.monoMs + kGatherMs;
    for (const LinkId link : links)
        turn.send(link, request);
    m_open.push_back(
        {request.id, ++m_asked, std::move(links), majorityOf(m_replicas) - (countsItself ? 1 : 0)});
}

void ClockRound::answered(LinkId link, quint64 id)
{
    const auto question = std::ranges::find(m_open, id, &Open::id);
    if (question != m_open.end() && std::erase(question->awaited, link) > 0)
        --question->missing;
}

void ClockRound::linkLost(LinkId link)
{
    for (Open &question : m_open)
        std::erase(question.awaited, link);
}

std::optional<ClockRound::Ended> ClockRound::takeEnded()
{
    const auto question = std::ranges::find_if(
        m_open, [](const Open &each) { return each.missing <= 0 || each.awaited.empty(); });
    if (question == m_open.end())
        return std::nullopt;
    const Ended ended{question->number, question->missing <= 0};
    m_open.erase(question);
    if (ended.number == m_asked)
        m_nextMs = 0;
    return ended;
}

std::vector<Job<WriteGroup>> ClockRound::release(const Ended &question, const Turn &turn)
{
    std::vector<Job<WriteGroup>> ready;
    std::erase_if(m_waiting, [&](Waiting &each) {
        if (question.hasMajority) {
            if (each.question > question.number || each.deadlineMs <= turn.now.monoMs)
                return false;
            ready.push_back(each.take(turn.now.monoMs));
            return true;
        }
        if (each.question == question.number)
            refuse(each, "too few of the nodes with this key are reachable", turn);
        return each.question == question.number;
    });
    return joinNeighbours(std::move(ready));
}

std::vector<Job<WriteGroup>> ClockRound::takeAll(qint64 nowMs)
{
    std::vector<Job<WriteGroup>> all;
    for (Waiting &each : std::exchange(m_waiting, {}))
        all.push_back(each.take(nowMs));
    return all;
}

std::vector<Job<WriteGroup>> ClockRound::takeDefaultWrites(qint64 nowMs)
{
    std::vector<Job<WriteGroup>> taken;
    std::erase_if(m_waiting, [&](Waiting &each) {
        if (!each.isDefault())
            return false;
        taken.push_back(each.take(nowMs));
        return true;
    });
    return taken;
}

bool ClockRound::hasLateDefaultWrite(qint64 nowMs) const
{
    return std::ranges::any_of(m_waiting, [nowMs](const Waiting &each) {
        return each.isDefault() && each.deadlineMs - nowMs < each.what.writes.front().timeoutMs / 2;
    });
}

void ClockRound::expire(const Turn &turn)
{
    std::erase_if(m_waiting, [&](const Waiting &each) {
        if (turn.now.monoMs < each.deadlineMs)
            return false;
        refuse(each, "too few replicas answered in time", turn);
        return true;
    });
    std::erase_if(m_open, [this](const Open &question) {
        return m_waiting.empty() || question.number < m_waiting.front().question;
    });
}

} // namespace dynakv::core

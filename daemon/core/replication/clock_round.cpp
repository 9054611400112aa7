// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/clock_round.h"

#include "daemon/core/replication/joined_writes.h"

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
    m_timeoutMs = std::max(m_timeoutMs, timeoutMs);
    m_waiting.push_back({std::move(group), nowMs + timeoutMs, m_asked + 1});
}

std::optional<Asked<ReadRequest>> ClockRound::takeQuestion(qint64 nowMs)
{
    // Writes gather while a question is under way, but not for a whole round trip of a long line.
    constexpr qint64 kGatherMs = 10;
    if (m_waiting.empty() || m_waiting.back().question <= m_asked || nowMs < m_nextMs)
        return std::nullopt;
    m_nextMs = nowMs + kGatherMs;
    const int timeoutMs = std::exchange(m_timeoutMs, 0);
    return Asked<ReadRequest>{++m_asked, {{}, {ReadConcern::Kind::Quorum}, {}, timeoutMs}};
}

std::vector<Job<WriteGroup>> ClockRound::answered(RequestId question, const ReadOutcome &outcome,
                                                  const Turn &turn)
{
    if (question == m_asked)
        m_nextMs = 0;
    std::vector<Job<WriteGroup>> ready;
    std::erase_if(m_waiting, [&](Waiting &each) {
        const qint64 leftMs = each.deadlineMs - turn.now.monoMs;
        if (outcome.status == ReadOutcome::Status::Done) {
            if (each.question > question || leftMs <= 0)
                return false;
            ready.push_back(each.take(turn.now.monoMs));
            return true;
        }
        if (each.question == question)
            refuse(each, outcome.detail, turn);
        return each.question == question;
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
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/clock_round.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

WriteOutcome noMajority(const QByteArray &why, const Turn &turn)
{
    return {.status = WriteOutcome::Status::NotReady,
            .required = majorityOf(turn.replicas),
            .replicas = turn.replicas,
            .detail = "this request needs a majority of the members, but " + why +
                      "; nothing was changed"};
}

void ClockRound::Waiting::refuse(const QByteArray &why, const Turn &turn) const
{
    answer(std::vector(what.writes.size(), noMajority(why, turn)), turn);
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
            ready.emplace_back(std::move(each)).what.writes.front().timeoutMs =
                static_cast<int>(leftMs);
            return true;
        }
        if (each.question == question)
            each.refuse(outcome.detail, turn);
        return each.question == question;
    });
    return ready;
}

std::vector<Job<WriteGroup>> ClockRound::takeAll(qint64 nowMs)
{
    std::vector<Job<WriteGroup>> all;
    for (Waiting &each : std::exchange(m_waiting, {})) {
        const auto leftMs = static_cast<int>(std::max<qint64>(each.deadlineMs - nowMs, 1));
        all.emplace_back(std::move(each)).what.writes.front().timeoutMs = leftMs;
    }
    return all;
}

void ClockRound::expire(const Turn &turn)
{
    std::erase_if(m_waiting, [&turn](const Waiting &each) {
        if (turn.now.monoMs < each.deadlineMs)
            return false;
        each.refuse("too few replicas answered in time", turn);
        return true;
    });
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/clock_round.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

int &timeoutMsOf(ClockRound::Write &write)
{
    if (auto *const group = std::get_if<Asked<WriteGroup>>(&write))
        return group->what.writes.front().timeoutMs;
    return std::get<Asked<WriteRequest>>(write).what.timeoutMs;
}

void refuseAll(const ClockRound::Write &write, const QByteArray &why, const Turn &turn)
{
    if (const auto *const group = std::get_if<Asked<WriteGroup>>(&write))
        turn.answer(group->replyTo(),
                    std::vector(group->what.writes.size(), noMajority(why, turn)));
    else
        turn.answer(std::get<Asked<WriteRequest>>(write).replyTo(), noMajority(why, turn));
}

} // namespace

WriteOutcome noMajority(const QByteArray &why, const Turn &turn)
{
    return {.status = WriteOutcome::Status::NotReady,
            .required = majorityOf(turn.replicas),
            .replicas = turn.replicas,
            .detail = "this request needs a majority of the members, but " + why +
                      "; nothing was changed"};
}

void ClockRound::add(Write write, qint64 nowMs)
{
    const int timeoutMs = timeoutMsOf(write);
    m_timeoutMs = std::max(m_timeoutMs, timeoutMs);
    m_waiting.push_back({std::move(write), nowMs + timeoutMs, m_asked + 1});
}

std::optional<Asked<ReadRequest>> ClockRound::takeQuestion(qint64 nowMs)
{
    // Writes gather while a question is under way, but not for a whole round trip of a long line.
    constexpr qint64 kGatherMs = 10;
    if (m_waiting.empty() || m_waiting.back().question <= m_asked || nowMs < m_nextMs)
        return std::nullopt;
    m_nextMs = nowMs + kGatherMs;
    return Asked<ReadRequest>{++m_asked,
                              {{}, {ReadConcern::Kind::Quorum}, {}, std::exchange(m_timeoutMs, 0)},
                              Asker::Clock};
}

std::vector<ClockRound::Write> ClockRound::answered(const Found &found, const Turn &turn)
{
    const RequestId question = found.read.request;
    if (question == m_asked)
        m_nextMs = 0;
    std::vector<Write> ready;
    std::erase_if(m_waiting, [&](Waiting &each) {
        const qint64 leftMs = each.deadlineMs - turn.now.monoMs;
        if (found.outcome.status == ReadOutcome::Status::Done) {
            if (each.question > question || leftMs <= 0)
                return false;
            timeoutMsOf(ready.emplace_back(std::move(each.write))) = static_cast<int>(leftMs);
            return true;
        }
        if (each.question == question)
            refuseAll(each.write, found.outcome.detail, turn);
        return each.question == question;
    });
    return ready;
}

void ClockRound::expire(const Turn &turn)
{
    std::erase_if(m_waiting, [&turn](const Waiting &each) {
        if (turn.now.monoMs < each.deadlineMs)
            return false;
        refuseAll(each.write, "too few replicas answered in time", turn);
        return true;
    });
}

} // namespace dynakv::core

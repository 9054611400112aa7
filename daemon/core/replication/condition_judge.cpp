// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/condition_judge.h"

#include "daemon/core/replication/clock_round.h"

namespace dynakv::core {
namespace {

constexpr const char *kUndecided = "they did not agree on this key in time";

std::optional<Version> liveTagOf(const std::optional<Record> &record, const Turn &turn)
{
    return record && record->isLive(turn.wallMs()) ? std::optional(tagOf(*record)) : std::nullopt;
}

/// Returns the write that stores \a record again, or a tombstone if it has expired.
WriteRequest takeOverOf(const Record &record, const Turn &turn)
{
    WriteRequest write{.key = record.key, .concern = {WriteConcern::Kind::Quorum}};
    write.keepsValue = !record.isExpired(turn.wallMs());
    write.kind = write.keepsValue ? record.kind : RecordKind::Tombstone;
    return write;
}

/// Returns why \a record cannot be stored again. It needs memory if this node has missed it.
std::optional<WriteOutcome> refusalToKeep(const Record &record, const OwnMemory &memory,
                                          const Turn &turn)
{
    if (std::vector kept{record}; memory.dropUnfit(kept) == 0)
        return std::nullopt;
    return WriteOutcome{.status = WriteOutcome::Status::NoSpace,
                        .replicas = turn.replicas,
                        .detail = "a majority must store this key first, and the memory of a "
                                  "member is full (--max-memory); delete keys, or raise it"};
}

/// Returns whether \a write only needs its place in the queue of its key.
bool needsNoBallot(const WriteRequest &write)
{
    return write.asOfClock && write.condition.isEmpty();
}

} // namespace

bool ConditionJudge::isMet(const WriteRequest &write, const std::optional<Record> &record,
                           const Turn &turn)
{
    const auto live = liveTagOf(record, turn);
    if (write.asOfClock)
        return live && live->clock < write.asOfClock && write.asOfClock <= record->version.clock;
    return write.condition.holds(live) && (live || !write.keepsValue);
}

void ConditionJudge::add(Job<WriteRequest> write, const Turn &turn)
{
    const auto [at, isNew] = m_queues.try_emplace(write.what.key);
    const qint64 deadlineMs = turn.now.monoMs + write.what.timeoutMs;
    at->second.writes.push_back({std::move(write), deadlineMs, m_lastId});
    if (isNew)
        ask(at, turn);
}

void ConditionJudge::ask(Queues::iterator at, const Turn &turn)
{
    Queue &queue = at->second;
    while (!queue.writes.empty() && needsNoBallot(queue.writes.front().what)) {
        Waiting next = std::move(queue.writes.front());
        queue.writes.pop_front();
        const auto refusal = [&](const WriteRequest &write) { return m_refusal(write, turn); };
        m_replicator.write(groupOf(std::move(next.what), std::move(next.answer)), refusal, turn);
    }
    if (queue.writes.empty()) {
        m_queues.erase(at);
        return;
    }
    // A key that rests is asked for by tick(), which ends its rest.
    queue.isResting = !queue.isResting && queue.rounds >= kQuickRoundsMax;
    if (queue.isResting)
        return;
    const Waiting &first = queue.writes.front();
    ReadRequest read{at->first, {ReadConcern::Kind::Quorum}};
    read.timeoutMs = static_cast<int>(first.deadlineMs - turn.now.monoMs);
    // A promise disturbs other writers, and a condition that fails usually needs none. A write
    // that will be refused must not wait for the promise of a failing disk.
    if (++queue.rounds > 1 ||
        (isMet(first.what, m_node.records.find(at->first), turn) && !m_refusal(first.what, turn)))
        read.ballot = m_replicator.newBallot(turn.now);
    const auto then = [this, at, question = ++m_lastId](const Found &found, const Turn &later) {
        decide(at, question, found, later);
    };
    m_questions.push_back({std::move(read), then});
}

void ConditionJudge::decide(Queues::iterator at, RequestId question, const Found &found,
                            const Turn &turn)
{
    Queue &queue = at->second;
    const auto &record = found.outcome.record;
    const auto live = liveTagOf(record, turn);
    const bool isFinal = found.outcome.isSettled && !(record && record->isExpired(turn.wallMs()));
    while (!queue.writes.empty() && queue.writes.front().arrived < question &&
           !needsNoBallot(queue.writes.front().what)) {
        const Waiting &first = queue.writes.front();
        const bool holds = isMet(first.what, record, turn);
        if (found.outcome.status != ReadOutcome::Status::Done) {
            if (turn.now.monoMs >= found.deadlineMs && first.deadlineMs > found.deadlineMs)
                break; // It has more time than the write for which the question was asked.
            answerFirst(queue, noMajority(found.outcome.detail, turn), turn);
        } else if (!holds && isFinal) {
            answerFirst(queue,
                        {.status = WriteOutcome::Status::ConditionFailed,
                         .version = record ? record->version : Version{},
                         .existed = live.has_value(),
                         .tag = live},
                        turn);
        } else if (record && record->version.clock >= HybridClock::kFollowedMax) {
            answerFirst(
                queue,
                {.status = WriteOutcome::Status::ClockOff,
                 .detail = "this key was written by a broken clock; write it without a condition"},
                turn);
        } else if (turn.now.monoMs >= first.deadlineMs) {
            answerFirst(queue, noMajority(kUndecided, turn), turn);
        } else {
            WriteRequest write = holds ? first.what : takeOverOf(*record, turn);
            write.timeoutMs = static_cast<int>(first.deadlineMs - turn.now.monoMs);
            auto refused = m_refusal(write, turn);
            if (!refused && write.keepsValue)
                refused = refusalToKeep(*record, m_node.ownMemory, turn);
            if (refused)
                answerFirst(queue, *std::move(refused), turn);
            else if (found.isPromised && propose(at, std::move(write), found, holds, turn))
                return;
            else
                break;
        }
    }
    ask(at, turn);
}

bool ConditionJudge::propose(Queues::iterator at, WriteRequest write, const Found &found,
                             bool isForClient, const Turn &turn)
{
    const auto &old = found.outcome.record;
    const Version ballot = *found.read.ballot;
    Record record = write.keepsValue ? *old : recordOf(WriteRequest(write), ballot, turn);
    if (write.keepsValue) {
        record.takeOver(ballot);
        if (write.ttlMs)
            record.expiresAtMs = turn.wallMs() + *write.ttlMs;
    } else if (write.keepsExpiry && old) {
        record.expiresAtMs = old->expiresAtMs;
    }
    const KeyState judged = old ? KeyState{old->version, old->isLive(turn.wallMs())} : KeyState{};
    const auto client = isForClient ? at->second.writes.front().answer : nullptr;
    const auto then = [this, at, client](const auto &outcomes, const Turn &later) {
        const WriteOutcome &outcome = outcomes.front();
        Queue &queue = at->second;
        if (client)
            client(outcome, later);
        if (client || outcome.status == WriteOutcome::Status::Done)
            queue.rounds = 0;
        else if (queue.rounds >= kQuickRoundsMax && !queue.writes.empty())
            answerFirst(queue, noMajority(outcome.detail, later), later);
        ask(at, later);
    };
    if (!m_replicator.propose({{{std::move(write)}}, then}, std::move(record), judged, turn))
        return false;
    if (isForClient)
        at->second.writes.pop_front();
    return true;
}

void ConditionJudge::answerFirst(Queue &queue, WriteOutcome outcome, const Turn &turn)
{
    queue.writes.front().answer(std::move(outcome), turn);
    queue.writes.pop_front();
    queue.rounds = 0;
}

void ConditionJudge::tick(const Turn &turn)
{
    for (auto it = m_queues.begin(); it != m_queues.end();) {
        const auto at = it++;
        std::erase_if(at->second.writes, [&turn](const Waiting &each) {
            if (turn.now.monoMs < each.deadlineMs)
                return false;
            each.answer(noMajority(kUndecided, turn), turn);
            return true;
        });
        if (at->second.isResting)
            ask(at, turn);
    }
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/update_judge.h"

#include "daemon/core/replication/clock_round.h"

#include <algorithm>

namespace dynakv::core {
namespace {

using Status = WriteOutcome::Status;

constexpr const char *kUndecided = "they did not agree on this key in time";

/// Returns \a outcome with the members that have stored its round.
WriteOutcome withCopies(WriteOutcome outcome, const WriteOutcome &stored)
{
    outcome.durability = stored.durability;
    outcome.acked = stored.acked;
    outcome.required = stored.required;
    outcome.replicas = stored.replicas;
    return outcome;
}

} // namespace

void UpdateJudge::add(Job<WriteRequest> update, const Turn &turn)
{
    // A purged record no longer tells whether this write has taken effect.
    if (const auto stamped = update.what.stampedVersion();
        stamped && stamped->clock <= m_node.state.watermark)
        return update.answer(noMajority(kUndecided, m_node.placement.replicasOf(update.what.key)),
                             turn);
    const auto [at, isNew] = m_queues.try_emplace(update.what.key);
    const qint64 deadlineMs = turn.now.monoMs + update.what.timeoutMs;
    at->second.waiting.push_back({std::move(update), deadlineMs, m_lastId});
    if (!isNew)
        return;
    const quint8 partition = at->second.partition = slotOf(at->first).partition;
    ++m_queueCounts[partition];
    m_busy.set(partition);
    ask(at, turn);
}

void UpdateJudge::ask(Queues::iterator at, const Turn &turn)
{
    Queue &queue = at->second;
    if (queue.waiting.empty()) {
        m_busy[queue.partition] = --m_queueCounts[queue.partition] > 0;
        m_queues.erase(at);
        return;
    }
    // A backoff lasts until tick() calls this function again.
    queue.isInBackoff = !queue.isInBackoff && queue.rounds >= kQuickRoundsMax;
    if (queue.isInBackoff)
        return;
    const auto timeoutMs = static_cast<int>(queue.waiting.front().deadlineMs - turn.now.monoMs);
    // A promise disturbs other writers, and a condition that fails usually needs none. A write
    // that will be refused must not wait for the promise of a failing disk.
    const auto needsBallot = [&, own = m_node.records.find(at->first)](const Update &each) {
        return (each.what.stampedVersion() ||
                UpdateRound::mayChange(each.what, own, turn.wallMs())) &&
               !m_refusal(each.what, !each.what.function.isEmpty(), turn);
    };
    const auto then = [this, at, question = ++m_lastId](const Found &found, const Turn &later) {
        decide(at, question, found, later);
    };
    if (++queue.rounds == 1 && std::ranges::none_of(queue.waiting, std::cref(needsBallot))) {
        m_questions.emplace_back(
            ReadJob{{at->first, {ReadConcern::Kind::Quorum}, {}, timeoutMs}, then});
        return;
    }
    const bool isForUpdate =
        std::ranges::any_of(queue.waiting, [](const Update &each) { return each.what.isUpdate(); });
    m_questions.emplace_back(
        PromiseJob{{at->first, m_replicator.newBallot(turn.now), isForUpdate, timeoutMs}, then});
}

void UpdateJudge::decide(Queues::iterator at, RequestId question, const Found &found,
                         const Turn &turn)
{
    Queue &queue = at->second;
    if (found.outcome.status == ReadOutcome::Status::Done) {
        if (!runRound(at, roundSizeOf(queue, question, found), found, turn))
            ask(at, turn);
        return;
    }
    while (!queue.waiting.empty() && queue.waiting.front().arrived < question) {
        if (turn.now.monoMs >= found.deadlineMs &&
            queue.waiting.front().deadlineMs > found.deadlineMs)
            break; // It has more time than the update for which the question was asked.
        answerFirst(queue, queue.waiting, noMajority(found.outcome.detail, found.outcome.replicas),
                    turn);
    }
    ask(at, turn);
}

/// A round takes the updates that waited when its question was sent. For a later one, the answers
/// may lack a write that had ended. An update that wants more than a majority would delay the
/// others, so it shares a round only with updates of its own concern.
std::size_t UpdateJudge::roundSizeOf(const Queue &queue, RequestId question,
                                     const Found &found) const
{
    const int replicas = found.outcome.replicas;
    const auto needsMore = [replicas](const Update &each) {
        return requiredOf(each.what.concern, replicas) > majorityOf(replicas);
    };
    const auto endsRound = [&](const Update &each) {
        const Update &first = queue.waiting.front();
        return each.arrived >= question ||
               (each.what.concern != first.what.concern && (needsMore(each) || needsMore(first)));
    };
    const auto size = std::ranges::find_if(queue.waiting, endsRound) - queue.waiting.begin();
    return std::min(static_cast<std::size_t>(size), kGroupWritesMax);
}

/// Applies the first \a size updates. Returns whether their proposal is under way.
bool UpdateJudge::runRound(Queues::iterator at, std::size_t size, const Found &found,
                           const Turn &turn)
{
    Queue &queue = at->second;
    const auto &old = found.outcome.record;
    const Version oldVersion = old ? old->version : Version{};
    const Version ballot = found.promised.value_or(Version{});
    const bool mayPropose = found.promised && oldVersion.clock < ballot.clock;
    const WriteOutcome settled{.durability = m_node.config.durability,
                               .acked = found.outcome.required,
                               .required = found.outcome.required,
                               .replicas = found.outcome.replicas};
    UpdateRound round(old, ballot, size, turn.wallMs());
    bool keepsValue = !round.hasChanged();
    const bool hasHistory = keepOf(m_node.placement.layout().history, at->first) > 0;
    std::vector<Revision> revisions;
    for (; size > 0 && !round.isFull() && (mayPropose || queue.proposed.empty()); --size) {
        Update &update = queue.waiting.front();
        UpdateRound::Step step = round.run(update.what, m_node.config.functions);
        // A plain write is answered only when the members with a lease have it or its successor.
        const bool mustSpread = update.what.stampedVersion() && old;
        if (!step.next && found.outcome.isSettled && !round.hasChanged() && !mustSpread) {
            answerFirst(queue, queue.waiting, withCopies(std::move(step.outcome), settled), turn);
        } else if (oldVersion.clock >= HybridClock::kFollowedMax) {
            answerFirst(
                queue, queue.waiting,
                {.status = Status::ClockOff,
                 .detail = "this key was written by a broken clock; write it without a condition"},
                turn);
        } else if (turn.now.monoMs >= update.deadlineMs) {
            answerFirst(queue, queue.waiting, noMajority(kUndecided, found.outcome.replicas), turn);
        } else if (auto refused =
                       step.next ? refusalToStore(update.what, *step.next, step.keepsValue, turn)
                                 : std::nullopt) {
            answerFirst(queue, queue.waiting, *std::move(refused), turn);
        } else {
            update.outcome = std::move(step.outcome);
            update.isChange = step.next.has_value();
            keepsValue &= !step.next || step.keepsValue;
            if (hasHistory && step.next && !step.keepsValue &&
                (update.outcome.existed || step.next->kind == RecordKind::Value))
                revisions.push_back({*step.next, update.what.author});
            if (step.next)
                round.apply(*std::move(step.next));
            queue.proposed.push_back(std::move(update));
            queue.waiting.pop_front();
        }
    }
    if (queue.proposed.empty())
        return false;

    Record record = round.proposal();
    const WriteRequest options = optionsOf(queue.proposed, turn);
    if (std::ranges::none_of(queue.proposed, &Update::isChange)) {
        const auto refused = refusalToStore(options, record, keepsValue, turn);
        while (refused && !queue.proposed.empty())
            answerFirst(queue, queue.proposed, *refused, turn);
    }
    const auto then = [this, at](const WriteOutcome &stored, const Turn &later) {
        finishRound(at, stored, later);
    };
    if (mayPropose && !queue.proposed.empty() &&
        m_replicator.propose(groupOf(options, then), std::move(record), old, keepsValue, revisions,
                             turn))
        return true;
    putBack(queue);
    return false;
}

/// Returns why this node cannot store \a next with the options of \a write.
std::optional<WriteOutcome> UpdateJudge::refusalToStore(WriteRequest write, const Record &next,
                                                        bool keepsValue, const Turn &turn) const
{
    write.kind = next.kind;
    write.value = next.value;
    write.contentType = next.contentType;
    if (auto refused = m_refusal(write, keepsValue, turn); refused || !keepsValue)
        return refused;
    // A value that stays needs memory if this node has missed it.
    if (std::vector kept{next}; m_node.ownMemory.dropUnfit(kept) == 0)
        return std::nullopt;
    return WriteOutcome{.status = Status::NoSpace,
                        .replicas = m_node.placement.replicasOf(next.key),
                        .detail = "a majority must store this key first, and the memory of a "
                                  "member is full (--max-memory); see `dynakv status`"};
}

/// Returns the longest time-out of \a updates, and the strongest concern and durability of their
/// changes.
WriteRequest UpdateJudge::optionsOf(const Updates &updates, const Turn &turn) const
{
    WriteRequest options{
        .key = updates.front().what.key, .concern = {WriteConcern::Kind::Quorum}, .timeoutMs = 0};
    std::optional<Durability> strongest;
    for (const Update &each : updates) {
        const WriteRequest &write = each.what;
        options.timeoutMs =
            std::max(options.timeoutMs, static_cast<int>(each.deadlineMs - turn.now.monoMs));
        if (!each.isChange)
            continue;
        if (options.concern.kind != WriteConcern::Kind::Reachable)
            options.concern = write.concern; // Each proposal needs a majority anyway.
        strongest = std::max<std::optional<Durability>>(
            strongest, write.durability.value_or(m_node.config.durability));
    }
    if (strongest != m_node.config.durability)
        options.durability = strongest;
    return options;
}

/// Answers the updates of a proposal. \a stored is its outcome.
void UpdateJudge::finishRound(Queues::iterator at, const WriteOutcome &stored, const Turn &turn)
{
    Queue &queue = at->second;
    const bool isDone = stored.status == Status::Done;
    if (!isDone && std::ranges::none_of(queue.proposed, &Update::isChange) &&
        queue.rounds < kQuickRoundsMax)
        putBack(queue);
    while (!queue.proposed.empty()) {
        Update &update = queue.proposed.front();
        answerFirst(queue, queue.proposed,
                    isDone            ? withCopies(std::move(update.outcome), stored)
                    : update.isChange ? stored
                                      : noMajority(stored.detail, stored.replicas),
                    turn);
    }
    ask(at, turn);
}

void UpdateJudge::answerFirst(Queue &queue, Updates &updates, WriteOutcome outcome,
                              const Turn &turn)
{
    const auto answer = std::move(updates.front().answer);
    updates.pop_front();
    queue.rounds = 0;
    answer(std::move(outcome), turn);
}

/// Lets the updates of a round wait for the next one. No proposal may contain their changes.
void UpdateJudge::putBack(Queue &queue)
{
    for (; !queue.proposed.empty(); queue.proposed.pop_back())
        queue.waiting.push_front(std::move(queue.proposed.back()));
}

void UpdateJudge::tick(const Turn &turn)
{
    std::vector<std::pair<Job<WriteRequest>::Answer, WriteOutcome>> late;
    for (auto it = m_queues.begin(); it != m_queues.end();) {
        const auto at = it++;
        Queue &queue = at->second;
        for (Updates *const updates : {&queue.waiting, &queue.proposed}) {
            std::erase_if(*updates, [&](const Update &each) {
                if (turn.now.monoMs < each.deadlineMs)
                    return false;
                WriteOutcome outcome =
                    noMajority(kUndecided, m_node.placement.replicasOf(at->first));
                if (each.isChange && updates == &queue.proposed) {
                    outcome.status = Status::TooFewReplicas;
                    outcome.detail = "too few replicas answered in time";
                }
                late.emplace_back(each.answer, std::move(outcome));
                return true;
            });
        }
        if (queue.isInBackoff)
            ask(at, turn);
    }
    for (const auto &[answer, outcome] : late)
        answer(outcome, turn);
}

} // namespace dynakv::core

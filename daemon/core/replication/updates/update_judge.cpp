// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/updates/update_judge.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/replication/updates/step.h"
#include "daemon/core/replication/writes/clock_round.h"

#include <algorithm>

namespace dynakv::core {
namespace {

using Status = WriteOutcome::Status;

/// Returns \a outcome with the members that have stored its round.
WriteOutcome withCopies(WriteOutcome outcome, const WriteOutcome &stored)
{
    outcome.durability = stored.durability;
    outcome.acked = stored.acked;
    outcome.required = stored.required;
    outcome.replicas = stored.replicas;
    return outcome;
}

/// A transaction was checked for space before its commit, and must then be able to end.
bool needsNoSpace(const WriteRequest &write, const UpdateRound::Step &step)
{
    return step.keepsValue || isFinishStep(write);
}

/// Runs \a writes for as long as there is time. Unless \a keepsEachValue, a large value is dropped
/// when the next one exists. So a round takes any number of updates in the memory of two values.
void runSteps(UpdateRound round, const std::vector<WriteRequest> &writes,
              const UpdateFunctions &functions, bool keepsEachValue,
              const std::function<bool()> &hasTime, std::deque<UpdateRound::Step> &steps)
{
    UpdateRound::Step *undoStack = nullptr;
    for (const WriteRequest &write : writes) {
        UpdateRound::Step &step = steps.emplace_back(round.run(write, functions));
        if (step.next) {
            round.apply(*step.next);
            if (undoStack && !keepsEachValue && undoStack->next->value.size() > kLightBytesMax) {
                undoStack->isSuperseded = true;
                undoStack->next->value = {};
            }
            undoStack = &step;
        }
        if (step.needs || round.isFull(keepsEachValue) || !hasTime())
            break;
    }
    // Whether there is space for a change then depends on the value that is stored.
    for (UpdateRound::Step &step : steps) {
        if (step.isSuperseded)
            step.next->value = undoStack->next->value;
    }
}

} // namespace

WriteOutcome UpdateJudge::undecided(const QByteArray &key) const
{
    return noMajority("they did not agree on this key in time", m_node.placement.replicasOf(key));
}

/// Asks a majority for the record, on behalf of the updates up to Queue::begunUpTo.
void UpdateJudge::ask(Queues::iterator at, const Turn &turn)
{
    Queue &queue = at->second;
    const auto timeoutMs = static_cast<int>(queue.waiting.front().deadlineMs - turn.now.monoMs);
    const auto end = std::ranges::find_if(
        queue.waiting, [&queue](const Update &each) { return each.arrived > queue.begunUpTo; });
    // A promise disturbs other writers, and a condition that fails usually needs none. A write
    // that will be refused must not wait for the promise of a failing disk.
    std::optional<std::optional<Record>> own; // Most updates have no condition, and need no copy.
    const auto needsBallot = [&](const Update &each) {
        const WriteRequest &write = each.what;
        const bool isFree = write.is<ClientWrite>() && write.condition.isEmpty();
        if (!isFree && !own)
            own = m_node.records.find(at->first);
        return (isFree || write.stampedVersion() ||
                UpdateRound::mayChange(write, *own, turn.wallMs())) &&
               !m_refusal(write, !write.function.isEmpty(), turn);
    };
    const auto then = [this, at](const Found &found, const Turn &later) {
        decide(at, found, later);
    };
    queue.ballotClock = 0;
    if (++queue.rounds == 1 && std::none_of(queue.waiting.begin(), end, std::cref(needsBallot))) {
        m_questions.emplace_back(
            ReadJob{{at->first, {ReadConcern::Kind::Quorum}, {}, timeoutMs}, then});
        return;
    }
    const bool isForUpdate = std::any_of(queue.waiting.begin(), end,
                                         [](const Update &each) { return each.what.isUpdate(); });
    const Version ballot = m_replicator.newBallot(turn.now);
    queue.ballotClock = ballot.clock;
    m_questions.emplace_back(PromiseJob{{at->first, ballot, isForUpdate, timeoutMs}, then});
}

quint64 UpdateJudge::oldestBallot() const
{
    quint64 oldest = std::numeric_limits<quint64>::max();
    for (const auto &[key, queue] : m_queues) {
        if (queue.state == Queue::State::InRound && queue.ballotClock != 0)
            oldest = std::min(oldest, queue.ballotClock);
    }
    return oldest;
}

void UpdateJudge::decide(Queues::iterator at, const Found &found, const Turn &turn)
{
    Queue &queue = at->second;
    if (found.outcome.status != ReadOutcome::Status::Done) {
        while (!queue.waiting.empty() && queue.waiting.front().arrived <= queue.begunUpTo) {
            if (turn.now.monoMs >= found.deadlineMs &&
                queue.waiting.front().deadlineMs > found.deadlineMs)
                break; // It has more time than the update for which the question was asked.
            answerFirst(queue, queue.waiting,
                        noMajority(found.outcome.detail, found.outcome.replicas), turn);
        }
        return goOn(at, turn);
    }
    std::size_t size = roundSizeOf(queue, found);
    if (queue.effort != Effort::Light && size > 0)
        return compute(at, size, found, turn);
    UpdateRound round(found.outcome.record, found.promised.value_or(Version{}), size, turn.wallMs(),
                      m_node.purgeLimit());
    const auto runNext = [&](const Update &first) -> std::optional<UpdateRound::Step> {
        if (size == 0 || round.isFull())
            return std::nullopt;
        --size;
        return round.run(first.what, m_node.config.functions);
    };
    if (!runRound(at, round, std::cref(runNext), found, turn))
        goOn(at, turn);
}

/// A round takes the updates that waited when its question was sent. For a later one, the answers
/// may lack a write that had ended. An update that wants more than a majority would delay the
/// others, so it shares a round only with updates of its own concern.
std::size_t UpdateJudge::roundSizeOf(const Queue &queue, const Found &found) const
{
    const int replicas = found.outcome.replicas;
    const auto needsMore = [replicas](const Update &each) {
        return requiredOf(each.what.concern, replicas) > majorityOf(replicas);
    };
    const auto endsRound = [&](const Update &each) {
        const Update &first = queue.waiting.front();
        return each.arrived > queue.begunUpTo ||
               (each.what.concern != first.what.concern && (needsMore(each) || needsMore(first)));
    };
    const auto end = std::ranges::find_if(queue.waiting, endsRound);
    return static_cast<std::size_t>(std::distance(queue.waiting.begin(), end));
}

/// Has the first \a size updates run on another thread. That thread assumes that none of them is
/// refused.
void UpdateJudge::compute(Queues::iterator at, std::size_t size, const Found &found,
                          const Turn &turn)
{
    const Queue &queue = at->second;
    Computation computation{at, found, m_node.placement.hash(),
                            UpdateRound(found.outcome.record, found.promised.value_or(Version{}),
                                        size, turn.wallMs(), m_node.purgeLimit())};
    computation.steps = std::make_shared<std::deque<UpdateRound::Step>>();
    std::vector<WriteRequest> writes;
    for (auto update = queue.waiting.begin(); writes.size() < size; ++update) {
        writes.emplace_back(update->what).effort = queue.effort;
        computation.updates.push_back(update->arrived);
    }
    // At a full node, a change that makes the value smaller must not be judged by a later one.
    const bool keepsEachValue = m_replicator.history().follows(at->first) || m_memory.isFull();
    auto work = [round = computation.round, writes = std::move(writes), steps = computation.steps,
                 &functions = m_node.config.functions,
                 keepsEachValue](const std::function<bool()> &hasTime) {
        runSteps(round, writes, functions, keepsEachValue, hasTime, *steps);
    };
    turn.out.push_back(Compute{++m_node.ids, queue.effort, std::move(work)});
    m_computations.emplace(m_node.ids, std::move(computation));
}

void UpdateJudge::computed(const Computed &computed, const Turn &turn)
{
    Computation done = std::move(m_computations.extract(computed.ticket).mapped());
    Queue &queue = done.at->second;
    std::size_t next = 0;
    std::size_t changes = done.round.changes();
    const auto takeNext = [&](const Update &first) -> std::optional<UpdateRound::Step> {
        // Each result builds on the changes before it, so all of those must be in the proposal.
        if (next == done.steps->size() || first.arrived != done.updates[next] ||
            changes != done.round.changes())
            return std::nullopt;
        // Under overload each round begins at about half of the time. So this limit has to be
        // lower.
        if (first.shareOfTimeLeft(turn.now.monoMs) < 0.25) {
            answerFirst(queue, queue.waiting, tooLate(first), turn);
            return std::nullopt;
        }
        UpdateRound::Step &step = (*done.steps)[next++];
        changes += step.next ? 1U : 0U;
        return std::move(step);
    };
    // What the members have promised under an older layout does not count.
    if (done.layout != m_node.placement.hash() ||
        !runRound(done.at, done.round, std::cref(takeNext), done.found, turn))
        goOn(done.at, turn);
}

/// Applies the results of the first updates. Returns whether their proposal is under way.
bool UpdateJudge::runRound(Queues::iterator at, UpdateRound &round, const NextStep &nextStep,
                           const Found &found, const Turn &turn)
{
    Queue &queue = at->second;
    // Updates are judged only on the newest record of a majority.
    DYNAKV_INVARIANT(queue.state == Queue::State::InRound && queue.proposed.empty());
    DYNAKV_INVARIANT(found.outcome.status == ReadOutcome::Status::Done &&
                     found.outcome.required >= majorityOf(found.outcome.replicas));
    Proposal proposal{found, round, !round.hasChanged(), m_replicator.history().follows(at->first)};
    bool hasParked = false;
    while (!queue.waiting.empty() && (proposal.hasBallot() || queue.proposed.empty())) {
        Update &update = queue.waiting.front();
        auto step = nextStep(update);
        if (step && step->needs) {
            update.what.effort = *step->needs;
            queue.rounds = 0;
        }
        if (!step || step->needs)
            break;
        if (step->isBlocked) {
            parkFirst(queue, proposal);
            hasParked = true;
            continue;
        }
        // The lock is gone, and the parked updates come first.
        if (!queue.parked.empty() && !round.lock() && !endsLock(update.what))
            break;
        if (auto outcome = answerWithoutProposal(update, *step, proposal, turn))
            answerFirst(queue, queue.waiting, *std::move(outcome), turn);
        else
            proposeFirst(queue, *step, proposal);
    }
    queue.wakes |= !queue.parked.empty() && round.lock() != queue.lock;
    if (hasParked && queue.proposed.empty())
        queue.rounds = 0;
    if (!proposal.hasOwnValue)
        putBack(queue);
    return !queue.proposed.empty() && propose(at, proposal, turn);
}

/// Lets the first update wait for the lock that its round has met.
void UpdateJudge::parkFirst(Queue &queue, const Proposal &proposal)
{
    const Version old = proposal.oldVersion();
    queue.lock = proposal.round.lock().value();
    queue.lockVersion = proposal.round.hasChanged() ? proposal.found.promised.value_or(old) : old;
    queue.waiting.front().wasParked = true;
    queue.parked.splice(queue.parked.end(), queue.waiting, queue.waiting.begin());
}

/// Returns the answer of an update that needs no proposal, or may enter none.
std::optional<WriteOutcome> UpdateJudge::answerWithoutProposal(const Update &update,
                                                               UpdateRound::Step &step,
                                                               const Proposal &proposal,
                                                               const Turn &turn) const
{
    const ReadOutcome &read = proposal.found.outcome;
    // These are answered only when the members with a lease have the record or its successor.
    const bool mustSpread =
        (update.what.stampedVersion() || waitsForLeases(update.what)) && read.record;
    if (!step.next && read.isSettled && !proposal.round.hasChanged() && !mustSpread) {
        return withCopies(std::move(step.outcome), {.durability = m_node.config.durability,
                                                    .acked = read.required,
                                                    .required = read.required,
                                                    .replicas = read.replicas});
    }
    if (proposal.oldVersion().clock >= HybridClock::kFollowedMax) {
        return WriteOutcome{
            .status = Status::ClockOff,
            .detail = "this key was written by a broken clock; write it without a condition"};
    }
    if (turn.now.monoMs >= update.deadlineMs)
        return undecided(update.what.key);
    if (!step.next)
        return std::nullopt;
    return refusalToStore(update.what, *step.next, needsNoSpace(update.what, step), turn);
}

/// Lets the first update, whose result is \a step, enter the proposal.
void UpdateJudge::proposeFirst(Queue &queue, UpdateRound::Step &step, Proposal &proposal)
{
    Update &update = queue.waiting.front();
    update.outcome = std::move(step.outcome);
    update.outcome.existed |= update.wasParked && isLockStep(update.what);
    update.isChange = step.next.has_value();
    if (step.next) {
        proposal.keepsValue &= needsNoSpace(update.what, step);
        if (proposal.hasHistory && !step.keepsValue &&
            (update.outcome.existed || step.next->kind == RecordKind::Value))
            proposal.revisions.push_back({*step.next, update.what.author});
        // The history can have been turned on since the round was computed.
        proposal.hasOwnValue = !step.isSuperseded && (proposal.hasOwnValue || !proposal.hasHistory);
        proposal.round.apply(*std::move(step.next));
    }
    queue.proposed.splice(queue.proposed.end(), queue.waiting, queue.waiting.begin());
}

/// Sends the last state of the round to the members. Otherwise its updates wait for the next one.
bool UpdateJudge::propose(Queues::iterator at, const Proposal &proposal, const Turn &turn)
{
    Queue &queue = at->second;
    Record record = proposal.round.proposal();
    WriteRequest options = optionsOf(queue.proposed, turn);
    if (std::ranges::none_of(queue.proposed, &Update::isChange)) {
        const auto refused = refusalToStore(options, record, proposal.keepsValue, turn);
        while (refused && !queue.proposed.empty())
            answerFirst(queue, queue.proposed, *refused, turn);
    }
    const auto then = [this, at](const WriteOutcome &stored, const Turn &later) {
        finishRound(at, stored, later);
    };
    if (proposal.hasBallot() && !queue.proposed.empty() &&
        m_replicator.propose({std::move(options), then}, std::move(record),
                             proposal.found.outcome.record, proposal.keepsValue, proposal.revisions,
                             turn))
        return true;
    putBack(queue);
    return false;
}

/// Returns why this node cannot store \a next with these \a options.
std::optional<WriteOutcome> UpdateJudge::refusalToStore(const WriteRequest &options,
                                                        const Record &next, bool keepsValue,
                                                        const Turn &turn) const
{
    const WriteRequest write{.key = options.key,
                             .kind = next.kind,
                             .value = next.value,
                             .contentType = next.contentType,
                             .concern = options.concern,
                             .durability = options.durability,
                             .timeoutMs = options.timeoutMs,
                             .expiresAtMs = next.expiresAtMs};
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
    goOn(at, turn);
}

void UpdateJudge::answerFirst(Queue &queue, Updates &updates, WriteOutcome outcome,
                              const Turn &turn)
{
    const auto answer = std::move(updates.front().answer);
    updates.pop_front();
    queue.rounds = 0;
    answer(std::move(outcome), turn);
}

} // namespace dynakv::core

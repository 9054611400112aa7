// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/invariant.h"
#include "daemon/core/replication/transactions/lock_settler.h"
#include "daemon/core/replication/transactions/transactions.h"

#include <algorithm>

/// The steps of one attempt of a transaction.
namespace dynakv::core {
namespace {

qsizetype oldBytesOf(const TransactionInput &input)
{
    qsizetype bytes = 0;
    for (const auto &[key, record] : input.records)
        bytes += record ? record->value.size() : 0;
    return bytes;
}

qsizetype newBytesOf(const std::map<QByteArray, Change> &changes)
{
    qsizetype bytes = 0;
    for (const auto &[key, change] : changes)
        bytes += change.value.size();
    return bytes;
}

} // namespace

void Transactions::beginAttempt(const Transaction &open, const Turn &turn)
{
    if (open->isEnded)
        return;
    if (m_node.readiness == Readiness::Leaving)
        return end(open, refusalOf(open->what, m_node.detail).written, turn);
    const auto taken = [this, open](std::optional<Attempt> attempt, const WriteOutcome &failure,
                                    const Turn &later) {
        if (open->isEnded && attempt)
            m_slots.giveBack(*attempt, SlotPool::Use::NoCommit, later.now.monoMs);
        if (open->isEnded)
            return;
        if (!attempt)
            return failed(open, failure, later);
        open->attempt = attempt;
        open->input.records.clear();
        lockNext(open, later);
    };
    m_slots.take(slotOf(*open->keys.begin()).partition, optionsOf(*open, turn).timeoutMs, taken,
                 turn);
}

/// Rule 1. An attempt goes through its keys in their order, so that no two wait for each other. The
/// keys between those of Open::waitsAt are asked for at once, each with a share of the limit.
void Transactions::lockNext(const Transaction &open, const Turn &turn)
{
    constexpr qsizetype kBytesMax = base::limits::kTransactionBytesMax;
    const Attempt attempt = *open->attempt;
    const auto waitsAt = [&](const QByteArray &key) { return open->waitsAt.contains(key); };
    const auto first = std::next(open->keys.begin(), std::ssize(open->mayHold));
    const bool waits = waitsAt(*first);
    const std::vector<QByteArray> keys{
        first, waits ? std::next(first) : std::find_if(first, open->keys.end(), waitsAt)};
    const qsizetype bytesMax =
        waits ? kBytesMax - oldBytesOf(open->input) : 4 * kBytesMax / std::ssize(open->keys);
    std::vector<WriteRequest> steps;
    steps.reserve(keys.size());
    for (const QByteArray &key : keys) {
        steps.push_back(lockStep(key, attempt, waits, std::min(bytesMax, kBytesMax)));
        open->mayHold.push_back(key);
    }
    const auto then = [this, open, attempt, keys](const WriteGroup::Outcome &outcomes,
                                                  const Turn &later) {
        if (open->isEnded) // Its release may have come before these locks.
            release(attempt, keys, later);
        else
            locked(open, keys, outcomes, later);
    };
    m_sender.write(std::move(steps), optionsOf(*open, turn), then, turn);
}

void Transactions::locked(const Transaction &open, const std::vector<QByteArray> &keys,
                          const WriteGroup::Outcome &outcomes, const Turn &turn)
{
    const WriteOutcome *failure = nullptr;
    std::vector<QByteArray> denied;
    for (std::size_t i = 0; i < keys.size(); ++i) {
        const WriteOutcome &outcome = outcomes[i];
        const bool isHeld =
            outcome.status == WriteOutcome::Status::Done && outcome.records.size() == 1;
        if (isHeld) {
            open->input.records[keys[i]] = outcome.records.front();
            m_clock.observe(outcome.records.front().version.clock, turn.now);
        } else if (failure == nullptr || isRefusal(outcome.status)) {
            failure = &outcome;
        }
        if (outcome.status == WriteOutcome::Status::ConditionFailed ||
            outcome.status == WriteOutcome::Status::Rejected) {
            std::erase(open->mayHold, keys[i]);
            denied.push_back(keys[i]);
        }
    }
    if (oldBytesOf(open->input) > base::limits::kTransactionBytesMax ||
        (failure && failure->status == WriteOutcome::Status::Rejected &&
         open->waitsAt.contains(keys.front())))
        return endBeyond(open, "1 MiB of old values", turn);
    if (failure != nullptr && (failure->status == WriteOutcome::Status::ConditionFailed ||
                               failure->status == WriteOutcome::Status::Rejected))
        return tryAgain(open, turn, std::move(denied));
    if (failure != nullptr)
        return failed(open, *failure, turn);
    if (open->mayHold.size() < open->keys.size())
        return lockNext(open, turn);
    run(open, turn);
}

/// Rule 2: the attempt ends, because a request of it may still arrive.
void Transactions::failed(const Transaction &open, const WriteOutcome &outcome, const Turn &turn)
{
    if (isRefusal(outcome.status))
        return end(open,
                   {.status = outcome.status,
                    .required = outcome.required,
                    .replicas = outcome.replicas,
                    .detail = outcome.detail},
                   turn);
    endAttempt(*open, turn);
    m_sender.afterPause([this, open](const Turn &later) { beginAttempt(open, later); });
}

/// Rule 1. Each conflict doubles the keys at which the transaction waits, beginning with those that
/// were \a denied. To wait at all of 256 keys would take longer than a lock lasts.
void Transactions::tryAgain(const Transaction &open, const Turn &turn,
                            std::vector<QByteArray> denied)
{
    ++m_conflictCount;
    endAttempt(*open, turn);
    const std::size_t count = std::max<std::size_t>(2, 2 * open->waitsAt.size());
    denied.insert(denied.end(), open->keys.begin(), open->keys.end());
    for (auto key = denied.begin(); key != denied.end() && open->waitsAt.size() < count; ++key)
        open->waitsAt.insert(*key);
    beginAttempt(open, turn);
}

/// Rule 4. A plain write replaces a lock without asking.
void Transactions::check(const Transaction &open, const Turn &turn)
{
    if (newBytesOf(open->result.changes) > base::limits::kTransactionBytesMax)
        return endBeyond(open, "1 MiB of new values", turn);
    const auto then = [this, open](const ReadGroup::Outcome &outcomes, const Turn &later) {
        if (open->isEnded)
            return;
        for (const ReadOutcome &outcome : outcomes) {
            if (outcome.status != ReadOutcome::Status::Done)
                return failed(open, {.status = WriteOutcome::Status::TooFewReplicas}, later);
            if (!outcome.record || lockOf(outcome.record->context) != open->attempt)
                return tryAgain(open, later);
        }
        if (open->result.changes.empty())
            return end(open, {}, later);
        commit(open, later);
    };
    m_sender.read({.keys = open->mayHold,
                   .concern = {ReadConcern::Kind::Quorum},
                   .timeoutMs = optionsOf(*open, turn).timeoutMs,
                   .seesLocks = true},
                  then, turn);
}

/// A finish is not refused for space, so this is the last moment for that.
std::optional<WriteOutcome> Transactions::refusalOfChanges(const Open &open, const Turn &turn) const
{
    for (const auto &[key, change] : open.result.changes) {
        if (change.kind != Change::Kind::Value)
            continue;
        const WriteRequest write{.key = key,
                                 .value = change.value,
                                 .contentType = change.contentType,
                                 .concern = open.what.concern,
                                 .expiresAtMs = change.expiresAtMs};
        if (auto refused = m_gate.refusalForSpace(write, true, false, turn))
            return refused;
    }
    return std::nullopt;
}

void Transactions::commit(const Transaction &open, const Turn &turn)
{
    if (auto refused = refusalOfChanges(*open, turn))
        return end(open, *std::move(refused), turn);
    Commit decided{transactionTag(m_clock.next(turn.now, 0), m_node.config.bootId),
                   open->what.author, std::move(open->result.changes)};
    for (const QByteArray &key : open->keys)
        decided.changes.try_emplace(key);
    DYNAKV_INVARIANT(decided.changes.size() == open->keys.size()); // It changes only locked keys.
    open->commit = std::move(decided);
    sendCommit(open, turn);
}

/// Rule 5. Only the slot can say that a commit which was sent has failed.
void Transactions::sendCommit(const Transaction &open, const Turn &turn)
{
    if (open->isEnded)
        return;
    const auto then = [this, open](const WriteGroup::Outcome &outcomes, const Turn &later) {
        if (open->isEnded)
            return;
        const WriteOutcome::Status status = outcomes.front().status;
        if (status == WriteOutcome::Status::Done) {
            open->isCommitted = true;
            ++m_commitCount;
            finish(open, later);
            leaveLines(*open); // The next locks follow the finishes, often in the same round.
        } else if (status == WriteOutcome::Status::ConditionFailed) {
            open->commit.reset();
            tryAgain(open, later);
        } else if (status == WriteOutcome::Status::Rejected) {
            end(open,
                {.status = WriteOutcome::Status::TooFewReplicas,
                 .detail = "another process has taken over this transaction"},
                later);
        } else {
            m_sender.afterPause([this, open](const Turn &next) { sendCommit(open, next); });
        }
    };
    WriteRequest options = optionsOf(*open, turn);
    options.concern = {WriteConcern::Kind::Quorum};
    m_sender.write({commitStep(*open->attempt, *open->commit)}, options, then, turn);
}

/// Rule 6.
void Transactions::finish(const Transaction &open, const Turn &turn)
{
    if (open->isEnded)
        return;
    DYNAKV_INVARIANT(open->isCommitted);
    const auto then = [this, open](const WriteOutcome &weakest, const Turn &later) {
        if (open->isEnded)
            return;
        if (weakest.status != WriteOutcome::Status::Done)
            return m_sender.afterPause([this, open](const Turn &next) { finish(open, next); });
        m_slots.giveBack(*std::exchange(open->attempt, std::nullopt), SlotPool::Use::Finished,
                         later.now.monoMs, newBytesOf(open->commit->changes));
        WriteOutcome written = weakest;
        written.version = open->commit->tag;
        end(open, std::move(written), later);
    };
    m_sender.finish(*open->attempt, *open->commit, optionsOf(*open, turn), then, turn);
}

void Transactions::endAttempt(Open &open, const Turn &turn)
{
    const auto attempt = std::exchange(open.attempt, std::nullopt);
    const std::vector<QByteArray> held = std::exchange(open.mayHold, {});
    if (!attempt)
        return;
    if (open.commit)
        return m_slots.giveBack(*attempt, SlotPool::Use::InDoubt, turn.now.monoMs);
    release(*attempt, held, turn);
    m_slots.giveBack(*attempt, SlotPool::Use::NoCommit, turn.now.monoMs);
}

/// Repeats a release that has failed, until LockSettler ends that lock anyway.
void Transactions::release(const Attempt &attempt, const std::vector<QByteArray> &keys,
                           const Turn &turn, std::optional<qint64> sinceMs)
{
    const qint64 firstMs = sinceMs.value_or(turn.now.monoMs);
    if (keys.empty() || turn.now.monoMs - firstMs >= LockSettler::kPatienceMs)
        return;
    std::vector<WriteRequest> steps;
    steps.reserve(keys.size());
    for (const QByteArray &key : keys)
        steps.push_back(releaseStep(key, attempt));
    const auto then = [=, this](const WriteGroup::Outcome &outcomes, const Turn &) {
        std::vector<QByteArray> left;
        for (std::size_t i = 0; i < keys.size(); ++i) {
            if (outcomes[i].status != WriteOutcome::Status::Done)
                left.push_back(keys[i]);
        }
        if (!left.empty())
            m_sender.afterPause(
                [=, this](const Turn &next) { release(attempt, left, next, firstMs); });
    };
    m_sender.write(std::move(steps), StepSender::defaultOptions(), then, turn);
}

} // namespace dynakv::core

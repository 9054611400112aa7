// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/transactions.h"

#include <algorithm>
#include <numeric>

/// An attempt from its commit on.
namespace dynakv::core {

/// Rule 16. A finish is not refused for space, so that is judged before the commit. \a earlierBytes
/// is what the transactions before \a open need.
std::optional<WriteOutcome> Transactions::refusalForSpace(const Open &open, qsizetype earlierBytes,
                                                          const Turn &turn) const
{
    constexpr qsizetype kLittleBytes = 4096;
    const Workspace::Run &run = open.run;
    const bool drains = run.takesOut && run.growthBytes <= kLittleBytes && !open.what.isBundle;
    for (const auto &[key, change] : run.result.changes) {
        if (drains || change.kind != Change::Kind::Value)
            continue;
        const WriteRequest write{.key = key,
                                 .value = change.value,
                                 .contentType = change.contentType,
                                 .concern = open.what.concern,
                                 .expiresAtMs = change.expiresAtMs};
        if (auto refused = m_gate.refusalForSpace(write, true, false, turn))
            return refused;
    }
    return run.growthBytes > 0
               ? m_gate.refusalForBytes(earlierBytes + run.growthBytes + run.commitBytes)
               : std::nullopt;
}

void Transactions::commit(const Shared &joint, const Turn &turn)
{
    const auto &entries = joint->space.draft().entries();
    if (entries.empty()) {
        for (const Transaction &open : std::exchange(joint->members, {}))
            end(open, {}, turn);
        return endJoint(joint, turn);
    }
    m_clock.observe(joint->lockClock, turn.now);
    const auto decided = std::make_shared<Commit>();
    const auto tags = std::make_shared<std::vector<Version>>();
    for (const Transaction &open : joint->members) {
        tags->push_back(transactionTag(m_clock.next(turn.now, 0), m_node.config.bootId));
        decided->signatures.push_back({tags->back(), open->what.author});
        open->stage = Stage::Sent;
        open->success = {.tags = tags};
        open->success.written.version = open->run.result.changes.empty() ? Version{} : tags->back();
    }
    decided->entries.reserve(entries.size());
    for (const auto &[key, entry] : entries)
        decided->entries.push_back({key, entry.change, entry.step});
    std::ranges::stable_sort(decided->entries, {}, &Commit::Entry::signature);
    joint->commit = decided;
    sendCommit(joint, turn);
}

/// Rule 5. Only the slot can say that a commit has failed which may have reached it.
void Transactions::sendCommit(const Shared &joint, const Turn &turn)
{
    const auto leaveInDoubt = [this, joint](const Turn &now) {
        m_slots.giveBack(*std::exchange(joint->attempt, std::nullopt), SlotPool::Use::InDoubt,
                         now.now.monoMs);
        m_joints.remove(joint);
        dropClaims(*joint);
    };
    removeIf(*joint, [](const Transaction &) { return false; });
    if (joint->members.empty())
        return leaveInDoubt(turn);
    const auto then = [=, this](const WriteOutcome &outcome, const Turn &later) {
        if (outcome.status == Status::Done)
            return committed(joint, outcome, later);
        const bool isFull = outcome.status == Status::NoSpace && !joint->isInDoubt;
        const bool hasFailed = outcome.status == Status::ConditionFailed || isFull;
        if (!hasFailed && outcome.status != Status::Rejected) {
            joint->isInDoubt |= !isRefusal(outcome.status);
            return m_sender.afterPause(
                [this, joint](const Turn &next) { sendCommit(joint, next); });
        }
        removeIf(*joint, [&](const Transaction &open) {
            if (open->run.result.changes.empty() || (hasFailed && !isFull)) {
                leave(open, Obstacle::Transactions, later);
            } else if (isFull) {
                open->stage = Stage::Open;
                end(open, {outcome}, later);
            } else {
                end(open,
                    {{.status = Status::TooFewReplicas,
                      .detail = "another process has taken over this transaction"}},
                    later);
            }
            return true;
        });
        if (hasFailed)
            endJoint(joint, later);
        else
            leaveInDoubt(later);
    };
    WriteRequest options = optionsOf(*joint, turn);
    options.concern = {WriteConcern::Kind::Quorum};
    m_sender.write(commitStep(*joint->attempt, *joint->commit), options, then, turn);
}

void Transactions::committed(const Shared &joint, const WriteOutcome &stored, const Turn &turn)
{
    ++m_attemptCount;
    for (const Transaction &open : joint->members) {
        m_commitCount += open->run.result.changes.empty() ? 0 : 1;
        if (open->stage == Stage::Ended)
            continue;
        open->stage = Stage::Committed;
        const Version tag = open->success.written.version;
        open->success.written = stored;
        open->success.written.version = tag;
    }
    for (const Commit::Entry &entry : joint->commit->entries) {
        Workspace::Key &key = joint->space.placeOf(entry.key)->second;
        key.mayHaveLock = false;
        key.isUnfinished = true;
    }
    joint->unfinished.resize(joint->commit->entries.size());
    std::iota(joint->unfinished.begin(), joint->unfinished.end(), 0U);
    joint->phase = Joint::Phase::Decided;
    releaseHeld(*joint, turn);
    finish(joint, turn);
    // The next locks follow the finishes, often in the same round.
    m_joints.remove(joint);
    dropClaims(*joint);
}

/// Rule 6. Each transaction waits only for the keys that it has used.
void Transactions::finish(const Shared &joint, const Turn &turn)
{
    removeIf(*joint, [](const Transaction &) { return false; });
    if (joint->members.empty() || joint->unfinished.empty()) {
        qsizetype bytes = 0;
        for (const Commit::Entry &entry : joint->commit->entries)
            bytes += Commit::bytesOf(entry.key, entry.change);
        return m_slots.giveBack(*std::exchange(joint->attempt, std::nullopt),
                                joint->unfinished.empty() ? SlotPool::Use::Finished
                                                          : SlotPool::Use::InDoubt,
                                turn.now.monoMs, bytes);
    }
    const auto due =
        std::make_shared<std::vector<std::size_t>>(std::exchange(joint->unfinished, {}));
    const auto weakest = std::make_shared<std::optional<WriteOutcome>>();
    const auto stepAt = [joint, due](std::size_t i) {
        return finishStep(*joint->attempt, *joint->commit, (*due)[i]);
    };
    const auto take = [joint, due, weakest](std::size_t i, WriteOutcome outcome) {
        if (outcome.status != Status::Done)
            return joint->unfinished.push_back((*due)[i]);
        joint->space.placeOf(joint->commit->entries[(*due)[i]].key)->second.isUnfinished = false;
        if (!*weakest || std::pair(outcome.durability, outcome.acked) <
                             std::pair((*weakest)->durability, (*weakest)->acked))
            *weakest = std::move(outcome);
    };
    const auto then = [this, joint, weakest](const Turn &later) {
        removeIf(*joint, [&](const Transaction &open) {
            if (std::ranges::any_of(open->run.used,
                                    [](Place key) { return key->second.isUnfinished; }))
                return false;
            WriteOutcome &written = open->success.written;
            const Version tag = written.version;
            written = weakest->value_or(written);
            written.version = tag;
            end(open, std::move(open->success), later);
            return true;
        });
        if (joint->unfinished.empty())
            finish(joint, later);
        else
            m_sender.afterPause([this, joint](const Turn &next) { finish(joint, next); });
    };
    m_sender.write({due->size(), stepAt, take}, optionsOf(*joint, turn), then, turn);
}

} // namespace dynakv::core

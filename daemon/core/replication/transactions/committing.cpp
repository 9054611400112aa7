// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/transactions.h"

#include "daemon/core/data/pages.h"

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
    const bool drains = run.takesOut && run.shownGrowthBytes <= kLittleBytes &&
                        run.newPageBytes <= base::limits::kValueBytesDefault && !open.what.isBundle;
    for (const auto &[key, change] : run.result.changes) {
        if (drains || change.kind != Change::Kind::Value || isPageKey(key))
            continue;
        const WriteRequest write{.key = key,
                                 .value = change.value,
                                 .contentType = change.contentType,
                                 .concern = open.what.concern,
                                 .expiresAtMs = change.expiresAtMs};
        if (auto refused = m_gate.refusalForSpace(write, true, false, turn))
            return refused;
    }
    return (drains ? run.shownGrowthBytes : run.growthBytes) > 0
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
    Commit newPages;
    for (const auto &[key, entry] : entries)
        (entry.change.isNewPage ? newPages : *decided)
            .entries.push_back({key, entry.change, entry.step});
    std::ranges::stable_sort(decided->entries, {}, &Commit::Entry::signature);
    joint->commit = decided;
    if (newPages.entries.empty())
        return sendCommit(joint, turn);
    newPages.signatures = decided->signatures;
    storeNewPages(joint, std::move(newPages), turn);
}

/// No root names these pages yet, and the lock of their anchor keeps the sweep away. So they need
/// no place in the commit, and can be larger than one.
void Transactions::storeNewPages(const Shared &joint, Commit pages, const Turn &turn)
{
    const auto then = [this, joint](const WriteOutcome &outcome, const Turn &later) {
        if (outcome.status == Status::Done)
            return sendCommit(joint, later);
        removeIf(*joint, [&](const Transaction &open) {
            leave(open, Obstacle::Members, later);
            return true;
        });
        endJoint(joint, later);
    };
    m_sender.finish(*joint->attempt, std::move(pages), then, turn);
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
    bool hasPages = false;
    for (const Commit::Entry &entry : joint->commit->entries) {
        hasPages |= isPageKey(entry.key);
        if (isPageKey(entry.key))
            continue;
        Workspace::Key &key = joint->space.placeOf(entry.key)->second;
        key.mayHaveLock = false;
        key.isUnfinished = true;
    }
    joint->unfinished.resize(joint->commit->entries.size());
    std::iota(joint->unfinished.begin(), joint->unfinished.end(), 0U);
    joint->phase = Joint::Phase::Decided;
    releaseHeld(*joint, turn);
    finish(joint, turn);
    // The next locks follow the finishes, often in the same round. Roots are finished later.
    m_joints.remove(joint);
    if (!hasPages || !joint->attempt)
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
    const std::vector<std::size_t> roots = joint->commit->takeRoots(*due);
    const auto weakest = std::make_shared<std::optional<WriteOutcome>>();
    const auto stepAt = [joint, due](std::size_t i) {
        return finishStep(*joint->attempt, *joint->commit, (*due)[i]);
    };
    const auto take = [joint, due, weakest](std::size_t i, WriteOutcome outcome) {
        if (outcome.status != Status::Done)
            return joint->unfinished.push_back((*due)[i]);
        const QByteArray &key = joint->commit->entries[(*due)[i]].key;
        if (isPageKey(key))
            return;
        joint->space.placeOf(key)->second.isUnfinished = false;
        if (!*weakest || std::pair(outcome.durability, outcome.acked) <
                             std::pair((*weakest)->durability, (*weakest)->acked))
            *weakest = std::move(outcome);
    };
    const auto then = [this, joint, weakest, roots](const Turn &later) {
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
        const bool hasFailed = !joint->unfinished.empty();
        joint->unfinished.insert(joint->unfinished.end(), roots.begin(), roots.end());
        if (hasFailed)
            m_sender.afterPause([this, joint](const Turn &next) { finish(joint, next); });
        else
            finish(joint, later);
        if (!joint->claimed.empty())
            dropClaims(*joint);
    };
    WriteRequest options = optionsOf(*joint, turn);
    // As with locks: the sync of the roots covers the pages, and the commit is on the disk.
    if (!roots.empty() && m_node.members.memberCount() == 1 &&
        std::ranges::all_of(
            *due, [&](std::size_t i) { return isPageKey(joint->commit->entries[i].key); }))
        options.durability = std::min(m_node.config.durability, Durability::Os);
    m_sender.write({due->size(), stepAt, take}, options, then, turn);
}

} // namespace dynakv::core

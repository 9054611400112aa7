// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/history.h"
#include "daemon/core/data/pages.h"
#include "daemon/core/replication/transactions/transactions.h"

#include <algorithm>

/// An attempt up to its commit: which step comes next, its runs and its check.
namespace dynakv::core {

StepSender::Task Transactions::thenProceed(const Shared &joint)
{
    return [this, joint](const Turn &later) { proceed(joint, later); };
}

void Transactions::proceed(const Shared &joint, const Turn &turn)
{
    if (joint->phase == Joint::Phase::Unlocked)
        return proceedWithoutLocks(joint, turn);
    Workspace &space = joint->space;
    removeIf(*joint, [](const Transaction &) { return false; });
    if (joint->phase < Joint::Phase::Running && lockDeclared(joint, turn))
        return;
    do {
        if (joint->members.empty())
            return endJoint(joint, turn);
        if (space.runCount() < joint->members.size() && !run(joint, turn))
            return;
    } while (review(*joint, turn));
    if (std::ranges::any_of(joint->members,
                            [](const auto &each) { return each->run.isIncomplete; }))
        return fetch(joint, turn);

    // Rule 14: a key without a record needs a lock only if it is changed.
    std::vector<Place> used = usedKeys(*joint);
    std::vector<Place> guessed;
    std::ranges::copy_if(used, std::back_inserter(guessed), [&space](Place key) {
        return key->second.hold == Workspace::Hold::None &&
               (key->second.record || space.draft().entries().contains(key->first));
    });
    if (!guessed.empty() && !joint->attempt)
        return takeSlot(joint, turn);
    if (!guessed.empty())
        return lock(joint, guessed, false, thenProceed(joint), turn);
    const auto isChecked = [&joint](Place key) {
        return key->second.check > 0 && key->second.check == joint->checks;
    };
    if (!std::ranges::all_of(used, isChecked))
        return check(joint, std::move(used), turn);
    commit(joint, turn);
}

/// Rule 3. Returns whether all members have run. Otherwise proceed() is called later.
bool Transactions::run(const Shared &joint, const Turn &turn)
{
    Workspace &space = joint->space;
    if (space.wallMs == 0) {
        space.wallMs = turn.wallMs();
        space.purgeLimit = m_node.purgeLimit();
        space.nonce = m_node.config.bootId + ++m_nonces;
    }
    std::vector<Workspace::Run *> runs;
    runs.reserve(joint->members.size());
    for (const Transaction &open : joint->members) {
        runs.push_back(&open->run);
        open->hasSpace = false;
        open->obstacle = Obstacle::Load;
    }
    // This node's table may lack the values that the locks have returned.
    qsizetype bytes = 0;
    for (const auto &[name, key] : space.keys) {
        const bool hasPages = key.record && isRoot(*key.record);
        bytes = std::max({bytes, key.valueBytes, hasPages ? kShortBytesMax : 0});
    }
    space.effort = effortOf({.effort = joint->effort}, bytes);
    if (space.effort == Effort::Light) {
        space.run(runs, [] { return true; });
        return true;
    }
    turn.out.push_back(
        Compute{++m_node.ids, space.effort, [joint, runs = std::move(runs)](const auto &hasTime) {
                    joint->space.run(runs, hasTime);
                }});
    m_computations.emplace(m_node.ids, joint);
    return false;
}

bool Transactions::computed(const Computed &computed, const Turn &turn)
{
    const auto done = m_computations.extract(computed.ticket);
    if (done)
        proceed(done.mapped(), turn);
    return !done.empty();
}

/// Removes the members whose runs cannot count in this attempt. Returns whether there were any.
bool Transactions::review(Joint &joint, const Turn &turn)
{
    constexpr std::size_t kUsedKeysMax = 4096;
    constexpr qsizetype kSharedCommitBytesMax = qsizetype{4} << 20;
    const HistoryRules &history = m_node.placement.layout().history;
    std::set<QByteArray> withHistory;
    std::size_t keys = 0;
    qsizetype commitBytes = 0;
    qsizetype earlierBytes = 0;
    bool isFull = false;
    const auto goes = [&](const Transaction &open) {
        const Workspace::Run &run = open->run;
        if (lacksKey(joint, open, run.used, turn) || isBeyondLimits(joint, open, turn))
            return true;
        // A key is stored once, so only one transaction can add to its history.
        const auto addsEntryTwice = [&](const auto &each) {
            return keepOf(history, each.first) > 0 && !withHistory.insert(each.first).second;
        };
        const bool isTooMuch = keys > 0 && (keys + run.used.size() > kUsedKeysMax ||
                                            commitBytes + run.addedBytes > kSharedCommitBytesMax);
        isFull |= isTooMuch;
        if (isTooMuch ||
            (!history.empty() && std::ranges::any_of(run.result.changes, addsEntryTwice))) {
            leave(open, Obstacle::Load, turn);
            return true;
        }
        if (auto refused = std::exchange(open->hasSpace, true)
                               ? std::nullopt
                               : refusalForSpace(*open, earlierBytes, turn)) {
            end(open, {*std::move(refused)}, turn);
            return true;
        }
        keys += run.used.size();
        commitBytes += run.addedBytes;
        earlierBytes += run.addedBytes + std::max<qsizetype>(run.growthBytes, 0);
        allowTimeFor(*open, run.used.size(), run.readBytes + run.commitBytes + run.newPageBytes);
        return false;
    };
    // A run that has seen the changes of one that goes is judged when it has been repeated.
    const quint64 stale = joint.space.newMark();
    return removeIf(joint, [&](const Transaction &open) {
        const Workspace::Run &run = open->run;
        const bool isStale =
            std::ranges::any_of(run.used, [stale](Place key) { return key->second.mark == stale; });
        // Otherwise those on a hot key would leave one by one, and each time all would run again.
        const bool isLeftOver = isStale && isFull;
        if (isLeftOver)
            leave(open, Obstacle::Load, turn);
        else if (!isStale && !goes(open))
            return false;
        for (const auto &[key, change] : run.result.changes) {
            if (!isPageKey(key))
                joint.space.placeOf(key)->second.mark = stale;
        }
        return !isStale || isLeftOver;
    });
}

/// Rule 15: if one of \a keys is unusable, \a open leaves or gets its refusal.
bool Transactions::lacksKey(const Joint &joint, const Transaction &open,
                            const std::vector<Place> &keys, const Turn &turn)
{
    constexpr int kPatientLeaves = 3;
    std::optional<Obstacle> obstacle;
    std::vector<QByteArray> deniedTwice;
    for (const Place key : keys) {
        if (key->second.hold != Workspace::Hold::Unusable)
            continue;
        const WriteOutcome &why = joint.failures.at(key->first);
        if (why.status == Status::Rejected) {
            endBeyond(open, "1 MiB of old values", turn);
            return true;
        }
        if (isRefusal(why.status)) {
            end(open, {why}, turn);
            return true;
        }
        if (why.status == Status::ConditionFailed && !obstacle && givesUp(open, turn))
            return true;
        if (why.status == Status::ConditionFailed && !open->denied.insert(key->first).second)
            deniedTwice.push_back(key->first);
        obstacle = std::max(obstacle.value_or(Obstacle::Load),
                            why.status == Status::ConditionFailed ? Obstacle::Transactions
                            : why.status == Status::Failed        ? Obstacle::PlainWrites
                                                                  : Obstacle::Members);
    }
    if (!obstacle)
        return false;
    // Among many keys another one can be denied each time. Only declared keys are waited for.
    for (const Place key : open->leaves >= kPatientLeaves ? keys : std::span<const Place>()) {
        if (key->second.record || key->second.hold == Workspace::Hold::Unusable)
            deniedTwice.push_back(key->first);
    }
    declare(*open, deniedTwice);
    leave(open, *obstacle, turn);
    return true;
}

/// Ends \a open, or lets it leave, if its run needs more than it has or may have.
bool Transactions::isBeyondLimits(const Joint &joint, const Transaction &open, const Turn &turn)
{
    namespace limits = base::limits;
    const Workspace::Run &run = open->run;
    const auto &changes = run.result.changes;
    const auto newBytes = [&changes] {
        qsizetype bytes = 0;
        for (const auto &[key, change] : changes)
            bytes += change.value.size();
        return bytes;
    };
    if (run.lacksMemory) {
        end(open, overloadOf(open->what, base::Reservation::kRefusal), turn);
    } else if (run.isIncomplete) {
        return false;
    } else if (run.result.needsMoreEffort && joint.space.effort == Effort::Long && !mayJoin()) {
        endBeyond(open, "100 ms and 16 MiB for its scripts", turn);
    } else if (run.result.needsMoreEffort) {
        open->what.effort =
            std::min(Effort::Slow, Effort(std::to_underlying(joint.space.effort) + 1));
        allowTimeFor(*open, 0, 0);
        if (joint.phase == Joint::Phase::Unlocked)
            readWithoutLocks(open, turn);
        else
            leave(open, Obstacle::Load, turn);
    } else if (run.commitBytes > limits::kCommitBytesMax) {
        endBeyond(open, "15 MiB of changes", turn);
    } else if (!mayJoin() && changes.size() > limits::kUnjoinedKeysMax) {
        endBeyond(open, "256 keys", turn);
    } else if (!mayJoin() && newBytes() > limits::kUnjoinedBytesMax) {
        endBeyond(open, "1 MiB of new values", turn);
    } else {
        return false;
    }
    return true;
}

std::vector<Workspace::Place> Transactions::usedKeys(Joint &joint)
{
    const quint64 mark = joint.space.newMark();
    std::vector<Place> keys;
    for (const Transaction &open : joint.members) {
        std::ranges::copy_if(open->run.used, std::back_inserter(keys), [mark](Place key) {
            return std::exchange(key->second.mark, mark) != mark;
        });
    }
    return keys;
}

/// Reads the values and the records that the incomplete runs have lacked.
void Transactions::fetch(const Shared &joint, const Turn &turn)
{
    constexpr qint64 kFetchMs = 20;
    const auto keys = std::make_shared<std::vector<Place>>(usedKeys(*joint));
    std::erase_if(*keys, [](Place key) {
        return !key->second.isWanted && (key->second.isRead || key->second.record);
    });
    const auto requestAt = [keys](std::size_t i) {
        return ReadRequest{(*keys)[i]->first, {ReadConcern::Kind::Quorum}};
    };
    const auto take = [joint, keys](std::size_t i, ReadOutcome outcome) {
        const Place place = (*keys)[i];
        Workspace::Key &key = place->second;
        auto &record = outcome.record;
        // Only the size of a wanted value was reserved.
        const qsizetype bytesMax = std::exchange(key.isWanted, false) ? key.valueBytes : 0;
        const qsizetype bytes = record ? record->value.size() : 0;
        if (outcome.status != ReadOutcome::Status::Done)
            return giveUp(*joint, place, {.status = Status::TooFewReplicas});
        if (key.hold == Workspace::Hold::Held &&
            (!record || lockOf(record->context) != joint->attempt))
            return giveUp(*joint, place, {.status = Status::Failed});
        if (bytes > std::max(bytesMax, StepSender::kFreeValueBytes))
            record->value = {};
        joint->isSnapshot &= !joint->space.learn(place, std::move(record), bytes);
    };
    // A chain of keys takes a round trip and a run for each.
    for (const Transaction &open : joint->members)
        allowTime(*open, open->extraMs + kFetchMs);
    joint->space.discardRuns();
    const int timeoutMs = optionsOf(*joint, turn).timeoutMs;
    m_sender.read(
        {keys->size(), requestAt, take}, timeoutMs,
        [=, this](const Turn &later) { fetchPages(joint, timeoutMs, later); }, turn);
}

void Transactions::fetchPages(const Shared &joint, int timeoutMs, const Turn &turn)
{
    auto &pages = joint->space.pages;
    const auto wanted = std::make_shared<std::vector<decltype(pages.begin())>>();
    for (auto page = pages.begin(); page != pages.end(); ++page) {
        if (!page->second.isRead)
            wanted->push_back(page);
    }
    if (wanted->empty())
        return proceed(joint, turn);
    const auto requestAt = [wanted](std::size_t i) {
        return ReadRequest{(*wanted)[i]->first, {ReadConcern::Kind::Quorum}};
    };
    const auto hasFailed = std::make_shared<bool>(false);
    const auto take = [joint, wanted, hasFailed](std::size_t i, ReadOutcome outcome) {
        Workspace::Page &page = (*wanted)[i]->second;
        page.isRead = outcome.status == ReadOutcome::Status::Done;
        page.value = outcome.record ? std::move(outcome.record->value) : QByteArray();
        *hasFailed |= !page.isRead;
    };
    const auto then = [this, joint, hasFailed](const Turn &later) {
        if (*hasFailed && joint->phase == Joint::Phase::Unlocked) {
            joint->failures[kPagePrefix.toByteArray()] = {.status = Status::TooFewReplicas};
        } else if (*hasFailed) {
            removeIf(*joint, [&](const Transaction &open) {
                if (open->run.isIncomplete)
                    leave(open, Obstacle::Members, later);
                return open->run.isIncomplete;
            });
        }
        proceed(joint, later);
    };
    for (const Transaction &open : joint->members)
        allowTimeFor(*open, wanted->size(), open->run.readBytes);
    m_sender.read({wanted->size(), requestAt, take}, timeoutMs + static_cast<int>(wanted->size()),
                  then, turn);
}

/// Rules 4 and 14. A plain write replaces a lock without asking, and can create a missing key.
void Transactions::check(const Shared &joint, std::vector<Place> used, const Turn &turn)
{
    const auto keys = std::make_shared<const std::vector<Place>>(std::move(used));
    const int number = ++joint->checks;
    const auto requestAt = [keys](std::size_t i) {
        const auto &[name, key] = *(*keys)[i];
        return ReadRequest{
            .key = name, .concern = {ReadConcern::Kind::Quorum}, .expected = key.lockVersion};
    };
    const auto take = [joint, keys, number](std::size_t i, ReadOutcome outcome) {
        const Place place = (*keys)[i];
        auto &record = outcome.record;
        const bool isHeld = place->second.hold == Workspace::Hold::Held;
        if (outcome.status != ReadOutcome::Status::Done) {
            giveUp(*joint, place, {.status = Status::TooFewReplicas});
        } else if (outcome.isAsExpected ||
                   (isHeld ? record && lockOf(record->context) == joint->attempt : !record)) {
            place->second.check = number;
            place->second.isRead = true;
        } else if (isHeld) {
            giveUp(*joint, place, {.status = Status::Failed});
        } else {
            const qsizetype bytes = record->value.size();
            if (bytes > StepSender::kFreeValueBytes)
                record->value = {};
            joint->space.learn(place, std::move(record), bytes);
        }
    };
    // A missing key may have had a value when the check began, if the watermark has moved since.
    // If it was missing in the check before, that value would have a later clock than that check.
    const auto then = [this, joint, keys, limit = m_node.purgeLimit(),
                       clock = m_clock.at(turn.now)](const Turn &later) {
        const bool isSure = m_node.purgeLimit() == limit;
        const quint64 earlierClock = std::exchange(joint->unsureClock, isSure ? 0 : clock);
        for (const Place place : isSure ? std::span<const Place>() : *keys) {
            Workspace::Key &key = place->second;
            const bool wasMissing =
                std::exchange(key.unsureCheck, joint->checks) == joint->checks - 1;
            if (key.hold == Workspace::Hold::None &&
                !(wasMissing && m_node.purgeLimit() < earlierClock))
                key.check = 0;
        }
        proceed(joint, later);
    };
    for (const Transaction &open : joint->members)
        open->obstacle = Obstacle::Members;
    m_sender.read({keys->size(), requestAt, take}, optionsOf(*joint, turn).timeoutMs, then, turn);
}

/// Ends an attempt that has not committed, and never will.
void Transactions::endJoint(const Shared &joint, const Turn &turn)
{
    releaseHeld(*joint, turn);
    if (const auto attempt = std::exchange(joint->attempt, std::nullopt))
        m_slots.giveBack(*attempt, SlotPool::Use::NoCommit, turn.now.monoMs);
    joint->phase = Joint::Phase::Decided;
    m_joints.remove(joint);
    dropClaims(*joint);
}

} // namespace dynakv::core

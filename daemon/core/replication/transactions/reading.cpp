// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/transactions.h"

#include <algorithm>

/// Rule 10: a transaction that only reads takes no lock, if two passes over its keys agree.
namespace dynakv::core {

void Transactions::readWithoutLocks(const Transaction &open, const Turn &turn)
{
    const Shared joint = newJoint(Joint::Phase::Unlocked);
    joint->members = {open};
    joint->effort = open->what.effort;
    for (const auto *const keys : {&open->declared, &open->what.likelyKeys}) {
        for (const QByteArray &key : *keys)
            joint->space.placeOf(key);
    }
    proceedWithoutLocks(joint, turn);
}

void Transactions::proceedWithoutLocks(const Shared &joint, const Turn &turn)
{
    constexpr int kDifferencesMax = 2;
    constexpr int kDiscoveriesMax = 8;
    const Transaction open = joint->members.front();
    if (open->stage == Stage::Ended)
        return;
    const auto &failures = joint->failures;
    const auto refused = std::ranges::find_if(
        failures, [](const auto &each) { return isRefusal(each.second.status); });
    if (refused != failures.end())
        return end(open, {refused->second}, turn);
    if (!failures.empty() || joint->differences >= kDifferencesMax)
        return takeLocksInstead(joint, turn);
    if (!joint->isSnapshot)
        return readPass(joint, turn);
    if (joint->space.runCount() == 0 && !run(joint, turn))
        return;
    const Workspace::Run &run = open->run;
    allowTimeFor(*open, run.used.size(), run.readBytes);
    if (isBeyondLimits(*joint, open, turn))
        return;
    if (!run.result.changes.empty() || run.hasUnfitPage)
        return takeLocksInstead(joint, turn);
    if (!std::ranges::all_of(run.used, [](Place key) { return key->second.isRead; })) {
        // Each pass reads all keys, so they must not follow a long chain.
        if (++joint->discoveries > kDiscoveriesMax)
            return takeLocksInstead(joint, turn);
        joint->space.discardRuns();
        return readPass(joint, turn);
    }
    if (run.isIncomplete)
        return fetch(joint, turn);
    end(open, {}, turn);
}

void Transactions::readPass(const Shared &joint, const Turn &turn)
{
    const Transaction open = joint->members.front();
    const auto keys = std::make_shared<std::vector<Place>>();
    for (auto key = joint->space.keys.begin(); key != joint->space.keys.end(); ++key)
        keys->push_back(key);
    const auto requestAt = [open, keys](std::size_t i) {
        ReadRequest request{(*keys)[i]->first, *open->what.reads};
        if (const auto told = open->what.announced.find(request.key);
            told != open->what.announced.end())
            request.announced = told->second;
        return request;
    };
    const bool isRepeated =
        std::ranges::all_of(*keys, [](Place key) { return key->second.isRead; });
    const auto take = [=, this, wallMs = turn.wallMs(),
                       limitBefore = std::exchange(joint->passLimit, m_node.purgeLimit())](
                          std::size_t i, ReadOutcome outcome) {
        const Place key = (*keys)[i];
        auto &record = outcome.record;
        if (outcome.status != ReadOutcome::Status::Done || outcome.isStale) {
            const QByteArray why = outcome.isStale
                                       ? "this node reaches no majority, and may lack recent writes"
                                       : outcome.detail;
            return giveUp(*joint, key, refusalOf(open->what, why).written);
        }
        const bool isStrong = *open->what.reads != ReadConcern{} &&
                              m_node.placement.isStrong(*open->what.reads, outcome.replicas);
        // Only the home of the key can end a lock, or settle a record or its expiry.
        if (record && isLocked(*record))
            open->denied.insert(key->first);
        if (record &&
            (isLocked(*record) || (isStrong && (!outcome.isSettled || record->isExpired(wallMs)))))
            giveUp(*joint, key, {.status = Status::ConditionFailed});
        if (record && record->isExpired(wallMs))
            record = Record{key->first, RecordKind::Tombstone, tagOf(*record)};
        // A key without a record may have been created, deleted and purged in between.
        joint->isSnapshot &= record.has_value() || limitBefore == m_node.purgeLimit();
        const qsizetype bytes = record ? record->value.size() : 0;
        if (bytes > StepSender::kReplyBytesMax / std::ssize(*keys))
            record->value = {};
        joint->isSnapshot &= !joint->space.learn(key, std::move(record), bytes);
    };
    const auto then = [this, joint, isRepeated](const Turn &later) {
        joint->differences += isRepeated && !joint->isSnapshot ? 1 : 0;
        joint->space.purgeLimit = m_node.purgeLimit();
        proceedWithoutLocks(joint, later);
    };
    joint->isSnapshot = isRepeated;
    open->obstacle = Obstacle::Members;
    m_sender.read({keys->size(), requestAt, take}, optionsOf(*joint, turn).timeoutMs, then, turn);
}

void Transactions::takeLocksInstead(const Shared &joint, const Turn &turn)
{
    const Transaction open = joint->members.front();
    if (open->what.isBundle)
        return end(open, refusalOf(open->what, "its keys have changed while they were read"), turn);
    std::vector<QByteArray> keys;
    for (const QByteArray &key : open->what.likelyKeys) {
        if (joint->space.placeOf(key)->second.record)
            keys.push_back(key);
    }
    declare(*open, keys);
    // The other locks that it has met are probably those of the same attempt.
    if (!open->denied.empty())
        open->denied = {*open->denied.begin()};
    lineUp(open, turn);
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/lock_settler.h"

#include <algorithm>
#include <iterator>

namespace dynakv::core {

bool LockSettler::isOrphan(const Attempt &attempt, qint64 nowMs) const
{
    const MemberRecord *const coordinator = m_node.members.find(attempt.node);
    return coordinator == nullptr || coordinator->run != attempt.run ||
           !m_leases.isReachable(attempt.node, nowMs);
}

/// Whether the coordinator says that \a attempt is large or slow, and still runs.
bool LockSettler::stillRuns(const Attempt &attempt, const std::vector<quint64> &own) const
{
    const Link *const link = m_node.links.to(attempt.node);
    return attempt.node == m_node.state.node
               ? std::ranges::contains(own, shortIdOf(attempt))
               : link != nullptr &&
                     std::ranges::contains(link->last.routing.longAttempts, shortIdOf(attempt));
}

void LockSettler::tick(const std::vector<quint64> &ownLongAttempts, const Turn &turn)
{
    constexpr std::size_t kSettlingMax = 256;
    const qint64 nowMs = turn.now.monoMs;
    std::vector<HeldLock> locks = m_judge.awaitedLocks(); // This node's table may lack those.
    std::vector<Attempt> attempts = m_node.records.lockingAttempts();
    for (const auto &[key, attempt] : locks) {
        attempts.push_back(attempt);
        if (stillRuns(attempt, ownLongAttempts))
            m_judge.noteLongLock(key);
    }
    std::map<Attempt, qint64> seenMs;
    std::set<Attempt> old;
    for (const Attempt &attempt : attempts) {
        const auto known = m_seenMs.find(attempt);
        const bool isGone = isOrphan(attempt, nowMs);
        // Its coordinator gets the usual time to release the keys afterwards.
        const bool isLong = !isGone && stillRuns(attempt, ownLongAttempts);
        seenMs[attempt] = known == m_seenMs.end() || isLong ? nowMs : known->second;
        if (nowMs - seenMs[attempt] >= (isGone ? kOrphanMs : kPatienceMs) &&
            !m_settling.contains(attempt))
            old.insert(attempt);
    }
    m_seenMs = std::move(seenMs);
    if (old.empty())
        return;
    std::ranges::move(m_node.records.locks({}), std::back_inserter(locks));
    std::map<Attempt, Keys> due;
    for (const auto &[key, attempt] : locks) {
        if (old.contains(attempt) && m_homes.isHome(slotOf(key).partition))
            due[attempt].insert(key);
    }
    for (const auto &[attempt, keys] : due) {
        if (m_settling.size() < kSettlingMax && m_settling.insert(attempt).second)
            settle(attempt, keys, turn);
    }
}

void LockSettler::settle(const Attempt &attempt, const Keys &keys, const Turn &turn)
{
    const auto release = [=, this](std::vector<QByteArray> rest, const Turn &now) {
        m_sender.release(
            attempt, std::move(rest),
            [=, this](const auto &left, const Turn &later) {
                ended(attempt, keys, left.empty(), later);
            },
            now);
    };
    // A release changes nothing after the finish of its key.
    const auto finished = [=, this](const WriteOutcome &outcome, const Turn &later) {
        Keys rest = keys;
        rest.insert(slotKeyOf(attempt.node, attempt.slot));
        if (outcome.status == WriteOutcome::Status::Done)
            release({rest.begin(), rest.end()}, later);
        else
            ended(attempt, keys, false, later);
    };
    const auto decided = [=, this](const WriteOutcome &outcome, const Turn &later) {
        if (outcome.status != WriteOutcome::Status::Done || outcome.records.empty())
            return ended(attempt, keys, false, later);
        const Record &slot = outcome.records.front();
        // It has not committed, or all its keys are finished.
        if (lockOf(slot.context) != attempt)
            return release({keys.begin(), keys.end()}, later);
        if (auto commit = Commit::fromBytes(Slot::of(slot).commit))
            return m_sender.finish(attempt, *std::move(commit), finished, later);
        ended(attempt, keys, false, later); // A commit that cannot be read is never dropped.
    };
    m_sender.write(settleStep(attempt), StepSender::defaultOptions(), decided, turn);
}

void LockSettler::ended(const Attempt &attempt, const Keys &keys, bool isDone, const Turn &turn)
{
    m_settling.erase(attempt);
    if (isDone) {
        m_settledCount += std::ranges::all_of(keys, isSlotKey) ? 0 : 1;
        return;
    }
    // While a home changes, the next tick tries again. After that, waiting does not help.
    constexpr qint64 kGiveUpMs = 2 * kOrphanMs;
    const auto seen = m_seenMs.find(attempt);
    if (seen == m_seenMs.end() || turn.now.monoMs - seen->second < kGiveUpMs)
        return;
    for (const QByteArray &key : keys)
        m_judge.refuseParked(key, turn);
}

} // namespace dynakv::core

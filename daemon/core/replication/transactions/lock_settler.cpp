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

void LockSettler::tick(const Turn &turn)
{
    constexpr std::size_t kSettlingMax = 256;
    const qint64 nowMs = turn.now.monoMs;
    std::vector<HeldLock> locks = m_judge.awaitedLocks(); // This node's table may lack those.
    std::ranges::move(m_node.records.locks({}), std::back_inserter(locks));
    std::map<Attempt, qint64> seenMs;
    std::map<Attempt, Keys> due;
    for (const auto &[key, attempt] : locks) {
        const auto known = m_seenMs.find(attempt);
        const qint64 ageMs =
            nowMs - (seenMs[attempt] = known == m_seenMs.end() ? nowMs : known->second);
        if (ageMs >= kOrphanMs && (ageMs >= kPatienceMs || isOrphan(attempt, nowMs)) &&
            m_homes.isHome(slotOf(key).partition))
            due[attempt].insert(key);
    }
    m_seenMs = std::move(seenMs);
    for (const auto &[attempt, keys] : due) {
        if (m_settling.size() < kSettlingMax && m_settling.insert(attempt).second)
            settle(attempt, keys, turn);
    }
}

void LockSettler::settle(const Attempt &attempt, const Keys &keys, const Turn &turn)
{
    const auto isDone = [](const WriteOutcome &each) {
        return each.status == WriteOutcome::Status::Done;
    };
    const WriteRequest options = StepSender::defaultOptions();
    const auto written = [=, this](const WriteGroup::Outcome &outcomes, const Turn &later) {
        ended(attempt, keys, std::ranges::all_of(outcomes, isDone), later);
    };
    const auto finished = [=, this](const WriteOutcome &weakest, const Turn &later) {
        if (isDone(weakest))
            m_sender.write({emptyStep(attempt)}, options, written, later);
        else
            ended(attempt, keys, false, later);
    };
    const auto decided = [=, this](const WriteGroup::Outcome &outcomes, const Turn &later) {
        if (!isDone(outcomes.front()) || outcomes.front().records.empty())
            return ended(attempt, keys, false, later);
        const Record &slot = outcomes.front().records.front();
        const auto commit = lockOf(slot.context) == attempt
                                ? Commit::fromBytes(Slot::of(slot).commit)
                                : std::nullopt;
        if (commit)
            return m_sender.finish(attempt, *commit, options, finished, later);
        // It has not committed, or all its keys are finished, so that a release changes nothing.
        std::vector<WriteRequest> steps;
        for (const QByteArray &key : keys)
            steps.push_back(isSlotKey(key) ? emptyStep(attempt) : releaseStep(key, attempt));
        m_sender.write(std::move(steps), options, written, later);
    };
    m_sender.write({settleStep(attempt)}, options, decided, turn);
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

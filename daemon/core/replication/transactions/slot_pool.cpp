// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/slot_pool.h"

namespace dynakv::core {

void SlotPool::take(quint8 partition, int timeoutMs, Taken then, const Turn &turn)
{
    std::vector<Attempt> &free = m_partitions[partition].free;
    if (free.empty())
        return claim(partition, timeoutMs, std::move(then), turn);
    Attempt attempt = free.back();
    free.pop_back();
    ++attempt.counter;
    then(attempt, {}, turn);
}

/// A slot is in the partition that the hash of its key names. So each run of this node finds the
/// same slots, in the same order.
quint64 SlotPool::takeUnclaimed(quint8 partition)
{
    Partition &own = m_partitions[partition];
    while (own.unclaimed.empty()) {
        const quint64 number = own.nextNumber++;
        if (slotOf(slotKeyOf(m_node.state.node, number)).partition == partition) {
            own.unclaimed.push_back(number);
            m_partitionOfSlot[number] = partition;
        }
    }
    const quint64 number = own.unclaimed.back();
    own.unclaimed.pop_back();
    return number;
}

void SlotPool::claim(quint8 partition, int timeoutMs, Taken then, const Turn &turn)
{
    Attempt attempt{m_node.state.node, takeUnclaimed(partition), 0, 1, m_node.config.bootId};
    WriteRequest options = StepSender::defaultOptions();
    options.timeoutMs = timeoutMs;
    auto claimed = [=, this](const WriteGroup::Outcome &outcomes, const Turn &later) mutable {
        const WriteOutcome &outcome = outcomes.front();
        const auto record =
            outcome.records.empty() ? std::nullopt : std::optional(outcome.records.front());
        const Slot slot = Slot::of(record);
        attempt.epoch = slot.last.first;
        const auto ended = [this, then, attempt, isClaimed = record.has_value()](
                               const WriteOutcome &last, const Turn &end) {
            if (isClaimed && last.status == WriteOutcome::Status::Done)
                return then(attempt, {}, end);
            giveBack(attempt, Use::InDoubt, end.now.monoMs);
            then(std::nullopt, last, end);
        };
        const auto commit = Commit::fromBytes(slot.commit);
        if (outcome.status == WriteOutcome::Status::Done && commit && isLocked(*record))
            m_sender.finish(*lockOf(record->context), *commit, options, ended, later);
        else
            ended(outcome, later);
    };
    m_sender.write({claimStep(attempt)}, options, claimed, turn);
}

void SlotPool::giveBack(const Attempt &attempt, Use use, qint64 nowMs, qsizetype commitBytes)
{
    // A busy slot is emptied by its next commit, which saves an update. That is not worth much
    // memory.
    constexpr qint64 kIdleMs = 1000;
    constexpr qsizetype kIdleBytesMax = qsizetype{16} * 1024;
    Partition &own = m_partitions[m_partitionOfSlot.at(attempt.slot)];
    if (use == Use::InDoubt)
        return own.unclaimed.push_back(attempt.slot);
    own.free.push_back(attempt);
    if (use == Use::Finished)
        m_finished[attempt.slot] = {attempt, nowMs + (commitBytes > kIdleBytesMax ? 0 : kIdleMs)};
}

void SlotPool::tick(const Turn &turn)
{
    // If this step fails, LockSettler does it.
    std::vector<WriteRequest> steps;
    std::erase_if(m_finished, [&](const auto &each) {
        const auto &[attempt, dueMs] = each.second;
        if (turn.now.monoMs < dueMs || steps.size() == kGroupWritesMax)
            return false;
        steps.push_back(emptyStep(attempt));
        return true;
    });
    if (!steps.empty())
        m_sender.write(
            std::move(steps), StepSender::defaultOptions(), [](const auto &, const Turn &) {},
            turn);
}

} // namespace dynakv::core

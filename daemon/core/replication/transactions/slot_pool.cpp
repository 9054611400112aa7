// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/slot_pool.h"

namespace dynakv::core {

/// The commit is quickest at a slot whose home is this node.
PartitionSet SlotPool::bestPartitions(qint64 nowMs) const
{
    PartitionSet homes;
    PartitionSet reached;
    for (std::size_t i = 0; i < kPartitionCount; ++i)
        homes[i] = m_homes.isHome(static_cast<quint8>(i));
    for (std::size_t i = 0; i < kPartitionCount && homes.none(); ++i)
        reached[i] = m_leases.reachesMajority(static_cast<quint8>(i), nowMs);
    return homes.any() ? homes : reached.any() ? reached : ~PartitionSet();
}

void SlotPool::take(int timeoutMs, Taken then, const Turn &turn)
{
    const PartitionSet best = bestPartitions(turn.now.monoMs);
    const auto free = std::find_if(m_free.rbegin(), m_free.rend(), [&](const Attempt &each) {
        return best[m_claimed.at(each.slot)];
    });
    if (free != m_free.rend()) {
        Attempt attempt = *free;
        m_free.erase(std::next(free).base());
        ++attempt.counter;
        return then(attempt, {}, turn);
    }
    // A slot is in the partition that the hash of its key names. So each run of this node finds the
    // same slots, in the same order.
    for (quint64 slot = 0;; ++slot) {
        const quint8 partition = slotOf(slotKeyOf(m_node.state.node, slot)).partition;
        if (best[partition] && m_claimed.emplace(slot, partition).second)
            return claim(slot, timeoutMs, std::move(then), turn);
    }
}

void SlotPool::claim(quint64 number, int timeoutMs, Taken then, const Turn &turn)
{
    Attempt attempt{m_node.state.node, number, 0, 1, m_node.config.bootId};
    WriteRequest options = StepSender::defaultOptions();
    options.timeoutMs = timeoutMs;
    auto claimed = [=, this](const WriteOutcome &outcome, const Turn &later) mutable {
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
        auto commit = Commit::fromBytes(slot.commit);
        if (outcome.status != WriteOutcome::Status::Done || !record || !isLocked(*record))
            return ended(outcome, later);
        if (commit)
            return m_sender.finish(*lockOf(record->context), *std::move(commit), ended, later);
        // It cannot be read. Its slot is never used again, because that would replace it.
        then(std::nullopt, {.status = WriteOutcome::Status::TooFewReplicas}, later);
    };
    m_sender.write(claimStep(attempt), options, claimed, turn);
}

void SlotPool::giveBack(const Attempt &attempt, Use use, qint64 nowMs, qsizetype commitBytes)
{
    // A busy slot is emptied by its next commit, which saves an update. That is not worth much
    // memory.
    constexpr qint64 kIdleMs = 1000;
    constexpr qsizetype kIdleBytesMax = qsizetype{16} * 1024;
    if (use == Use::InDoubt)
        m_claimed.erase(attempt.slot);
    else
        m_free.push_back(attempt);
    if (use == Use::Finished)
        m_finished[attempt.slot] = {attempt, nowMs + (commitBytes > kIdleBytesMax ? 0 : kIdleMs)};
}

void SlotPool::tick(const Turn &turn)
{
    // If this step fails, LockSettler does it.
    std::erase_if(m_finished, [&](const auto &each) {
        const auto &[attempt, dueMs] = each.second;
        if (turn.now.monoMs >= dueMs)
            m_sender.write(
                emptyStep(attempt), StepSender::defaultOptions(), [](const auto &, const Turn &) {},
                turn);
        return turn.now.monoMs >= dueMs;
    });
}

} // namespace dynakv::core

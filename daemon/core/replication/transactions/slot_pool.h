// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/transactions/step_sender.h"

namespace dynakv::core {

/// The slots of this node. One attempt at a time uses a slot.
///
/// A slot is handed out only after this process has claimed it, and when all keys of its last
/// commit are finished (rules 6 and 9). There are as many as were ever needed at the same time.
class SlotPool : Part
{
public:
    /// Gets a new attempt, or nothing and the reason.
    using Taken =
        std::function<void(std::optional<Attempt>, const WriteOutcome &failure, const Turn &)>;
    enum class Use : quint8 {
        NoCommit, ///< The attempt has not committed, and never will.
        Finished,
        InDoubt, ///< The slot may have a commit that is not finished.
    };

    SlotPool(const NodeContext &node, StepSender &sender, const Homes &homes, const Leases &leases)
        : Part(node)
        , m_sender(sender)
        , m_homes(homes)
        , m_leases(leases)
    {
    }

    /// Begins an attempt in a slot whose partition has a majority now. \a then may be called before
    /// this returns.
    void take(int timeoutMs, Taken then, const Turn &turn);
    /// \a commitBytes is the size of a finished commit.
    void giveBack(const Attempt &attempt, Use use, qint64 nowMs, qsizetype commitBytes = 0);
    /// Drops the changes from slots that are not in use, because they may be secret.
    void tick(const Turn &turn);

private:
    [[nodiscard]] PartitionSet bestPartitions(qint64 nowMs) const;
    void claim(quint64 number, int timeoutMs, Taken then, const Turn &turn);

    StepSender &m_sender;
    const Homes &m_homes;
    const Leases &m_leases;
    std::vector<Attempt> m_free; ///< The last attempt of each claimed slot that is free.
    std::map<quint64, quint8>
        m_claimed; ///< The partition of each slot that is claimed, or being so.
    /// The finished commit that each slot still holds, and when it is dropped.
    std::map<quint64, std::pair<Attempt, qint64>> m_finished;
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/transactions/step_sender.h"
#include "daemon/core/replication/updates/update_judge.h"

#include <set>

namespace dynakv::core {

/// Ends the locks that their coordinator has left behind, for the keys whose home this node is
/// (rule 8). The slot decides whether the attempt has committed.
///
/// That is safe at any time. So the waits here only keep a slow transaction from starving.
class LockSettler : Part
{
public:
    /// How long a lock may stay if its coordinator is unreachable or has restarted, and otherwise.
    static constexpr qint64 kOrphanMs = 500;
    static constexpr qint64 kPatienceMs = 2000;

    LockSettler(const NodeContext &node, StepSender &sender, UpdateJudge &judge, const Homes &homes,
                const Leases &leases)
        : Part(node)
        , m_sender(sender)
        , m_judge(judge)
        , m_homes(homes)
        , m_leases(leases)
    {
    }

    /// \a ownLongAttempts: see Transactions::longAttempts().
    void tick(const std::vector<quint64> &ownLongAttempts, const Turn &turn);
    /// Counts the attempts whose locks this node has settled.
    [[nodiscard]] qint64 settledCount() const { return m_settledCount; }

private:
    using Keys = std::set<QByteArray>;

    [[nodiscard]] bool isOrphan(const Attempt &attempt, qint64 nowMs) const;
    [[nodiscard]] bool stillRuns(const Attempt &attempt, const std::vector<quint64> &own) const;
    void settle(const Attempt &attempt, const Keys &keys, const Turn &turn);
    void ended(const Attempt &attempt, const Keys &keys, bool isDone, const Turn &turn);

    StepSender &m_sender;
    UpdateJudge &m_judge;
    const Homes &m_homes;
    const Leases &m_leases;
    std::map<Attempt, qint64> m_seenMs; ///< When this node has first seen a lock of each attempt.
    std::set<Attempt> m_settling;
    qint64 m_settledCount = 0;
};

} // namespace dynakv::core

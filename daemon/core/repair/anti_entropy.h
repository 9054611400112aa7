// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/cluster_counts.h"
#include "daemon/core/random.h"
#include "daemon/core/repair/sync_session.h"
#include "daemon/core/turn.h"

#include <map>
#include <memory>
#include <optional>
#include <set>

namespace dynakv::core {

/// Compares this node's table with those of the other members and repairs the differences. One
/// comparison runs at a time; the others wait in the order in which they are due.
///
/// SyncSession is one comparison. This class plans them and tells how they ended.
class AntiEntropy
{
public:
    static constexpr qint64 kPeriodMs = 10'000; ///< Between two routine comparisons.
    static constexpr qint64 kSoonMs = 500;

    /// A comparison that has ended.
    struct Result
    {
        NodeId peer = 0;
        SyncSession::State state = SyncSession::State::Failed;
        SyncSession::Totals totals = {};
        SyncSession::Terms terms = {};
        bool isPeerCaughtUp = false;
        quint64 theirPromise = 0;
        Holdings theirHoldings = {};
        Time began = {};
        quint64 beganId = 0; ///< The node's counter at the beginning.
    };

    /// \a ids numbers messages and is shared with the node.
    AntiEntropy(const RecordSource &records, const OwnMemory &ownMemory, quint64 &ids)
        : m_records(records)
        , m_ownMemory(ownMemory)
        , m_ids(ids)
    {
    }

    /// @name Planning
    /// @{
    void start(qint64 nowMs) { m_periodicMs = nowMs + kPeriodMs; }
    /// Plans a comparison with \a peer, \a dueMs at the latest.
    void plan(NodeId peer, qint64 dueMs);
    void cancel(NodeId peer);
    /// Whether a comparison with \a peer is planned or runs.
    [[nodiscard]] bool isPlanned(NodeId peer) const;
    /// Returns true once in each period.
    bool isPeriodic(qint64 nowMs, Random &random);
    /// Takes the most urgent peer that is due out of the plan. Returns nothing while a comparison
    /// runs.
    std::optional<NodeId> takeDue(qint64 nowMs);
    /// @}

    /// @name The comparison that runs
    /// @{
    void begin(LinkId link, NodeId peer, const SyncSession::Terms &terms, const Turn &turn);
    [[nodiscard]] bool isRunningWith(NodeId peer) const;
    /// The next three return false if the reply or event is not for the comparison that runs.
    template <typename Reply>
    bool handle(LinkId link, const Reply &reply, const Turn &turn)
    {
        if (!m_session || m_session->link() != link)
            return false;
        m_session->handle(reply, turn);
        return true;
    }
    bool committed(const Committed &event, const Turn &turn);
    bool resumed(const Resumed &event, const Turn &turn);
    void tick(qint64 nowMs);
    /// Ends it without a result.
    void abandon();
    /// See Tick::busyLinks.
    void linkWasBusy(LinkId link);
    void linkLost(LinkId link);
    /// This node purges up to \a watermark from now on.
    void setWatermark(quint64 watermark);
    /// Returns the result once the comparison has ended.
    std::optional<Result> takeResult();
    /// @}

    /// Whether fetched records are on their way to the disk.
    [[nodiscard]] bool isStoring() const;
    [[nodiscard]] const SyncCounts &counts() const { return m_counts; }

private:
    const RecordSource &m_records;
    const OwnMemory &m_ownMemory;
    quint64 &m_ids;
    std::map<NodeId, qint64> m_dueMs = {};
    std::set<std::pair<qint64, NodeId>> m_plan = {}; ///< The same, the most urgent first.
    qint64 m_periodicMs = 0;
    std::unique_ptr<SyncSession> m_session = {};
    Time m_began = {};
    quint64 m_beganId = 0;
    std::set<Ticket> m_strayAppends = {}; ///< Of comparisons that have ended.
    SyncCounts m_counts = {};
};

} // namespace dynakv::core

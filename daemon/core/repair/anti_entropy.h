// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/repair/sync_session.h"

#include <memory>

namespace dynakv::core {

/// Plans the anti-entropy sessions of this node's table with those of the other members. One runs
/// at a time; the others wait in the order in which they are due.
class AntiEntropy : Part
{
public:
    static constexpr qint64 kPeriodMs = 10'000; ///< Between two routine anti-entropy sessions.
    static constexpr qint64 kSoonMs = 500;

    struct SyncResult
    {
        NodeId peer = 0;
        qint64 beganMs = 0;
        quint64 beganId = 0; ///< NodeContext::ids at the beginning.
        SyncSession session;
    };

    AntiEntropy(const NodeContext &node, Links &links, Random &random)
        : Part(node)
        , m_links(links)
        , m_random(random)
    {
    }

    void start(qint64 nowMs) { m_periodicMs = nowMs + kPeriodMs; }
    /// Plans an anti-entropy session with \a peer, \a dueMs at the latest.
    void plan(NodeId peer, qint64 dueMs);
    void cancel(NodeId peer) { m_dueMs.erase(peer); }
    [[nodiscard]] bool isPlanned(NodeId peer) const { return m_dueMs.contains(peer); }
    /// Returns true once in each period.
    bool isPeriodic(qint64 nowMs);
    /// Takes the most urgent peer that is due out of the plan. Returns nothing while one is
    /// compared.
    std::optional<NodeId> takeDue(qint64 nowMs);

    void begin(const Link &link, SyncSession::Terms terms, const Turn &turn);
    [[nodiscard]] bool isRunningWith(NodeId peer) const
    {
        return m_running && m_running->peer == peer;
    }
    /// Returns the anti-entropy session that runs, or null. With \a link, only one on that link.
    [[nodiscard]] SyncSession *running(std::optional<LinkId> link = {}) const;
    /// Returns false if \a event is not for the anti-entropy session that runs.
    bool committed(const Committed &event, const Turn &turn);
    /// Ends the anti-entropy session without a result.
    void abandon() { m_running.reset(); }
    /// Ends the anti-entropy session without a result, and plans it again.
    void restart(qint64 nowMs);
    /// Returns the anti-entropy session once it has ended, else null.
    std::unique_ptr<SyncResult> takeEnded();

    /// Whether fetched records are on their way to the disk.
    [[nodiscard]] bool isStoring() const { return !m_appends.empty(); }
    [[nodiscard]] const SyncCounts &counts() const { return m_counts; }

private:
    Links &m_links;
    Random &m_random;
    std::map<NodeId, qint64> m_dueMs = {};
    qint64 m_periodicMs = 0;
    std::unique_ptr<SyncResult> m_running = {};
    std::set<Ticket> m_appends = {}; ///< Also of anti-entropy sessions that have ended.
    SyncCounts m_counts = {};
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/routing/forwarder.h"
#include "daemon/core/replication/updates/plain_write_order.h"
#include "daemon/core/replication/updates/update_judge.h"

#include <span>

namespace dynakv::core {

/// Chooses the node that does the work for a write, and the part that does it there.
///
/// A plain write stays at the node that was asked (WriteCoordinator). An update goes to the home of
/// its key (Homes, Forwarder), which judges it (UpdateJudge). A node that joins or catches up, or
/// does not have the key, forwards all its writes.
///
/// A write never goes in circles, and is repeated only after a refusal, which has changed nothing.
class Router final : Part, public WriteRoute
{
public:
    Router(const NodeContext &node, HybridClock &clock, Homes &homes, Forwarder &forwarder,
           const WriteGate &gate, WriteCoordinator &writes, PlainWriteOrder &order,
           UpdateJudge &judge)
        : Part(node)
        , m_clock(clock)
        , m_homes(homes)
        , m_forwarder(forwarder)
        , m_gate(gate)
        , m_writes(writes)
        , m_order(order)
        , m_judge(judge)
    {
    }

    void handle(std::span<Requested<WriteRequest>> writes, const Turn &turn);
    void handle(Requested<WriteGroup> &group, const Turn &turn);
    void route(Job<WriteGroup> group, Origin origin, const Turn &turn) override;
    /// Sends the refused and the waiting writes on if their route has changed.
    void routeAgain(const Turn &turn);
    /// Whether this node joins or catches up, and other members take the writes of its clients.
    [[nodiscard]] bool hasStandIn(qint64 nowMs) const;
    [[nodiscard]] bool hasWaiting() const { return !m_waiting.empty(); }
    /// Whether routeAgain() has work in this turn.
    [[nodiscard]] bool hasRefused() const { return !m_refused.empty(); }

private:
    /// Writes that wait for a route, or that were refused on one.
    struct Unrouted : Job<WriteGroup>
    {
        Origin origin = Origin::Client;
        qint64 sinceMs = 0;                ///< The time-out of the first write counts from here.
        Route route = {};                  ///< The last one.
        WriteGroup::Outcome outcomes = {}; ///< The outcomes on that route.
    };

    [[nodiscard]] bool mayShareCommit(const std::vector<WriteRequest> &writes,
                                      const Turn &turn) const;
    [[nodiscard]] Route routeOf(const WriteRequest &write, Origin origin, qint64 nowMs) const;
    Job<WriteGroup> withRetry(Job<WriteGroup> group, Origin origin, Route route, qint64 nowMs);
    void retry(Unrouted group, const Turn &turn);
    void writeArrived(const Turn &turn);
    void distribute(Job<WriteGroup> group, Origin origin, const Turn &turn);
    void judge(Job<WriteGroup> group, const Turn &turn);

    HybridClock &m_clock;
    Homes &m_homes;
    Forwarder &m_forwarder;
    const WriteGate &m_gate;
    WriteCoordinator &m_writes;
    PlainWriteOrder &m_order;
    UpdateJudge &m_judge;
    /// The plain writes that writeArrived() is about to join, by Placement::groupOf(). Otherwise
    /// empty.
    std::map<quint8, std::vector<Job<WriteGroup>>> m_arrived;
    /// Writes that wait for a home. Their callers limit their number.
    std::vector<Unrouted> m_waiting;
    std::vector<Unrouted> m_refused; ///< Writes that were refused in this turn.
};

} // namespace dynakv::core

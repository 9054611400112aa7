// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/repair/anti_entropy.h"
#include "daemon/core/replication/client_requests.h"

#include <optional>
#include <set>

namespace dynakv::core {

/// Hands this node's data over when an operator asks it to leave. The node takes no writes, and
/// compares its table with the members that stay. It never comes back under its id.
class Departure : Observer
{
public:
    Departure(const NodeContext &node, const ClientRequests &requests, AntiEntropy &sync)
        : Observer(node)
        , m_requests(requests)
        , m_sync(sync)
    {
    }

    [[nodiscard]] bool isRunning() const { return m_leave.has_value(); }
    /// Begins to leave. \a request is answered at the end.
    void begin(RequestId request, qint64 nowMs) { m_leave = Leave{request, nowMs, false, {}}; }
    /// Notes that \a peer, which is caught up, has taken all records in a comparison.
    void comparedWith(NodeId peer);
    enum class Step : quint8 { None, Left, GaveUp };
    /// Takes the next step, at each tick.
    [[nodiscard]] Step tick(const Turn &turn);
    /// Answers the operator and stops leaving.
    void end(OperatorOutcome outcome, const Turn &turn);

private:
    struct Leave
    {
        RequestId request;
        qint64 startMs;
        bool isDrained;            ///< No client's write is under way any more.
        std::set<NodeId> handedTo; ///< Members that hold everything this node held then.
    };

    [[nodiscard]] bool isHandedToAll() const;

    const ClientRequests &m_requests;
    AntiEntropy &m_sync;
    std::optional<Leave> m_leave = {};
};

} // namespace dynakv::core

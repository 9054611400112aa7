// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/client_requests.h"

#include <optional>
#include <set>

namespace dynakv::core {

/// Takes this node out of its cluster when an operator asks for that. The node serves until the
/// Mover has given all its places away. Then it takes no more writes, and asks the members to
/// forget it. It never comes back under its id.
class Departure : Part
{
public:
    Departure(const NodeContext &node, const ClientRequests &requests)
        : Part(node)
        , m_requests(requests)
    {
    }

    [[nodiscard]] bool isRunning() const { return m_leave.has_value(); }
    /// Whether it leaves and no longer waits for the Mover.
    [[nodiscard]] bool hasHandedOver() const { return m_leave && !m_leave->hasPlaces; }
    /// Begins to leave. \a request is answered at the end, or after a minute if places still move.
    void begin(RequestId request, qint64 nowMs) { m_leave = Leave{request, nowMs, true}; }
    /// Lets \a request wait for the end, if the earlier one has been answered. Returns true then.
    bool attach(RequestId request, qint64 nowMs);
    enum class Step : quint8 { None, Emptied, Left, GaveUp };
    /// Takes the next step, at each tick. \a isEmpty: see Mover::isEmpty().
    [[nodiscard]] Step tick(bool isEmpty, const Turn &turn);
    /// This node is out of its cluster. Answers the operator, if it has asked for that.
    void forgotten(const Turn &turn);
    /// Answers the operator and stops leaving.
    void end(OperatorOutcome outcome, const Turn &turn);

private:
    struct Leave
    {
        std::optional<RequestId> request = {};
        qint64 startMs = 0;
        bool hasPlaces = false;
        std::optional<qint64> announcedMs = {};  ///< When it told the others to forget it.
        std::optional<qint64> allLeaveMs = {};   ///< When it saw that all members are leaving.
        std::optional<qint64> diskWorkedMs = {}; ///< When the disk last took writes.
        bool isUnconfirmed = false; ///< No member has answered the announcement in time.
    };

    Step giveUp(const QByteArray &why, const Turn &turn);
    [[nodiscard]] bool areAllLeaving() const;

    const ClientRequests &m_requests;
    std::optional<Leave> m_leave = {};
};

} // namespace dynakv::core

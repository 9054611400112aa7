// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/identity.h"
#include "daemon/core/control/own_record.h"

namespace dynakv::core {

/// Decides when this node answers clients from its own table. Only this class changes
/// NodeContext::readiness.
///
/// A node becomes ready only when its state is stored and it holds what its cluster holds. Its
/// peers hear of each change with the next heartbeat.
class ReadinessJudge : Controller
{
public:
    ReadinessJudge(NodeContext &node, Parts &parts, NodeEvents &events, Identity &identity,
                   OwnRecord &ownRecord)
        : Controller(node, parts)
        , m_events(events)
        , m_identity(identity)
        , m_ownRecord(ownRecord)
    {
    }

    /// A node is ready once it holds what its cluster holds: it founded the cluster, stays alone in
    /// it, or has compared its table with members that did. Only nodes that all return at the same
    /// time have to believe each other, since otherwise none of them would ever answer.
    void update(const Turn &turn);
    void set(Readiness readiness, const QByteArray &detail, const Turn &turn);
    /// Ends the wait for the first places. A node that has served once goes on serving.
    void followPlaces(const Turn &turn);
    void logRepair(const Turn &turn);
    /// Notes why its own cluster does not let this node in.
    void noteJoinRefusal(const QByteArray &why) { m_joinRefusal = why; }

private:
    void updateJoining(const Turn &turn);
    [[nodiscard]] QByteArray awaitedName(const Turn &turn) const;
    void updateRepair(const Turn &turn);
    [[nodiscard]] QByteArray whyRepaired() const;
    [[nodiscard]] bool isLostToOtherCluster() const;

    NodeEvents &m_events;
    Identity &m_identity;
    OwnRecord &m_ownRecord;
    bool m_isLost = false;         ///< See isLostToOtherCluster().
    QByteArray m_joinRefusal = {}; ///< Why its own cluster does not let this node in.
};

} // namespace dynakv::core

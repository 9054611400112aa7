// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/identity.h"
#include "daemon/core/control/readiness_judge.h"
#include "daemon/core/control/roster.h"
#include "daemon/core/control/sync_scheduler.h"

namespace dynakv::core {

/// Carries out the commands of an operator.
///
/// A command that can lose writes or split the cluster is refused, unless the operator insists.
class OperatorCommands : Controller
{
public:
    OperatorCommands(NodeContext &node, Parts &parts, Identity &identity, ReadinessJudge &readiness,
                     Roster &roster, SyncScheduler &syncs)
        : Controller(node, parts)
        , m_identity(identity)
        , m_readiness(readiness)
        , m_roster(roster)
        , m_syncs(syncs)
    {
    }

    void handle(Requested<OperatorRequest> &client, const Turn &turn);
    void proceedLeaving(const Turn &turn);

private:
    OperatorOutcome forget(const OperatorRequest &request, const Turn &turn);
    OperatorOutcome forget(NodeId id, const Turn &turn);
    [[nodiscard]] bool wouldForget(NodeId id, const MemberRecord &member, const Turn &turn) const;
    [[nodiscard]] QByteArray lossByForgetting(NodeId id, const Turn &turn) const;
    OperatorOutcome forgetAllDown(const Turn &turn);
    void beginLeave(RequestId request, const Turn &turn);
    void setGivingAway(bool isGivingAway, const Turn &turn);
    [[nodiscard]] QByteArray whyNotLeave(const Turn &turn) const;

    Identity &m_identity;
    ReadinessJudge &m_readiness;
    Roster &m_roster;
    SyncScheduler &m_syncs;
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/clocks.h"
#include "daemon/core/control/connections.h"
#include "daemon/core/control/identity.h"
#include "daemon/core/control/own_record.h"
#include "daemon/core/control/recovery.h"
#include "daemon/core/control/sync_scheduler.h"

namespace dynakv::core {

/// Sends heartbeats, and passes those of peers to the parts that own their fields.
///
/// Each heartbeat says when the next one comes. A part that has news asks for one with
/// Links::beatToAll().
class Heartbeats : Controller
{
public:
    Heartbeats(NodeContext &node, Parts &parts, Clocks &clocks, Connections &connections,
               Identity &identity, OwnRecord &ownRecord, Recovery &recovery, SyncScheduler &syncs)
        : Controller(node, parts)
        , m_clocks(clocks)
        , m_connections(connections)
        , m_identity(identity)
        , m_ownRecord(ownRecord)
        , m_recovery(recovery)
        , m_syncs(syncs)
    {
    }

    void receive(Link &link, const Heartbeat &heartbeat, const Turn &turn);
    void sendDue(const Turn &turn);
    /// Tells the other members when this node has a new problem, or one less.
    void tellProblems(const Turn &turn);

private:
    Heartbeat commonBeat(const Turn &turn);

    Clocks &m_clocks;
    Connections &m_connections;
    Identity &m_identity;
    OwnRecord &m_ownRecord;
    Recovery &m_recovery;
    SyncScheduler &m_syncs;
};

} // namespace dynakv::core

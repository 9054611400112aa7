// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/connections.h"
#include "daemon/core/control/own_record.h"
#include "daemon/core/control/readiness_judge.h"
#include "daemon/core/control/sync_scheduler.h"

namespace dynakv::core {

/// Begins the repair of this node if it may lack what it has acknowledged, and follows the
/// retirement of members. See docs/decisions/0043-retiring.md.
///
/// No session from before a repair counts for it. A retired member has no established link.
class Recovery : Controller
{
public:
    Recovery(NodeContext &node, Parts &parts, Connections &connections, OwnRecord &ownRecord,
             ReadinessJudge &readiness, SyncScheduler &syncs)
        : Controller(node, parts)
        , m_connections(connections)
        , m_ownRecord(ownRecord)
        , m_readiness(readiness)
        , m_syncs(syncs)
    {
    }

    /// An earlier run has finished joining, but the file does not say so: it was damaged, or the
    /// process ended before the save. This node may have acknowledged writes then.
    void repairAsMember(const Turn &turn);
    /// Discards the sessions so far, and plans new ones.
    void compareAgain(const Turn &turn);
    /// Takes the retirement that the peer on \a link has stored. Returns false if that has closed
    /// the link.
    bool heardRetirement(const Link &link, const Retirement &told, quint64 watermark,
                         const Turn &turn);
    /// A retirement has begun or ended. Purging begins again, and needs new anti-entropy sessions.
    void followRetirement(const Turn &turn);
    /// One of the two nodes on \a link is retired, so the link is never established. The Hellos
    /// have told that node why. Once it knows, it also gets the member table, see Fence.
    void meetAtFence(Link &link, const Turn &turn);

private:
    void beginRepair(const Turn &turn);

    Connections &m_connections;
    OwnRecord &m_ownRecord;
    ReadinessJudge &m_readiness;
    SyncScheduler &m_syncs;
};

} // namespace dynakv::core

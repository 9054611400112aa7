// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/connections.h"
#include "daemon/core/control/identity.h"
#include "daemon/core/control/own_record.h"
#include "daemon/core/control/recovery.h"
#include "daemon/core/control/view_keeper.h"

namespace dynakv::core {

/// Keeps the member table: takes gossip, suspects silent members, and forgets members.
///
/// Each change is spread. Who belongs to the cluster, and where, is stored immediately. This node
/// refutes what others wrongly say of it.
class Roster : Controller
{
public:
    Roster(NodeContext &node, Parts &parts, Connections &connections, Identity &identity,
           OwnRecord &ownRecord, Recovery &recovery, ViewKeeper &view)
        : Controller(node, parts)
        , m_connections(connections)
        , m_identity(identity)
        , m_ownRecord(ownRecord)
        , m_recovery(recovery)
        , m_view(view)
    {
    }

    /// Fills the member table from the stored state.
    void start(const Turn &turn);
    void applyGossip(Link &link, const Gossip &gossip, const Turn &turn);
    /// The member \a table has followed a Hello on \a link, which has told that this node is
    /// fenced.
    void heardAtFence(Link &link, const Gossip &table, const Turn &turn);
    /// Removes the member \a id permanently, and tells the others.
    void applyForgetting(NodeId id, const Turn &turn);

    void judgeMembers(const Turn &turn);
    /// Each start with an empty directory leaves a member behind, for example if a volume is
    /// missing.
    void forgetFailedAttempt(const Turn &turn);
    void answerProbe(Link &link, const ProbeRequest &request, const Turn &turn);
    void probeAnswered(Link &link, const ProbeReply &reply, const Turn &turn);

private:
    void applyUpdate(const MemberRecord &update, const Turn &turn);
    void updateAboutSelf(const MemberRecord &update, const Turn &turn);
    void probe(NodeId subject, const Turn &turn);

    Connections &m_connections;
    Identity &m_identity;
    OwnRecord &m_ownRecord;
    Recovery &m_recovery;
    ViewKeeper &m_view;
    base::Endpoint m_homeAddress = {}; ///< Where this node may forget failed attempts to join.
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/disk_watch.h"
#include "daemon/core/control/handshake.h"
#include "daemon/core/control/heartbeats.h"
#include "daemon/core/control/operator_commands.h"
#include "daemon/core/node.h"

namespace dynakv::core {

/// Owns the context, the parts and the controllers of a node, and passes each event on to them. It
/// decides nothing itself. Where their order matters, node_events.cpp says so.
class Node::Impl final : NodeEvents
{
public:
    Impl(NodeConfig config, PersistedState state, const RecordSource &records);

    Effects start(Time now, quint64 newestClock);
    Effects handle(Event event, Time now);
    [[nodiscard]] ClusterView view() const { return m_view.view(m_now); }
    [[nodiscard]] std::optional<MemberState> stateOf(NodeId id) const;
    [[nodiscard]] const NodeContext &context() const { return m_node; }
    [[nodiscard]] const Parts &parts() const { return m_parts; }

private:
    [[nodiscard]] Turn turn() { return {m_now, m_out, m_node.clockVote.correctionMs()}; }

    void on(const Tick &tick);
    void on(const Received &received);
    void on(const Committed &committed);
    void on(const Resumed &resumed);
    void on(const StateSaved &saved);
    void on(const Stopping &stopping);
    void on(const LinkOverflowed &overflowed);
    void on(const LinkOpened &opened) { m_handshake.opened(opened, turn()); }
    void on(const LinkClosed &closed)
    {
        m_connections.closed(closed.link, Redial::Soon, closed.fault, turn());
    }
    void on(const DialFailed &failed) { m_dials.failed(failed, turn()); }
    void on(const Computed &computed) { m_parts.requests.computed(computed, turn()); }
    void on(Requested<OperatorRequest> &command) { m_commands.handle(command, turn()); }
    void on(RequestedTogether &together)
    {
        m_parts.requests.handle(std::span(together.writes), turn());
    }
    template <typename Request>
    void on(Requested<Request> &request)
    {
        m_parts.requests.handle(request, turn());
    }
    void dispatch(Link &link, const Message &message);
    void tickMembership(const Turn &turn);
    void tickData(const Tick &tick, const Turn &turn);
    void tickSpace(const Tick &tick, const Turn &turn);
    void finish();

    void linkEstablished(Link &link, const Turn &turn) override;
    void linkLost(const Link &link, const Turn &turn) override;
    void adoptLayout(const Layout &layout, const Turn &turn) override;
    void forgetMember(NodeId member, const Turn &turn) override
    {
        m_roster.applyForgetting(member, turn);
    }
    void reviewReadiness(const Turn &turn) override { m_readiness.update(turn); }

    NodeContext m_node;
    Parts m_parts{m_node};
    Time m_now;
    Effects m_out;

    OwnRecord m_ownRecord{m_node, m_parts};
    Clocks m_clocks{m_node, m_parts};
    DiskWatch m_diskWatch{m_node, m_parts};
    Connections m_connections{m_node, m_parts, *this};
    Dials m_dials{m_node, m_parts, m_ownRecord};
    Identity m_identity{m_node, m_parts, *this, m_connections, m_dials, m_ownRecord};
    ViewKeeper m_view{m_node, m_parts, m_identity};
    ReadinessJudge m_readiness{m_node, m_parts, *this, m_identity, m_ownRecord};
    SyncScheduler m_syncs{m_node, m_parts, m_readiness};
    Recovery m_recovery{m_node, m_parts, m_connections, m_ownRecord, m_readiness, m_syncs};
    Roster m_roster{m_node, m_parts, m_connections, m_identity, m_ownRecord, m_recovery, m_view};
    Handshake m_handshake{m_node,     m_parts,     m_connections, m_dials,
                          m_identity, m_readiness, m_recovery};
    Heartbeats m_heartbeats{m_node,     m_parts,     m_clocks,   m_connections,
                            m_identity, m_ownRecord, m_recovery, m_syncs};
    OperatorCommands m_commands{m_node, m_parts, m_identity, m_readiness, m_roster, m_syncs};
};

} // namespace dynakv::core

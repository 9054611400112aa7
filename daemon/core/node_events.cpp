// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <utility>

/// Passes each event and each message on, in the order that the parts need.
namespace dynakv::core {

Effects Node::Impl::start(Time now, quint64 newestClock)
{
    m_now = now;
    m_node.startedMs = now.monoMs;
    m_identity.start();
    m_clocks.start(newestClock, turn());
    if (m_node.state.mayLack)
        m_readiness.logRepair(turn());
    m_roster.start(turn());
    if (m_node.config.clusterSize > 1)
        m_node.dialer.setJoinRetryMsMax(Founding::kDialByNameMs);
    m_parts.sync.start(now.monoMs);
    m_parts.leases.start(now.monoMs);
    m_parts.purger.start(turn());
    m_identity.foundIfAlone(turn());
    m_parts.purger.raiseFloor(m_now);
    m_readiness.update(turn());
    m_dials.dialDue(turn());
    finish();
    return std::exchange(m_out, {});
}

Effects Node::Impl::handle(Event event, Time now)
{
    constexpr qint64 kPauseMs = 1000;
    m_clocks.followWallClock(m_now, now);
    if (now.monoMs - m_now.monoMs > kPauseMs) {
        m_parts.requests.gate().wokeUp(now.monoMs);
        m_parts.health.wokeUp(now.monoMs);
    }
    m_node.due.view |=
        m_parts.requests.gate().wasPaused(now.monoMs) != ((m_node.problems & kWasPaused) != 0);
    m_now = now;
    m_parts.dissemination.setSource({});
    std::visit([this](auto &each) { on(each); }, event);
    finish();
    return std::exchange(m_out, {});
}

/// Ends each turn: changes are sent to the other nodes, saved and shown.
void Node::Impl::finish()
{
    // Without this, each layout would take several ticks, and a new cluster some seconds.
    if (std::exchange(m_node.due.move, false)) {
        m_parts.mover.tick(turn());
        m_readiness.followPlaces(turn());
        m_heartbeats.sendDue(turn());
        m_node.due.sync = true;
    }
    // Leases come before requests: an exclusion can complete a write, and a lease lets one begin.
    m_parts.leases.follow(turn());
    const Leases::News news = m_parts.leases.takeNews();
    if (news.exclusions)
        m_parts.requests.exclusionsChanged(turn());
    m_node.due.view |= m_parts.dissemination.hasChanges();
    if (m_node.due.view)
        m_heartbeats.tellProblems(turn()); // They decide whether this node can be a home.
    m_parts.evictor.proceed(turn());
    m_parts.requests.proceed(turn());
    m_node.due.sync |= m_parts.requests.waits().takeNews() || news.neededSyncs;
    if (m_parts.dissemination.hasChanges()) {
        m_node.saver.membersChanged(m_now.monoMs);
        m_parts.dissemination.spread(turn()); // A peer must know this node before they compare.
    }
    // A cache can fill a small member faster than ticks come.
    if (m_parts.requests.homes().takeReport() ||
        (!m_node.placement.layout().caches.empty() && m_parts.clusterMemory.hasNews())) {
        m_node.links.beatToAll(m_now.monoMs);
        m_heartbeats.sendDue(turn());
    }
    // Heartbeats come before outcomes, so that a peer repeats a refused write by current routes.
    m_parts.requests.sendOutcomes(turn());
    if (std::exchange(m_node.due.sync, false))
        m_syncs.beginNext(turn());
    // The state is saved last, so that one save has all changes of the turn.
    if (m_node.saver.isDue(m_now.monoMs)) {
        m_parts.purger.beginSave();
        m_node.saver.save(m_node.members, turn());
    }
    m_view.announce(news.lease, turn());
}

void Node::Impl::on(const Received &received)
{
    if (const auto *reply = std::get_if<CompactionReply>(&received.message);
        reply && received.link == kOwnLink)
        return m_parts.compactions.answered(m_node.state.node, *reply, turn());
    if (received.link == kOwnLink)
        return m_parts.requests.receiveForLists(kOwnLink, m_node.state.node, received.message,
                                                turn());
    const auto at = m_node.links.all().find(received.link);
    if (at == m_node.links.all().end())
        return; // This node has just closed it.
    Link &link = at->second;
    const bool isGreeting = std::holds_alternative<Hello>(received.message) ||
                            std::holds_alternative<Refusal>(received.message);
    if (const auto *table = std::get_if<Gossip>(&received.message);
        table && link.theirs && link.sent.isFenced())
        return m_roster.heardAtFence(link, *table, turn());
    if (!isGreeting && !link.isEstablished)
        return m_connections.refuse(link, Refusal::Reason::Protocol,
                                    "a message came before the greeting", turn());
    if (!isGreeting) {
        m_node.detector.heard(link.theirs->node, m_now.monoMs);
        link.heardMs = m_now.monoMs;
        link.silentTicks = 0;
    }
    dispatch(link, received.message);
}

/// The messages of membership, leases and repair. ClientRequests::receive() has the others.
void Node::Impl::dispatch(Link &link, const Message &message)
{
    const auto toSyncResult = [&](const auto &reply) {
        if (SyncSession *const session = m_parts.sync.running(link.id))
            session->handle(reply, turn());
        m_syncs.finishEnded(turn());
    };
    const Cases table{
        // Membership
        [&](const Hello &hello) { m_handshake.greetedBy(link, hello, turn()); },
        [&](const Refusal &refusal) { m_handshake.refusedBy(link, refusal, turn()); },
        [&](const Heartbeat &heartbeat) { m_heartbeats.receive(link, heartbeat, turn()); },
        [&](const Gossip &gossip) { m_roster.applyGossip(link, gossip, turn()); },
        [&](const ProbeRequest &request) { m_roster.answerProbe(link, request, turn()); },
        [&](const ProbeReply &reply) { m_roster.probeAnswered(link, reply, turn()); },
        [&](const RevokedTokens &told) {
            m_node.due.view |= m_parts.revocations.receive(link.id, told, turn());
        },
        [&](const RevokedTokensKept &kept) {
            m_parts.revocations.receive(link.theirs->node, kept);
        },
        [&](const Layout &layout) { adoptLayout(layout, turn()); },

        // Leases
        [&](const LeaseRequest &request) { m_parts.leases.receive(link, request, turn()); },
        [&](const LeaseStatus &status) { m_parts.leases.receive(link, status, turn()); },
        // Repair
        [&](const PushAck &ack) {
            m_parts.handoff.acknowledged(link.theirs->node, ack, turn());
            m_syncs.answerRoots(link.id, turn());
            toSyncResult(ack);
        },
        [&](const RootsRequest &request) { m_syncs.askedForRoots(link, request, turn()); },
        [&](const RootsReply &reply) {
            if (!m_identity.heardWatermark(link, reply.holdings.watermark, turn()))
                return;
            m_node.clock.observe(reply.greatestBallot.clock, m_now);
            m_node.promises.inherit(reply.greatestBallot);
            toSyncResult(reply);
        },
        [&](const LeavesRequest &request) { m_parts.responder.receive(link.id, request, turn()); },
        [&](const LeavesReply &reply) { toSyncResult(reply); },
        [&](const StampsRequest &request) { m_parts.responder.receive(link.id, request, turn()); },
        [&](const StampsReply &reply) {
            if (m_identity.heardWatermark(link, reply.watermark, turn()))
                toSyncResult(reply);
        },
        [&](const FetchRequest &request) { m_parts.responder.receive(link.id, request, turn()); },
        [&](const FetchReply &reply) { toSyncResult(reply); },
        // Erasing
        [&](const CompactionRequest &request) {
            m_parts.compactions.asked(link.id, request, turn());
        },
        [&](const CompactionReply &reply) {
            m_parts.compactions.answered(link.theirs->node, reply, turn());
        },
        [](const auto &) {},
    };
    m_parts.requests.receive(link, message, turn());
    std::visit(table, message);
}

/// The vote comes first, because each turn() has its result. Then members are judged before the
/// data, whose parts ask who is up. Readiness follows both, and purging needs readiness.
void Node::Impl::on(const Tick &tick)
{
    m_clocks.vote(turn());
    m_parts.health.setApiState(tick.api);
    for (const LinkId link : tick.busyLinks) {
        m_parts.handoff.linkWasBusy(link);
        if (SyncSession *const session = m_parts.sync.running(link))
            session->linkWasBusy();
    }
    tickMembership(turn());
    tickData(tick, turn());
    m_parts.purger.raiseFloor(m_now);
    m_clocks.renewClockMark(turn());
    m_readiness.update(turn());
    if (!m_parts.founding.isBound() ||
        m_node.members.hasMetOthers()) // The other founders may be older.
        m_connections.raiseLevel(m_parts.levels.common(), turn());
    tickSpace(tick, turn());
    m_view.tick(turn());
}

/// Links are closed before the dials, so that those do not count a dead link as a connection.
void Node::Impl::tickMembership(const Turn &turn)
{
    m_roster.judgeMembers(turn);
    m_roster.forgetFailedAttempt(turn);
    m_connections.closeIdle(turn);
    m_identity.proceedFounding(turn);
    m_dials.dialDue(turn);
}

/// A session begins last, when all parts have said which ones they need.
void Node::Impl::tickData(const Tick &tick, const Turn &turn)
{
    m_parts.mover.tick(turn);
    m_readiness.followPlaces(turn);
    const auto lacksWrites = [&](NodeId member) {
        return m_parts.handoff.hasHints(member) ||
               m_parts.handoff.lagMs(member, turn.now.monoMs) >= Leases::kRenewMs;
    };
    m_parts.leases.tick(tick, lacksWrites, turn);
    m_view.followBehind(turn);
    m_parts.requests.tick(tick, turn);
    m_heartbeats.sendDue(turn);
    m_parts.dissemination.tick(turn);
    for (const NodeId peer : m_parts.handoff.tick(turn))
        m_syncs.schedule(peer, 0, turn);
    m_parts.revocations.tick(turn);
    m_parts.compactions.tick(turn);
    m_syncs.answerAllRoots(turn);
    m_commands.proceedLeaving(turn);
    m_syncs.beginNext(turn);
}

void Node::Impl::tickSpace(const Tick &tick, const Turn &turn)
{
    m_node.due.view |= m_node.disk.tick(tick.disk, m_parts.health.diskWaitMs(turn.now), turn);
    if (m_parts.retiring.tick(turn)) // A fence must not end before the disk is measured.
        m_recovery.followRetirement(turn);
    m_parts.purger.tick(turn);
    m_parts.evictor.tick();
    m_node.due.view = m_parts.clusterMemory.tick(turn) || m_node.due.view;
    m_diskWatch.probe(turn);
}

void Node::Impl::on(const Resumed &resumed)
{
    if (!m_parts.evictor.resumed(resumed) && !m_parts.responder.resumed(resumed, turn()) &&
        !m_parts.handoff.resumed(resumed, turn()) && m_parts.sync.running() &&
        m_parts.sync.running()->resumed(resumed, turn()))
        m_syncs.finishEnded(turn());
}

/// An Append is on the disk, or has failed.
void Node::Impl::on(const Committed &committed)
{
    m_diskWatch.committed(committed, turn());
    if (m_parts.requests.committed(committed, turn()))
        m_node.disk.waitEnded(m_now.monoMs);
    else if (!m_parts.mover.committed(committed, turn()) &&
             m_parts.sync.committed(committed, turn()))
        m_syncs.finishEnded(turn());
}

void Node::Impl::on(const StateSaved &saved)
{
    m_diskWatch.saved(saved, turn());
    if (!m_node.saver.answered(saved, turn()))
        return;
    m_node.due.view |= (m_node.problems & bitOf(ProblemKind::FileBroken)) != 0;
    adoptLayout(m_node.saver.stored().layout, turn()); // This node may have written it.
    m_node.due.move |= m_parts.mover.confirmed() == 0;
    m_parts.purger.saved(turn());
    if (m_parts.retiring.saved())
        m_node.links.beatToAll(m_now.monoMs);
    if (m_parts.levels.saved(turn())) {
        m_node.links.beatToAll(m_now.monoMs);
        m_node.due.view = true;
    }
    m_parts.requests.stateSaved(turn());
    m_identity.saved();
    m_readiness.update(turn());
}

void Node::Impl::on(const Stopping &)
{
    m_node.isStopping = true;
    m_parts.leases.follow(turn());
    m_out.push_back(LeaseChanged{}); // Before the peers hear of it.
    if (m_node.members.hasMetOthers())
        m_node.saver.edit(); // Stores the last changes of the members.
    m_node.links.beatToAll(m_now.monoMs);
    m_heartbeats.sendDue(turn());
}

void Node::Impl::on(const LinkOverflowed &overflowed)
{
    const auto at = m_node.links.all().find(overflowed.link);
    if (at == m_node.links.all().end() || !at->second.isEstablished)
        return;
    const NodeId peer = at->second.theirs->node;
    if (overflowed.isOver)
        return m_parts.handoff.drained(peer);
    m_parts.handoff.overflowed(peer, m_now.monoMs);
    m_syncs.schedule(peer, AntiEntropy::kSoonMs, turn());
}

/// The layout is the first message, because the peer judges all later ones by it. The member table
/// follows when the link has told this node its own address, and before any records.
void Node::Impl::linkEstablished(Link &link, const Turn &turn)
{
    const NodeId peer = link.theirs->node;
    m_parts.mover.introduce(link.id, turn);
    m_parts.catchUp.markBack(peer);
    m_dials.linked(peer, turn);
    m_node.detector.heard(peer, turn.now.monoMs);
    m_node.links.beatAt(link, turn.now.monoMs);
    m_parts.dissemination.introduce(link, turn);
    m_parts.leases.linked(link, turn);
    m_parts.requests.homes().linksChanged();
    m_parts.handoff.linked(peer, link.id, turn);
    m_parts.revocations.introduce(link.id, turn);
    m_syncs.linked(peer, turn);
    m_node.due.view = true;
}

/// The leases come before the requests, which then ask them who is still reachable.
void Node::Impl::linkLost(const Link &link, const Turn &turn)
{
    m_syncs.linkLost(link);
    m_parts.leases.linkLost(link.theirs->node, turn);
    m_parts.requests.linkLost(link, turn);
    m_parts.handoff.linkLost(link.theirs->node);
    m_node.due.view = true;
}

/// The leases follow the layout before the requests begin again, which may use them.
void Node::Impl::adoptLayout(const Layout &layout, const Turn &turn)
{
    const quint64 before = m_node.placement.hash();
    m_node.due.view |= m_parts.mover.adopt(layout, turn);
    m_parts.leases.follow(turn);
    if (m_node.placement.hash() == before)
        return;
    m_parts.requests.layoutChanged(turn);
    m_node.due.move = true;
}

} // namespace dynakv::core

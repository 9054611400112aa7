// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <utility>

/// Passes each event and each message to the parts of the node that handle it. Requests of
/// clients are passed on in node_impl.h, links in node_links.cpp, and dials in node_dials.cpp.
namespace dynakv::core {

Effects Node::Impl::handle(Event event, Time now)
{
    constexpr qint64 kPauseMs = 1000;
    followWallClock(now);
    if (now.monoMs - m_now.monoMs > kPauseMs) {
        m_requests.gate().wokeUp(now.monoMs);
        m_health.wokeUp(now.monoMs);
    }
    m_isViewDirty |=
        m_requests.gate().wasPaused(now.monoMs) != ((m_node.problems & kWasPaused) != 0);
    m_now = now;
    m_dissemination.setSource({});
    std::visit([this](auto &each) { on(each); }, event);
    finish();
    return std::exchange(m_out, {});
}

/// Ends each turn: changes are sent to the other nodes, saved and shown.
void Node::Impl::finish()
{
    // Without this, each layout would take several ticks, and a new cluster some seconds.
    if (std::exchange(m_isMoveDue, false)) {
        m_mover.tick(turn());
        followPlaces();
        sendHeartbeats();
        m_isSyncUrgent = true;
    }
    m_leases.follow(turn());
    const Leases::News news = m_leases.takeNews();
    if (news.exclusions)
        m_requests.exclusionsChanged(turn());
    m_isViewDirty |= m_dissemination.hasChanges();
    if (m_isViewDirty)
        tellProblems(); // They decide whether this node can be a home.
    m_evictor.proceed(turn());
    m_requests.proceed(turn());
    m_isSyncUrgent |= m_requests.waits().takeNews() || news.neededSyncs;
    if (m_dissemination.hasChanges()) {
        m_node.saver.membersChanged(m_now.monoMs);
        m_dissemination.spread(turn()); // A peer must know this node before they compare.
    }
    // A cache can fill a small member faster than ticks come.
    if (m_requests.homes().takeReport() ||
        (!m_node.placement.layout().caches.empty() && m_clusterMemory.hasNews())) {
        m_node.links.beatToAll(m_now.monoMs);
        sendHeartbeats();
    }
    m_requests.sendOutcomes(turn());
    if (std::exchange(m_isSyncUrgent, false))
        beginSync();
    saveState();
    if (news.lease) {
        m_out.push_back(LeaseChanged{});
        followBehind();
    }
    if (m_purger.takeNews() || m_isViewDirty) {
        m_isViewDirty = false;
        m_viewMs = m_now.monoMs;
        m_out.push_back(ViewChanged{});
    }
}

/// A lease also ends without any event.
void Node::Impl::followBehind()
{
    const bool isBehind = m_leases.isBehind(m_now.monoMs);
    m_isViewDirty |= std::exchange(m_isShownBehind, isBehind) != isBehind;
}

void Node::Impl::on(const Received &received)
{
    if (const auto *page = std::get_if<ListReply>(&received.message);
        page && received.link == kOwnLink)
        return m_requests.listedHere(*page, turn());
    if (const auto *reply = std::get_if<CompactionReply>(&received.message);
        reply && received.link == kOwnLink)
        return m_compactions.answered(m_node.state.node, *reply, turn());
    const auto at = m_node.links.all().find(received.link);
    if (at == m_node.links.all().end())
        return; // This node has just closed it.
    Link &link = at->second;
    const bool isGreeting = std::holds_alternative<Hello>(received.message) ||
                            std::holds_alternative<Refusal>(received.message);
    if (const auto *table = std::get_if<Gossip>(&received.message);
        table && link.theirs && link.sent.isFenced())
        return heardAtFence(link, *table);
    if (!isGreeting && !link.isEstablished)
        return refuse(link, Refusal::Reason::Protocol, "a message came before the greeting");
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
        if (SyncSession *const session = m_sync.running(link.id))
            session->handle(reply, turn());
        finishSync();
    };
    const Cases table{
        // Membership
        [&](const Hello &hello) { greetedBy(link, hello); },
        [&](const Refusal &refusal) { refusedBy(link, refusal); },
        [&](const Heartbeat &heartbeat) { applyHeartbeat(link, heartbeat); },
        [&](const Gossip &gossip) { applyGossip(link, gossip); },
        [&](const ProbeRequest &request) { answerProbe(link, request); },
        [&](const ProbeReply &reply) { probeAnswered(link, reply); },
        [&](const RevokedTokens &told) {
            m_isViewDirty |= m_revocations.receive(link.id, told, turn());
        },
        [&](const RevokedTokensKept &kept) { m_revocations.receive(link.theirs->node, kept); },
        [&](const Layout &layout) { adoptLayout(layout); },

        // Leases
        [&](const LeaseRequest &request) { m_leases.receive(link, request, turn()); },
        [&](const LeaseStatus &status) { m_leases.receive(link, status, turn()); },
        // Repair
        [&](const PushAck &ack) {
            m_handoff.acknowledged(link.theirs->node, ack, turn());
            answerRoots(link.id);
            toSyncResult(ack);
        },
        [&](const RootsRequest &request) { askedForRoots(link, request); },
        [&](const RootsReply &reply) {
            if (!heardWatermark(link, reply.holdings.watermark))
                return;
            m_node.clock.observe(reply.greatestBallot.clock, m_now);
            m_node.promises.inherit(reply.greatestBallot);
            toSyncResult(reply);
        },
        [&](const LeavesRequest &request) { m_responder.receive(link.id, request, turn()); },
        [&](const LeavesReply &reply) { toSyncResult(reply); },
        [&](const StampsRequest &request) { m_responder.receive(link.id, request, turn()); },
        [&](const StampsReply &reply) {
            if (heardWatermark(link, reply.watermark))
                toSyncResult(reply);
        },
        [&](const FetchRequest &request) { m_responder.receive(link.id, request, turn()); },
        [&](const FetchReply &reply) { toSyncResult(reply); },
        // Erasing
        [&](const CompactionRequest &request) {
            m_out.push_back(AnswerCompaction{link.id, request.erasure});
        },
        [&](const CompactionReply &reply) {
            m_compactions.answered(link.theirs->node, reply, turn());
        },
        [](const auto &) {},
    };
    m_requests.receive(link, message, turn());
    std::visit(table, message);
}

void Node::Impl::adoptLayout(const Layout &layout)
{
    const quint64 before = m_node.placement.hash();
    m_isViewDirty |= m_mover.adopt(layout, turn());
    m_leases.follow(turn());
    if (m_node.placement.hash() == before)
        return;
    m_requests.layoutChanged(turn());
    m_isMoveDue = true;
}

void Node::Impl::on(const Tick &tick)
{
    constexpr qint64 kViewPeriodMs = 1000;
    m_node.clockVote.update(clockVoters());
    m_health.setApiState(tick.api);
    for (const LinkId link : tick.busyLinks) {
        m_handoff.linkWasBusy(link);
        if (SyncSession *const session = m_sync.running(link))
            session->linkWasBusy();
    }
    judgeMembers();
    forgetFailedAttempt();
    closeIdle();
    proceedFounding();
    dialDue();
    m_mover.tick(turn());
    followPlaces();
    const auto lacksWrites = [this](NodeId member) {
        return m_handoff.hasHints(member) ||
               m_handoff.lagMs(member, m_now.monoMs) >= Leases::kRenewMs;
    };
    m_leases.tick(tick, lacksWrites, turn());
    followBehind();
    m_requests.tick(tick, turn());
    sendHeartbeats();
    m_dissemination.tick(turn());
    for (const NodeId peer : m_handoff.tick(turn()))
        scheduleSync(peer, 0);
    m_revocations.tick(turn());
    m_compactions.tick(turn());
    for (auto at = m_waitingRoots.begin(); at != m_waitingRoots.end();)
        answerRoots((at++)->first);
    proceedLeaving();
    beginSync();
    m_purger.raiseFloor(m_now);
    renewClockMark();
    updateReadiness();
    if (!m_founding.isBound() || m_node.members.hasMetOthers()) // The other founders may be older.
        raiseLevel(m_levels.common());
    m_isViewDirty |= m_node.disk.tick(tick.disk, m_health.diskWaitMs(m_now), turn());
    if (m_retiring.tick(turn())) // A fence must not end before the disk is measured.
        followRetirement();
    m_purger.tick(turn());
    m_evictor.tick();
    m_isViewDirty = m_clusterMemory.tick(turn()) || m_isViewDirty;
    // A probe always syncs. If most writes do not, a time without waits counts as a quick write.
    if (m_node.config.durability != Durability::Sync)
        m_node.disk.waitEnded(m_now.monoMs);
    else if (m_node.disk.takeProbe(m_now.monoMs))
        m_node.saver.edit();
    // Clients leave a node that has lost its majority, so the view must not show that late.
    const auto onTime = std::ranges::count_if(m_node.links.byPeer(), [this](const auto &each) {
        return m_node.detector.isOnTime(each.first, m_now.monoMs);
    });
    m_isViewDirty |= std::exchange(m_peersOnTime, onTime) > onTime;
    if (m_now.monoMs - m_viewMs >= kViewPeriodMs)
        m_isViewDirty = true; // Round trips and key counts are worth showing once a second.
}

void Node::Impl::on(const Resumed &resumed)
{
    if (!m_evictor.resumed(resumed) && !m_responder.resumed(resumed, turn()) &&
        !m_handoff.resumed(resumed, turn()) && m_sync.running() &&
        m_sync.running()->resumed(resumed, turn()))
        finishSync();
}

/// An Append is on the disk, or has failed.
void Node::Impl::on(const Committed &committed)
{
    // Probe the disk with a save of the state, which is repeated until it succeeds. Clients may not
    // write again. One probe is enough for a full disk: more would use up its reserve.
    const bool isKnown =
        committed.result == Committed::Result::NoSpace && !m_node.disk.whyFull().isEmpty();
    if (committed.result != Committed::Result::Done && !isKnown)
        m_node.saver.edit();
    if (committed.result == Committed::Result::NoSpace)
        m_node.disk.refused(committed.detail, turn());
    else
        m_node.disk.wrote(
            committed.result == Committed::Result::Done ? QByteArray() : committed.detail, turn());
    // Clients must not read what this node could not replace.
    m_isViewDirty |= committed.result != Committed::Result::Done;
    m_isViewDirty |= (m_node.problems & bitOf(ProblemKind::FileBroken)) != 0; // It may work again.
    if (m_requests.committed(committed, turn()))
        m_node.disk.waitEnded(m_now.monoMs);
    else if (!m_mover.committed(committed, turn()) && m_sync.committed(committed, turn()))
        finishSync();
}

void Node::Impl::on(const StateSaved &saved)
{
    m_node.disk.waitEnded(m_now.monoMs);
    if (saved.isSaved)
        m_node.disk.wrote({}, turn());
    if (saved.isDiskFull)
        m_node.disk.refused("the disk is full: the state of this node cannot be stored", turn());
    if (!m_node.saver.answered(saved, turn()))
        return;
    m_isViewDirty |= (m_node.problems & bitOf(ProblemKind::FileBroken)) != 0;
    adoptLayout(m_node.saver.stored().layout); // This node may have written it.
    m_isMoveDue |= m_mover.confirmed() == 0;
    m_purger.saved(turn());
    if (m_retiring.saved())
        m_node.links.beatToAll(m_now.monoMs);
    if (m_levels.saved(turn())) {
        m_node.links.beatToAll(m_now.monoMs);
        m_isViewDirty = true;
    }
    m_requests.stateSaved(turn());
    m_isFounding = m_isFounding && m_node.saver.stored().clusterId != m_node.state.clusterId;
    updateReadiness();
}

} // namespace dynakv::core

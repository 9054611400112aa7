// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <algorithm>

/// Anti-entropy: which peer this node compares its records with, what follows from the result, and
/// the answers to peers that compare theirs.
namespace dynakv::core {

void Node::Impl::scheduleSync(NodeId peer, qint64 delayMs)
{
    m_sync.plan(peer, m_now.monoMs + delayMs);
}

/// A node that is not ready yet asks each member as soon as that is caught up.
void Node::Impl::scheduleCatchUp()
{
    if (m_node.readiness != Readiness::Joining && m_node.readiness != Readiness::CatchingUp)
        return;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (link->last.caughtUp && !m_catchUp.hasAsked(peer) && !m_sync.isPlanned(peer) &&
            !m_sync.isRunningWith(peer))
            scheduleSync(peer, 0);
    }
}

/// Returns the id from which on a lease or a request needs an anti-entropy session with \a peer.
std::optional<quint64> Node::Impl::neededSync(NodeId peer)
{
    return std::max(m_leases.neededSync(peer), m_requests.waits().neededSync(peer));
}

/// Plans each anti-entropy session that reads or moves need, once. If it fails, finishSync() plans
/// the next attempt.
void Node::Impl::scheduleNeeded()
{
    if (m_node.readiness != Readiness::Ready)
        return;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        const bool isUnderWay = m_sync.isPlanned(peer) || m_sync.isRunningWith(peer);
        if (link->unstoredId != 0 && !isUnderWay)
            scheduleSync(peer, AntiEntropy::kPeriodMs); // Freeing space takes time.
        const auto id = std::max(neededSync(peer), m_mover.neededSync(peer));
        if (id && link->last.caughtUp && m_leases.isReachable(peer, m_now.monoMs) &&
            (std::exchange(link->plannedId, *id) != *id || !isUnderWay))
            scheduleSync(peer, 0);
    }
}

/// Begins the next anti-entropy session: the most urgent one that is planned. In each period one
/// member is compared without a reason.
void Node::Impl::beginSync()
{
    if (SyncSession *const session = m_sync.running())
        session->tick(turn());
    finishSync(); // The anti-entropy session that runs may have timed out.
    if (m_sync.isPeriodic(m_now.monoMs) && !m_node.links.byPeer().empty()) {
        std::vector<NodeId> peers;
        for (const auto &[peer, link] : m_node.links.byPeer())
            peers.push_back(peer);
        // In the first minutes all promises are equal. Then the time of the last anti-entropy
        // session decides.
        std::ranges::stable_sort(peers, {}, [this](NodeId peer) {
            const auto known = m_node.history.find(peer);
            return known == m_node.history.end() ? 0 : known->second.compareBeganMs;
        });
        scheduleSync(m_purger.watermark().longestAgo(peers), 0);
        // That is always the sick member, but its retirement needs sessions between the others.
        if (std::erase(peers, m_retiring.sickMember()) > 0 && !peers.empty())
            scheduleSync(m_purger.watermark().longestAgo(peers), 0);
    }
    scheduleCatchUp();
    scheduleNeeded();
    const auto due = m_sync.takeDue(m_now.monoMs);
    if (!due)
        return;
    const NodeId peer = *due;
    Link *const link = m_node.links.to(peer);
    // After a replay there is less to compare. But reads must not wait for that.
    const bool isReplaying = m_handoff.isReplaying(peer, m_now.monoMs);
    const bool isForReads = link != nullptr && neededSync(peer);
    const bool areReadsWaiting =
        isForReads && (m_leases.isBehind(m_now.monoMs) || m_requests.waits().neededSync(peer));
    if (isReplaying && !areReadsWaiting)
        return scheduleSync(peer, kTickMs);
    if (m_catchUp.mustPostpone(peer))
        return scheduleSync(peer, AntiEntropy::kSoonMs);
    // On a slow disk, the records of one anti-entropy session after the other would pile up in
    // memory.
    if (m_sync.isStoring())
        return scheduleSync(peer, AntiEntropy::kSoonMs);
    // A failing disk refuses all fetched records, so quick repeats would only fill the network.
    if (!m_node.disk.broken().isEmpty() && m_now.monoMs < m_syncPausedUntilMs)
        return scheduleSync(peer, AntiEntropy::kSoonMs);
    if (link == nullptr)
        return; // The next link with that peer plans a new one.
    const Heartbeat &heartbeat = link->last;
    if (m_node.readiness == Readiness::Ready && !heartbeat.caughtUp) {
        // The peer is catching up, or has sent no heartbeat yet. Compare with it later.
        const bool isUnknown = heartbeat.sequence == 0;
        scheduleSync(peer, isUnknown ? AntiEntropy::kSoonMs : AntiEntropy::kPeriodMs / 2);
        return;
    }
    // A new member copies only from members that hold everything.
    if (!m_node.state.caughtUpOnce && !heartbeat.caughtUp)
        return;
    link->comparedMs = m_now.monoMs;
    SyncSession::Terms terms = m_purger.syncTerms(m_now);
    terms.mustGive = terms.isRepairing || m_node.isGivingAway || m_mover.isGivingTo(peer);
    terms.isForReads = isForReads;
    terms.doubts = m_node.state.wasRetired ? &m_doubts : nullptr;
    terms.onlyFetches = isReplaying && !terms.mustGive;
    m_sync.begin(*link, terms, turn());
}

/// Draws the conclusions if the anti-entropy session that runs has ended.
void Node::Impl::finishSync()
{
    const auto result = m_sync.takeEnded();
    if (!result)
        return;
    const NodeId peer = result->peer;
    const SyncSession &session = result->session;
    const SyncSession::Totals &totals = session.totals();
    const bool isWhole = totals.declined == 0;
    m_isMoveDue |= m_mover.isComparing();
    m_mover.compared(*result, turn());
    if (session.state() == SyncSession::State::Full) {
        // A full node must serve after a restart: deletes, purging and moves make space only then.
        // It gets no lease while it lacks writes.
        if (m_node.state.isIntact() && (session.hasVisitedAll() || !session.theirs().caughtUp)) {
            m_catchUp.compared(peer, session.theirs().caughtUp);
            updateReadiness();
        }
        return scheduleSync(peer, AntiEntropy::kPeriodMs); // Freeing space takes time.
    }
    if (session.state() != SyncSession::State::Complete) {
        info("comparing with " + toHex16(peer) + " broke off; it is tried again");
        m_syncPausedUntilMs = m_now.monoMs + AntiEntropy::kPeriodMs;
        return scheduleSync(peer, AntiEntropy::kSoonMs);
    }
    if (session.theirs().caughtUp)
        m_leases.compared(peer, result->beganId);
    if (Link &link = *m_node.links.to(peer); link.unstoredId <= result->beganId)
        link.unstoredId = 0;
    m_purger.compared(peer, session, m_now);
    if (totals.fetched + totals.pushed > 0)
        info("compared with " + toHex16(peer) + ": fetched " + QByteArray::number(totals.fetched) +
             ", gave " + QByteArray::number(totals.pushed) + " records");
    MemberHistory &history = m_node.history[peer];
    history.partitionsEqual = kPartitionCount - totals.differing;
    history.compareBeganMs = result->beganMs;
    history.compareEndedMs = m_now.monoMs;
    if (session.hasPostponed())
        scheduleSync(peer, AntiEntropy::kSoonMs);
    else
        m_handoff.compared(peer, result->beganMs, result->beganId, isWhole);
    m_catchUp.compared(peer, session.theirs().caughtUp);
    updateReadiness();
    m_isSyncUrgent =
        m_node.readiness != Readiness::Ready || m_mover.isComparing() || session.terms().isForReads;
}

/// A peer begins an anti-entropy session. First it gets the writes that it missed, as far as this
/// node knows them: finding a few keys by comparing costs as much as all the keys in their leaves.
void Node::Impl::askedForRoots(Link &link, const RootsRequest &request)
{
    m_responder.dropRequests(link.id); // They would take the places of the new ones.
    m_waitingRoots[link.id] = request;
    link.comparedMs = m_now.monoMs;
    answerRoots(link.id);
}

void Node::Impl::answerRoots(LinkId link)
{
    const auto waiting = m_waitingRoots.find(link);
    if (waiting == m_waitingRoots.end())
        return;
    const NodeId peer = m_node.links.at(link).theirs->node;
    if (m_handoff.isReplaying(peer, m_now.monoMs) || !m_catchUp.mayAnswer(peer))
        return;
    // A voter that got its partitions lately has no watermark yet, but lacks the purged keys too.
    Holdings holdings = m_purger.holdings();
    holdings.watermark = std::max(holdings.watermark, m_purger.watermark().heardWatermark());
    send(link, RootsReply{waiting->second.id, m_node.records.treeRoots(),
                          m_node.readiness == Readiness::Ready, m_purger.promise(m_now), holdings,
                          m_node.state.mayLack, m_node.promises.greatest(), m_node.state.heldUpTo});
    m_waitingRoots.erase(waiting);
}

} // namespace dynakv::core

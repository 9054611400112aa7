// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/sync_scheduler.h"

#include <algorithm>

namespace dynakv::core {

void SyncScheduler::schedule(NodeId peer, qint64 delayMs, const Turn &turn)
{
    m_parts.sync.plan(peer, turn.now.monoMs + delayMs);
}

void SyncScheduler::scheduleAll(const Turn &turn)
{
    for (const auto &[peer, link] : m_node.links.byPeer())
        schedule(peer, 0, turn);
}

void SyncScheduler::linked(NodeId peer, const Turn &turn)
{
    // Both nodes plan an anti-entropy session: immediately if they lack something. Else the one
    // with the smaller id begins, after the first heartbeat has told whether the peer lacks
    // something.
    const bool lacks = m_node.readiness != Readiness::Ready;
    schedule(peer,
             lacks                      ? 0
             : m_node.state.node < peer ? AntiEntropy::kSoonMs
                                        : AntiEntropy::kPeriodMs / 2,
             turn);
}

void SyncScheduler::linkLost(const Link &link)
{
    if (!m_node.links.isLinked(link.theirs->node))
        m_parts.sync.cancel(link.theirs->node); // The next link with that peer plans a new one.
    m_waitingRoots.erase(link.id);
    m_parts.responder.dropRequests(link.id);
    if (m_parts.sync.running(link.id) != nullptr)
        m_parts.sync.abandon();
}

void SyncScheduler::compareTrees(Link &link, const Heartbeat &heartbeat, const Turn &turn)
{
    constexpr int kMismatchesMax = 3; // Fewer can be a write in flight.
    // In a large cluster, the members that share partitions with this node send rare heartbeats.
    const bool isFrequent = heartbeat.timing.intervalMs <= Link::kHeartbeatMs;
    if (heartbeat.repair.treeHash == 0)
        return;
    const bool areCaughtUp = heartbeat.repair.caughtUp && m_node.readiness == Readiness::Ready;
    if (!areCaughtUp ||
        heartbeat.repair.treeHash == treeHashOf(m_node.records.treeRoots(), sharedWith(link))) {
        link.treeMismatches = 0;
        return;
    }
    const NodeId peer = link.theirs->node;
    const int mismatchesMax = m_node.state.node < peer ? kMismatchesMax : 2 * kMismatchesMax;
    const bool isFresh =
        link.comparedMs && turn.now.monoMs - *link.comparedMs < AntiEntropy::kPeriodMs;
    link.treeMismatches += isFrequent ? 1 : kMismatchesMax;
    if (link.treeMismatches >= mismatchesMax && !isFresh)
        schedule(peer, 0, turn);
}

PartitionSet SyncScheduler::sharedWith(const Link &link) const
{
    return m_node.placement.partitionsOf(m_node.state.node, Role::Incoming) &
           m_node.placement.partitionsOf(link.theirs->node, Role::Incoming);
}

void SyncScheduler::beginNext(const Turn &turn)
{
    if (SyncSession *const session = m_parts.sync.running())
        session->tick(turn);
    finishEnded(turn); // The anti-entropy session that runs may have timed out.
    if (m_parts.sync.isPeriodic(turn.now.monoMs) && !m_node.links.byPeer().empty()) {
        std::vector<NodeId> peers;
        for (const auto &[peer, link] : m_node.links.byPeer())
            peers.push_back(peer);
        // In the first minutes all promises are equal. Then the time of the last anti-entropy
        // session decides.
        std::ranges::stable_sort(peers, {}, [this](NodeId peer) {
            const auto known = m_node.history.find(peer);
            return known == m_node.history.end() ? 0 : known->second.compareBeganMs;
        });
        schedule(m_parts.purger.watermark().longestAgo(peers), 0, turn);
        // That is always the sick member, but its retirement needs sessions between the others.
        if (std::erase(peers, m_parts.retiring.sickMember()) > 0 && !peers.empty())
            schedule(m_parts.purger.watermark().longestAgo(peers), 0, turn);
    }
    scheduleCatchUp(turn);
    scheduleNeeded(turn);
    scheduleForPurge(turn);
    const auto due = m_parts.sync.takeDue(turn.now.monoMs);
    if (!due)
        return;
    const NodeId peer = *due;
    Link *const link = m_node.links.to(peer);
    // After a replay there is less to compare. But reads must not wait for that.
    const bool isReplaying = m_parts.handoff.isReplaying(peer, turn.now.monoMs);
    const bool isForReads = link != nullptr && neededSync(peer);
    const bool areReadsWaiting = isForReads && (m_parts.leases.isBehind(turn.now.monoMs) ||
                                                m_parts.requests.waits().neededSync(peer));
    if (isReplaying && !areReadsWaiting)
        return schedule(peer, kTickMs, turn);
    if (m_parts.catchUp.mustPostpone(peer))
        return schedule(peer, AntiEntropy::kSoonMs, turn);
    // On a slow disk, the records of one anti-entropy session after the other would pile up in
    // memory.
    if (m_parts.sync.isStoring())
        return schedule(peer, AntiEntropy::kSoonMs, turn);
    // A failing disk refuses all fetched records, so quick repeats would only fill the network.
    if (!m_node.disk.broken().isEmpty() && turn.now.monoMs < m_syncPausedUntilMs)
        return schedule(peer, AntiEntropy::kSoonMs, turn);
    if (link == nullptr)
        return; // The next link with that peer plans a new one.
    const Heartbeat &heartbeat = link->last;
    if (m_node.readiness == Readiness::Ready && !heartbeat.repair.caughtUp) {
        // The peer is catching up, or has sent no heartbeat yet. Compare with it later.
        const bool isUnknown = heartbeat.timing.sequence == 0;
        schedule(peer, isUnknown ? AntiEntropy::kSoonMs : AntiEntropy::kPeriodMs / 2, turn);
        return;
    }
    // A new member copies only from members that hold everything.
    if (!m_node.state.caughtUpOnce && !heartbeat.repair.caughtUp)
        return;
    link->comparedMs = turn.now.monoMs;
    SyncSession::Terms terms = m_parts.purger.syncTerms(turn.now);
    terms.mustGive = terms.isRepairing || m_node.isGivingAway || m_parts.mover.isGivingTo(peer);
    terms.isForReads = isForReads;
    terms.doubts = m_node.state.wasRetired ? &m_parts.doubts : nullptr;
    terms.onlyFetches = isReplaying && !terms.mustGive;
    m_parts.sync.begin(*link, terms, turn);
}

void SyncScheduler::finishEnded(const Turn &turn)
{
    const auto result = m_parts.sync.takeEnded();
    if (!result)
        return;
    const NodeId peer = result->peer;
    const SyncSession &session = result->session;
    const SyncSession::Totals &totals = session.totals();
    const bool isWhole = totals.declined == 0;
    m_node.due.move |= m_parts.mover.isComparing();
    m_parts.mover.compared(*result, turn);
    if (session.state() == SyncSession::State::Full) {
        // A full node must serve after a restart: deletes, purging and moves make space only then.
        // It gets no lease while it lacks writes.
        if (m_node.state.isIntact() && (session.hasVisitedAll() || !session.theirs().caughtUp)) {
            m_parts.catchUp.compared(peer, session.theirs().caughtUp);
            m_readiness.update(turn);
        }
        return schedule(peer, AntiEntropy::kPeriodMs, turn); // Freeing space takes time.
    }
    if (session.state() != SyncSession::State::Complete) {
        turn.info("comparing with " + toHex16(peer) + " broke off; it is tried again");
        m_syncPausedUntilMs = turn.now.monoMs + AntiEntropy::kPeriodMs;
        return schedule(peer, AntiEntropy::kSoonMs, turn);
    }
    if (session.theirs().caughtUp)
        m_parts.leases.compared(peer, result->beganId);
    if (Link &link = *m_node.links.to(peer); link.unstoredId <= result->beganId)
        link.unstoredId = 0;
    m_parts.purger.compared(peer, session, turn.now);
    if (totals.fetched + totals.pushed > 0)
        turn.info("compared with " + toHex16(peer) + ": fetched " +
                  QByteArray::number(totals.fetched) + ", gave " +
                  QByteArray::number(totals.pushed) + " records");
    MemberHistory &history = m_node.history[peer];
    history.partitionsEqual = kPartitionCount - totals.differing;
    history.compareBeganMs = result->beganMs;
    history.compareEndedMs = turn.now.monoMs;
    if (session.hasPostponed())
        schedule(peer, AntiEntropy::kSoonMs, turn);
    else
        m_parts.handoff.compared(peer, result->beganMs, result->beganId, isWhole);
    m_parts.catchUp.compared(peer, session.theirs().caughtUp);
    m_readiness.update(turn);
    m_node.due.sync = m_node.readiness != Readiness::Ready || m_parts.mover.isComparing() ||
                      session.terms().isForReads;
}

void SyncScheduler::askedForRoots(Link &link, const RootsRequest &request, const Turn &turn)
{
    m_parts.responder.dropRequests(link.id); // They would take the places of the new ones.
    m_waitingRoots[link.id] = request;
    link.comparedMs = turn.now.monoMs;
    answerRoots(link.id, turn);
}

void SyncScheduler::answerRoots(LinkId link, const Turn &turn)
{
    const auto waiting = m_waitingRoots.find(link);
    if (waiting == m_waitingRoots.end())
        return;
    const NodeId peer = m_node.links.at(link).theirs->node;
    if (m_parts.handoff.isReplaying(peer, turn.now.monoMs) || !m_parts.catchUp.mayAnswer(peer))
        return;
    // A voter that got its partitions lately has no watermark yet, but lacks the purged keys too.
    Holdings holdings = m_parts.purger.holdings();
    holdings.watermark = std::max(holdings.watermark, m_parts.purger.watermark().heardWatermark());
    turn.send(link, RootsReply{waiting->second.id, m_node.records.treeRoots(),
                               m_node.readiness == Readiness::Ready,
                               m_parts.purger.promise(turn.now), holdings, m_node.state.mayLack,
                               m_node.promises.greatest(), m_node.state.heldUpTo});
    m_waitingRoots.erase(waiting);
}

void SyncScheduler::answerAllRoots(const Turn &turn)
{
    for (auto at = m_waitingRoots.begin(); at != m_waitingRoots.end();)
        answerRoots((at++)->first, turn);
}

/// A node that is not ready yet asks each member as soon as that is caught up.
void SyncScheduler::scheduleCatchUp(const Turn &turn)
{
    if (m_node.readiness != Readiness::Joining && m_node.readiness != Readiness::CatchingUp)
        return;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (link->last.repair.caughtUp && !m_parts.catchUp.hasAsked(peer) &&
            !m_parts.sync.isPlanned(peer) && !m_parts.sync.isRunningWith(peer))
            schedule(peer, 0, turn);
    }
}

/// An early purge does not wait for the routine sessions.
void SyncScheduler::scheduleForPurge(const Turn &turn)
{
    if (!m_parts.purger.isEarly())
        return;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (!m_parts.sync.isRunningWith(peer))
            schedule(peer, AntiEntropy::kSoonMs, turn);
    }
}

/// Returns the id from which on a lease or a request needs an anti-entropy session with \a peer.
std::optional<quint64> SyncScheduler::neededSync(NodeId peer)
{
    return std::max(m_parts.leases.neededSync(peer), m_parts.requests.waits().neededSync(peer));
}

/// Plans each anti-entropy session that reads or moves need, once. After a failure, finishEnded()
/// plans the next attempt.
void SyncScheduler::scheduleNeeded(const Turn &turn)
{
    if (m_node.readiness != Readiness::Ready)
        return;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        const bool isUnderWay = m_parts.sync.isPlanned(peer) || m_parts.sync.isRunningWith(peer);
        if (link->unstoredId != 0 && !isUnderWay)
            schedule(peer, AntiEntropy::kPeriodMs, turn); // Freeing space takes time.
        const auto id = std::max(neededSync(peer), m_parts.mover.neededSync(peer));
        if (id && link->last.repair.caughtUp && m_parts.leases.isReachable(peer, turn.now.monoMs) &&
            (std::exchange(link->plannedId, *id) != *id || !isUnderWay))
            schedule(peer, 0, turn);
    }
}

} // namespace dynakv::core

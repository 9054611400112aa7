// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <algorithm>
#include <cstdlib>

/// Heartbeats show that a node is alive, and carry what its peers need to know all the time:
/// clocks, hashes of its tables, what it holds, and how full it is.
namespace dynakv::core {

namespace {

constexpr qint64 kHeartbeatMs = 500;
/// Heartbeat interval for peers that do not monitor this node. In a large cluster it grows with the
/// number of links, so that a node sends at most twenty of these heartbeats a second.
constexpr qint64 kSeldomMsMin = 15'000;
constexpr qint64 kSeldomMsPerLink = 50;
constexpr qint64 kSeldomMsMax = 60'000;

/// Returns the round trip that a heartbeat shows, or nothing if its numbers cannot be true.
std::optional<qint64> roundTripOf(const Heartbeat &heartbeat, qint64 nowMs)
{
    if (heartbeat.echoMs <= 0 || heartbeat.echoMs > nowMs || heartbeat.echoHeldMs < 0 ||
        heartbeat.echoHeldMs > nowMs - heartbeat.echoMs)
        return std::nullopt;
    return nowMs - heartbeat.echoMs - heartbeat.echoHeldMs;
}

} // namespace

void Node::Impl::applyHeartbeat(Link &link, const Heartbeat &heartbeat)
{
    if (heartbeat.featureLevel <= link.theirs->knownLevel) // Otherwise it would close this link.
        raiseLevel(heartbeat.featureLevel);
    if (!heardRetirement(link, heartbeat.retirement, heartbeat.holdings.watermark))
        return;
    m_isViewDirty |=
        link.last.problems != heartbeat.problems || link.last.caughtUp != heartbeat.caughtUp;
    const auto offsetMs =
        link.last.sequence != 0 ? std::optional(link.clockOffsetMs) : std::nullopt;
    m_isSyncUrgent |= heartbeat.caughtUp && !link.last.caughtUp;
    m_isMoveDue |= heartbeat.confirmed != link.last.confirmed;
    m_requests.homes().heard(link, heartbeat);
    link.last = heartbeat;
    if ((heartbeat.problems & kIsStopping) != 0) {
        m_leases.peerStops(link.theirs->node, turn());
        m_requests.peerStops(link, turn());
    }
    if ((heartbeat.problems & kAddressFails) != 0 && m_address.tryOtherIpVersion(link, turn()))
        updateSelf();
    if (!m_node.links.isNonMember(link.theirs->node))
        m_purger.heard(link.theirs->node, heartbeat.holdings);
    if (!heardWatermark(link, heartbeat.holdings.watermark))
        return;
    m_node.detector.expectWithin(link.theirs->node, heartbeat.intervalMs, m_now.monoMs);
    const auto rttMs = roundTripOf(heartbeat, m_now.monoMs);
    if (rttMs)
        link.noteRoundTrip(*rttMs, m_now.monoMs - link.peerSentAtMs);
    link.peerSentMs = heartbeat.sentMs;
    link.peerSentAtMs = m_now.monoMs;
    const qint64 wallMs = std::clamp<qint64>(heartbeat.wallMs, 0, qint64{1} << 48);
    link.noteClock(wallMs + rttMs.value_or(0) / 2 - m_now.wallMs,
                   rttMs ? *rttMs / 2 : Link::kClockErrorUnknownMs, m_now.monoMs);
    // Until the next tick, values would expire by a time that is known to be wrong.
    if (std::abs(link.clockOffsetMs - offsetMs.value_or(m_node.clockVote.correctionMs())) >=
        Time::kStepMsMin)
        m_node.clockVote.update(clockVoters());
    m_node.clock.observe(heartbeat.clock, m_now);
    compareTrees(link, heartbeat);
    m_clusterMemory.heard(heartbeat.memoryUsedPermille);
    if (heartbeat.tableHash == m_node.members.hash())
        link.tableMismatches = 0;
    else if (++link.tableMismatches >= Link::kTableMismatchesMax &&
             m_dissemination.sendTable(link.id, turn()))
        link.tableMismatches = 0;
}

PartitionSet Node::Impl::sharedWith(const Link &link) const
{
    return m_node.placement.partitionsOf(m_node.state.node, Role::Incoming) &
           m_node.placement.partitionsOf(link.theirs->node, Role::Incoming);
}

/// Plans an anti-entropy session with a peer whose records have differed for several heartbeats.
/// The node with the smaller id begins it; the other one only if that does not happen. If the
/// cluster is written to all the time, there is one anti-entropy session with each such peer in
/// each period.
void Node::Impl::compareTrees(Link &link, const Heartbeat &heartbeat)
{
    constexpr int kMismatchesMax = 3; // Fewer can be a write in flight.
    // In a large cluster, the members that share partitions with this node send rare heartbeats.
    const bool isFrequent = heartbeat.intervalMs <= kHeartbeatMs;
    if (heartbeat.treeHash == 0)
        return;
    const bool areCaughtUp = heartbeat.caughtUp && m_node.readiness == Readiness::Ready;
    if (!areCaughtUp ||
        heartbeat.treeHash == treeHashOf(m_node.records.treeRoots(), sharedWith(link))) {
        link.treeMismatches = 0;
        return;
    }
    const NodeId peer = link.theirs->node;
    const int mismatchesMax = m_node.state.node < peer ? kMismatchesMax : 2 * kMismatchesMax;
    const bool isFresh =
        link.comparedMs && m_now.monoMs - *link.comparedMs < AntiEntropy::kPeriodMs;
    link.treeMismatches += isFrequent ? 1 : kMismatchesMax;
    if (link.treeMismatches >= mismatchesMax && !isFresh)
        scheduleSync(peer, 0);
}

void Node::Impl::sendHeartbeats()
{
    m_node.links.updateMonitors(m_node.state.node, m_now.monoMs);
    if (m_clusterMemory.hasNews())
        m_node.links.beatToAll(m_now.monoMs);
    if (m_node.links.nextBeat(m_now.monoMs) == nullptr)
        return;
    const auto linkCount = static_cast<qint64>(m_node.links.byPeer().size());
    const qint64 seldomMs = std::clamp(linkCount * kSeldomMsPerLink, kSeldomMsMin, kSeldomMsMax);
    Heartbeat beat;
    beat.tableHash = m_node.members.hash();
    beat.clock = m_node.clock.at(m_now);
    beat.wallMs = m_now.wallMs;
    beat.sentMs = m_now.monoMs;
    beat.keys = m_node.records.liveCount();
    beat.bytes = m_node.records.byteCount();
    beat.caughtUp = m_node.readiness == Readiness::Ready;
    beat.memoryUsedPermille = m_node.ownMemory.usedPermille();
    beat.memory = m_node.records.memoryUse();
    beat.diskUsedPermille = m_node.disk.usedPermille();
    beat.diskFreeBytes = m_node.disk.freeBytes(beat.bytes);
    beat.mayLack = m_node.state.mayLack;
    beat.wasRetired = m_node.state.wasRetired;
    beat.holdings = m_purger.holdings();
    beat.featureLevel = m_node.featureLevel;
    beat.retirement = m_retiring.stored();
    beat.consent = m_retiring.consent(m_now.monoMs);
    beat.confirmed = m_mover.confirmed();
    beat.isGivingAway = m_node.isGivingAway;
    beat.isClockConfirmed = m_node.clockVote.isConfirmed();
    beat.isClockSteady = m_purger.isClockSteady(m_now);
    beat.unreached = m_node.unreached;
    beat.slow = m_node.slow;
    beat.unreachable = m_requests.homes().unreachable();
    beat.homes = m_requests.homes().claims();
    beat.requestsPerSecond = m_health.apiState().requestsPerSecond;
    beat.meanLatencyUs = m_health.apiState().meanLatencyUs;
    beat.redisPort = m_health.apiState().redisPort;
    beat.tokenWarning = m_health.apiState().tokenWarning;
    beat.doubtfulFile = m_health.apiState().doubtfulFile;
    beat.redisRefusals = m_health.apiState().redisRefusals;
    const TreeRoots roots = m_node.records.treeRoots();
    while (Link *const link = m_node.links.nextBeat(m_now.monoMs)) {
        link->isSeldom = !m_node.links.isMonitor(link->theirs->node);
        const qint64 intervalMs = link->isSeldom ? m_node.random.around(seldomMs) : kHeartbeatMs;
        m_node.links.beatAt(*link, m_now.monoMs + intervalMs);
        beat.sequence = ++link->sequence;
        beat.echoMs = link->peerSentMs;
        beat.echoHeldMs = m_now.monoMs - link->peerSentAtMs;
        beat.intervalMs = static_cast<quint32>(intervalMs);
        beat.treeHash = treeHashOf(roots, sharedWith(*link));
        beat.lastForwarded = link->lastForwarded;
        beat.problems = m_node.problems | (m_node.isStopping ? kIsStopping : 0) |
                        (m_health.addressFault(link->theirs->node).isEmpty() ? 0 : kAddressFails);
        beat.replaceable = m_replacement.replaceableBy(link->theirs->node, m_now);
        send(link->id, beat);
    }
}

void Node::Impl::on(const Stopping &)
{
    m_node.isStopping = true;
    m_leases.follow(turn());
    m_out.push_back(LeaseChanged{}); // Before the peers hear of it.
    if (m_node.members.hasMetOthers())
        m_node.saver.edit(); // Stores the last changes of the members.
    m_node.links.beatToAll(m_now.monoMs);
    sendHeartbeats();
}

/// Tells the other members when this node has a new problem, or one less.
void Node::Impl::tellProblems()
{
    const quint32 problems = m_health.ownProblems(m_now);
    const quint32 added = problems & ~m_node.problems;
    const bool isCutOff = (problems & bitOf(ProblemKind::ConnectionBroken)) != 0;
    auto unreached = isCutOff ? m_health.unreachedMembers(m_now) : std::vector<NodeId>();
    auto slow = m_health.slowMembers();
    if (problems == m_node.problems && unreached == m_node.unreached && slow == m_node.slow)
        return;
    m_node.problems = problems;
    m_node.unreached = std::move(unreached);
    m_requests.homes().linksChanged();
    m_node.slow = std::move(slow);
    m_node.links.beatToAll(m_now.monoMs);
    if ((added & bitOf(ProblemKind::ClockWrong)) != 0)
        warn("refusing writes: " + m_requests.gate().clockFault());
}

/// If this node's wall clock was set, every measured offset has changed by as much.
void Node::Impl::followWallClock(Time now)
{
    const qint64 stepMs = now.stepSince(m_now);
    if (stepMs == 0)
        return;
    for (auto &[id, link] : m_node.links.all())
        link.clockOffsetMs -= stepMs;
    m_isViewDirty = true;
    if (stepMs > 0)
        m_purger.clockJumpedAhead(stepMs, now.monoMs);
    m_node.clockVote.clockWasSet(stepMs, clockVoters(), now.monoMs);
}

/// Stores how far the hybrid clock is ahead of real time, for the next start.
void Node::Impl::renewClockMark()
{
    // A single node needs no mark. Store a mark only if the wall clock is confirmed. Otherwise the
    // next start could count a correction of the wall clock as downtime.
    if (!m_node.state.hasMetOthers() || !m_node.clockVote.isConfirmed())
        return;
    m_node.clock.reachMark(m_now);
    const ClockMark mark = m_node.clock.mark(m_node.state.clockMark, m_now);
    if (mark != m_node.state.clockMark)
        m_node.saver.edit().clockMark = mark;
}

} // namespace dynakv::core

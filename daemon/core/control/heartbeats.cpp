// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/heartbeats.h"

#include <algorithm>

namespace dynakv::core {
namespace {

/// Heartbeat interval for peers that do not monitor this node. In a large cluster it grows with the
/// number of links, so that a node sends at most twenty of these heartbeats a second.
constexpr qint64 kSeldomMsMin = 15'000;
constexpr qint64 kSeldomMsPerLink = 50;
constexpr qint64 kSeldomMsMax = 60'000;

} // namespace

void Heartbeats::receive(Link &link, const Heartbeat &heartbeat, const Turn &turn)
{
    if (heartbeat.featureLevel <= link.theirs->knownLevel) // Otherwise it would close this link.
        m_connections.raiseLevel(heartbeat.featureLevel, turn);
    if (!m_recovery.heardRetirement(link, heartbeat.retirement, heartbeat.holdings.watermark, turn))
        return;
    m_node.due.view |=
        link.last.problems != heartbeat.problems || link.last.caughtUp != heartbeat.caughtUp;
    const bool isFirst = link.last.sequence == 0;
    m_node.due.sync |= heartbeat.caughtUp && !link.last.caughtUp;
    m_node.due.move |= heartbeat.confirmed != link.last.confirmed;
    m_parts.requests.homes().heard(link, heartbeat);
    link.last = heartbeat;
    if ((heartbeat.problems & kIsStopping) != 0) {
        m_parts.leases.peerStops(link.theirs->node, turn);
        m_parts.requests.peerStops(link, turn);
    }
    if ((heartbeat.problems & kAddressFails) != 0 && m_parts.address.tryOtherIpVersion(link, turn))
        m_ownRecord.update(turn);
    if (!m_node.links.isNonMember(link.theirs->node))
        m_parts.purger.heard(link.theirs->node, heartbeat.holdings);
    if (!m_identity.heardWatermark(link, heartbeat.holdings.watermark, turn))
        return;
    m_node.detector.expectWithin(link.theirs->node, heartbeat.intervalMs, turn.now.monoMs);
    m_clocks.heard(link, heartbeat, isFirst, turn);
    m_syncs.compareTrees(link, heartbeat, turn);
    m_parts.clusterMemory.heard(heartbeat.memoryUsedPermille);
    if (heartbeat.tableHash == m_node.members.hash())
        link.tableMismatches = 0;
    else if (++link.tableMismatches >= Link::kTableMismatchesMax &&
             m_parts.dissemination.sendTable(link.id, turn))
        link.tableMismatches = 0;
}

void Heartbeats::sendDue(const Turn &turn)
{
    m_node.links.updateMonitors(m_node.state.node, turn.now.monoMs);
    if (m_parts.clusterMemory.hasNews())
        m_node.links.beatToAll(turn.now.monoMs);
    if (m_node.links.nextBeat(turn.now.monoMs) == nullptr)
        return;
    const auto linkCount = static_cast<qint64>(m_node.links.byPeer().size());
    const qint64 seldomMs = std::clamp(linkCount * kSeldomMsPerLink, kSeldomMsMin, kSeldomMsMax);
    Heartbeat beat = commonBeat(turn);
    const TreeRoots roots = m_node.records.treeRoots();
    while (Link *const link = m_node.links.nextBeat(turn.now.monoMs)) {
        link->isSeldom = !m_node.links.isMonitor(link->theirs->node);
        const qint64 intervalMs =
            link->isSeldom ? m_node.random.around(seldomMs) : Link::kHeartbeatMs;
        m_node.links.beatAt(*link, turn.now.monoMs + intervalMs);
        beat.sequence = ++link->sequence;
        beat.echoMs = link->peerSentMs;
        beat.echoHeldMs = turn.now.monoMs - link->peerSentAtMs;
        beat.intervalMs = static_cast<quint32>(intervalMs);
        beat.treeHash = treeHashOf(roots, m_syncs.sharedWith(*link));
        beat.lastForwarded = link->lastForwarded;
        beat.problems =
            m_node.problems | (m_node.isStopping ? kIsStopping : 0) |
            (m_parts.health.addressFault(link->theirs->node).isEmpty() ? 0 : kAddressFails);
        beat.replaceable = m_parts.replacement.replaceableBy(link->theirs->node, turn.now);
        turn.send(link->id, beat);
    }
}

void Heartbeats::tellProblems(const Turn &turn)
{
    const quint32 problems = m_parts.health.ownProblems(turn.now);
    const quint32 added = problems & ~m_node.problems;
    const bool isCutOff = (problems & bitOf(ProblemKind::ConnectionBroken)) != 0;
    auto unreached = isCutOff ? m_parts.health.unreachedMembers(turn.now) : std::vector<NodeId>();
    auto slow = m_parts.health.slowMembers();
    if (problems == m_node.problems && unreached == m_node.unreached && slow == m_node.slow)
        return;
    m_node.problems = problems;
    m_node.unreached = std::move(unreached);
    m_parts.requests.homes().linksChanged();
    m_node.slow = std::move(slow);
    m_node.links.beatToAll(turn.now.monoMs);
    if ((added & bitOf(ProblemKind::ClockWrong)) != 0)
        turn.warn("refusing writes: " + m_parts.requests.gate().clockFault());
}

/// Returns the fields of a heartbeat that are the same for all peers.
Heartbeat Heartbeats::commonBeat(const Turn &turn)
{
    Heartbeat beat;
    beat.tableHash = m_node.members.hash();
    beat.clock = m_node.clock.at(turn.now);
    beat.wallMs = turn.now.wallMs;
    beat.sentMs = turn.now.monoMs;
    beat.keys = m_node.records.liveCount();
    beat.bytes = m_node.records.byteCount();
    beat.caughtUp = m_node.readiness == Readiness::Ready;
    beat.memoryUsedPermille = m_node.ownMemory.usedPermille();
    beat.memory = m_node.records.memoryUse();
    beat.diskUsedPermille = m_node.disk.usedPermille();
    beat.diskFreeBytes = m_node.disk.freeBytes(beat.bytes);
    beat.mayLack = m_node.state.mayLack;
    beat.wasRetired = m_node.state.wasRetired;
    beat.holdings = m_parts.purger.holdings();
    beat.featureLevel = m_node.featureLevel;
    beat.retirement = m_parts.retiring.stored();
    beat.consent = m_parts.retiring.consent(turn.now.monoMs);
    beat.confirmed = m_parts.mover.confirmed();
    beat.isGivingAway = m_node.isGivingAway;
    beat.isClockConfirmed = m_node.clockVote.isConfirmed();
    beat.isClockSteady = m_parts.purger.isClockSteady(turn.now);
    beat.unreached = m_node.unreached;
    beat.slow = m_node.slow;
    beat.unreachable = m_parts.requests.homes().unreachable();
    beat.homes = m_parts.requests.homes().claims();
    beat.requestsPerSecond = m_parts.health.apiState().requestsPerSecond;
    beat.meanLatencyUs = m_parts.health.apiState().meanLatencyUs;
    beat.redisPort = m_parts.health.apiState().redisPort;
    beat.tokenWarning = m_parts.health.apiState().tokenWarning;
    beat.doubtfulFile = m_parts.health.apiState().doubtfulFile;
    beat.redisRefusals = m_parts.health.apiState().redisRefusals;
    return beat;
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/heartbeats.h"

#include "daemon/core/repair/early_purge.h"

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
    if (heartbeat.membership.featureLevel <=
        link.theirs->knownLevel) // Otherwise it would close this link.
        m_connections.raiseLevel(heartbeat.membership.featureLevel, turn);
    if (!m_recovery.heardRetirement(link, heartbeat.repair.retirement,
                                    heartbeat.repair.holdings.watermark, turn))
        return;
    m_node.due.view |= link.last.health.problems != heartbeat.health.problems ||
                       link.last.repair.caughtUp != heartbeat.repair.caughtUp;
    const bool isFirst = link.last.timing.sequence == 0;
    m_node.due.sync |= heartbeat.repair.caughtUp && !link.last.repair.caughtUp;
    m_node.due.move |= heartbeat.placement.confirmed != link.last.placement.confirmed;
    m_parts.requests.homes().heard(link, heartbeat);
    link.last = heartbeat;
    if ((heartbeat.health.problems & kIsStopping) != 0) {
        m_parts.leases.peerStops(link.theirs->node, turn);
        m_parts.requests.peerStops(link, turn);
    }
    if ((heartbeat.health.problems & kAddressFails) != 0 &&
        m_parts.address.tryOtherIpVersion(link, turn))
        m_ownRecord.update(turn);
    if (!m_node.links.isNonMember(link.theirs->node))
        m_parts.purger.heard(link.theirs->node, heartbeat.repair.holdings);
    if (!m_identity.heardWatermark(link, heartbeat.repair.holdings.watermark, turn))
        return;
    m_node.detector.expectWithin(link.theirs->node, heartbeat.timing.intervalMs, turn.now.monoMs);
    m_clocks.heard(link, heartbeat, isFirst, turn);
    m_syncs.compareTrees(link, heartbeat, turn);
    m_parts.clusterMemory.heard(heartbeat.space.memoryUsedPermille);
    if (heartbeat.membership.tableHash == m_node.members.hash())
        link.tableMismatches = 0;
    else if (++link.tableMismatches >= Link::kTableMismatchesMax &&
             m_parts.dissemination.sendTable(link.id, turn))
        link.tableMismatches = 0;
}

void Heartbeats::sendDue(const Turn &turn)
{
    m_node.links.updateMonitors(m_node.state.node, turn.now.monoMs);
    if (const bool hasPurgeNews = m_parts.purger.takeNewsForPeers();
        m_parts.clusterMemory.hasNews() || hasPurgeNews)
        m_node.links.beatToAll(turn.now.monoMs);
    if (m_parts.requests.transactions().takeReport())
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
        beat.timing.sequence = ++link->sequence;
        beat.timing.echoMs = link->peerSentMs;
        beat.timing.echoHeldMs = turn.now.monoMs - link->peerSentAtMs;
        beat.timing.intervalMs = static_cast<quint32>(intervalMs);
        beat.repair.treeHash = treeHashOf(roots, m_syncs.sharedWith(*link));
        beat.routing.lastForwarded = link->lastForwarded;
        beat.health.problems =
            m_node.problems | (m_node.isStopping ? kIsStopping : 0) |
            (m_parts.health.addressFault(link->theirs->node).isEmpty() ? 0 : kAddressFails);
        beat.membership.replaceable =
            m_parts.replacement.replaceableBy(link->theirs->node, turn.now);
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
    beat.membership.tableHash = m_node.members.hash();
    beat.clocks.clock = m_node.clock.at(turn.now);
    beat.clocks.wallMs = turn.now.wallMs;
    beat.timing.sentMs = turn.now.monoMs;
    beat.space.keys = m_node.records.liveCount();
    beat.space.bytes = m_node.records.byteCount();
    beat.repair.caughtUp = m_node.readiness == Readiness::Ready;
    beat.space.memoryUsedPermille = m_node.ownMemory.usedPermille();
    beat.space.memory = m_node.records.memoryUse();
    beat.space.diskUsedPermille = m_node.disk.usedPermille();
    beat.space.diskFreeBytes = m_node.disk.freeBytes(beat.space.bytes);
    beat.repair.mayLack = m_node.state.mayLack;
    beat.repair.wasRetired = m_node.state.wasRetired;
    beat.repair.wantsEarlyPurge = wantsEarlyPurge(m_node);
    beat.repair.holdings = m_parts.purger.holdings();
    beat.membership.featureLevel = m_node.featureLevel;
    beat.repair.retirement = m_parts.retiring.stored();
    beat.repair.consent = m_parts.retiring.consent(turn.now.monoMs);
    beat.placement.confirmed = m_parts.mover.confirmed();
    beat.placement.isGivingAway = m_node.isGivingAway;
    beat.clocks.isClockConfirmed = m_node.clockVote.isConfirmed();
    beat.clocks.isClockSteady = m_parts.purger.isClockSteady(turn.now);
    beat.health.unreached = m_node.unreached;
    beat.health.slow = m_node.slow;
    beat.routing.unreachable = m_parts.requests.homes().unreachable();
    beat.routing.longAttempts = m_parts.requests.transactions().longAttempts();
    beat.routing.homes = m_parts.requests.homes().claims();
    beat.api.requestsPerSecond = m_parts.health.apiState().requestsPerSecond;
    beat.api.meanLatencyUs = m_parts.health.apiState().meanLatencyUs;
    beat.api.redisPort = m_parts.health.apiState().redisPort;
    beat.api.tokenWarning = m_parts.health.apiState().tokenWarning;
    beat.api.doubtfulFile = m_parts.health.apiState().doubtfulFile;
    beat.api.redisRefusals = m_parts.health.apiState().redisRefusals;
    beat.api.limitWarning = m_parts.health.apiState().limitWarning;
    return beat;
}

} // namespace dynakv::core

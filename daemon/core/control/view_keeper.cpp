// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/view_keeper.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

/// Fills in what the heartbeats and acknowledgements of a linked member tell.
void showPeer(const Link &link, const HintedHandoff::Backlog &backlog, MemberView &row)
{
    row.rttMs = link.rttMs;
    row.pushLagMs = backlog.ageMs;
    row.pushesPending = backlog.pushes;
    if (link.last.timing.sequence == 0)
        return;
    row.clockOffsetMs = link.clockOffsetMs;
    row.keys = link.last.space.keys;
    row.bytes = link.last.space.bytes;
    row.mayLack = link.last.repair.mayLack;
    row.requestsPerSecond = link.last.api.requestsPerSecond;
    row.meanLatencyUs = link.last.api.meanLatencyUs;
    row.redisPort = link.last.api.redisPort;
    row.redisRefusals = link.last.api.redisRefusals;
    row.unreached = link.last.health.unreached;
    row.slow = link.last.health.slow;
    row.memory = link.last.space.memory;
    if (link.last.space.memoryUsedPermille != 0)
        row.memoryUsedPermille = link.last.space.memoryUsedPermille;
    if (link.last.space.diskUsedPermille != 0)
        row.diskUsedPermille = link.last.space.diskUsedPermille;
}

} // namespace

ClusterView ViewKeeper::view(Time now) const
{
    ClusterView view{
        m_node.state.clusterId, m_node.state.node, m_node.shownReadiness(), m_node.detail, {}};
    const bool awaitsPlaces = view.readiness != m_node.readiness;
    if (awaitsPlaces)
        view.detail = m_node.ownMemory.usedPermille() > OwnMemory::kFullPermille
                          ? "joining: its memory is full, so restart it with a larger --max-memory"
                          : "joining: taking over its share of the keys";
    view.needsEmptyFile = m_identity.state() == Identity::State::GivenUp;
    view.hasStandIn = awaitsPlaces || m_parts.requests.router().hasStandIn(now.monoMs);
    const Time common{now.monoMs, now.wallMs + m_node.clockVote.correctionMs()};
    const qint64 runsMs = now.monoMs - m_node.startedMs - m_node.config.purgeDelayMs;
    const std::set<NodeId> purgeHolders = m_parts.purger.watermark().holders(
        m_node.members, m_node.state.watermark,
        m_node.clock.before(now, m_node.config.purgeDelayMs), runsMs);
    for (const auto &[id, member] : m_node.members.all()) {
        const bool isSelf = id == m_node.state.node;
        if (m_node.state.isOut() && !isSelf)
            continue; // It hears nothing of them any more.
        MemberView row = rowOf(member, now);
        row.holdsPurgeBack = purgeHolders.contains(id);
        m_parts.health.addProblems(member, view, row, common);
        view.members.push_back(std::move(row));
    }
    m_parts.mover.show(view, now.monoMs);
    if (!m_node.state.isOut())
        view.members.insert(view.members.end(), m_left.begin(), m_left.end());
    std::ranges::sort(view.members, {}, &MemberView::id);
    view.isBehind = m_parts.leases.isBehind(now.monoMs);
    view.lease = m_parts.leases.lease();
    view.featureLevel = m_node.featureLevel;
    view.watchResets = m_parts.requests.lists().watchResets();
    view.clock = {now, m_node.clockVote.correctionMs()};
    view.heldUpTo = m_parts.purger.watermark().holdsUpTo();
    view.purgeLimit = m_node.purgeLimit();
    view.pastClock = m_node.clock.at(now);
    for (const auto &[peer, link] : m_node.links.byPeer())
        view.pastClock = std::min(view.pastClock, link->last.clocks.clock);
    view.pastClock = std::max({view.pastClock, view.heldUpTo, view.purgeLimit});
    view.purgedUpToMs = m_parts.purger.purgedUpToMs(now);
    view.revokedTokens = m_node.state.revokedTokens;
    view.counts.syncs = m_parts.sync.counts();
    view.counts.hints = m_parts.handoff.counts();
    view.counts.refusedRecords = m_parts.requests.acceptor().refusedCount();
    view.counts.evictedKeys = m_parts.evictor.evictedCount();
    view.counts.commits = m_parts.requests.transactions().commitCount();
    view.counts.attempts = m_parts.requests.transactions().attemptCount();
    view.counts.conflicts = m_parts.requests.transactions().conflictCount();
    view.counts.views = m_parts.requests.views().viewCount();
    view.counts.viewBytes = m_parts.requests.views().keptBytes();
    view.counts.settledLocks = m_parts.requests.settler().settledCount();
    return view;
}

void ViewKeeper::noteLeft(const MemberRecord &member, const Turn &turn)
{
    constexpr std::size_t kShownMax = 64;
    if (m_left.size() == kShownMax)
        m_left.pop_front();
    m_left.push_back({.id = member.id,
                      .address = member.api.toString(),
                      .clusterAddress = member.cluster.toString(),
                      .state = MemberState::Left,
                      .sinceMs = turn.commonTime().wallMs,
                      .programVersion = member.programVersion,
                      .places = 0});
}

void ViewKeeper::followBehind(const Turn &turn)
{
    const bool isBehind = m_parts.leases.isBehind(turn.now.monoMs);
    m_node.due.view |= std::exchange(m_isShownBehind, isBehind) != isBehind;
}

void ViewKeeper::tick(const Turn &turn)
{
    constexpr qint64 kViewPeriodMs = 1000;
    // Clients leave a node that has lost its majority, so the view must not show that late.
    const auto onTime = std::ranges::count_if(m_node.links.byPeer(), [&](const auto &each) {
        return m_node.detector.isOnTime(each.first, turn.now.monoMs);
    });
    m_node.due.view |= std::exchange(m_peersOnTime, onTime) > onTime;
    if (turn.now.monoMs - m_viewMs >= kViewPeriodMs)
        m_node.due.view = true; // Round trips and key counts are worth showing once a second.
}

void ViewKeeper::announce(bool hasNewLease, const Turn &turn)
{
    if (hasNewLease) {
        turn.out.push_back(LeaseChanged{});
        followBehind(turn);
    }
    if (m_parts.purger.takeNews() || m_node.due.view) {
        m_node.due.view = false;
        m_viewMs = turn.now.monoMs;
        turn.out.push_back(ViewChanged{});
    }
}

MemberView ViewKeeper::rowOf(const MemberRecord &member, Time now) const
{
    const NodeId id = member.id;
    const Time common{now.monoMs, now.wallMs + m_node.clockVote.correctionMs()};
    MemberView row{id, member.api.toString(), member.cluster.toString()};
    row.state = m_node.state.isOut() ? MemberState::Left : shownStateOf(m_node, member, now.monoMs);
    row.isSelf = id == m_node.state.node;
    row.programVersion = member.programVersion;
    row.knownLevel = member.knownLevel;
    const HintedHandoff::Backlog backlog = m_parts.handoff.backlogOf(id, now.monoMs);
    row.hintsPending = backlog.hints;
    row.areHintsDropped = backlog.areHintsDropped;
    if (row.isSelf) {
        row.mayLack = m_node.state.mayLack;
        row.requestsPerSecond = m_parts.health.apiState().requestsPerSecond;
        row.meanLatencyUs = m_parts.health.apiState().meanLatencyUs;
        row.redisPort = m_parts.health.apiState().redisPort;
        row.redisRefusals = m_parts.health.apiState().redisRefusals;
        row.unreached = m_node.unreached;
        row.slow = m_node.slow;
        row.memory = m_node.records.memoryUse();
        if (m_node.config.memoryBytesMax > 0)
            row.memoryUsedPermille = m_node.ownMemory.usedPermille();
        if (m_node.disk.usedPermille() != 0)
            row.diskUsedPermille = m_node.disk.usedPermille();
    } else if (const Link *const link = m_node.links.to(id)) {
        showPeer(*link, backlog, row);
    } else if (isUp(member) && backlog.ageMs > 0) {
        row.pushLagMs = backlog.ageMs; // Its link may break again and again.
    }
    if (const auto known = m_node.history.find(id); known != m_node.history.end()) {
        row.sinceMs = common.wallOf(known->second.sinceMs);
        row.partitionsEqual = known->second.partitionsEqual;
        if (row.partitionsEqual)
            row.comparedMs = common.wallOf(known->second.compareEndedMs);
    }
    return row;
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/membership/admission.h"
#include "daemon/core/node_impl.h"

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
    if (link.last.sequence == 0)
        return;
    row.clockOffsetMs = link.clockOffsetMs;
    row.keys = link.last.keys;
    row.bytes = link.last.bytes;
    row.mayLack = link.last.mayLack;
    row.requestsPerSecond = link.last.requestsPerSecond;
    row.meanLatencyUs = link.last.meanLatencyUs;
    row.redisPort = link.last.redisPort;
    row.redisRefusals = link.last.redisRefusals;
    row.unreached = link.last.unreached;
    row.slow = link.last.slow;
    row.memory = link.last.memory;
    if (link.last.memoryUsedPermille != 0)
        row.memoryUsedPermille = link.last.memoryUsedPermille;
    if (link.last.diskUsedPermille != 0)
        row.diskUsedPermille = link.last.diskUsedPermille;
}

} // namespace

Node::Node(NodeConfig config, PersistedState state, const RecordSource &records)
    : m_impl(std::make_unique<Impl>(std::move(config), std::move(state), records))
{
}

Node::~Node() = default;

Effects Node::start(Time now, quint64 newestClock)
{
    return m_impl->start(now, newestClock);
}

Effects Node::handle(Event event, Time now)
{
    return m_impl->handle(std::move(event), now);
}

ClusterView Node::view() const
{
    return m_impl->view();
}

Readiness Node::readiness() const
{
    return m_impl->readiness();
}

const ReadLease &Node::lease() const
{
    return m_impl->lease();
}

std::optional<MemberState> Node::stateOf(NodeId member) const
{
    return m_impl->stateOf(member);
}

LinkId Node::linkTo(NodeId peer) const
{
    const Link *const link = m_impl->links().to(peer);
    return link != nullptr ? link->id : 0;
}

NodeId Node::peerAt(LinkId link) const
{
    const auto at = m_impl->links().all().find(link);
    return at != m_impl->links().all().end() && at->second.isEstablished ? at->second.theirs->node
                                                                         : 0;
}

bool Node::hasWritesOfPeers() const
{
    return m_impl->hasWritesOfPeers();
}

const PersistedState &Node::persistedState() const
{
    return m_impl->persistedState();
}

Node::Impl::Impl(NodeConfig config, PersistedState state, const RecordSource &records)
    : m_node{std::move(config), records, StateSaver(std::move(state))}
{
}

Effects Node::Impl::start(Time now, quint64 newestClock)
{
    m_now = m_started = now;
    // The other founders, or the members that this node has begun to join, count on it.
    const bool hasRunAlone = m_node.state.clusterId == 0
                                 ? m_node.records.recordCount() > 0
                                 : m_node.state.caughtUpOnce && !m_founding.isBound();
    if (hasRunAlone && !m_node.state.hasMetOthers() && !m_node.state.isOut() &&
        !m_node.config.join.empty())
        m_identity = Identity::Undecided;
    m_node.clock.restart(m_node.state.clockFloor, now, m_node.config.purgeDelayMs);
    for (const quint64 given :
         {m_node.state.heldUpTo, m_node.state.watermark, m_node.state.ballotLimit, newestClock})
        m_node.clock.observe(given, now);
    m_node.clock.follow(m_node.state.clockMark);
    if (m_node.state.mayLack)
        logRepair();
    for (const MemberRecord &member : m_node.state.members) {
        if (member.id == m_node.state.node)
            continue;
        m_node.members.merge(member);
        m_node.history[member.id].sinceMs = now.monoMs;
        if (member.state == MemberState::Down)
            m_catchUp.markGone(member.id);
    }
    for (const NodeId id : m_node.state.forgotten) {
        if (id != m_node.state.node)
            m_node.members.forget(id);
    }
    MemberRecord self{.id = m_node.state.node, .generation = m_node.state.generation};
    self.programVersion = m_node.config.programVersion;
    self.run = m_node.config.bootId;
    self.knownLevel = m_node.config.knownLevel;
    const auto stored = std::ranges::find(m_node.state.members, self.id, &MemberRecord::id);
    const bool hasRun = stored != m_node.state.members.end();
    if (hasRun) {
        self.name = stored->name;
        // If a stored member has the same address, this node may have taken the address from it.
        if (std::ranges::none_of(m_node.state.members, [&](const MemberRecord &other) {
                return other.id != self.id && other.cluster == stored->cluster;
            }))
            m_homeAddress = stored->cluster;
    }
    m_address.start(hasRun && m_node.members.memberCount() > 0 ? stored->api.host : QByteArray());
    m_node.members.setSelf(self);
    updateSelf();
    if (m_node.config.clusterSize > 1)
        m_node.dialer.setJoinRetryMsMax(Founding::kDialByNameMs);
    m_sync.start(now.monoMs);
    m_leases.start(now.monoMs);
    m_purger.start(turn());
    if (m_node.state.clusterId == 0 && m_node.config.join.empty() &&
        m_node.config.clusterSize <= 1) {
        foundCluster(m_node.random.next() | 1);
        // 0 would turn off the check in heardWatermark(). That check is right from the start here,
        // because no later member purges without the founder.
        m_node.saver.edit().heldUpTo =
            std::max({m_node.state.heldUpTo, m_node.state.watermark, quint64{1}});
    }
    m_purger.raiseFloor(m_now);
    updateReadiness();
    dialDue();
    finish();
    return std::exchange(m_out, {});
}

void Node::Impl::foundCluster(quint64 clusterId)
{
    DYNAKV_INVARIANT(m_node.state.clusterId == 0);
    m_node.saver.edit().clusterId = clusterId;
    m_node.saver.edit().caughtUpOnce = true;
    const Group alone{{m_node.state.node}};
    adoptLayout({1, 0, m_node.state.node, Groups(kPartitionCount, alone)});
    m_isFounding = true;
    m_node.dialer.outdate();
    m_node.dialer.hurry(m_now.monoMs); // The other founders come when they hear of it.
    m_isViewDirty = true;
    m_out.push_back(ClusterIdChanged{clusterId});
    info("founded cluster " + toHex16(clusterId));
}

void Node::Impl::adoptCluster(quint64 clusterId)
{
    DYNAKV_INVARIANT(m_node.state.clusterId == 0 && m_node.records.recordCount() == 0);
    info("joining cluster " + toHex16(clusterId));
    m_node.saver.edit().clusterId = clusterId;
    m_node.dialer.outdate();
    m_isViewDirty = true;
    m_out.push_back(ClusterIdChanged{clusterId});
    updateSelf();
    updateReadiness();
}

void Node::Impl::saveState()
{
    if (!m_node.saver.isDue(m_now.monoMs))
        return;
    m_purger.beginSave();
    m_node.saver.save(m_node.members, turn());
}

std::optional<MemberState> Node::Impl::stateOf(NodeId id) const
{
    if (m_node.members.hasLeft(id))
        return MemberState::Left;
    const MemberRecord *const member = m_node.members.find(id);
    return member ? std::optional(shownStateOf(m_node, *member, m_now.monoMs)) : std::nullopt;
}

ClusterView Node::Impl::view() const
{
    ClusterView view{m_node.state.clusterId, m_node.state.node, readiness(), m_node.detail, {}};
    const bool awaitsPlaces = view.readiness != m_node.readiness;
    if (awaitsPlaces)
        view.detail = m_node.ownMemory.usedPermille() > OwnMemory::kFullPermille
                          ? "joining: its memory is full, so restart it with a larger --max-memory"
                          : "joining: taking over its share of the keys";
    view.needsEmptyFile = m_identity == Identity::GivenUp;
    view.hasStandIn = awaitsPlaces || m_requests.router().hasStandIn(m_now.monoMs);
    const Time now = commonTime();
    const qint64 runsMs = m_now.monoMs - m_started.monoMs - m_node.config.purgeDelayMs;
    const std::set<NodeId> purgeHolders = m_purger.watermark().holders(
        m_node.members, m_node.state.watermark,
        m_node.clock.before(m_now, m_node.config.purgeDelayMs), runsMs);
    for (const auto &[id, member] : m_node.members.all()) {
        const bool isSelf = id == m_node.state.node;
        if (m_node.state.isOut() && !isSelf)
            continue; // It hears nothing of them any more.
        MemberView row{id, member.api.toString(), member.cluster.toString()};
        row.state =
            m_node.state.isOut() ? MemberState::Left : shownStateOf(m_node, member, m_now.monoMs);
        row.isSelf = isSelf;
        row.programVersion = member.programVersion;
        row.knownLevel = member.knownLevel;
        row.holdsPurgeBack = purgeHolders.contains(id);
        const HintedHandoff::Backlog backlog = m_handoff.backlogOf(id, m_now.monoMs);
        row.hintsPending = backlog.hints;
        row.areHintsDropped = backlog.areHintsDropped;
        if (row.isSelf) {
            row.mayLack = m_node.state.mayLack;
            row.requestsPerSecond = m_health.apiState().requestsPerSecond;
            row.meanLatencyUs = m_health.apiState().meanLatencyUs;
            row.redisPort = m_health.apiState().redisPort;
            row.redisRefusals = m_health.apiState().redisRefusals;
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
            row.sinceMs = now.wallOf(known->second.sinceMs);
            row.partitionsEqual = known->second.partitionsEqual;
            if (row.partitionsEqual)
                row.comparedMs = now.wallOf(known->second.compareEndedMs);
        }
        m_health.addProblems(member, view, row, now);
        view.members.push_back(std::move(row));
    }
    m_mover.show(view, m_now.monoMs);
    if (!m_node.state.isOut())
        view.members.insert(view.members.end(), m_left.begin(), m_left.end());
    std::ranges::sort(view.members, {}, &MemberView::id);
    view.isBehind = m_leases.isBehind(m_now.monoMs);
    view.lease = m_leases.lease();
    view.featureLevel = m_node.featureLevel;
    view.watchResets = m_requests.lists().watchResets();
    view.clock = {m_now, m_node.clockVote.correctionMs()};
    view.heldUpTo = m_purger.watermark().holdsUpTo();
    view.purgedUpToMs = m_purger.purgedUpToMs(m_now);
    view.revokedTokens = m_node.state.revokedTokens;
    view.counts.syncs = m_sync.counts();
    view.counts.hints = m_handoff.counts();
    view.counts.refusedRecords = m_requests.acceptor().refusedCount();
    view.counts.evictedKeys = m_evictor.evictedCount();
    return view;
}

} // namespace dynakv::core

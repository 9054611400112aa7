// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node.h"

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

std::optional<MemberState> Node::stateOf(NodeId member) const
{
    return m_impl->stateOf(member);
}

const PersistedState &Node::persistedState() const
{
    return m_impl->persistedState();
}

Node::Impl::Impl(NodeConfig config, PersistedState state, const RecordSource &records)
    : m_config(std::move(config))
    , m_records(records)
    , m_saver(std::move(state))
    , m_state(m_saver.state())
    , m_random(m_config.seed)
    , m_members(m_state.node)
    , m_liveness(m_detector, m_members, m_links)
    , m_replacement(m_members, m_links, m_liveness, m_history)
    , m_dissemination(m_members, m_links, m_random)
    , m_founding(m_config, m_state, m_dialer)
    , m_ownMemory(records, m_config.memoryBytesMax)
    , m_clusterMemory(records, m_ownMemory, m_members, m_links)
    , m_handoff(records, m_ids)
    , m_promises(m_saver, m_config.promiseMs)
    , m_requests({.self = m_state.node,
                  .writer = m_config.bootId,
                  .durability = m_config.durability,
                  .records = records,
                  .members = m_members,
                  .detector = m_detector,
                  .clusterMemory = m_clusterMemory,
                  .readiness = m_readiness,
                  .detail = m_detail,
                  .ownMemory = m_ownMemory,
                  .clock = m_clock,
                  .promises = m_promises,
                  .problems = m_problems,
                  .links = m_links,
                  .handoff = m_handoff,
                  .ids = m_ids})
    , m_sync(records, m_ownMemory, m_ids)
    , m_responder(records, m_ids)
    , m_revocations(m_saver, m_members, m_links, m_ids)
    , m_purger(m_config, m_saver, m_members, m_links, m_clock, m_requests, m_sync)
    , m_departure(m_members, m_links, m_requests, m_sync)
    , m_health(m_config, m_state, m_members, m_links, m_detector, m_dialer, m_disk, m_requests)
    , m_catchUp(m_state, m_members, m_links)
{
}

Effects Node::Impl::start(Time now, quint64 newestClock)
{
    m_now = m_started = now;
    claimId();
    m_clock.restart(m_state.clockFloor, now, m_config.purgeDelayMs);
    for (const quint64 given :
         {m_state.heldUpTo, m_state.watermark, m_state.ballotLimit, newestClock})
        m_clock.observe(given, now);
    if (m_state.mayLack)
        logDamage();
    for (const MemberRecord &member : m_state.members) {
        if (member.id == m_state.node)
            continue;
        m_members.merge(member);
        m_history[member.id].sinceMs = now.monoMs;
        if (member.state == MemberState::Down)
            m_catchUp.markGone(member.id);
    }
    m_selfHost = !m_config.advertisedHost.isEmpty() ? m_config.advertisedHost
                 : m_config.api.isWildcard()        ? QByteArray("127.0.0.1")
                                                    : m_config.api.host;
    MemberRecord self{.id = m_state.node, .generation = m_state.generation};
    self.programVersion = m_config.programVersion;
    const auto stored = std::ranges::find(m_state.members, self.id, &MemberRecord::id);
    if (stored != m_state.members.end())
        self.name = stored->name;
    m_members.setSelf(self);
    updateSelf();
    if (m_config.clusterSize > 1)
        m_dialer.setJoinRetryMsMax(Founding::kDialByNameMs);
    m_sync.start(now.monoMs);
    m_purger.start(turn());
    if (m_state.clusterId == 0 && m_config.join.empty() && m_config.clusterSize <= 1) {
        foundCluster(m_random.next() | 1);
        // 0 would turn off the check in heardWatermark(). That check is right from the start here,
        // because no later member purges without the founder.
        m_saver.edit().heldUpTo = std::max({m_state.heldUpTo, m_state.watermark, quint64{1}});
    }
    m_purger.raiseFloor(m_now);
    updateReadiness();
    dialDue();
    finish();
    return std::exchange(m_out, {});
}

void Node::Impl::foundCluster(quint64 clusterId)
{
    m_saver.edit().clusterId = clusterId;
    m_saver.edit().caughtUpOnce = true;
    m_isFounding = true;
    m_dialer.outdate();
    m_isViewDirty = true;
    m_out.push_back(ClusterIdChanged{clusterId});
    log(Log::Level::Info, "founded cluster " + toHex16(clusterId));
}

void Node::Impl::adoptCluster(quint64 clusterId)
{
    log(Log::Level::Info,
        "joining cluster " + toHex16(clusterId) +
            (m_state.clusterId != 0 ? ", giving up " + toHex16(m_state.clusterId) : QByteArray()));
    PersistedState &state = m_saver.edit();
    state.clusterId = clusterId;
    state.caughtUpOnce = false;
    state.isMerging = m_records.recordCount() > 0;
    // These clocks belong to the members of the old cluster.
    state.watermark = state.heldUpTo = 0;
    m_purger.reset();
    m_isAnnounced = false;
    m_catchUp.startOver();
    for (auto &[id, history] : m_history)
        history.compared.reset();
    m_members.clearOthers();
    m_links.markAllStrangers(m_now.monoMs);
    m_isViewDirty = true;
    m_out.push_back(ClusterIdChanged{clusterId});
    updateSelf();
    updateReadiness();
}

void Node::Impl::saveState()
{
    if (!m_saver.isDue(m_now.monoMs))
        return;
    m_purger.beginSave();
    m_saver.save(m_members.records(), turn());
}

std::optional<MemberState> Node::Impl::stateOf(NodeId id) const
{
    const MemberRecord *const member = m_members.find(id);
    if (member == nullptr)
        return std::nullopt;
    return m_liveness.isLostWhileLeaving(*member, m_now.monoMs) ? MemberState::Down : member->state;
}

ClusterView Node::Impl::view() const
{
    ClusterView view{m_state.clusterId, m_state.node, m_readiness, m_detail, {}};
    const qint64 runsMs = m_now.monoMs - m_started.monoMs - m_config.purgeDelayMs;
    const std::set<NodeId> purgeHolders = m_purger.watermark().holders(
        m_members, m_state.watermark, m_clock.before(m_now, m_config.purgeDelayMs), runsMs);
    for (const auto &[id, member] : m_members.all()) {
        const bool isSelf = id == m_state.node;
        if (m_state.isForgotten && !isSelf)
            continue; // It hears nothing of them any more.
        MemberView row{id, member.api.toString(), member.cluster.toString(), member.state};
        row.isSelf = isSelf;
        if (m_state.isForgotten)
            row.state = MemberState::Left;
        else if (m_liveness.isLostWhileLeaving(member, m_now.monoMs))
            row.state = MemberState::Down;
        row.programVersion = member.programVersion;
        row.holdsPurgeBack = purgeHolders.contains(id);
        const HintedHandoff::Backlog backlog = m_handoff.backlogOf(id, m_now.monoMs);
        row.hintsPending = backlog.hints;
        row.areHintsDropped = backlog.areHintsDropped;
        if (row.isSelf) {
            row.mayLack = m_state.mayLack;
            if (m_config.memoryBytesMax > 0)
                row.memoryUsedPermille = m_ownMemory.usedPermille();
            if (m_disk.usedPermille() != 0)
                row.diskUsedPermille = m_disk.usedPermille();
        } else if (const Link *const link = m_links.to(id)) {
            showPeer(*link, backlog, row);
        } else if (isUp(member) && backlog.ageMs > 0) {
            row.pushLagMs = backlog.ageMs; // Its link may break again and again.
        }
        if (const auto known = m_history.find(id); known != m_history.end()) {
            row.sinceMs = m_now.wallOf(known->second.sinceMs);
            if (const auto &compared = known->second.compared) {
                row.partitionsEqual = compared->partitionsEqual;
                row.comparedMs = m_now.wallOf(compared->endedMs);
            }
        }
        m_health.addProblems(member, view, row, m_now);
        view.members.push_back(std::move(row));
    }
    view.isBehind = m_requests.isBehind(m_now.monoMs);
    view.clockCorrectionMs = m_clockCorrectionMs;
    view.heldUpTo = m_purger.watermark().holdsUpTo();
    view.purgedUpToMs = m_purger.purgedUpToMs(m_now);
    view.revokedTokens = m_state.revokedTokens;
    view.counts.syncs = m_sync.counts();
    view.counts.hints = m_handoff.counts();
    view.counts.refusedRecords = m_requests.refusedRecords();
    return view;
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/voting/leases.h"

#include "daemon/core/data/invariant.h"

#include <QVarLengthArray>

#include <algorithm>

namespace dynakv::core {
namespace {

bool isAmong(const std::vector<NodeId> &ids, NodeId id)
{
    return std::ranges::find(ids, id) != ids.end();
}

} // namespace

void Leases::follow(const Turn &turn)
{
    const bool serves = m_node.readiness == Readiness::Ready && m_node.state.isIntact();
    const quint64 followed = m_node.placement.hash();
    if (serves == m_serves && m_node.isStopping == m_isStopping && followed == m_followed)
        return;
    m_serves = serves;
    m_isStopping = m_node.isStopping;
    m_followed = followed;
    std::set<NodeId> partners;
    quint64 votersHash = 0;
    for (int i = 0; i < kPartitionCount; ++i) {
        const std::vector<NodeId> &voters = m_node.placement.votersOf(static_cast<quint8>(i));
        if (!isAmong(voters, m_node.state.node))
            continue;
        for (const NodeId voter : voters)
            votersHash = Random(votersHash + voter + static_cast<quint64>(i)).next();
        if (m_node.placement.groupOf(static_cast<quint8>(i)) == i)
            partners.insert(voters.begin(), voters.end());
    }
    partners.erase(m_node.state.node);
    const std::set<NodeId> before = std::exchange(m_partners, std::move(partners));
    const bool hasNewVoters = std::exchange(m_votersHash, votersHash) != votersHash;
    for (auto &[id, peer] : m_peers) {
        if (hasNewVoters || !m_node.state.isIntact()) {
            peer.neededId = m_node.ids;
            peer.comparedId.reset();
        }
        if (m_partners.contains(id) && !before.contains(id)) {
            peer.silentTicks = 0;
            turn.send(peer.link, LeaseRequest{turn.now.monoMs});
        }
    }
    m_news.neededSyncs = true;
    updateLease();
}

void Leases::linked(const Link &link, const Turn &turn)
{
    m_peers[link.theirs->node] = {link.id};
    if (m_partners.contains(link.theirs->node))
        turn.send(link.id, LeaseRequest{turn.now.monoMs});
}

void Leases::linkLost(NodeId peer, const Turn &turn)
{
    m_peers.erase(peer);
    updateLease();
    review(turn);
}

void Leases::tick(const Tick &tick, const std::function<bool(NodeId)> &lacksWrites,
                  const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    const bool isRenewal = ++m_ticks % (kRenewMs / kTickMs) == 0;
    for (auto &[id, peer] : m_peers) {
        if (!m_partners.contains(id))
            continue;
        if (std::ranges::count(tick.busyLinks, peer.link) == 0)
            ++peer.silentTicks;
        if (isRenewal)
            turn.send(peer.link, LeaseRequest{nowMs});
    }
    // Otherwise a member that is slow, full or away would stall the writes again and again.
    for (auto &[id, untilMs] : m_lateUntilMs) {
        const Link *const link = m_node.links.to(id);
        if (m_partners.contains(id) &&
            (link == nullptr || (link->last.health.problems & kIsStopping) != 0 || lacksWrites(id)))
            untilMs = nowMs + kLeaseMs;
    }
    std::erase_if(m_lateUntilMs, [nowMs](const auto &each) { return each.second <= nowMs; });
    std::erase_if(m_grantedUntilMs, [this](auto &each) {
        return m_node.members.hasLeft(each.first) && !m_partners.contains(each.first);
    });
    review(turn);

    const bool isLacking =
        m_serves && std::ranges::any_of(m_node.placement.groups(), [&](const auto &each) {
            return m_node.placement.ownRole(each.first) == Role::Reader &&
                   !m_lease.covers(each.first, nowMs) && reachesMajority(each.first, nowMs);
        });
    m_lackingMs = isLacking ? std::optional(m_lackingMs.value_or(nowMs)) : std::nullopt;
}

void Leases::receive(const Link &link, const LeaseStatus &status, const Turn &turn)
{
    Peer &peer = m_peers.at(link.theirs->node);
    const bool needsSync = !peer.status || isExcludedBy(peer);
    const LeaseStatus before = std::exchange(peer.status, status).value_or(LeaseStatus());
    peer.silentTicks = 0;
    if (needsSync) {
        peer.neededId = m_node.ids;
        m_news.neededSyncs |= !isExcludedBy(peer);
    }
    if (status.grantedMs > 0 && status.grantedMs <= turn.now.monoMs)
        peer.grantUntilMs = status.grantedMs + kLeaseMs - kMarginMs;
    m_news.exclusions |= status.excluded != before.excluded;
    updateLease();
    if (status.late != before.late)
        review(turn);
}

void Leases::compared(NodeId peer, quint64 beganId)
{
    // Rule 4: a session counts only on the link on which it has begun.
    DYNAKV_INVARIANT(m_node.links.isLinked(peer) && beganId <= m_node.ids);
    m_peers.at(peer).comparedId = beganId;
    updateLease();
}

bool Leases::hasCompared(NodeId peer, quint64 id) const
{
    const auto at = m_peers.find(peer);
    return at != m_peers.end() && at->second.comparedId >= id;
}

std::optional<quint64> Leases::neededSync(NodeId id) const
{
    const Peer &peer = m_peers.at(id);
    const bool isNeeded = m_partners.contains(id) && peer.status && !isExcludedBy(peer) &&
                          peer.comparedId < peer.neededId;
    return isNeeded ? std::optional(peer.neededId) : std::nullopt;
}

bool Leases::isBehind(qint64 nowMs) const
{
    return m_node.readiness == Readiness::Ready &&
           !m_lease.covers(m_node.placement.partitionsOf(m_node.state.node, Role::Reader), nowMs);
}

bool Leases::isExcludedBy(const Peer &peer) const
{
    return peer.status && isAmong(peer.status->excluded, m_node.state.node);
}

void Leases::updateLease()
{
    ReadLease lease;
    for (std::size_t i = 0; i < lease.untilMs.size() && m_serves; ++i) {
        const quint8 group = m_node.placement.groupOf(static_cast<quint8>(i));
        lease.untilMs[i] = group == i ? leaseEndOf(group) : lease.untilMs[group];
    }
    if (m_node.isStopping)
        lease.end();
    m_news.lease |= std::exchange(m_lease, lease) != lease;
}

/// Some writers may not wait for a voter that comes or goes. So only a Role::Reader has a lease.
qint64 Leases::leaseEndOf(quint8 partition) const
{
    if (m_node.placement.ownRole(partition) != Role::Reader)
        return 0;
    const std::vector<NodeId> &voters = m_node.placement.votersOf(partition);
    QVarLengthArray<qint64, 8> endsMs{ReadLease::kForever}; // This node's own grant.
    for (const NodeId voter : voters) {
        const auto at = m_peers.find(voter);
        if (at == m_peers.end())
            continue;
        if (const Peer &peer = at->second; !isExcludedBy(peer) && peer.comparedId >= peer.neededId)
            endsMs.append(peer.grantUntilMs);
    }
    const int majority = majorityOf(static_cast<int>(voters.size()));
    std::ranges::sort(endsMs, std::greater());
    return endsMs.size() >= majority ? endsMs[majority - 1] : 0;
}

/// A voter that may have lost records cannot give a reader the writes that did not wait for it.
bool Leases::mayGrant() const
{
    return m_node.state.isIntact();
}

void Leases::receive(const Link &link, const LeaseRequest &request, const Turn &turn)
{
    const NodeId reader = link.theirs->node;
    m_peers.at(reader).hasAsked = true;
    LeaseStatus status = m_status;
    if (mayGrant() && !isBlamed(reader) && !m_node.links.isNonMember(reader)) {
        DYNAKV_INVARIANT(!isAmong(status.excluded, reader));
        m_grantedUntilMs[reader] = turn.now.monoMs + kLeaseMs;
        status.grantedMs = request.sentMs;
    }
    turn.send(link.id, std::move(status));
}

void Leases::peerStops(NodeId peer, const Turn &turn)
{
    if (!m_partners.contains(peer))
        return;
    m_grantedUntilMs[peer] = 0;
    callLate({&peer, 1}, turn);
}

void Leases::callLate(std::span<const NodeId> members, const Turn &turn)
{
    bool isNews = false;
    for (const NodeId member : members) {
        isNews |= !isAmong(m_status.late, member) || !isAmong(m_status.excluded, member);
        m_lateUntilMs[member] = turn.now.monoMs + kLeaseMs;
    }
    if (isNews)
        review(turn);
}

/// Computes the sets of this node, and tells the peers immediately if they have changed.
void Leases::review(const Turn &turn)
{
    LeaseStatus status;
    for (const auto &[member, untilMs] : m_lateUntilMs)
        status.late.push_back(member);
    m_blamed = {status.late.begin(), status.late.end()};
    for (const auto &[id, peer] : m_peers) {
        if (peer.status)
            m_blamed.insert(peer.status->late.begin(), peer.status->late.end());
    }
    std::erase_if(m_blamed, [this](NodeId id) { return !m_partners.contains(id); });
    for (const NodeId member : m_blamed) {
        // The process before this one may have given a grant just before its end.
        const auto granted = m_grantedUntilMs.find(member);
        if (turn.now.monoMs >=
            (granted != m_grantedUntilMs.end() ? granted->second : m_startMs + kLeaseMs))
            status.excluded.push_back(member);
    }
    // Rule 3: only other voters are excluded.
    DYNAKV_INVARIANT(!isAmong(status.excluded, m_node.state.node));
    if (status == m_status)
        return;
    m_news.exclusions |= status.excluded != m_status.excluded;
    m_status = std::move(status);
    for (const auto &[id, peer] : m_peers) {
        if (peer.hasAsked)
            turn.send(peer.link, m_status);
    }
}

bool Leases::excludes(NodeId holder, std::span<const NodeId> members) const
{
    const auto at = m_peers.find(holder);
    const LeaseStatus *const status = holder == m_node.state.node ? &m_status
                                      : at != m_peers.end() && at->second.status
                                          ? &*at->second.status
                                          : nullptr;
    return std::ranges::all_of(members, [status](NodeId member) {
        return status != nullptr && isAmong(status->excluded, member);
    });
}

bool Leases::isReachable(NodeId member, qint64 nowMs) const
{
    const auto at = m_peers.find(member);
    if (at == m_peers.end())
        return member == m_node.state.node;
    return (!m_partners.contains(member) || at->second.silentTicks <= kLeaseMs / kTickMs) &&
           m_node.detector.isOnTime(member, nowMs);
}

bool Leases::reachesMajority(quint8 partition, qint64 nowMs) const
{
    const std::vector<NodeId> &voters = m_node.placement.votersOf(partition);
    return std::ranges::count_if(voters, [&](NodeId id) { return isReachable(id, nowMs); }) >=
           majorityOf(static_cast<int>(voters.size()));
}

bool Leases::reachesEachMajority(qint64 nowMs) const
{
    return std::ranges::all_of(m_node.placement.groups(), [&](const auto &group) {
        return reachesMajority(group.first, nowMs);
    });
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/voting/homes.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr int kSilentTicks = Leases::kLeaseMs / kTickMs;
/// All voters notice a failure within this time, and all messages that a cut has held back arrive
/// within it.
constexpr int kSettleTicks = 2 * Leases::kRenewMs / kTickMs;
constexpr quint32 kCannotStore = kRefusesWrites | kDiskLags | kUsesReserve;

} // namespace

quint64 Homes::rankOf(quint8 partition, NodeId member)
{
    return Random(member ^ Random(partition).next()).next();
}

void Homes::tick(const Tick &tick, const std::set<LinkId> &awaited, const Turn &turn)
{
    m_tickMs = turn.now.monoMs;
    m_hasNewRoutes = true;
    for (const auto &[peer, link] : m_links.byPeer()) {
        // Partners ask each other for leases all the time. Other peers have to be asked.
        const bool isPartner = m_leases.partners().contains(peer);
        if (std::ranges::count(tick.receivingLinks, link->id) > 0)
            link->silentTicks = 0;
        else if (isPartner || link->silentTicks > 0 || awaited.contains(link->id))
            ++link->silentTicks;
        if (!isPartner && link->silentTicks % 2 == 1)
            turn.send(link->id, ProbeRequest{++m_node.ids, peer});

        const bool wasReported = link->reportedTicks > 0;
        link->reportedTicks =
            std::max(link->reportedTicks - 1, link->silentTicks > kSilentTicks ? kSettleTicks : 0);
        m_isOutdated |= wasReported != (link->reportedTicks > 0);
    }
}

void Homes::heard(const Link &link, const Heartbeat &heartbeat)
{
    const auto inputsOf = [](const Heartbeat &each) {
        return std::tie(each.repair.caughtUp, each.health.problems, each.routing.homes,
                        each.routing.unreachable, each.health.unreached);
    };
    m_isOutdated |= link.last.timing.sequence == 0 || inputsOf(link.last) != inputsOf(heartbeat);
}

void Homes::follow(const PartitionSet &busy, qint64 nowMs)
{
    const std::tuple followed(m_node.placement.hash(), m_node.members.hash(),
                              fitnessOf(m_node.state.node));
    if (m_isOutdated || followed != m_followed || (m_handoverEndMs && nowMs >= *m_handoverEndMs)) {
        m_isOutdated = false;
        m_hasReport |= std::get<Fitness>(followed) != std::get<Fitness>(m_followed);
        m_followed = followed;
        findHomes(nowMs);
    }
    const PartitionSet claims = m_active | (m_claims & busy);
    m_hasReport |= std::exchange(m_claims, claims) != claims;
}

void Homes::findHomes(qint64 nowMs)
{
    std::vector<NodeId> unreachable;
    for (const NodeId partner : m_leases.partners()) {
        if (!m_links.isLinked(partner))
            unreachable.push_back(partner);
    }
    for (const auto &[peer, link] : m_links.byPeer()) {
        if (link->reportedTicks > 0)
            unreachable.push_back(peer);
    }
    std::ranges::sort(unreachable);
    if (!std::ranges::includes(m_unreachable, unreachable))
        m_hasReport = true;
    else if (unreachable != m_unreachable)
        m_links.beatToAll(nowMs); // Good news can wait for the next tick.
    m_unreachable = std::move(unreachable);

    m_hasNewRoutes = true;
    m_reachable.clear();
    m_handoverEndMs.reset();
    const PartitionSet own = m_node.placement.partitionsOf(m_node.state.node, Role::Incoming);
    for (std::size_t i = 0; i < own.size(); ++i) {
        const auto partition = static_cast<quint8>(i);
        if (!m_chosen[i])
            m_chosenMs[i] = nowMs;
        m_chosen[i] = own[i] && homeOf(partition) == m_node.state.node;
        const qint64 endMs = m_chosenMs[i] + kHandoverMs;
        m_active[i] = m_chosen[i] && (m_active[i] || nowMs >= endMs || !mayBeClaimed(partition));
        if (m_chosen[i] && !m_active[i])
            m_handoverEndMs = std::min(endMs, m_handoverEndMs.value_or(endMs));
    }
}

/// Returns the voters of \a partition that are connected with a majority of them.
const std::vector<Homes::Voter> &Homes::reachableVoters(quint8 partition) const
{
    const auto [at, isNew] = m_reachable.try_emplace(m_node.placement.groupOf(partition));
    if (!isNew)
        return at->second;
    const std::vector<NodeId> &voters = m_node.placement.votersOf(partition);
    const auto connectionsIn = [&](auto listOf) {
        std::map<NodeId, std::set<NodeId>> ends;
        for (const NodeId reporter : voters) {
            for (const NodeId other : listOf(reporter)) {
                if (std::ranges::binary_search(voters, other)) {
                    ends[reporter].insert(other);
                    ends[other].insert(reporter);
                }
            }
        }
        return ends;
    };
    auto broken = connectionsIn([this](NodeId id) { return reportOf(id); });
    auto lasting = connectionsIn([this](NodeId id) { return lastingReportOf(id); });
    const int count = static_cast<int>(voters.size());
    for (const NodeId voter : voters) {
        const bool mayJudge = m_node.placement.mayJudge(partition, voter);
        if (count - std::ssize(broken[voter]) >= majorityOf(count))
            at->second.push_back(
                {voter, mayJudge ? fitnessOf(voter) : Fitness::None, lasting[voter].empty()});
    }
    return at->second;
}

/// Returns 0 if no voter can be the home.
NodeId Homes::homeOf(quint8 partition) const
{
    std::tuple<Fitness, bool, quint64, NodeId> best{Fitness::None, false, 0, 0};
    for (const auto &[id, fitness, reachesAll] : reachableVoters(partition)) {
        if (fitness != Fitness::None)
            best = std::max(best, {fitness, reachesAll, rankOf(partition, id), id});
    }
    return std::get<3>(best);
}

/// Uses what \a member says of itself. Without a heartbeat, only the gossip is known.
Homes::Fitness Homes::fitnessOf(NodeId member) const
{
    const auto fitnessBy = [](bool isReady, quint32 problems) {
        if (!isReady || (problems & (kIsStopping | kWasPaused)) != 0)
            return Fitness::None;
        return (problems & kCannotStore) != 0 ? Fitness::CannotStore : Fitness::Fit;
    };
    if (member == m_node.state.node)
        return fitnessBy(m_node.readiness == Readiness::Ready && !m_node.isStopping,
                         m_node.problems);
    if (const Link *const link = m_links.to(member);
        link != nullptr && link->last.timing.sequence != 0)
        return fitnessBy(link->last.repair.caughtUp, link->last.health.problems);
    const MemberRecord *const known = m_node.members.find(member);
    return fitnessBy(known != nullptr && isUp(*known), 0);
}

std::span<const NodeId> Homes::reportOf(NodeId member) const
{
    if (member == m_node.state.node)
        return m_unreachable;
    const Link *const link = m_links.to(member);
    return link != nullptr ? link->last.routing.unreachable : std::span<const NodeId>();
}

/// See Health::unreachedMembers().
std::span<const NodeId> Homes::lastingReportOf(NodeId member) const
{
    if (member == m_node.state.node)
        return m_node.unreached;
    const Link *const link = m_links.to(member);
    return link != nullptr ? link->last.health.unreached : std::span<const NodeId>();
}

bool Homes::reports(NodeId reporter, NodeId member) const
{
    return std::ranges::count(reportOf(reporter), member) > 0;
}

bool Homes::isBroken(NodeId one, NodeId other) const
{
    return reports(one, other) || reports(other, one);
}

bool Homes::isConnected(NodeId peer) const
{
    const Link *const link = m_links.to(peer);
    return link != nullptr && link->last.timing.sequence != 0 && !isBroken(m_node.state.node, peer);
}

bool Homes::isSilent(const Link &link) const
{
    return link.silentTicks > kSilentTicks || reports(link.theirs->node, m_node.state.node);
}

/// Returns whether another voter may still judge updates of \a partition.
bool Homes::mayBeClaimed(quint8 partition) const
{
    return std::ranges::any_of(reachableVoters(partition), [&](const Voter &voter) -> bool {
        if (const Link *const link = m_links.to(voter.id); link && link->last.timing.sequence != 0)
            return link->last.routing.homes[partition];
        return voter.id != m_node.state.node && fitnessOf(voter.id) != Fitness::None;
    });
}

/// Returns whether other voters may not have noticed yet that \a peer has failed. A write that they
/// pass on would be lost too.
bool Homes::wasJustLost(NodeId peer) const
{
    if (const Link *const link = m_links.to(peer))
        return link->silentTicks > kSilentTicks && link->silentTicks <= kSilentTicks + kSettleTicks;
    const auto &contactMs = m_node.historyOf(peer).contactMs;
    return contactMs && m_tickMs - *contactMs < qint64{kSettleTicks} * kTickMs;
}

/// Returns the link to a voter that can pass a write on to \a home, or null. Without
/// \a needsConnection, a voter that does not reach the home is better than none.
const Link *Homes::relayTo(NodeId home, quint8 partition, bool needsConnection) const
{
    std::tuple<bool, Fitness, quint64, const Link *> best{false, Fitness::None, 0, nullptr};
    for (const NodeId voter : m_node.placement.votersOf(partition)) {
        const bool reachesHome = home != 0 && !isBroken(voter, home);
        if (isConnected(voter) && fitnessOf(voter) != Fitness::None &&
            (reachesHome || !needsConnection))
            best = std::max(
                best, {reachesHome, fitnessOf(voter), rankOf(partition, voter), m_links.to(voter)});
    }
    return std::get<const Link *>(best);
}

Route Homes::routeOf(quint8 partition, bool isUpdate, bool mayRelay) const
{
    using Kind = Route::Kind;
    if (isHome(partition))
        return {Kind::Here};
    const std::vector<NodeId> &voters = m_node.placement.votersOf(partition);
    const bool isVoter = m_node.readiness == Readiness::Ready &&
                         m_node.placement.isVoter(partition, m_node.state.node);
    const auto heard = std::ranges::count_if(voters, [this](NodeId voter) {
        const Link *const link = m_links.to(voter);
        return link != nullptr && link->last.repair.caughtUp && link->silentTicks <= kSilentTicks;
    });
    if (heard < (isUpdate && isVoter ? majorityOf(static_cast<int>(voters.size())) - 1 : 1))
        return {Kind::Nowhere};

    const NodeId home = homeOf(partition);
    if (home == m_node.state.node)
        return {isUpdate ? Kind::Wait : Kind::Here};
    const Link *link = nullptr;
    if (isConnected(home))
        link = !isUpdate || m_links.to(home)->last.routing.homes[partition] ? m_links.to(home)
                                                                            : nullptr;
    else if ((mayRelay || !isVoter) && !wasJustLost(home))
        link = relayTo(home, partition, isUpdate && isVoter);
    return link != nullptr ? Route{Kind::Peer, link->id} : Route{Kind::Wait};
}

} // namespace dynakv::core

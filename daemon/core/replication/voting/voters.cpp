// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/voting/voters.h"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace dynakv::core {

bool Voters::isIntact(NodeId id) const
{
    const MemberRecord *const member = m_node.members.find(id);
    return member != nullptr && isCounted(*member);
}

bool Voters::isCaughtUp(const Link &link) const
{
    const MemberRecord *const member = m_node.members.find(link.theirs->node);
    const bool isAlive = member != nullptr && member->state == MemberState::Alive;
    return link.last.repair.caughtUp || (link.last.timing.sequence != 0 && isAlive);
}

bool Voters::countsItself(quint8 partition) const
{
    return m_node.readiness == Readiness::Ready &&
           m_node.placement.ownRole(partition) >= Role::Incoming;
}

bool Voters::isStrong(const WriteRequest &write) const
{
    return m_node.placement.isStrong(write.concern, m_node.placement.replicasOf(write.key));
}

std::vector<const Link *> Voters::linksOf(quint8 partition) const
{
    constexpr double kNearMs = 5;
    const Group &group = m_node.placement.layout().groups[partition];
    QVarLengthArray<std::tuple<bool, bool, double, std::size_t, const Link *>, 8> ranked;
    for (std::size_t i = 0; i < group.voters.size(); ++i) {
        const NodeId voter = group.voters[(partition + i) % group.voters.size()];
        if (const Link *const link = m_node.links.to(voter)) {
            ranked.append({!m_homes.isConnected(voter), group.roleOf(voter) != Role::Reader,
                           std::floor(link->rttMs.value_or(0) / kNearMs), i, link});
        }
    }
    std::ranges::sort(ranked);
    std::vector<const Link *> links;
    links.reserve(kCopiesDefault);
    for (const auto &each : ranked)
        links.push_back(std::get<const Link *>(each));
    return links;
}

int Voters::reachableMembers(qint64 nowMs) const
{
    const auto isReachable = [this, nowMs](const auto &each) {
        return isIntact(each.first) && m_node.detector.isOnTime(each.first, nowMs);
    };
    return 1 + static_cast<int>(std::ranges::count_if(m_node.links.byPeer(), isReachable));
}

int Voters::reachableVoters(quint8 partition, qint64 nowMs) const
{
    const auto isReachable = [this, nowMs](NodeId id) {
        return id == m_node.state.node ||
               (m_node.links.isLinked(id) && isIntact(id) && m_node.detector.isOnTime(id, nowMs));
    };
    return static_cast<int>(
        std::ranges::count_if(m_node.placement.votersOf(partition), isReachable));
}

int Voters::votersWithout(quint32 problems, quint8 partition, qint64 nowMs) const
{
    const auto refuses = [&](const auto &each) {
        return (each.second->last.health.problems & problems) != 0 &&
               m_node.placement.isVoter(partition, each.first) && isIntact(each.first) &&
               m_node.detector.isOnTime(each.first, nowMs);
    };
    return reachableVoters(partition, nowMs) -
           static_cast<int>(std::ranges::count_if(m_node.links.byPeer(), refuses));
}

} // namespace dynakv::core

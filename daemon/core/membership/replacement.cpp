// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/replacement.h"

#include <algorithm>

namespace dynakv::core {

NodeId Replacement::replaceableBy(NodeId peer, Time now) const
{
    const MemberRecord *const member = m_node.members.find(peer);
    if (member == nullptr || member->standing != Standing::New)
        return 0;
    const MemberRecord *const lost = predecessorOf(*member);
    return lost != nullptr && isReplaceable(*lost, now) ? lost->id : 0;
}

const MemberRecord *Replacement::replacedMember(qint64 sinceStartMs, Time now) const
{
    const MemberRecord *const lost = predecessorOf(m_node.members.self());
    // One that is not gone after so long runs somewhere, although it names the same address.
    const bool isLate = sinceStartMs >= 2 * kLostMs;
    return lost != nullptr && isLate && !isGone(m_node, *lost, now.monoMs) ? nullptr : lost;
}

bool Replacement::mayReplace(const MemberRecord &lost, Time now) const
{
    const auto isDown = [&](const auto &each) {
        const MemberRecord &member = each.second;
        return isReplica(member) && isGone(m_node, member, now.monoMs);
    };
    const auto saysSo = [&](const auto &each) {
        return each.second->last.membership.replaceable == lost.id;
    };
    const auto down = std::ranges::count_if(m_node.members.all(), isDown);
    const auto isAway = [&](NodeId id) {
        const MemberRecord *const member = m_node.members.find(id);
        return member == nullptr || isGone(m_node, *member, now.monoMs);
    };
    const auto losesMajority = [&](const Group &group) {
        return group.isVoter(lost.id) && mayLoseWrites(group, isAway);
    };
    return down < majorityOf(m_node.members.replicaCount()) &&
           std::ranges::none_of(m_node.placement.layout().groups, losesMajority) &&
           (isReplaceable(lost, now) || std::ranges::any_of(m_node.links.byPeer(), saysSo));
}

const MemberRecord *Replacement::failedAttempt(Time now) const
{
    const MemberRecord &self = m_node.members.self();
    for (const auto &[id, other] : m_node.members.all()) {
        if (id == self.id || other.standing != Standing::New)
            continue;
        const bool haveNames = !self.name.isEmpty() && !other.name.isEmpty();
        const bool hadThisPlace =
            haveNames ? other.name == self.name : other.cluster == self.cluster;
        if (hadThisPlace && mayReplace(other, now))
            return &other;
    }
    return nullptr;
}

/// Returns the member that had the name or the address of \a member. Null: there is none.
const MemberRecord *Replacement::predecessorOf(const MemberRecord &member) const
{
    const MemberRecord *atAddress = nullptr;
    const MemberRecord *namesake = nullptr;
    int namesakes = 0;
    for (const auto &[id, other] : m_node.members.all()) {
        if (id == member.id)
            continue;
        // One that was lost while it was new does not count for quorums, so it comes last.
        const bool isNew = other.standing == Standing::New;
        if (other.cluster == member.cluster && !m_node.links.isLinked(id) && (!isNew || !atAddress))
            atAddress = &other;
        if (!isNew && !member.name.isEmpty() && other.name == member.name) {
            namesake = &other;
            ++namesakes;
        }
    }
    // If several members have had the name, it is not clear which one to replace.
    return namesakes == 1 && !m_node.links.isLinked(namesake->id) ? namesake : atAddress;
}

/// Returns whether \a member has been down for long enough, as far as this node knows.
bool Replacement::isReplaceable(const MemberRecord &member, Time now) const
{
    const auto history = m_node.history.find(member.id);
    return isGone(m_node, member, now.monoMs) && history != m_node.history.end() &&
           now.monoMs - history->second.sinceMs >= kLostMs;
}

} // namespace dynakv::core

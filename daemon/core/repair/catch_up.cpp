// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/catch_up.h"

#include <algorithm>

namespace dynakv::core {
namespace {

/// Number of missing members that are listed by name.
constexpr int kNamedMax = 10;

} // namespace

void CatchUp::compared(NodeId peer, bool isPeerCaughtUp)
{
    m_compared.insert(peer);
    if (isPeerCaughtUp)
        m_caughtUp.insert(peer);
}

void CatchUp::startOver()
{
    m_compared.clear();
    m_caughtUp.clear();
}

bool CatchUp::mayReturnAlone(qint64 sinceStartMs) const
{
    if (sinceStartMs < kReturnGraceMs)
        return false;
    const auto isCompared = [this](const auto &each) { return m_compared.contains(each.first); };
    const auto isAway = [&](const auto &each) {
        const auto &[id, member] = each;
        return id == m_node.state.node || m_node.links.isLinked(id) || m_gone.contains(id) ||
               sinceStartMs >= kSilentGraceMs;
    };
    return std::ranges::all_of(m_node.links.byPeer(), isCompared) &&
           std::ranges::all_of(m_node.members.all(), isAway);
}

bool CatchUp::hasHeardAll(qint64 sinceStartMs) const
{
    constexpr qint64 kPatienceMs = 1000;
    const auto isHeard = [this](const auto &each) {
        const auto &[id, member] = each;
        const Link *const link = m_node.links.to(id);
        return id == m_node.state.node || !isUp(member) || m_gone.contains(id) ||
               (link != nullptr && link->last.timing.sequence != 0);
    };
    return sinceStartMs >= kPatienceMs || std::ranges::all_of(m_node.members.all(), isHeard);
}

bool CatchUp::holdsWhatMajoritiesHold() const
{
    return isPartOfEveryMajority([this](NodeId id) { return m_caughtUp.contains(id); });
}

bool CatchUp::hasAskedAny() const
{
    const auto groups = othersByGroup([this](NodeId id) { return m_caughtUp.contains(id); });
    const auto isAsked = [](const Others &others) { return others.among > 0; };
    return !m_caughtUp.empty() && std::ranges::all_of(groups, isAsked);
}

/// Counts the members for which \a isAmong is true, in each group whose keys this node has.
std::vector<CatchUp::Others>
CatchUp::othersByGroup(const std::function<bool(NodeId)> &isAmong) const
{
    std::vector<Others> groups;
    for (const auto &[group, partitions] : m_node.placement.groups()) {
        if (!m_node.placement.isVoter(group, m_node.state.node))
            continue;
        Others others;
        for (const NodeId voter : m_node.placement.votersOf(group)) {
            if (voter != m_node.state.node && m_node.members.find(voter) != nullptr) {
                ++others.all;
                others.among += isAmong(voter) ? 1 : 0;
            }
        }
        if (others.all > 0)
            groups.push_back(others);
    }
    return groups;
}

/// Returns whether every majority that acknowledged a write contains a member for which \a isAmong
/// is true. A node without partitions needs any one member.
bool CatchUp::isPartOfEveryMajority(const std::function<bool(NodeId)> &isAmong) const
{
    // For example, 2 of 3 members hold a write. A damaged member needs both others, because only 1
    // of them may hold it. If a group has shrunk or grown, only half of it may: 1 of 2, or 2 of 4.
    const auto isCovered = [](const Others &others) {
        const int otherHolders = std::max(others.all / 2, 1);
        return others.among > others.all - otherHolders;
    };
    return std::ranges::any_of(m_node.members.all(),
                               [&](const auto &each) { return isAmong(each.first); }) &&
           std::ranges::all_of(othersByGroup(isAmong), isCovered);
}

bool CatchUp::hasAskedAllThatAreUp() const
{
    bool isAnyUp = false;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id == m_node.state.node || !isUp(member))
            continue;
        if (!m_caughtUp.contains(id))
            return false;
        isAnyUp = true;
    }
    return isAnyUp;
}

bool CatchUp::hasComparedWithAll() const
{
    return std::ranges::all_of(m_node.members.all(), [this](const auto &each) {
        const auto &[id, member] = each;
        return id == m_node.state.node || !isReplica(member) ||
               (isUp(member) ? m_caughtUp : m_compared).contains(id);
    });
}

bool CatchUp::mustPostpone(NodeId peer) const
{
    // The stored standing of a member can be old. It is current after the first heartbeat.
    const auto heardStanding = [this](NodeId id) -> std::optional<Standing> {
        const MemberRecord *const member = m_node.members.find(id);
        const Link *const link = m_node.links.to(id);
        if (member == nullptr || link == nullptr || link->last.timing.sequence == 0)
            return std::nullopt;
        return member->standing;
    };
    const auto comesFirst = [&](const auto &each) {
        const auto &[id, member] = each;
        return id != m_node.state.node && isReplica(member) && !m_compared.contains(id) &&
               heardStanding(id) != Standing::Lacking;
    };
    return m_node.state.mayLack && heardStanding(peer) != Standing::Intact &&
           std::ranges::any_of(m_node.members.all(), comesFirst);
}

bool CatchUp::mayAnswer(NodeId peer) const
{
    const MemberRecord *const other = m_node.members.find(peer);
    if (m_node.state.mayLack && m_node.state.caughtUpOnce && other != nullptr && isCounted(*other))
        return m_compared.contains(peer);
    // Two retired members would wait for each other.
    const Link *const link = m_node.links.to(peer);
    if (m_node.state.wasRetired && !(link != nullptr && link->last.repair.wasRetired)) {
        const auto groups = othersByGroup([this](NodeId id) { return m_compared.contains(id); });
        if (std::ranges::any_of(groups, [](const Others &each) { return each.among < each.all; }))
            return false;
    }
    return !mustPostpone(peer);
}

int CatchUp::partitionsHeldAlone() const
{
    const auto isOther = [this](NodeId id) {
        return id != m_node.state.node && m_node.members.find(id) != nullptr;
    };
    return static_cast<int>(
        std::ranges::count_if(m_node.placement.layout().groups, [&](const Group &group) {
            return group.isVoter(m_node.state.node) && std::ranges::none_of(group.voters, isOther);
        }));
}

QByteArray CatchUp::missingMembers() const
{
    if (isPartOfEveryMajority([this](NodeId id) { return m_node.links.isLinked(id); }))
        return {};
    QByteArray names;
    int missing = 0;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id == m_node.state.node || m_node.links.isLinked(id))
            continue;
        if (++missing <= kNamedMax)
            names += (names.isEmpty() ? "" : ", ") + toHex16(id) + " at " + member.api.toString();
    }
    if (missing == 0)
        return {};
    if (missing > kNamedMax)
        names += " and " + QByteArray::number(missing - kNamedMax) + " more";
    return "; it does not reach these members. If one stays down, start it, or use `dynakv forget "
           "--force` if it is lost: " +
           names;
}

} // namespace dynakv::core

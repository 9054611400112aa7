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
        return id == m_node.state.node || member.state == MemberState::Left ||
               m_node.links.isLinked(id) || m_gone.contains(id) || sinceStartMs >= kSilentGraceMs;
    };
    return std::ranges::all_of(m_node.links.byPeer(), isCompared) &&
           std::ranges::all_of(m_node.members.all(), isAway);
}

bool CatchUp::holdsWhatMajoritiesHold() const
{
    return isPartOfEveryMajority([this](NodeId id) { return m_caughtUp.contains(id); });
}

/// Returns whether every majority that acknowledged a write contains a member for which \a isAmong
/// is true.
bool CatchUp::isPartOfEveryMajority(const std::function<bool(NodeId)> &isAmong) const
{
    int others = 0;
    int among = 0;
    for (const auto &[id, member] : m_node.members.all()) {
        // An entering member without a link may count by now.
        const bool mayHaveCounted =
            member.standing == Standing::Sound || member.standing == Standing::Lacking ||
            (member.standing == Standing::Entering && !m_node.links.isLinked(id));
        if (id == m_node.state.node || member.state == MemberState::Left || !mayHaveCounted)
            continue;
        ++others;
        among += isAmong(id) ? 1 : 0;
    }
    // Unless it is new, this node was in those majorities too.
    const int self = m_node.state.caughtUpOnce || m_node.state.mayLack ? 1 : 0;
    const int holders = majorityOf(others + self) - self;
    // For example, 2 of 3 members hold a write. So a new node needs more than 1 of them. A damaged
    // member needs both others, because only 1 of them may hold the write.
    return among > std::max(others - holders, 0);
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

QByteArray CatchUp::missingMembers() const
{
    if (isPartOfEveryMajority([this](NodeId id) { return m_node.links.isLinked(id); }))
        return {};
    QByteArray names;
    int missing = 0;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id == m_node.state.node || member.state == MemberState::Left ||
            m_node.links.isLinked(id))
            continue;
        if (++missing <= kNamedMax)
            names += (names.isEmpty() ? "" : ", ") + toHex16(id) + " at " + member.api.toString();
    }
    if (missing == 0)
        return {};
    if (missing > kNamedMax)
        names += " and " + QByteArray::number(missing - kNamedMax) + " more";
    return "; it reaches too few members. Start the others, or have the cluster forget those that "
           "are gone: " +
           names;
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/purge_watermark.h"

#include "daemon/core/data/key_hash.h"

#include <algorithm>
#include <limits>

namespace dynakv::core {
namespace {

/// Returns up to where a peer holds everything of these \a members.
quint64 countedUpTo(const Holdings &told, quint64 members)
{
    return told.members != members ? 0 : told.upTo;
}

} // namespace

void PurgeWatermark::follow(const MemberTable &table, quint64 layout, NodeId retired)
{
    if (m_tableHash == table.hash() && m_layout == layout)
        return;
    m_tableHash = table.hash();
    std::set<NodeId> members;
    for (const auto &[id, member] : table.all())
        members.insert(id);
    members.erase(retired);
    setMembers(members, layout);
}

void PurgeWatermark::setMembers(const std::set<NodeId> &members, quint64 layout)
{
    if (members == m_members && layout == m_layout)
        return;
    m_members = members;
    m_membersHash = m_layout = layout;
    for (const NodeId member : members)
        m_membersHash = hashBytes(toHex16(member), m_membersHash);
    reset();
    std::erase_if(m_told, [&](const auto &each) { return !members.contains(each.first); });
    findWatermark();
}

void PurgeWatermark::reset()
{
    m_comparedUpTo.clear();
    m_holdsUpTo = m_savingUpTo = m_storedUpTo = 0;
    m_agreed.reset();
}

void PurgeWatermark::heard(NodeId peer, const Holdings &told)
{
    Holdings &known = m_told[peer];
    if (known == told)
        return;
    const bool isLower = told.watermark < known.watermark;
    known = told;
    m_agreed.reset();
    if (isLower)
        findWatermark();
    else
        m_watermark = std::max(m_watermark, told.watermark);
}

void PurgeWatermark::findWatermark()
{
    m_agreed.reset();
    m_watermark = 0;
    for (const auto &[peer, told] : m_told)
        m_watermark = std::max(m_watermark, told.watermark);
}

void PurgeWatermark::compared(NodeId peer, quint64 members, quint64 mine, quint64 theirs)
{
    if (members != m_membersHash)
        return;
    m_agreed.reset();
    quint64 &upTo = m_comparedUpTo[peer];
    upTo = std::max(upTo, std::min(mine, theirs));
    quint64 least = mine;
    for (const NodeId member : m_members) {
        if (least <= m_holdsUpTo)
            return; // Nothing new. With a thousand members most anti-entropy sessions end here.
        if (member == m_self)
            continue;
        const auto at = m_comparedUpTo.find(member);
        least = std::min(least, at == m_comparedUpTo.end() ? 0 : at->second);
    }
    m_holdsUpTo = std::max(m_holdsUpTo, least);
}

void PurgeWatermark::promised(quint64 mine)
{
    m_agreed.reset();
    if (m_members.size() == 1)
        m_holdsUpTo = std::max(m_holdsUpTo, mine);
}

NodeId PurgeWatermark::longestAgo(const std::vector<NodeId> &peers) const
{
    const auto upTo = [this](NodeId peer) {
        const auto at = m_comparedUpTo.find(peer);
        return at == m_comparedUpTo.end() ? 0 : at->second;
    };
    return *std::min_element(peers.begin(), peers.end(),
                             [&](NodeId a, NodeId b) { return upTo(a) < upTo(b); });
}

void PurgeWatermark::saved()
{
    m_storedUpTo = std::max(m_storedUpTo, m_savingUpTo);
    m_agreed.reset();
}

quint64 PurgeWatermark::upToOf(NodeId member) const
{
    if (member == m_self)
        return m_storedUpTo;
    const auto at = m_told.find(member);
    return at == m_told.end() ? 0 : countedUpTo(at->second, m_membersHash);
}

std::set<NodeId> PurgeWatermark::holders(const MemberTable &members, quint64 watermark, quint64 due,
                                         qint64 runsMs) const
{
    const auto dueMs = static_cast<qint64>(due >> 16);
    constexpr qint64 kAwayMs = 60'000; // How far behind a member is before it is named.
    constexpr qint64 kSlowMs = 1'800'000;
    std::set<NodeId> away;
    std::set<NodeId> slow;
    for (const auto &[id, member] : members.all()) {
        const auto upToMs = static_cast<qint64>(std::max(upToOf(id), watermark) >> 16);
        if (!isUp(member) && m_members.contains(id) && upToMs < dueMs - kAwayMs)
            away.insert(id);
        if (isUp(member) && upToMs < dueMs - kSlowMs && runsMs > kSlowMs)
            slow.insert(id);
    }
    return away.empty() ? slow : away;
}

quint64 PurgeWatermark::othersUpTo() const
{
    quint64 least = std::numeric_limits<quint64>::max();
    auto told = m_told.begin(); // Both are sorted: no search is needed.
    for (const NodeId member : m_members) {
        if (least == 0)
            break; // It cannot become smaller.
        if (member == m_self)
            continue;
        while (told != m_told.end() && told->first < member)
            ++told;
        const bool isTold = told != m_told.end() && told->first == member;
        least = std::min(least, isTold ? countedUpTo(told->second, m_membersHash) : 0);
    }
    return least;
}

quint64 PurgeWatermark::agreed() const
{
    if (!m_agreed) { // Each tick asks for it.
        m_agreed = std::max(m_storedUpTo == 0 ? 0 : std::min(m_storedUpTo, othersUpTo()),
                            std::min(m_watermark, m_holdsUpTo));
    }
    return *m_agreed;
}

} // namespace dynakv::core

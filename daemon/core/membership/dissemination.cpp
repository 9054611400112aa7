// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/membership/dissemination.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

void Dissemination::spread(const Turn &turn)
{
    const std::set<NodeId> changed = std::exchange(m_changed, {});
    if (!m_source)
        return send(changed, m_node.links.established(), turn);
    // Many nodes that return at the same time would each cause a message of their own.
    if (m_forwardedMs && turn.now.monoMs - *m_forwardedMs < kTickMs)
        m_kept.insert(changed.begin(), changed.end());
    else
        forward(changed, turn);
}

void Dissemination::tick(const Turn &turn)
{
    if (!m_kept.empty())
        forward(std::exchange(m_kept, {}), turn);
}

void Dissemination::forward(const std::set<NodeId> &changed, const Turn &turn)
{
    m_forwardedMs = turn.now.monoMs;
    std::vector<LinkId> links = m_node.links.established();
    if (m_source)
        std::erase(links, *m_source);
    for (std::size_t i = 0; links.size() > kForwardsMax && i < kForwardsMax; ++i)
        std::swap(links[i], links[i + m_random.below(links.size() - i)]);
    links.resize(std::min(links.size(), kForwardsMax));
    send(changed, links, turn);
}

void Dissemination::send(const std::set<NodeId> &members, const std::vector<LinkId> &links,
                         const Turn &turn) const
{
    Gossip gossip;
    for (const NodeId id : members) {
        if (const MemberRecord *member = m_node.members.find(id))
            gossip.members.push_back(*member);
        else if (m_node.members.hasLeft(id))
            gossip.forgotten.push_back(id);
    }
    for (const LinkId link : links)
        turn.send(link, gossip);
}

Gossip Dissemination::wholeTable() const
{
    const std::set<NodeId> &forgotten = m_node.members.forgotten();
    return {m_node.members.records(), true, {forgotten.begin(), forgotten.end()}};
}

void Dissemination::introduce(const Link &link, const Turn &turn) const
{
    if (!link.theirs->hasMembers)
        turn.send(link.id, wholeTable());
    else
        send({m_node.members.self().id, link.theirs->node}, {link.id}, turn);
}

bool Dissemination::sendTable(LinkId link, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    if (m_tablesDueMs > nowMs + kTablesAheadMs)
        return false;
    const auto members = static_cast<qint64>(m_node.members.all().size());
    m_tablesDueMs = std::max(m_tablesDueMs, nowMs) + members * 1000 / kTableRecordsPerSecond;
    turn.send(link, wholeTable());
    return true;
}

} // namespace dynakv::core

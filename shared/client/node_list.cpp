// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/node_list.h"

#include "shared/base/limits.h"

#include <algorithm>

namespace dynakv::client {

std::vector<base::Endpoint> addressesOf(const base::api::ClusterStatus &status,
                                        const base::Endpoint &asked)
{
    std::vector<base::Endpoint> addresses;
    const auto hasLeft = [](const auto &member) { return member.state == "left"; };
    const bool isAlone =
        std::ssize(status.members) - std::ranges::count_if(status.members, hasLeft) == 1;
    std::vector<base::Endpoint> down;
    for (const auto &member : status.members) {
        const auto address = base::parseEndpoint(member.address);
        if (!address || address->isWildcard() || hasLeft(member))
            continue;
        // A node without connections does not know its address, and names the loopback. A
        // single node can also be behind a forwarded port of this machine.
        const bool isUnknown =
            member.isSelf && address->isLoopback() && (isAlone || !asked.isLoopback());
        (member.state == "down" ? down : addresses).push_back(isUnknown ? asked : *address);
    }
    addresses.insert(addresses.end(), down.begin(), down.end());
    return addresses;
}

bool isCutOff(const base::api::ClusterStatus &status)
{
    const auto showsCut = [&status](const base::api::MemberStatus &member) {
        // With a layout, the node lets other members list, and these may be cut off.
        const bool matters = !member.rttMs || status.placement.hasLayout();
        return matters && member.has(member.isSelf ? "no_majority" : "connection_broken");
    };
    return std::ranges::any_of(status.members, showsCut);
}

bool isCurrent(const base::api::ClusterStatus &status)
{
    const base::api::MemberStatus self = status.self();
    return status.state == "ready" && !isCutOff(status) && !self.has("behind") &&
           !self.has("file_broken");
}

bool mayLackWrites(const base::api::MemberStatus &member)
{
    return member.state == "down" || member.state == "suspect" || member.has("behind") ||
           member.has("file_broken") || member.has("connection_broken");
}

NodeList::NodeList(std::vector<base::Endpoint> seeds)
{
    for (base::Endpoint &seed : seeds)
        if (!find(seed))
            m_nodes.push_back({std::move(seed), true, Time::min()});
    if (!m_nodes.empty())
        m_inUse = m_nodes.front().address;
}

NodeList::Node *NodeList::find(const base::Endpoint &node)
{
    const auto it = std::ranges::find(m_nodes, node, &Node::address);
    return it == m_nodes.end() ? nullptr : &*it;
}

void NodeList::use(const base::Endpoint &node)
{
    if (!find(node))
        m_nodes.push_back({node, true, Time::min()});
    m_inUse = node;
}

void NodeList::setMembers(const std::vector<base::Endpoint> &members)
{
    std::erase_if(m_nodes, [&](const Node &known) {
        return !known.isSeed && known.address != m_inUse &&
               std::ranges::find(members, known.address) == members.end();
    });
    const std::size_t bound = base::limits::kMembersMax + std::size_t{16};
    for (const base::Endpoint &member : members)
        if (m_nodes.size() < bound && !find(member))
            m_nodes.push_back({member, false, Time::min()});
}

void NodeList::markFailed(const base::Endpoint &node, Time now)
{
    if (Node *known = find(node))
        known->failedAt = now;
}

void NodeList::markUnreachable(const base::Endpoint &node)
{
    if (Node *known = find(node))
        known->isUnreachable = true;
}

void NodeList::markAnswered(const base::Endpoint &node)
{
    if (Node *known = find(node))
        *known = {node, known->isSeed};
}

bool NodeList::hasFailedLately(const Node &node, Time now)
{
    constexpr std::chrono::seconds failureMemory(10);
    return node.failedAt != Time::min() && now - node.failedAt < failureMemory;
}

bool NodeList::useOther(Time now)
{
    const auto other = std::ranges::find_if(m_nodes, [&](const Node &each) {
        return each.address != m_inUse && !hasFailedLately(each, now);
    });
    if (other == m_nodes.end())
        return false;
    m_inUse = other->address;
    return true;
}

std::vector<base::Endpoint> NodeList::candidates(Time now, bool withUnreachable) const
{
    std::vector<Node> others = m_nodes;
    std::ranges::stable_sort(others, {}, [now](const Node &each) {
        return std::pair(each.isUnreachable, hasFailedLately(each, now));
    });
    std::vector<base::Endpoint> ordered{m_inUse};
    for (const Node &node : others) {
        if (node.address != m_inUse && (withUnreachable || !node.isUnreachable))
            ordered.push_back(node.address);
    }
    return ordered;
}

} // namespace dynakv::client

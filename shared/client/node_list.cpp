// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/node_list.h"

#include "shared/base/limits.h"

#include <algorithm>
#include <utility>

namespace dynakv::client {

std::vector<base::Endpoint> addressesOf(const base::api::ClusterStatus &status,
                                        const base::Endpoint &source)
{
    std::vector<base::Endpoint> addresses;
    const auto hasLeft = [](const auto &member) { return member.state == "left"; };
    const bool isAlone =
        std::ssize(status.members) - std::ranges::count_if(status.members, hasLeft) == 1;
    std::vector<base::Endpoint> last;
    for (const auto &member : status.members) {
        const auto address = base::parseEndpoint(member.address);
        if (!address || address->isWildcard() || hasLeft(member))
            continue;
        // A node without connections does not know its address, and names the loopback. A
        // single node can also be behind a forwarded port of this machine.
        const bool isUnknown =
            member.isSelf && address->isLoopback() && (isAlone || !source.isLoopback());
        if (member.isSelf)
            last.insert(last.begin(), isUnknown ? source : *address);
        else
            (member.state == "down" ? last : addresses).push_back(*address);
    }
    addresses.insert(addresses.end(), last.begin(), last.end());
    return addresses;
}

bool isCutOff(const base::api::ClusterStatus &status)
{
    const auto showsCut = [&status](const base::api::MemberStatus &member) {
        // If the keys are spread, the node lets other members list, and these may be cut off.
        const bool matters = !member.rttMs || status.isSpread();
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

NodeList::NodeList(std::vector<base::Endpoint> given)
    : m_given(std::move(given))
    , m_inUse(m_given.front())
{
}

void NodeList::setMembers(const std::vector<base::Endpoint> &members)
{
    const auto lacks = [](const auto &list, const base::Endpoint &node) {
        return std::ranges::find(list, node) == list.end();
    };
    std::erase_if(m_members, [&](const base::Endpoint &known) { return lacks(members, known); });
    for (const base::Endpoint &member : members) {
        if (m_members.size() < base::limits::kMembersMax && lacks(m_given, member) &&
            lacks(m_members, member))
            m_members.push_back(member);
    }
}

void NodeList::markFailed(const base::Endpoint &node)
{
    for (auto *const list : {&m_given, &m_members}) {
        if (std::erase(*list, node) > 0)
            list->push_back(node);
    }
}

std::vector<base::Endpoint> NodeList::all() const
{
    std::vector<base::Endpoint> all = m_given;
    all.insert(all.end(), m_members.begin(), m_members.end());
    return all;
}

std::vector<base::Endpoint> NodeList::route() const
{
    std::vector<base::Endpoint> route = m_given;
    std::erase(route, m_inUse);
    route.insert(route.begin(), m_inUse);
    bool isFirst = true;
    for (const base::Endpoint &member : m_members) {
        if (member == m_inUse)
            continue;
        if (!std::exchange(isFirst, false))
            route.insert(route.end(), m_given.begin(), m_given.end());
        route.push_back(member);
    }
    return route;
}

} // namespace dynakv::client

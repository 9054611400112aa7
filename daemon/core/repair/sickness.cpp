// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/sickness.h"

#include <algorithm>

namespace dynakv::core {
namespace {

bool hasWrongClock(quint32 problems)
{
    return (problems & bitOf(ProblemKind::ClockWrong)) != 0;
}

} // namespace

bool cannotStore(quint32 problems)
{
    constexpr quint32 kLacksForSpace = bitOf(ProblemKind::DiskFull) | kNeedsSpace;
    return (problems & kRefusesCopies) != 0 || (problems & kLacksForSpace) == kLacksForSpace;
}

bool isSick(quint32 problems, const std::vector<NodeId> &unreached)
{
    return cannotStore(problems) || hasWrongClock(problems) || !unreached.empty();
}

NodeId onlySickMember(const NodeContext &node)
{
    // The members that are part of each fault so far. Nothing: there was no fault.
    std::optional<std::set<NodeId>> suspects;
    const auto blame = [&suspects](const std::set<NodeId> &members) {
        suspects = suspects.value_or(members);
        std::erase_if(*suspects, [&members](NodeId id) { return !members.contains(id); });
    };
    const auto examine = [&](NodeId id, quint32 problems, const std::vector<NodeId> &unreached) {
        if (cannotStore(problems) || hasWrongClock(problems))
            blame({id});
        for (const NodeId other : unreached)
            blame({id, other});
    };
    examine(node.state.node, node.problems, node.unreached);
    for (const auto &[peer, link] : node.links.byPeer())
        examine(peer, link->last.health.problems, link->last.health.unreached);
    if (!suspects || suspects->empty())
        return 0;
    // One end of a broken link does not hear of other faults of the other end. Its peers do.
    const NodeId smaller = *suspects->begin();
    const auto blamesSmaller = [smaller](const auto &each) {
        return each.second->last.repair.consent.member == smaller;
    };
    const bool followsPeers = *suspects->rbegin() == node.state.node &&
                              std::ranges::any_of(node.links.byPeer(), blamesSmaller);
    const NodeId member = followsPeers ? smaller : *suspects->rbegin();
    return node.members.find(member) != nullptr ? member : 0;
}

QByteArray sicknessOf(const NodeContext &node, NodeId member)
{
    const Link *const link = node.links.to(member);
    const quint32 problems = link != nullptr ? link->last.health.problems : 0;
    if (cannotStore(problems))
        return "its disk is full or fails";
    return hasWrongClock(problems) ? "its clock is wrong" : "it does not reach all members";
}

} // namespace dynakv::core

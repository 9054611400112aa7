// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/cluster_state.h"

#include "admin-gui/widgets/display_text.h"

#include <QHash>
#include <QSet>

#include <algorithm>

namespace dynakv::admin {

using base::api::ClusterStatus;
using base::api::GroupStatus;
using base::api::MemberStatus;

static bool hasGroups(const ClusterStatus &status)
{
    return status.groups && !status.groups->isEmpty();
}

static bool hasJoined(const MemberStatus &member)
{
    return member.state != "left" && member.state != "joining";
}

GroupStatus groupOf(const ClusterStatus &status, int partition)
{
    if (hasGroups(status))
        return status.groups->at(partition);
    GroupStatus all;
    for (const MemberStatus &member : status.members)
        if (hasJoined(member))
            all.voters += member.id;
    return all;
}

PartitionStates partitionStatesOf(const ClusterStatus &status)
{
    QSet<QByteArray> running;
    for (const MemberStatus &member : status.members)
        if (member.state != "down" && member.state != "left")
            running += member.id;
    const qint64 wanted =
        std::min<qint64>(status.placement.copies, std::ranges::count_if(status.members, hasJoined));
    const auto stateOf = [&](const GroupStatus &group) {
        const qsizetype voters = group.voters.size();
        const auto up = std::ranges::count_if(
            group.voters, [&running](const QByteArray &id) { return running.contains(id); });
        return voters > 0 && up == 0            ? Copies::None
               : voters > 0 && 2 * up <= voters ? Copies::NoMajority
               : up < voters                    ? Copies::Fewer
               : group.isMoving()               ? Copies::Moving
               : up < wanted                    ? Copies::Fewer
                                                : Copies::All;
    };
    PartitionStates states;
    if (hasGroups(status))
        std::ranges::transform(*status.groups, states.begin(), stateOf);
    else
        states.fill(stateOf(groupOf(status, 0)));
    return states;
}

PartitionSet partitionsOf(const ClusterStatus &status, const QByteArray &id)
{
    PartitionSet partitions;
    for (int i = 0; i < kPartitions; ++i) {
        const GroupStatus group = groupOf(status, i);
        partitions[std::size_t(i)] = group.voters.contains(id) || group.incoming == id;
    }
    return partitions;
}

QByteArrayList receiversOf(const ClusterStatus &status)
{
    QByteArrayList ids;
    for (const GroupStatus &group : status.groups.value_or(QList<GroupStatus>()))
        if (!group.incoming.isEmpty() && !ids.contains(group.incoming))
            ids += group.incoming;
    return ids;
}

int movedPercentOf(const ClusterStatus &status)
{
    QHash<QByteArray, double> copying; // The number of partitions, by the member that gets them.
    double moving = 0;
    for (const GroupStatus &group : status.groups.value_or(QList<GroupStatus>())) {
        moving += group.isMoving() ? 1 : 0;
        if (!group.incoming.isEmpty() && !group.voters.contains(group.incoming))
            ++copying[group.incoming];
    }
    // Members that copy nothing show how many keys a partition has.
    double keys = 0;
    double partitions = 0;
    for (const MemberStatus &member : status.members) {
        if (member.keys && member.partitions > 0 && !copying.contains(member.id)) {
            keys += double(*member.keys);
            partitions += double(member.partitions);
        }
    }
    const double keysOfOne = std::max(keys / std::max(partitions, 1.0), 1e-9);
    double left = 0;
    for (const MemberStatus &member : status.members) {
        const double wanted = copying.value(member.id);
        const double copied =
            double(member.keys.value_or(0)) / keysOfOne - double(member.partitions);
        left += wanted - std::clamp(keys > 0 ? copied : 0, 0.0, wanted);
    }
    return moving > 0 ? qRound(95 * (1 - left / moving)) : 100;
}

std::vector<NodeLink> linksOf(const ClusterStatus &status, bool includesGood)
{
    using State = NodeLink::State;
    std::vector<NodeLink> links;
    for (auto one = status.members.begin(); one != status.members.end(); ++one) {
        for (auto other = one + 1; other != status.members.end(); ++other) {
            const auto isIn = [&](QByteArrayList MemberStatus::*list) {
                return ((*one).*list).contains(other->id) || ((*other).*list).contains(one->id);
            };
            const State state = isIn(&MemberStatus::unreached) ? State::Broken
                                : isIn(&MemberStatus::slow)    ? State::Slow
                                                               : State::Good;
            if ((includesGood || state != State::Good) && one->state == "alive" &&
                other->state == "alive")
                links.push_back({one->id, other->id, state});
        }
    }
    return links;
}

QString addressOf(const ClusterStatus &status, const QByteArray &id)
{
    const auto member = std::ranges::find(status.members, id, &MemberStatus::id);
    return displayKey(member == status.members.end() ? id : member->address);
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/mover.h"

#include <algorithm>
#include <limits>

/// Where the keys are and how much fits, for operators.
namespace dynakv::core {

/// Returns this node and the linked members. Empty if one of them has no memory limit.
std::vector<Mover::Memory> Mover::memories() const
{
    std::vector<Memory> members;
    for (const auto &[id, member] : m_node.members.all()) {
        const Link *const link = m_node.links.to(id);
        if (!isReplica(member) || (link == nullptr && id != m_node.state.node))
            continue;
        const auto limit =
            static_cast<double>(link ? link->theirs->memoryBytesMax : m_node.config.memoryBytesMax);
        if (limit <= 0)
            return {};
        // The per mille are rounded up, which can be much for a large machine.
        const double used =
            link ? std::max(limit * (link->last.memoryUsedPermille - 1.0) / 1000,
                            static_cast<double>(std::max<qint64>(link->last.bytes, 0)))
                 : static_cast<double>(m_node.records.memoryBytes());
        const auto places = m_node.placement.partitionsOf(id, Role::Incoming).count();
        members.push_back({id, limit, used, static_cast<double>(places),
                           link ? link->last.isGivingAway : m_isGivingAway});
    }
    return members;
}

/// Returns the memory of one copy of all data. During a move the result is too high.
double Mover::dataBytes(const std::vector<Memory> &members)
{
    double used = 0;
    double places = 0;
    for (const Memory &member : members) {
        used += member.used;
        places += member.places;
    }
    return used * kPartitionCount / std::max(places, 1.0);
}

bool Mover::fits(int copies, NodeId without) const
{
    const std::vector<Memory> members = memories();
    const double data = dataBytes(members);
    double spare = 0;
    for (const Memory &member : members) {
        if (member.id != without && !member.isGivingAway) // No member has a key twice.
            spare += std::min(member.limit * OwnMemory::kEasedPermille / 1000, data) -
                     (copies-- > 0 ? data : 0);
    }
    return spare > -1;
}

void Mover::show(ClusterView &view, qint64 nowMs) const
{
    const Placement &placement = m_node.placement;
    PlacementView &shown = view.placement;
    shown.copies = placement.copies();
    shown.step = placement.layout().step;
    shown.groups = placement.layout().groups;
    shown.readable = placement.partitionsOf(m_node.state.node, Role::Reader);
    PartitionSet full;
    for (MemberView &row : view.members) {
        const MemberRecord &member = *m_node.members.find(row.id);
        const Link *const link = m_node.links.to(row.id);
        const PartitionSet places =
            isReplica(member) ? placement.partitionsOf(row.id, Role::Incoming) : PartitionSet();
        row.places = static_cast<int>(places.count());
        row.zone = row.isSelf ? m_node.config.zone : link ? link->theirs->zone : QByteArray();
        row.isGivingAway = row.isSelf ? m_isGivingAway : link && link->last.isGivingAway;
        row.holdsMovesBack = placement.hasLayout() && !hasConfirmed(member);
        if (row.memoryUsedPermille > qint64{OwnMemory::kFullPermille})
            full |= places;
    }
    const auto waits = [](const MemberView &row) {
        return row.isGivingAway || (row.state == MemberState::Alive && row.places == 0);
    };
    const bool isDue = placement.isMoving() || std::ranges::any_of(view.members, waits);
    for (MemberView &row : view.members)
        row.holdsMovesBack &= isDue;
    shown.full = static_cast<int>(full.count());
    shown.moving = static_cast<int>(std::ranges::count_if(shown.groups, &Group::isMoving));
    shown.copiesUp = std::numeric_limits<int>::max();
    for (int i = 0; i < (placement.hasLayout() ? kPartitionCount : 1); ++i) {
        shown.copiesUp =
            std::min(shown.copiesUp, m_requests.reachableVoters(static_cast<quint8>(i), nowMs));
    }

    const std::vector<Memory> members = memories();
    if (m_node.state.isForgotten ||
        std::ranges::all_of(members, [](auto &each) { return each.places < 1; }))
        return;
    double room = 1e18;
    for (const Memory &member : members) {
        if (member.places > 0)
            room = std::min(room, member.limit * OwnMemory::kFullPermille / 1000 * kPartitionCount /
                                      member.places);
    }
    const NodeId largest = std::ranges::max_element(members, {}, &Memory::limit)->id;
    shown.room = {static_cast<qint64>(std::min(dataBytes(members), 1e18)),
                  static_cast<qint64>(room), fits(shown.copies, largest)};
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/capacity.h"

#include "daemon/core/placement/planner.h"

#include <algorithm>

namespace dynakv::core {

Capacity::Capacity(const NodeContext &node)
{
    double usedBytes = 0;
    double allPlaces = 0;
    for (const auto &[id, member] : node.members.all()) {
        const Link *const link = node.links.to(id);
        if (!isReplica(member) || (link == nullptr && id != node.state.node))
            continue;
        auto limit =
            static_cast<double>(link ? link->theirs->memoryBytesMax : node.config.memoryBytesMax);
        if (limit <= 0) {
            m_members.clear();
            return;
        }
        // The per mille are rounded up, which can be much for a large machine. In memory and on the
        // disk, a record takes at least this much beside its content.
        constexpr double kRecordBytesMin = 30;
        const double used =
            link ? std::max(limit * (link->last.space.memoryUsedPermille - 1.0) / 1000,
                            static_cast<double>(std::max<qint64>(link->last.space.bytes, 0)) +
                                kRecordBytesMin *
                                    static_cast<double>(std::max<qint64>(link->last.space.keys, 0)))
                 : static_cast<double>(node.records.memoryBytes());
        usedBytes += used;
        const qint64 diskSpace =
            link ? link->last.space.diskFreeBytes : node.disk.freeBytes(node.records.byteCount());
        double full = limit * OwnMemory::kFullPermille / 1000;
        if (diskSpace >=
            0) { // A small disk acts like a smaller limit, but refuses only at its end.
            limit = std::min(limit, used + static_cast<double>(diskSpace));
            full = std::min(full, limit);
        }
        const auto places =
            static_cast<double>(node.placement.partitionsOf(id, Role::Incoming).count());
        allPlaces += places;
        m_members.push_back({id, limit, full, places,
                             link ? link->last.placement.isGivingAway : node.isGivingAway});
    }
    m_dataBytes = usedBytes * kPartitionCount / std::max(allPlaces, 1.0);
}

bool Capacity::fits(int copies, NodeId without) const
{
    double spare = 0;
    for (const Member &member : m_members) {
        if (member.id != without && !member.isGivingAway) // No member has a key twice.
            spare += std::min(member.limitBytes * OwnMemory::kEasedPermille / 1000, m_dataBytes) -
                     (copies-- > 0 ? m_dataBytes : 0);
    }
    return spare > -1;
}

int Capacity::placesMax(NodeId member) const
{
    const auto found = std::ranges::find(m_members, member, &Member::id);
    if (found == m_members.end())
        return kAmplePlaces;
    const double partitionBytes = std::max(m_dataBytes / kPartitionCount, 1.0);
    const double places = found->limitBytes * OwnMemory::kEasedPermille / 1000 / partitionBytes;
    return static_cast<int>(std::clamp<double>(places, 1, kAmplePlaces));
}

std::optional<PlacementView::Capacity> Capacity::summary(int copies) const
{
    if (std::ranges::all_of(m_members, [](const Member &each) { return each.places < 1; }))
        return std::nullopt;
    constexpr double kBytesMax = 1e18; // The limits come from peers, and must not overflow.
    double maxBytes = kBytesMax;
    for (const Member &member : m_members) {
        if (member.places > 0)
            maxBytes = std::min(maxBytes, member.fullBytes * kPartitionCount / member.places);
    }
    const NodeId largest = std::ranges::max_element(m_members, {}, &Member::limitBytes)->id;
    return PlacementView::Capacity{static_cast<qint64>(std::min(m_dataBytes, kBytesMax)),
                                   static_cast<qint64>(maxBytes), fits(copies, largest)};
}

} // namespace dynakv::core

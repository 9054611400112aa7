// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

#include <optional>
#include <vector>

namespace dynakv::core {

/// Says how much data fits into the memory and on the disks of this node and the linked members, at
/// the time of its construction. If one of them has no memory limit, everything fits.
class Capacity
{
public:
    explicit Capacity(const NodeContext &node);

    /// Returns whether the members, except \a without, have space for \a copies of all data.
    /// Members that leave do not count. With fewer members than that, each must have space for
    /// everything.
    [[nodiscard]] bool fits(int copies, NodeId without = 0) const;
    /// Returns how many partitions of the average size fit into \a member, at least 1.
    [[nodiscard]] int placesMax(NodeId member) const;
    /// Returns the numbers for an operator. Nothing if there is no limit.
    [[nodiscard]] std::optional<PlacementView::Capacity> summary(int copies) const;

private:
    struct Member
    {
        NodeId id = 0;
        double limitBytes = 0;
        double fullBytes = 0; ///< Above this, it refuses values.
        double places = 0;
        bool isGivingAway = false;
    };

    std::vector<Member> m_members;
    double m_dataBytes = 0; ///< One copy of all data. During a move it is too high.
};

} // namespace dynakv::core

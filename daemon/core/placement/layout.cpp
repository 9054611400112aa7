// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/layout.h"

namespace dynakv::core {

Role Group::roleOf(NodeId id) const
{
    if (!isVoter(id))
        return id != 0 && id == incoming ? Role::Learner : Role::None;
    if (id == incoming)
        return Role::Incoming;
    return id == outgoing && (incoming == 0 || isVoter(incoming)) ? Role::Outgoing : Role::Reader;
}

bool Layout::merge(const Layout &other)
{
    const bool hasGroups = other.number() > number() && !other.groups.isEmpty();
    if (hasGroups) {
        std::tie(step, revision, writer) = other.number();
        groups = other.groups;
    }
    const bool hasCopies =
        std::tie(other.copiesClock, other.copies) > std::tie(copiesClock, copies);
    if (hasCopies)
        std::tie(copiesClock, copies) = std::tie(other.copiesClock, other.copies);
    return hasGroups || hasCopies;
}

} // namespace dynakv::core

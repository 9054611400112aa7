// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/layout.h"

namespace dynakv::core {

Role Group::roleOf(NodeId id) const
{
    if (!isVoter(id))
        return id != 0 && id == incoming ? Role::Learner : Role::None;
    if (id == incoming)
        return Role::Incoming;
    return id == outgoing && (incoming == 0 || isVoter(incoming)) ? Role::Outgoing : Role::Reader;
}

bool mayLoseWrites(const Group &group, const std::function<bool(NodeId)> &isLost)
{
    int voters = 0;
    int lost = 0;
    for (const NodeId id : group.voters) {
        voters += id != group.incoming ? 1 : 0;
        lost += id != group.incoming && isLost(id) ? 1 : 0;
    }
    return 2 * lost > voters;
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
    const bool hasCaches = mergeRules(caches, other.caches);
    return mergeRules(history, other.history) || hasGroups || hasCopies || hasCaches;
}

bool Layout::isCached(QByteArrayView key, bool expires) const
{
    const auto covers = [key, expires](const CacheRule &rule) {
        return rule.isOn && (expires || !rule.isOnlyExpiring) && key.startsWith(rule.prefix);
    };
    return std::ranges::any_of(caches, covers) && !isHidden(key) && keepOf(history, key) == 0;
}

} // namespace dynakv::core

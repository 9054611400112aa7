// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/early_purge.h"

#include "daemon/core/repair/sickness.h"

#include <algorithm>

namespace dynakv::core {

bool wantsEarlyPurge(const NodeContext &node)
{
    const qint64 tombstoneBytes = node.records.tombstoneBytes();
    if (node.config.memoryBytesMax <= 0 || tombstoneBytes == 0)
        return false;
    const bool hasCache = std::ranges::any_of(node.placement.layout().caches, &CacheRule::isOn);
    const qint64 fullPermille = hasCache ? OwnMemory::kCacheFullPermille : OwnMemory::kFullPermille;
    return 4 * tombstoneBytes >=
           node.config.memoryBytesMax * fullPermille / 1000 - node.records.memoryBytes();
}

bool purgesEarly(const NodeContext &node)
{
    const auto &peers = node.links.byPeer();
    const auto wants = [](const auto &each) { return each.second->last.repair.wantsEarlyPurge; };
    if (node.featureLevel < kEarlyPurgeLevel ||
        (!wantsEarlyPurge(node) && std::ranges::none_of(peers, wants)))
        return false;
    const auto isWell = [&node](const auto &each) {
        if (each.first == node.state.node)
            return node.readiness == Readiness::Ready && !isSick(node.problems, node.unreached);
        const Link *const link = node.links.to(each.first);
        return link != nullptr && link->last.repair.caughtUp &&
               !isSick(link->last.health.problems, link->last.health.unreached);
    };
    return !node.placement.isMoving() && std::ranges::all_of(node.members.all(), isWell);
}

} // namespace dynakv::core

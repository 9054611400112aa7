// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/cache.h"

#include <algorithm>

namespace dynakv::core {

std::vector<Cache> cachesOf(const CacheRules &rules)
{
    std::vector<Cache> caches;
    for (const CacheRule &rule : rules) {
        if (rule.isOn)
            caches.push_back({rule.prefix, rule.isOnlyExpiring});
    }
    return caches;
}

bool hasHistoryWithin(const HistoryRules &rules, QByteArrayView prefix)
{
    return keepOf(rules, prefix) > 0 || std::ranges::any_of(rules, [prefix](const auto &each) {
               return each.keep > 0 && each.prefix.startsWith(prefix);
           });
}

} // namespace dynakv::core

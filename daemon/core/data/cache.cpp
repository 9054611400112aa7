// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/cache.h"

#include <algorithm>

namespace dynakv::core {

QByteArrayList cachePrefixesOf(const CacheRules &rules)
{
    QByteArrayList prefixes;
    for (const CacheRule &rule : rules) {
        if (rule.isOn)
            prefixes += rule.prefix;
    }
    return prefixes;
}

bool hasHistoryWithin(const HistoryRules &rules, QByteArrayView prefix)
{
    return keepOf(rules, prefix) > 0 || std::ranges::any_of(rules, [prefix](const auto &each) {
               return each.keep > 0 && each.prefix.startsWith(prefix);
           });
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/history.h"
#include "shared/base/api/cache.h"

#include <tuple>

/// The prefixes whose keys may be evicted. See docs/decisions/0052-caches.md.
namespace dynakv::core {

using base::api::Cache;

/// Says whether a prefix is a cache.
struct CacheRule
{
    QByteArray prefix = {}; ///< Not empty.
    bool isOn = false;
    quint64 clock = 0;           ///< The clock of the operator's command.
    bool isOnlyExpiring = false; ///< See Cache. It needs kExpiringCacheLevel.

    [[nodiscard]] auto rank() const { return std::tuple(clock, !isOn, isOnlyExpiring); }
    bool operator==(const CacheRule &) const = default;
};
using CacheRules = std::vector<CacheRule>; ///< Sorted by prefix.

/// Returns the rules that are on.
std::vector<Cache> cachesOf(const CacheRules &rules);
/// Returns whether one of two prefixes begins with the other, so that they share keys.
inline bool overlaps(QByteArrayView one, QByteArrayView other)
{
    return one.startsWith(other) || other.startsWith(one);
}
/// Returns whether history is on for any key that begins with \a prefix.
bool hasHistoryWithin(const HistoryRules &rules, QByteArrayView prefix);

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cache.h"

namespace dynakv::redis {

/// Returns Redis's name for what \a caches can evict from the database with \a prefix. A cache that
/// covers only a part of it counts too, because programs ask whether their keys are safe.
inline const char *evictionPolicyOf(const std::vector<core::Cache> &caches, QByteArrayView prefix)
{
    const char *policy = "noeviction";
    for (const core::Cache &cache : caches) {
        if (!core::overlaps(cache.prefix, prefix))
            continue;
        if (!cache.isOnlyExpiring)
            return "allkeys-lru";
        policy = "volatile-lru";
    }
    return policy;
}

} // namespace dynakv::redis

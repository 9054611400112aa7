// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/json_writer.h"

#include <QByteArray>

namespace dynakv::base::api {

/// A prefix whose keys are evicted when memory is short.
struct Cache
{
    QByteArray prefix = {};
    bool isOnlyExpiring = false; ///< Its keys without an expiry are never evicted.

    bool operator==(const Cache &) const = default;
};

/// Writes \a cache as an object.
inline void writeCache(JsonWriter &json, const Cache &cache)
{
    json.beginObject().bytes("prefix", cache.prefix);
    if (cache.isOnlyExpiring)
        json.flag("only_expiring", true);
    json.endObject();
}

} // namespace dynakv::base::api

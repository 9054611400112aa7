// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/key_page.h"

#include "shared/base/api/json_writer.h"

namespace dynakv::base::api {

void writeMembers(JsonWriter &json, const KeyEntry &entry)
{
    json.bytes("key", entry.key).text("version", entry.version).integer("size", entry.size);
    json.timestamp("updated_at", entry.updatedAtMs);
    if (entry.expiresAtMs)
        json.timestamp("expires_at", *entry.expiresAtMs);
}

void writeMembers(JsonWriter &json, const PrefixEntry &entry)
{
    json.bytes("prefix", entry.prefix).integer("count", entry.count);
    if (entry.isEstimated)
        json.flag("estimated", true);
}

} // namespace dynakv::base::api

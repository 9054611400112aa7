// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/key_page.h"

#include "shared/base/api/json_reader.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"
#include "shared/base/limits.h"

#include <QJsonArray>

namespace dynakv::base::api {
namespace {

constexpr QLatin1String kPrefix("prefix");

Result<KeyEntry> entryFromJson(const QJsonObject &object)
{
    auto key = takeKey(object);
    if (!key)
        return {ErrorCode::Invalid, "key entry: " + key.error().message};
    if (key->isEmpty() || key->size() > limits::kKeyBytesMax)
        return {ErrorCode::Invalid, "key entry: the key must have 1 to 1024 bytes"};
    JsonReader reader(object, "key entry");
    KeyEntry entry;
    entry.key = *std::move(key);
    entry.version = reader.text("version");
    entry.size = reader.integer("size");
    entry.updatedAtMs = reader.timestamp("updated_at");
    entry.expiresAtMs = reader.optionalTimestamp("expires_at");
    if (!reader.ok())
        return reader.error();
    return entry;
}

Result<PrefixEntry> prefixFromJson(const QJsonObject &object)
{
    auto prefix = takeBytes(object, kPrefix);
    if (!prefix)
        return {ErrorCode::Invalid, "prefix entry: " + prefix.error().message};
    if (prefix->isEmpty() || prefix->size() > limits::kKeyBytesMax)
        return {ErrorCode::Invalid, "prefix entry: the prefix must have 1 to 1024 bytes"};
    JsonReader reader(object, "prefix entry");
    PrefixEntry entry{*std::move(prefix), reader.integer("count"),
                      reader.optionalFlag("estimated")};
    if (!reader.ok())
        return reader.error();
    return entry;
}

} // namespace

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

Result<KeyPage> keyPageFromJson(const QJsonObject &object)
{
    JsonReader reader(object, "key page");
    KeyPage page;
    const QJsonArray keys = reader.array("keys");
    // Older nodes do not send this field.
    const QJsonArray prefixes = object.value(QLatin1String("prefixes")).toArray();
    page.totalEstimate = reader.integer("total_estimate");
    page.next = reader.optionalText("next");
    page.searched = object.value(QLatin1String("searched")).toInt();
    page.partitionsUnread = object.value(QLatin1String("partitions_unread")).toInt();
    if (!reader.ok())
        return reader.error();
    if (keys.size() + prefixes.size() > limits::kPageKeysMax)
        return {ErrorCode::Invalid, "key page: too many rows for one page"};
    page.keys.reserve(static_cast<std::size_t>(keys.size()));
    for (const auto &value : keys) {
        auto entry = entryFromJson(value.toObject());
        if (!entry)
            return entry.error();
        page.keys.push_back(*std::move(entry));
    }
    for (const auto &value : prefixes) {
        auto entry = prefixFromJson(value.toObject());
        if (!entry)
            return entry.error();
        page.prefixes.push_back(*std::move(entry));
    }
    return page;
}

} // namespace dynakv::base::api

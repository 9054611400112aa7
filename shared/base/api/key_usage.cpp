// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/key_usage.h"

#include "shared/base/api/json_reader.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"

#include <algorithm>

namespace dynakv::base::api {

void KeyUsage::addKey(const QByteArray &key, qsizetype folderBytes, qint64 valueBytes)
{
    const qint64 keyBytes = key.size() + valueBytes;
    ++keys;
    bytes += keyBytes;
    if (folderBytes > 0)
        addToFolder(QByteArrayView(key).first(folderBytes), 1, keyBytes);
    addIfLarge(key, keyBytes);
}

void KeyUsage::addPage(const KeyUsage &page)
{
    keys += page.keys;
    bytes += page.bytes;
    for (const Folder &folder : page.folders)
        addToFolder(folder.prefix, folder.keys, folder.bytes);
    for (const LargeKey &large : page.largest)
        addIfLarge(large.key, large.bytes);
    totalEstimate = page.next.isEmpty() ? keys : page.totalEstimate;
    next = page.next;
}

void KeyUsage::addToFolder(QByteArrayView prefix, qint64 addedKeys, qint64 addedBytes)
{
    if (folders.empty() || QByteArrayView(folders.back().prefix) != prefix)
        folders.push_back({prefix.toByteArray()});
    folders.back().keys += addedKeys;
    folders.back().bytes += addedBytes;
}

void KeyUsage::addIfLarge(const QByteArray &key, qint64 keyBytes)
{
    if (largest.size() == kLargestMax && keyBytes <= largest.back().bytes)
        return;
    largest.insert(std::ranges::upper_bound(largest, keyBytes, std::greater(), &LargeKey::bytes),
                   {key, keyBytes});
    largest.resize(std::min(largest.size(), kLargestMax));
}

void writeMembers(JsonWriter &json, const KeyUsage &usage)
{
    json.integer("keys", usage.keys).integer("bytes", usage.bytes).beginArray("folders");
    for (const KeyUsage::Folder &folder : usage.folders) {
        json.beginObject().bytes("prefix", folder.prefix).integer("keys", folder.keys);
        json.integer("bytes", folder.bytes).endObject();
    }
    json.endArray().beginArray("largest");
    for (const KeyUsage::LargeKey &large : usage.largest)
        json.beginObject().bytes("key", large.key).integer("bytes", large.bytes).endObject();
    json.endArray().integer("total_estimate", usage.totalEstimate);
    if (!usage.next.isEmpty())
        json.text("next", usage.next);
}

Result<KeyUsage> keyUsageFromJson(const QJsonObject &object)
{
    JsonReader fields(object, "usage");
    KeyUsage usage;
    usage.keys = fields.integer("keys");
    usage.bytes = fields.integer("bytes");
    usage.totalEstimate = fields.integer("total_estimate");
    usage.next = fields.optionalText("next");
    for (const auto &value : fields.array("folders")) {
        JsonReader folder(value.toObject(), "folder");
        const auto prefix = takeBytes(value.toObject(), QLatin1String("prefix"));
        if (!prefix)
            return prefix.error();
        usage.folders.push_back({*prefix, folder.integer("keys"), folder.integer("bytes")});
        if (!folder.ok())
            return folder.error();
    }
    for (const auto &value : fields.array("largest")) {
        JsonReader large(value.toObject(), "large key");
        const auto key = takeKey(value.toObject());
        if (!key)
            return key.error();
        usage.largest.push_back({*key, large.integer("bytes")});
        if (!large.ok())
            return large.error();
    }
    return fields.result(std::move(usage));
}

} // namespace dynakv::base::api

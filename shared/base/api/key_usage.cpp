// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/key_usage.h"

#include "shared/base/api/json_writer.h"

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
    for (const auto &[name, amount] : page.kinds)
        kinds[name].add(amount);
    for (const auto &[name, amount] : page.expiries)
        expiries[name].add(amount);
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
    for (const auto &[member, groups] :
         {std::pair("kinds", &usage.kinds), std::pair("expiries", &usage.expiries)}) {
        if (groups->empty())
            continue;
        json.beginArray(member);
        for (const auto &[name, amount] : *groups)
            json.beginObject()
                .text("name", name)
                .integer("keys", amount.keys)
                .integer("bytes", amount.bytes)
                .endObject();
        json.endArray();
    }
    if (!usage.next.isEmpty())
        json.text("next", usage.next);
}

} // namespace dynakv::base::api

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

#include <map>
#include <vector>

namespace dynakv::base::api {

class JsonWriter;

/// The response of `GET /v1/usage`: the size of the folders below a prefix. A size is that of the
/// live keys and their values, for one copy, and without their history.
struct KeyUsage
{
    static constexpr std::size_t kLargestMax = 100;

    struct Folder
    {
        QByteArray prefix = {}; ///< The prefix ends with the delimiter.
        qint64 keys = 0;
        qint64 bytes = 0;
        bool operator==(const Folder &) const = default;
    };
    struct LargeKey
    {
        QByteArray key = {};
        qint64 bytes = 0;
        bool operator==(const LargeKey &) const = default;
    };
    struct Amount
    {
        qint64 keys = 0;
        qint64 bytes = 0;
        void add(const Amount &more) { *this = {keys + more.keys, bytes + more.bytes}; }
        bool operator==(const Amount &) const = default;
    };
    using Groups = std::map<QByteArray, Amount>;

    qint64 keys = 0; ///< All keys, also those that are in no folder.
    qint64 bytes = 0;
    std::vector<Folder> folders = {};   ///< The folders in byte order.
    std::vector<LargeKey> largest = {}; ///< At most kLargestMax, the largest first.
    qint64 totalEstimate = 0;           ///< The keys of all pages together.
    QByteArray next = {};               ///< The `after` of the next page. Empty on the last page.
    // Only with `groups`.
    Groups kinds = {};
    Groups expiries = {}; ///< Within an `hour` or a `day`, `later` or `never`.

    /// Counts a key. Keys must come in byte order. Its first \a folderBytes are its folder.
    void addKey(const QByteArray &key, qsizetype folderBytes, qint64 valueBytes);
    /// Counts the keys of the following page. A folder can go on there.
    void addPage(const KeyUsage &page);
    bool operator==(const KeyUsage &) const = default;

private:
    void addToFolder(QByteArrayView prefix, qint64 addedKeys, qint64 addedBytes);
    void addIfLarge(const QByteArray &key, qint64 keyBytes);
};

/// Adds the members of \a usage to the open object of \a json.
void writeMembers(JsonWriter &json, const KeyUsage &usage);

} // namespace dynakv::base::api

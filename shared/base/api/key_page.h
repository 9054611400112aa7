// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <optional>
#include <vector>

namespace dynakv::base::api {

struct KeyEntry
{
    QByteArray key = {}; ///< 1 to 1024 bytes.
    QByteArray version = {};
    qint64 size = 0;        ///< Size of the value in bytes.
    qint64 updatedAtMs = 0; ///< Unix ms.
    std::optional<qint64> expiresAtMs = {};
    bool operator==(const KeyEntry &) const = default;
};

/// A group of keys in a listing with a delimiter, like a folder: all keys that begin with `prefix`.
struct PrefixEntry
{
    QByteArray prefix = {}; ///< 1 to 1024 bytes; ends with the delimiter.
    qint64 count = 0;       ///< Number of live keys, at least 1.
    bool isEstimated = false;
    bool operator==(const PrefixEntry &) const = default;
};

/// The response of `GET /v1/keys`: one page of keys, in the requested order.
struct KeyPage
{
    std::vector<KeyEntry> keys = {};
    /// Estimated number of live keys that begin with the requested prefix.
    qint64 totalEstimate = 0;
    /// Cursor to send as `after` to get the next page; empty on the last page.
    QByteArray next = {};
    std::vector<PrefixEntry> prefixes = {}; ///< Groups, in the same order as the keys.
    qint64 searched = 0;                    ///< Keys that a search has read for this page.
    qint64 partitionsUnread = 0; ///< Partitions whose keys are missing from a partial listing.
    bool operator==(const KeyPage &) const = default;
};

class JsonWriter;
/// Adds the members of a row to the open object of \a json.
void writeMembers(JsonWriter &json, const KeyEntry &entry);
void writeMembers(JsonWriter &json, const PrefixEntry &entry);

} // namespace dynakv::base::api

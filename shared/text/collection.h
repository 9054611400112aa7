// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

#include <optional>
#include <vector>

namespace dynakv::text {

/// A hash, set, sorted set or list of Redis clients. It is stored as one JSON value, whose content
/// type names its kind. See docs/formats/collections.md.
struct Collection
{
    enum class Kind : quint8 { Hash, Set, SortedSet, List, Stream };
    struct Entry
    {
        QByteArray name = {};  ///< The field, the member or the element. Any bytes.
        QByteArray value = {}; ///< Only in a hash.
        double score = 0;      ///< Only in a sorted set. It can be infinite, but is never NaN.
        bool operator==(const Entry &) const = default;
    };

    Kind kind = Kind::Hash;
    /// A hash and a set are ordered by name, and a sorted set by score and name. Only a list can
    /// have a name twice.
    std::vector<Entry> entries = {};

    [[nodiscard]] static bool isBefore(const Entry &one, const Entry &other);
    /// Brings the entries into their order.
    void sort();
    /// Returns the JSON text, in one line. Equal collections have equal texts.
    [[nodiscard]] QByteArray toJson() const;
    /// Fails with Invalid unless \a json fits \a kind and has an entry. The error is a clause.
    static base::Result<Collection> fromJson(Kind kind, QByteArrayView json);
    /// Returns toJson() of fromJson(), but unpacks only a limited number of entries at a time.
    static base::Result<QByteArray> normalizedJson(Kind kind, QByteArrayView json);
    bool operator==(const Collection &) const = default;
};

/// Whether the entries of \a kind stay where they were put. A stream is stored like a list.
constexpr bool isSequence(Collection::Kind kind)
{
    return kind == Collection::Kind::List || kind == Collection::Kind::Stream;
}

/// Begins the string for bytes that are not UTF-8, and for those that begin like this themselves.
inline constexpr QByteArrayView kBase64Mark = "base64:";
/// Returns the bytes that a string of a collection stands for. Nothing: its Base64 is invalid.
std::optional<QByteArray> bytesOfString(QByteArrayView string);

/// Returns the content type of \a kind, such as `application/vnd.dynakv.hash+json`.
QByteArray contentTypeOf(Collection::Kind kind);
/// Returns the kind that \a contentType names. Nothing: the value is no collection. Inside
/// a node, the root of a large collection has a type such as `@hash`.
std::optional<Collection::Kind> collectionKindOf(QByteArrayView contentType);
/// The same for the kinds whose entries are all that they store, which a stream is not.
inline std::optional<Collection::Kind> tableKindOf(QByteArrayView contentType)
{
    const auto kind = collectionKindOf(contentType);
    return kind == Collection::Kind::Stream ? std::nullopt : kind;
}
/// Returns the name that Redis has for \a kind: `hash`, `set`, `zset` or `list`.
QByteArrayView redisTypeOf(Collection::Kind kind);
/// Returns the name for people, such as `sorted set`.
QByteArrayView toText(Collection::Kind kind);

} // namespace dynakv::text

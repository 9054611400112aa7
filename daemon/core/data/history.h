// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/version.h"
#include "shared/base/api/hidden_keys.h"
#include "shared/base/limits.h"

#include <tuple>
#include <vector>

/// The history of keys: its setting and its entries. See docs/decisions/0039-history.md.
namespace dynakv::core {

using base::api::isHidden;

/// Says how many versions the keys of a prefix keep.
struct HistoryRule
{
    QByteArray prefix = {};
    int keep = 0; ///< 0: history is off.
    /// The clock of the operator's command. For each prefix the greatest one wins.
    quint64 clock = 0;
    /// The Unix time since which history is on for the prefix. 0: only the clock is known.
    qint64 sinceMs = 0;

    [[nodiscard]] auto rank() const { return std::tuple(clock, keep, sinceMs); }
    bool operator==(const HistoryRule &) const = default;
};
using HistoryRules = std::vector<HistoryRule>; ///< Sorted by prefix.

/// Returns how many versions \a key keeps. The rule with the longest prefix decides.
int keepOf(const HistoryRules &rules, QByteArrayView key);
/// Returns whether a rule has the prefix of \a key. If not, history was never on for it.
bool hasRule(const HistoryRules &rules, QByteArrayView key);
/// Returns the Unix time since which history is on for \a key without a break. Nothing: it is off.
std::optional<qint64> historySinceMs(const HistoryRules &rules, QByteArrayView key);

/// The token with which a client writes.
struct Author
{
    quint64 token = 0; ///< 0: no token that can be revoked.
    /// The token's name: at most limits::kTokenNameBytesMax, without a zero byte.
    QByteArray name = {};
    bool operator==(const Author &) const = default;
};

/// One version of a key. It is stored as a hidden record with the written value. All other fields
/// are in the key of that record, so two writes never share a record. The records are ordered by
/// `key`, and the newest version of each comes first.
struct HistoryEntry
{
    enum class Kind : quint8 {
        Put,
        Delete,
        First, ///< A put of a key that had neither a value nor an entry.
        Found, ///< A value that had no entry when a write replaced it. It has no author.
        /// No version: it precedes an entry whose successor has none. Its time is the first at
        /// which the key may have lost the version of that entry.
        Gap,
    };
    /// The bytes after the key: a zero, inverted version, kind, time, token and name.
    static constexpr qsizetype kTrailerBytes =
        1 + 16 + 1 + 8 + 8 + base::limits::kTokenNameBytesMax;

    QByteArray key = {};  ///< 1 to limits::kHistoryKeyBytesMax bytes.
    Version version = {}; ///< The version that clients see, see tagOf().
    Kind kind = Kind::Put;
    qint64 updatedAtMs = 0; ///< Unix ms.
    Author author = {};

    [[nodiscard]] QByteArray recordKey() const;
    /// Reads the result of recordKey(). Returns nothing for any other key.
    static std::optional<HistoryEntry> fromRecordKey(QByteArrayView recordKey);
    bool operator==(const HistoryEntry &) const = default;
};

/// Returns what the record keys of all entries of \a key begin with.
QByteArray entryPrefixOf(QByteArrayView key);
/// Returns the part of an entry's \a recordKey that names key and version. One version can have
/// a second entry, of the kind Found. That one comes last.
inline QByteArrayView versionPartOf(QByteArrayView recordKey)
{
    return recordKey.chopped(HistoryEntry::kTrailerBytes - 17);
}
/// Returns the key that \a recordKey is an entry of, or \a recordKey itself if it is none.
inline QByteArrayView ownerOf(QByteArrayView recordKey)
{
    constexpr qsizetype kHeadBytes = base::api::kHiddenPrefix.size();
    return recordKey.size() > kHeadBytes + HistoryEntry::kTrailerBytes && isHidden(recordKey)
               ? recordKey.sliced(kHeadBytes).chopped(HistoryEntry::kTrailerBytes)
               : recordKey;
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/handlers.h"
#include "daemon/redis/key_context.h"

#include <QHash>

/// What the commands for hashes, sets, sorted sets and lists have in common.
namespace dynakv::redis {

using Entry = Collection::Entry;
using Entries = std::vector<Entry>;

/// Finds entries by their names. The entries must outlive it, and change only through add().
class NameIndex
{
public:
    /// With many \a lookups it builds a hash table, and otherwise it searches.
    NameIndex(const Entries &entries, std::size_t lookups);

    /// Returns the index of \a name, or nothing.
    [[nodiscard]] std::optional<std::size_t> find(const QByteArray &name) const;
    /// Appends \a entry to \a entries, which are those of this index.
    void add(Entries &entries, Entry entry);

private:
    const Entries &m_entries;
    std::optional<QHash<QByteArray, std::size_t>> m_table = {};
};

/// Returns the entry \a name, or null.
const Entry *findEntry(const Collection &collection, const QByteArray &name);

/// The entries from `begin` up to, but not including, `end`.
struct Span
{
    std::size_t begin = 0;
    std::size_t end = 0;

    /// Returns the entries from the index \a first to \a last of \a size. A negative index counts
    /// from the end.
    static Span ofIndexes(qint64 first, qint64 last, std::size_t size);
    [[nodiscard]] qint64 size() const { return static_cast<qint64>(end - begin); }
};

/// Removes the entries of \a span.
void removeSpan(Span span, KeyContext &keyContext, Reply &reply);
/// Reads the count of a command that pops. Otherwise it writes an error to \a reply.
std::optional<qint64> readPopCount(const QByteArray &text, Reply &reply);

/// HLEN, SCARD, ZCARD and LLEN.
void tellSize(Collection::Kind kind, KeyContext &keyContext, Reply &reply);
/// HDEL, SREM and ZREM.
void removeNamed(Collection::Kind kind, const Args &args, KeyContext &keyContext, Reply &reply);
/// HSCAN, SSCAN and ZSCAN. They return all matching entries at once, as Redis does for small ones.
void scanEntries(Collection::Kind kind, const Args &args, KeyContext &keyContext, Reply &reply);

} // namespace dynakv::redis

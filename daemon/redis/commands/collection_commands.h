// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/programs/key_context.h"

/// What the commands for hashes, sets, sorted sets and lists have in common.
namespace dynakv::redis {

using Entry = Collection::Entry;
using Entries = std::vector<Entry>;
using pages::Item;
using pages::Span;

/// A name of a command, with the entry that the collection has for it.
struct Named
{
    QByteArray name = {};
    std::optional<Item> stored = {};
};
/// The different names of a command. It can have a name several times.
class Names
{
public:
    /// The first of \a words is a name, and the next one follows at the distance \a step.
    Names(const CollectionView &collection, std::span<const QByteArray> words, std::size_t step);

    /// Returns the different names, in the order of their bytes.
    [[nodiscard]] const std::vector<Named> &all() const { return m_all; }
    /// Returns the index of \a name in all().
    [[nodiscard]] std::size_t indexOf(const QByteArray &name) const;

private:
    std::vector<Named> m_all;
};

/// Returns the memory of a result of Item::name(). It is 0 unless the name had to be decoded.
inline qsizetype copiedBytesOf(const QByteArray &name)
{
    constexpr qsizetype kHeapOverheadBytes = 40;
    return name.capacity() > 0 ? name.capacity() + kHeapOverheadBytes : 0;
}

/// Removes the entries of \a span.
void removeSpan(const CollectionView &collection, Span span, KeyContext &keyContext, Reply &reply);
/// Returns the first or last \a count entries, or all if there are fewer.
Span spanAtEnd(const CollectionView &collection, bool isLast, qint64 count);
/// Calls \a visit for the entries of \a span.
void visitSpan(const CollectionView &collection, Span span, bool isReverse, const auto &visit)
{
    if (!isReverse)
        return collection.forEach(span, visit);
    while (span.end > span.begin) {
        const Item item = collection.itemBefore(span.end);
        visit(item);
        span.end = item.at;
    }
}
/// Returns the entries of a large hash or set in the order of their names. Returns none, and sets
/// the fault, if their names or values are too large for a reply.
std::vector<Item> sortedItems(const CollectionView &collection, bool hasNames, bool hasValues,
                              KeyContext &keyContext);
/// Calls \a visit for all entries of a hash or a set, in the order of their names. It writes them
/// to a reply, which \a hasNames and \a hasValues.
void visitByName(const CollectionView &collection, bool hasNames, bool hasValues,
                 KeyContext &keyContext, const auto &visit)
{
    if (collection.isLarge())
        std::ranges::for_each(sortedItems(collection, hasNames, hasValues, keyContext), visit);
    else
        collection.forEach(collection.all(), visit);
}
/// Reads the count of a command that pops. Otherwise it writes an error to \a reply.
std::optional<qint64> readPopCount(const QByteArray &text, Reply &reply);

/// HLEN, SCARD, ZCARD and LLEN.
void tellSize(Collection::Kind kind, KeyContext &keyContext, Reply &reply);
/// HDEL, SREM and ZREM.
void removeNamed(Collection::Kind kind, const Args &args, KeyContext &keyContext, Reply &reply);
/// HSCAN, SSCAN and ZSCAN.
void scanEntries(Collection::Kind kind, const Args &args, KeyContext &keyContext, Reply &reply);

} // namespace dynakv::redis

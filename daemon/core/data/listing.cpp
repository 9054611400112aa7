// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/listing.h"

#include "daemon/core/data/pages.h"
#include "shared/base/limits.h"

#include <algorithm>
#include <map>

namespace dynakv::core {

std::optional<Bound> ListQuery::start() const
{
    return order == Order::Ascending ? startFromBelow() : startFromAbove();
}

std::optional<Bound> ListQuery::startFromBelow() const
{
    Bound start = {std::max(prefix, from), false};
    if (!after)
        return start;
    if (const qsizetype groupBytes = groupBytesOf(*after); groupBytes != 0) {
        // `after` names a group, or a key of one. The whole group was listed.
        QByteArray end = endOfPrefix(after->left(groupBytes));
        if (end.isEmpty())
            return std::nullopt;
        return Bound{std::max(start.key, end), false};
    }
    if (*after >= start.key)
        start = {*after, true};
    return start;
}

std::optional<Bound> ListQuery::startFromAbove() const
{
    Bound start = {endOfPrefix(prefix), true};
    if (!from.isEmpty() && (start.key.isEmpty() || from < start.key))
        start = {from, false};
    if (!after)
        return start;
    const qsizetype groupBytes = groupBytesOf(*after);
    QByteArray below = groupBytes == 0 ? *after : after->left(groupBytes);
    if (below.isEmpty())
        return std::nullopt;
    if (start.key.isEmpty() || below <= start.key)
        start = {std::move(below), true};
    return start;
}

qsizetype ListQuery::groupBytesOf(QByteArrayView key) const
{
    if (delimiter.isEmpty() || !key.startsWith(prefix))
        return 0;
    const qsizetype at = key.indexOf(delimiter, prefix.size());
    return at < 0 ? 0 : at + delimiter.size();
}

QByteArray endOfPrefix(QByteArray prefix)
{
    while (prefix.endsWith('\xFF'))
        prefix.chop(1);
    if (!prefix.isEmpty())
        prefix.back() = static_cast<char>(static_cast<quint8>(prefix.back()) + 1);
    return prefix;
}

namespace {

/// Returns whether a listing that begins at \a start can contain \a key.
bool isBehind(const QByteArray &key, const Bound &start, Order order)
{
    if (start.key.isEmpty())
        return true;
    if (key == start.key)
        return !start.isExclusive;
    return (start.key < key) == (order == Order::Ascending);
}

/// Returns the same for a group. One key of it is enough.
bool reachesBehind(const QByteArray &group, const Bound &start, Order order)
{
    if (order == Order::Descending)
        return isBehind(group, start, order);
    const QByteArray end = endOfPrefix(group);
    return end.isEmpty() || end > start.key;
}

bool isKeyFor(const ListQuery &query, const Bound &start, const ListedKey &row)
{
    return !row.key.isEmpty() && row.key.startsWith(query.prefix) &&
           query.groupBytesOf(row.key) == 0 && isBehind(row.key, start, query.order) &&
           row.valueBytes >= 0 && row.expiresAtMs >= 0;
}

bool isGroupFor(const ListQuery &query, const Bound &start, const ListedPrefix &row)
{
    return row.prefix.size() > query.prefix.size() &&
           query.groupBytesOf(row.prefix) == row.prefix.size() && row.count > 0 &&
           reachesBehind(row.prefix, start, query.order);
}

/// Returns whether the rows are in order, without duplicates.
template <typename Rows, typename NameOf>
bool areInOrder(const Rows &rows, Order order, NameOf nameOf)
{
    return std::adjacent_find(rows.begin(), rows.end(), [&](const auto &one, const auto &next) {
               return order == Order::Ascending ? nameOf(one) >= nameOf(next)
                                                : nameOf(one) <= nameOf(next);
           }) == rows.end();
}

/// Returns whether \a values are values of some of \a keys, in their order.
bool areValuesOf(const std::vector<ListedKey> &keys, const std::vector<Record> &values,
                 bool hasDead)
{
    auto key = keys.begin();
    return std::ranges::all_of(values, [&](const Record &value) {
        key = std::find_if(key, keys.end(), [&](const auto &row) { return row.key == value.key; });
        return key != keys.end() && (key++, hasDead || value.kind == RecordKind::Value);
    });
}

/// The client gets a large collection in place of its root, unless no value can be so large.
qsizetype listedBytesOf(const Record &record)
{
    const qint64 shown = shownBytesOf(record);
    return record.key.size() + record.contentType.size() +
           (shown <= base::limits::kValueBytesMax ? shown : record.value.size());
}

/// Removes the key at \a index and everything after it in the listing order, also groups.
void truncate(Listing &listing, std::size_t index, Order order)
{
    const QByteArray key = listing.keys[index].key;
    listing.keys.resize(index);
    std::erase_if(listing.prefixes, [&](const ListedPrefix &group) {
        return (group.prefix < key) != (order == Order::Ascending);
    });
    listing.hasMore = true;
}

} // namespace

ListedKey rowOf(const Record &record)
{
    return {record.key, tagOf(record), shownBytesOf(record), record.expiresAtMs, record.aheadS};
}

void addValues(ListedPage &page, const ListQuery &query, qsizetype bytesMax,
               const std::function<std::optional<Record>(const QByteArray &key)> &find)
{
    Listing &listing = page.listing;
    qsizetype bytes = 0;
    page.values.reserve(listing.keys.size());
    for (std::size_t i = 0; i < listing.keys.size(); ++i) {
        auto record = find(listing.keys[i].key);
        if (!record || !(query.hasDead || record->isLive(query.wallMs)))
            continue;
        bytes += listedBytesOf(*record);
        if (bytes > bytesMax && !page.values.empty())
            return truncate(listing, i, query.order);
        page.values.push_back(*std::move(record));
    }
}

bool isAnswerTo(const ListQuery &query, const ListedPage &page)
{
    const Listing &listing = page.listing;
    const std::size_t rows = listing.keys.size() + listing.prefixes.size();
    const auto start = query.start();
    if (rows > static_cast<std::size_t>(query.limit) || listing.totalEstimate < 0 ||
        (rows == 0 && listing.hasMore) || (rows > 0 && !start))
        return false;
    return std::ranges::all_of(listing.keys,
                               [&](const auto &row) { return isKeyFor(query, *start, row); }) &&
           std::ranges::all_of(listing.prefixes,
                               [&](const auto &row) { return isGroupFor(query, *start, row); }) &&
           areInOrder(listing.keys, query.order, [](const auto &row) { return row.key; }) &&
           areInOrder(listing.prefixes, query.order, [](const auto &row) { return row.prefix; }) &&
           areValuesOf(listing.keys, page.values, query.hasDead);
}

ListedPage joinPages(const ListQuery &query, std::vector<ListedPage> pages)
{
    struct Row
    {
        ListedKey *key = nullptr;
        Record *value = nullptr;
        ListedPrefix group = {};
        bool isLast = false; ///< Whether this is the last row of a page that has more.
    };
    const auto isBefore = [&query](const QByteArray &one, const QByteArray &other) {
        return query.order == Order::Ascending ? one < other : other < one;
    };
    std::map<QByteArray, Row, decltype(isBefore)> rows(isBefore);
    const auto sum = [](qint64 one, qint64 other) {
        constexpr qint64 kCountMax = qint64{1} << 60; // A peer can send any number.
        return std::min(one, kCountMax) + std::min(other, kCountMax);
    };
    ListedPage joined;
    Listing &listing = joined.listing;
    for (ListedPage &page : pages) {
        std::optional<QByteArray> last;
        for (ListedKey &key : page.listing.keys)
            rows[last.emplace(key.key)].key = &key;
        for (Record &value : page.values)
            rows[value.key].value = &value;
        for (const ListedPrefix &part : page.listing.prefixes) {
            ListedPrefix &group = rows[part.prefix].group;
            group = {part.prefix, sum(group.count, part.count),
                     group.isEstimated || part.isEstimated};
            last = std::max(last.value_or(part.prefix), part.prefix, isBefore);
        }
        if (page.listing.hasMore && last)
            rows[*last].isLast = true;
        listing.totalEstimate = sum(listing.totalEstimate, page.listing.totalEstimate);
    }
    qsizetype bytes = 0;
    int count = 0;
    for (auto &[name, row] : rows) {
        if (row.value != nullptr)
            bytes += listedBytesOf(*row.value);
        listing.hasMore = count++ == query.limit ||
                          (bytes > base::limits::kValuePageBytesMax && !joined.values.empty());
        if (listing.hasMore)
            break;
        if (row.key != nullptr)
            listing.keys.push_back(std::move(*row.key));
        else
            listing.prefixes.push_back(std::move(row.group));
        if (row.value != nullptr)
            joined.values.push_back(std::move(*row.value));
        listing.hasMore = row.isLast;
        if (listing.hasMore)
            break;
    }
    return joined;
}

} // namespace dynakv::core

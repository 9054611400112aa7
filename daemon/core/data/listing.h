// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/key_hash.h"
#include "daemon/core/data/record.h"

#include <QByteArray>

#include <functional>
#include <optional>
#include <vector>

namespace dynakv::core {

enum class Order : quint8 { Ascending, Descending };

/// Where a walk through the keys begins: at this key, or behind it if that is exclusive. In
/// descending order an empty key stands for the last one.
struct Bound
{
    QByteArray key = {};
    bool isExclusive = false;
};

/// Asks for entries of a large collection, at a member that has its pages.
struct PartQuery
{
    QByteArray root = {};
    QByteArray rootType = {};
    qint64 from = 0;      ///< The index of the first entry.
    bool isWhole = false; ///< It asks for all entries, in the form of a small collection.
    bool operator==(const PartQuery &) const = default;
};

struct ListQuery
{
    QByteArray prefix = {};
    QByteArray from = {}; ///< The first key that may be listed. Empty: no limit.
    /// The last row of the page before, a key or the prefix of a group. Only rows behind it are
    /// listed.
    std::optional<QByteArray> after = {};
    int limit = 100;   ///< Rows, 1 to limits::kPageKeysMax.
    qint64 wallMs = 0; ///< Decides what has expired.
    /// Groups keys like the files of a folder: keys that are equal up to the first delimiter behind
    /// the prefix become one row. Empty: no groups.
    QByteArray delimiter = {};
    Order order = Order::Ascending; ///< The order of the rows. `from` and `after` depend on it.
    PartitionSet partitions = ~PartitionSet(); ///< Keys of other partitions are not listed.
    /// Tombstones and expired records are listed too, for MajorityLister. Needs no delimiter and
    /// the ascending order.
    bool hasDead = false;
    bool hasHidden = false;  ///< The entries of histories are listed too. Needs no delimiter.
    bool hasExpired = false; ///< Expired values are listed too. Needs no delimiter and no values.
    bool hasLocked = false;  ///< The same for all locked keys, also those without a value.
    /// If it has a root, that of the key `prefix`, the only row has this part as its value. There
    /// is no row if the pages do not fit the root.
    PartQuery part = {};

    /// Returns where the walk begins, or nothing if no key can be listed.
    [[nodiscard]] std::optional<Bound> start() const;
    /// Returns the length of the prefix of the group that \a key belongs to, with the delimiter. 0
    /// if it belongs to none.
    [[nodiscard]] qsizetype groupBytesOf(QByteArrayView key) const;
    bool operator==(const ListQuery &) const = default;

private:
    [[nodiscard]] std::optional<Bound> startFromBelow() const;
    [[nodiscard]] std::optional<Bound> startFromAbove() const;
};

/// One row of a listing: everything except the value.
struct ListedKey
{
    QByteArray key = {};
    Version version = {};
    qint64 valueBytes = 0;
    qint64 expiresAtMs = 0;
    quint32 aheadS = 0; ///< See Record::setUpdatedAt().
    bool operator==(const ListedKey &) const = default;
};

ListedKey rowOf(const Record &record);

/// One row for all keys of a group.
struct ListedPrefix
{
    QByteArray prefix = {}; ///< The prefix ends with the delimiter.
    qint64 count = 0;       ///< Live keys, at least 1.
    bool isEstimated = false;
    bool operator==(const ListedPrefix &) const = default;
};

/// A page of rows. Keys and groups are in two lists here, each in the order asked for; together
/// they are the rows.
struct Listing
{
    std::vector<ListedKey> keys = {};        ///< Live keys that belong to no group.
    std::vector<ListedPrefix> prefixes = {}; ///< Groups with a live key.
    bool hasMore = false;                    ///< There may be rows after the last one.
    qint64 totalEstimate = 0; ///< Live keys under the prefix; exact for an empty prefix.
    QByteArray lastRow = {};  ///< The `after` of the next page. Empty if there is no row.
    bool operator==(const Listing &) const = default;
};

/// A page of a listing that one member sends to another.
struct ListedPage
{
    Listing listing = {};
    /// The values, if they were asked for, in the order of the keys. They are read after the walk:
    /// a key that was deleted in between has none.
    std::vector<Record> values = {};
    /// Position in the answering member's stream of changes before the walk.
    quint64 boot = 0;
    quint64 seq = 0;
    bool operator==(const ListedPage &) const = default;
};

/// Adds the values that \a find returns to \a page. It cuts the page at \a bytesMax, but always has
/// space for one value.
void addValues(ListedPage &page, const ListQuery &query, qsizetype bytesMax,
               const std::function<std::optional<Record>(const QByteArray &key)> &find);

/// Returns whether \a page can be an answer to \a query: each row was asked for, and the order is
/// right. Missing rows cannot be noticed.
bool isAnswerTo(const ListQuery &query, const ListedPage &page);

/// Joins the answers to \a query for different partitions. The page ends where the first of them
/// ends that has more rows. The position in the stream of changes is not set.
ListedPage joinPages(const ListQuery &query, std::vector<ListedPage> pages);

/// Returns the first key behind all those that begin with \a prefix, or an empty one if there is
/// none.
QByteArray endOfPrefix(QByteArray prefix);

} // namespace dynakv::core

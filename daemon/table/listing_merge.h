// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/listing.h"
#include "daemon/table/partition.h"

#include <span>
#include <vector>

namespace dynakv::table {

/// Iterates over the live keys and the groups of one partition that belong to a listing.
///
/// Rows are fetched in small batches, so that the cost depends on the size of the page, not of the
/// partition. The keys of a group are not visited: a single search finds the first key after them.
///
/// Thread: its owner's. \a partition and \a query must outlive it.
class ListingCursor
{
public:
    /// A key or a group. The fields after `isGroup` are only set for keys.
    struct Row
    {
        std::size_t offset = 0; ///< Position of the key or the group's prefix in m_bytes.
        qsizetype size = 0;     ///< Size of the key or the group's prefix.
        bool isGroup = false;
        core::Version version = {};
        qint64 valueBytes = 0;
        qint64 expiresAtMs = 0;
        quint32 aheadS = 0;
    };

    ListingCursor(const Partition &partition, const ListQuery &query, const Bound &start,
                  std::size_t batch);

    /// Returns whether there is a current row. If so, row() and bytes() describe it.
    [[nodiscard]] bool hasRow() const { return m_next < m_rows.size(); }
    [[nodiscard]] const Row &row() const { return m_rows[m_next]; }
    [[nodiscard]] QByteArrayView bytes() const
    {
        return {m_bytes.data() + row().offset, row().size};
    }
    /// Moves to the next row.
    void drop();
    [[nodiscard]] const Partition &partition() const { return *m_partition; }

private:
    void fetch();
    void fetchSlice();
    void addKey(const PackedRecord &record);
    void addGroup(QByteArrayView prefix);
    void skip(QByteArrayView prefix);

    const Partition *m_partition = nullptr;
    const ListQuery *m_query = nullptr;
    Bound m_bound;
    std::size_t m_batch = 1;
    std::vector<Row> m_rows;
    std::vector<char> m_bytes;
    std::size_t m_next = 0;
    bool m_isAtEnd = false;
};

/// Merges the rows of the query's partitions into one ordered listing, with a heap of cursors. A
/// group with keys in several partitions is one row.
///
/// Thread: its owner's. \a partitions and \a query must outlive it.
class ListingMerge
{
public:
    ListingMerge(std::span<const Partition> partitions, const ListQuery &query, const Bound &start);

    [[nodiscard]] bool hasRow() const { return !m_heap.empty(); }
    /// Returns the cursor that is at the current row.
    [[nodiscard]] const ListingCursor &front() const { return *m_heap.front().cursor; }
    void drop();
    /// Returns the partitions with keys of the last group that drop() skipped.
    [[nodiscard]] const std::vector<const Partition *> &holders() const { return m_holders; }

private:
    struct Entry
    {
        /// The keyHead() after `m_common`. Inverted for a descending order.
        quint64 head = 0;
        ListingCursor *cursor = nullptr;
    };
    bool shortenCommon(QByteArrayView row);
    [[nodiscard]] Entry entryOf(ListingCursor &cursor) const;
    [[nodiscard]] bool isBefore(const Entry &left, const Entry &right) const;
    void dropFront();
    void sink(std::size_t index);

    QByteArray m_common; ///< The rows of all cursors begin with it.
    Order m_order = Order::Ascending;
    std::vector<ListingCursor> m_cursors;
    std::vector<Entry> m_heap; ///< The cursor with the next row comes first.
    QByteArray m_group;
    std::vector<const Partition *> m_holders;
};

} // namespace dynakv::table

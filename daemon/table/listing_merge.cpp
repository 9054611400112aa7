// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/listing_merge.h"

#include "daemon/core/data/history.h"
#include "daemon/core/data/pages.h"

#include <algorithm>
#include <utility>

namespace dynakv::table {

ListingCursor::ListingCursor(const Partition &partition, const ListQuery &query, const Bound &start,
                             std::size_t batch)
    : m_partition(&partition)
    , m_query(&query)
    , m_bound(start)
    , m_batch(batch)
{
    m_rows.reserve(batch);
    fetch();
}

void ListingCursor::drop()
{
    if (++m_next == m_rows.size())
        fetch();
}

void ListingCursor::fetch()
{
    m_rows.clear();
    m_bytes.clear();
    m_next = 0;
    // A slice with only dead keys gives no row. The lock is released between slices.
    while (m_rows.empty() && !m_isAtEnd)
        fetchSlice();
}

void ListingCursor::fetchSlice()
{
    Partition::Scan scan(*m_partition, m_bound, m_query->order);
    const PackedRecord *last = nullptr;
    for (int visited = 0; visited < kSliceItems && m_rows.size() < m_batch; ++visited) {
        const PackedRecord *record = scan.record();
        if (!record || !record->key().startsWith(m_query->prefix)) {
            m_isAtEnd = true;
            return;
        }
        if (m_query->hasHidden ? core::isPageKey(record->key()) : core::isHidden(record->key())) {
            skip(m_query->hasHidden ? record->key().chopped(8) : base::api::kHiddenPrefix);
            last = nullptr;
            scan.seek(m_bound);
            continue;
        }
        const bool isLive =
            (m_query->hasDead || record->isLive(m_query->hasExpired ? 0 : m_query->wallMs) ||
             (m_query->hasLocked && record->isLocked())) &&
            !core::isSlotKey(record->key()) && !core::isAnchorKey(record->key());
        const qsizetype groupBytes = isLive ? m_query->groupBytesOf(record->key()) : 0;
        if (groupBytes == 0) {
            if (isLive)
                addKey(*record);
            last = record;
            scan.advance();
            continue;
        }
        addGroup(record->key().first(groupBytes));
        if (m_isAtEnd)
            return;
        last = nullptr;
        if (m_rows.size() < m_batch)
            scan.seek(m_bound);
    }
    if (last)
        m_bound = {last->key().toByteArray(), true};
}

void ListingCursor::addKey(const PackedRecord &record)
{
    const QByteArrayView key = record.key();
    m_rows.push_back({m_bytes.size(), key.size(), false, record.tag(), record.shownBytes(),
                      record.expiresAtMs(), record.aheadS()});
    m_bytes.insert(m_bytes.end(), key.begin(), key.end());
}

void ListingCursor::addGroup(QByteArrayView prefix)
{
    m_rows.push_back({m_bytes.size(), prefix.size(), true});
    m_bytes.insert(m_bytes.end(), prefix.begin(), prefix.end());
    skip(prefix);
}

/// Moves the bound past all keys that begin with \a prefix.
void ListingCursor::skip(QByteArrayView prefix)
{
    if (m_query->order == Order::Ascending) {
        m_bound = {endOfPrefix(prefix.toByteArray()), false};
        m_isAtEnd = m_bound.key.isEmpty();
    } else {
        m_bound = {prefix.toByteArray(), true};
    }
}

ListingMerge::ListingMerge(std::span<const Partition> partitions, const ListQuery &query,
                           const Bound &start)
    : m_order(query.order)
{
    // Keys are spread by hash: a partition rarely gives much more than its share of the rows.
    const auto limit = static_cast<std::size_t>(query.limit);
    const std::size_t batch = 2 + limit * 5 / 4 / qMax<std::size_t>(1, query.partitions.count());
    m_cursors.reserve(partitions.size());
    for (std::size_t i = 0; i < partitions.size(); ++i) {
        if (!query.partitions[i])
            continue;
        ListingCursor cursor(partitions[i], query, start, batch);
        if (cursor.hasRow())
            m_cursors.push_back(std::move(cursor));
    }
    if (!m_cursors.empty())
        m_common = m_cursors.front().bytes().toByteArray();
    for (const ListingCursor &cursor : m_cursors)
        shortenCommon(cursor.bytes());
    m_heap.reserve(m_cursors.size());
    for (ListingCursor &cursor : m_cursors)
        m_heap.push_back(entryOf(cursor));
    for (std::size_t index = m_heap.size() / 2; index-- > 0;)
        sink(index);
}

void ListingMerge::drop()
{
    if (!front().row().isGroup)
        return dropFront();
    m_group = front().bytes().toByteArray();
    m_holders.clear();
    while (hasRow() && front().bytes() == m_group) {
        m_holders.push_back(&front().partition());
        dropFront();
    }
}

/// Cuts m_common where \a row differs from it. Returns whether it has become shorter.
bool ListingMerge::shortenCommon(QByteArrayView row)
{
    if (row.startsWith(m_common))
        return false;
    m_common.truncate(std::ranges::mismatch(row, std::as_const(m_common)).in1 - row.begin());
    return true;
}

ListingMerge::Entry ListingMerge::entryOf(ListingCursor &cursor) const
{
    const quint64 head = keyHead(cursor.bytes().sliced(m_common.size()));
    return {m_order == Order::Ascending ? head : ~head, &cursor};
}

bool ListingMerge::isBefore(const Entry &left, const Entry &right) const
{
    if (left.head != right.head)
        return left.head < right.head;
    return m_order == Order::Ascending ? left.cursor->bytes() < right.cursor->bytes()
                                       : right.cursor->bytes() < left.cursor->bytes();
}

void ListingMerge::dropFront()
{
    ListingCursor &cursor = *m_heap.front().cursor;
    cursor.drop();
    if (cursor.hasRow() && shortenCommon(cursor.bytes())) {
        for (Entry &entry : m_heap)
            entry = entryOf(*entry.cursor);
    } else if (cursor.hasRow()) {
        m_heap.front() = entryOf(cursor);
    } else {
        m_heap.front() = m_heap.back();
        m_heap.pop_back();
    }
    sink(0);
}

void ListingMerge::sink(std::size_t index)
{
    for (;;) {
        std::size_t first = 2 * index + 1;
        if (first >= m_heap.size())
            return;
        if (first + 1 < m_heap.size() && isBefore(m_heap[first + 1], m_heap[first]))
            ++first;
        if (!isBefore(m_heap[first], m_heap[index]))
            return;
        std::swap(m_heap[first], m_heap[index]);
        index = first;
    }
}

} // namespace dynakv::table

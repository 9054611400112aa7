// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record_source.h"
#include "daemon/table/key_index.h"
#include "daemon/table/listing.h"
#include "daemon/table/packed_record.h"
#include "daemon/table/shared_mutex.h"
#include "daemon/table/table.h"

#include <absl/container/btree_set.h>

#include <QtEndian>

#include <cstring>
#include <functional>
#include <iterator>
#include <mutex>
#include <shared_mutex>
#include <string_view>
#include <vector>

namespace dynakv::table {

/// Returns the first eight bytes of a key, filled up with zeros, as a number. These numbers have
/// the same order as the keys, except that keys with the same first eight bytes are equal.
inline quint64 keyHead(QByteArrayView key)
{
    const auto size = static_cast<std::size_t>(key.size());
    quint64 head = 0;
    if (size >= sizeof head)
        std::memcpy(&head, key.data(), sizeof head);
    else if (size != 0)
        std::memcpy(&head, key.data(), size);
    return qFromBigEndian(head);
}

/// The result of Partition::apply(), from which the table updates its statistics.
struct Change
{
    Applied applied = Applied::Older;
    const PackedRecord *record = nullptr; ///< The stored record; null if nothing changed.
};

/// One of the table's 256 partitions: a btree ordered by key, an index for single keys, the leaves
/// of its hash tree, and a lock for all three.
///
/// Thread: any for reading. Only one thread at a time may call the functions that change it.
/// Because no other thread changes the partition, the writer reads without the lock and takes it
/// only to make its change.
class Partition
{
public:
    /// Returns false to stop. The record passed last counts as visited.
    using Visitor = std::function<bool(const PackedRecord &)>;

    /// \a pool provides all memory of the partition and must outlive it.
    explicit Partition(RecordPool &pool);
    Q_DISABLE_COPY_MOVE(Partition)

    class Scan;

    /// Passes a record to \a replaced before \a record takes its place, and perhaps its address.
    Change apply(const core::RecordView &record, const core::Stamp &stamp, quint8 leaf,
                 quint64 treeKey, const std::function<void(const PackedRecord &)> &replaced);
    /// Adds \a record after the last one. Returns null and changes nothing if its key is not
    /// greater than the last key. Only for startup, while no other thread uses the partition.
    const PackedRecord *append(const core::RecordView &record, quint8 leaf, quint64 treeKey);
    [[nodiscard]] bool isEmpty() const { return m_slots.empty(); }
    void rebuildTree(quint64 treeKey);
    /// Removes \a held, a record of this partition, and gives it to the caller.
    PackedRecord::Owner remove(const PackedRecord &held, quint8 leaf, quint64 treeKey);
    /// Removes all records. Passes each to \a removed before its memory is freed.
    void clear(const std::function<void(const PackedRecord &)> &removed);
    /// Is told of a record and its copy. Returns false if the record has to stay where it is.
    using Moves = std::function<bool(const PackedRecord &from, const PackedRecord &to)>;
    /// Moves records out of the pages that the pool evacuates. Visits up to \a visits records after
    /// the key \a after, and advances that. After the last one it moves the btree too, and returns
    /// true.
    bool evacuate(QByteArray &after, int visits, const Moves &moves);

    [[nodiscard]] qint64 size() const;
    /// Returns what \a read returns for the record of \a key, or for null. The partition is locked
    /// during the call.
    auto withRecord(QByteArrayView key, const auto &read) const
    {
        const std::shared_lock lock(m_mutex);
        return read(static_cast<const PackedRecord *>(m_index.find(key)));
    }
    [[nodiscard]] quint64 root() const;
    [[nodiscard]] core::TreeLeaves leaves() const;

    /// Visits up to kSliceItems records in key order, starting at \a bound, and moves \a bound
    /// past the last one. The partition is locked during the call.
    Walk visitSlice(Bound &bound, const Visitor &visit) const;
    /// Returns the number of records from \a first up to but not including \a end. An empty \a end
    /// means no limit. Stops counting at about \a max. With \a liveAtMs, counts only records that
    /// are not hidden, and neither deleted nor expired at that time.
    [[nodiscard]] qint64 count(QByteArrayView first, QByteArrayView end, qint64 max,
                               std::optional<qint64> liveAtMs = {}) const;

private:
    struct Slot
    {
        /// The writer replaces it in place. The order stays, because the key does.
        mutable PackedRecord *record = nullptr;
    };
    struct Less
    {
        using is_transparent = void;
        bool operator()(const auto &left, const auto &right) const
        {
            return keyOf(left) < keyOf(right);
        }
        static std::string_view keyOf(const Slot &slot) { return keyOf(slot.record->key()); }
        static std::string_view keyOf(QByteArrayView key)
        {
            return {key.data(), static_cast<std::size_t>(key.size())};
        }
    };
    using Slots = absl::btree_set<Slot, Less, PoolAllocator<Slot>>;
    using Leaves = std::vector<quint64, PoolAllocator<quint64>>;

    void insert(Slots::const_iterator before, PackedRecord *record);
    void resizeIndex();
    [[nodiscard]] Slots::const_iterator seek(QByteArrayView key, bool isExclusive) const;

    RecordPool &m_pool;
    mutable SharedMutex m_mutex;
    Slots m_slots;
    KeyIndex m_index;
    /// Allocated with the first record, which saves 2 KiB for each empty partition.
    Leaves m_leaves;
    quint64 m_root = 0;
};

/// A position in the order of keys that keeps the partition locked for reading. Visit at most
/// kSliceItems records with one scan, so that the writer does not have to wait long.
class Partition::Scan
{
public:
    Scan(const Partition &partition, const Bound &bound, Order order)
        : m_partition(partition)
        , m_lock(partition.m_mutex)
        , m_isAscending(order == Order::Ascending)
    {
        seek(bound);
    }
    /// Returns the record at the position, or null at the end.
    [[nodiscard]] const PackedRecord *record() const
    {
        if (m_isAscending)
            return m_at == m_partition.m_slots.end() ? nullptr : m_at->record;
        return m_at == m_partition.m_slots.begin() ? nullptr : std::prev(m_at)->record;
    }
    void advance() { m_isAscending ? ++m_at : --m_at; }
    void seek(const Bound &bound)
    {
        if (bound.key.isEmpty())
            m_at = m_isAscending ? m_partition.m_slots.begin() : m_partition.m_slots.end();
        else
            m_at = m_partition.seek(bound.key, bound.isExclusive == m_isAscending);
    }

private:
    const Partition &m_partition;
    std::shared_lock<SharedMutex> m_lock;
    bool m_isAscending;
    /// In descending order this is the slot after the current one.
    Slots::const_iterator m_at;
};

} // namespace dynakv::table

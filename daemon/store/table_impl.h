// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/key_hash.h"
#include "daemon/store/change_ring.h"
#include "daemon/store/expiry_index.h"
#include "daemon/store/partition.h"
#include "daemon/store/table.h"
#include "daemon/store/watch_demand.h"

#include <absl/container/btree_set.h>

#include <array>
#include <atomic>
#include <mutex>

namespace dynakv::store {

/// Tombstones, and values that expired long enough ago, ordered by their clocks. A record can be
/// purged when all members hold everything up to its clock.
///
/// Thread: the table's writer; any for memoryBytes().
class DeadIndex
{
public:
    void add(const PackedRecord *record)
    {
        if (m_entries.insert(entryOf(record)).second)
            ++m_count;
    }
    /// Returns whether the index had \a record.
    bool remove(const PackedRecord *record)
    {
        const bool hadIt = m_entries.erase(entryOf(record)) > 0;
        if (hadIt)
            --m_count;
        return hadIt;
    }
    /// Returns a record with a clock up to \a clock, or null if there is none.
    [[nodiscard]] const PackedRecord *firstUpTo(quint64 clock) const
    {
        if (m_entries.empty() || m_entries.begin()->clock > clock)
            return nullptr;
        return reinterpret_cast<const PackedRecord *>(m_entries.begin()->record);
    }
    /// Returns an estimate of the memory used. Nodes of the set are two thirds full on average.
    [[nodiscard]] qint64 memoryBytes() const
    {
        return static_cast<qint64>(m_count * sizeof(Entry) * 3 / 2);
    }

private:
    struct Entry
    {
        quint64 clock = 0;
        quintptr record = 0; ///< Address of its PackedRecord; numbers can be compared.
        auto operator<=>(const Entry &) const = default;
    };

    static Entry entryOf(const PackedRecord *record)
    {
        return {record->version().clock, reinterpret_cast<quintptr>(record)};
    }

    absl::btree_set<Entry> m_entries;
    std::atomic<std::size_t> m_count = 0;
};

/// The data of a table. Table and TableLoader share it.
struct Table::Impl
{
    void addToStats(const core::RecordView &record, const Change &change);
    void removeFromStats(const PackedRecord &record);
    qint64 estimate(const ListQuery &query);

    Impl();
    [[nodiscard]] qint64 memoryBytes();

    /// One pool for each load group. The partitions use them, so they must be destroyed last.
    std::array<RecordPool, kLoadGroups> pools;
    std::array<Partition, core::kPartitionCount> partitions;
    ExpiryIndex expiries;
    DeadIndex dead;
    ChangeRing changes;
    WatchDemand watchDemand;
    std::array<std::atomic<bool>, core::kPartitionCount> isUnreported = {};
    std::atomic<quint64> boot = 0; ///< 0 until startChanges().
    std::atomic<qint64> records = 0;
    std::atomic<qint64> tombstones = 0;
    std::atomic<qint64> bytes = 0;
    std::atomic<qint64> purged = 0;
    std::atomic<quint64> newestClock = 0;
    /// Held while writing. It also protects the tree key.
    std::mutex writer;
    quint64 treeKey = 0;
    /// The state of defragment(). Only the writer uses it.
    struct
    {
        qint64 removedBytes = 0;                       ///< Of records, since the last round began.
        std::size_t partition = core::kPartitionCount; ///< The greatest number: no round runs.
        QByteArray after = {};
    } defragmenting;
};

} // namespace dynakv::store

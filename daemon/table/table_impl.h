// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/history.h"
#include "daemon/core/data/key_hash.h"
#include "daemon/core/data/table_view.h"
#include "daemon/table/change_ring.h"
#include "daemon/table/expiry_index.h"
#include "daemon/table/lock_index.h"
#include "daemon/table/partition.h"
#include "daemon/table/table.h"
#include "daemon/table/watch_demand.h"

#include <absl/container/btree_set.h>

#include <array>
#include <atomic>
#include <functional>
#include <mutex>

namespace dynakv::table {

/// Tombstones, and values that expired long enough ago, ordered by their clocks. A record can be
/// purged when all members hold everything up to its clock. Remove a record before it is freed.
///
/// Thread: the table's writer.
class DeadIndex
{
public:
    void add(const PackedRecord *record) { m_records.insert(record); }
    /// Returns whether the index had \a record.
    bool remove(const PackedRecord *record) { return m_records.erase(record) > 0; }
    /// Returns a record with a clock up to \a clock, or null if there is none.
    [[nodiscard]] const PackedRecord *firstUpTo(quint64 clock) const
    {
        if (m_records.empty() || (*m_records.begin())->version().clock > clock)
            return nullptr;
        return *m_records.begin();
    }

    /// Returns the memory that counts for the entry of \a record. A tiny value pays for it in
    /// advance, so that a delete never needs more memory than it frees.
    static qint64 chargeFor(const core::RecordView &record)
    {
        // Nodes of the set are two thirds full on average. Records are rounded to 4 bytes.
        constexpr qint64 kEntryBytes = sizeof(void *) * 3 / 2;
        const qint64 freedBytes = (record.value.size() + record.contentType.size()) / 4 * 4;
        return record.expiresAtMs != 0 ? 0 : qMax<qint64>(0, kEntryBytes - freedBytes);
    }

private:
    struct IsOlder
    {
        bool operator()(const PackedRecord *left, const PackedRecord *right) const
        {
            const quint64 leftClock = left->version().clock;
            const quint64 rightClock = right->version().clock;
            return leftClock != rightClock ? leftClock < rightClock : std::less()(left, right);
        }
    };

    absl::btree_set<const PackedRecord *, IsOlder> m_records;
};

/// The data of a table. Table and TableLoader share it.
struct Table::Impl
{
    void addToStats(const core::RecordView &record, const PackedRecord &held);
    void removeFromStats(const PackedRecord &record);
    auto withRecord(QByteArrayView key, const auto &read) const;
    qint64 estimate(const ListQuery &query);
    void tell(ChangeKind kind, const std::vector<Expiry> &due);
    /// Returns whether \a next replaces a value that has expired. Sets \a untold if the ring lacks
    /// that expiry.
    bool endsExpired(const PackedRecord &replaced, const core::RecordView &next,
                     std::optional<KeyChange> &untold) const;

    Impl();
    [[nodiscard]] qint64 memoryBytes();

    /// One pool for each load group. The partitions use them, so they must be destroyed last.
    std::array<RecordPool, kLoadGroups> pools;
    std::array<Partition, core::kPartitionCount> partitions;
    ExpiryIndex expiries;
    DeadIndex dead; ///< A locked record is not in it.
    LockIndex locks;
    const std::shared_ptr<core::KeptRecords> kept = std::make_shared<core::KeptRecords>();
    std::atomic<qint64> deadBytes = 0; ///< The sum of DeadIndex::chargeFor().
    ChangeRing changes;
    WatchDemand watchDemand;
    std::array<std::atomic<bool>, core::kPartitionCount> isUnreported = {};
    std::atomic<quint64> boot = 0; ///< 0 until startChanges().
    /// Unix time minus steadyNs(), as of the last tellExpired(). Guarded by `writer`.
    std::optional<qint64> wallOffsetMs = {};
    std::atomic<qint64> records = 0;
    std::atomic<qint64> tombstones = 0;
    std::atomic<qint64> entries = 0; ///< See TableStats.
    std::atomic<qint64> slotCount = 0;
    std::atomic<qint64> pages = 0;
    std::atomic<qint64> tombstoneBytes = 0; ///< Their PackedRecord::chargedBytes().
    std::atomic<qint64> entryBytes = 0;     ///< The same for the entries.
    std::atomic<qint64> bytes = 0;
    std::atomic<qint64> purged = 0;
    std::atomic<quint64> newestClock = 0;
    std::atomic<quint64> applySteps = 0; ///< Counts the begin and the end of each apply().
    /// Held while writing. It also protects the tree key and the counts of the databases.
    std::mutex writer;
    quint64 treeKey = 0;
    DatabaseCounts databases;
    /// The state of defragment(). Only the writer uses it.
    struct
    {
        qint64 removedBytes = 0; ///< The bytes of the records removed since the last round began.
        std::size_t partition = core::kPartitionCount; ///< The greatest number: no round runs.
        QByteArray after = {};
    } defragmenting;
};

} // namespace dynakv::table

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/purge_bound.h"
#include "daemon/core/data/record.h"
#include "daemon/core/data/record_source.h"
#include "daemon/table/change_ring.h"
#include "daemon/table/listing.h"

#include <QByteArray>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace dynakv::table {

class WatchDemand;
struct DatabaseUse;

enum class Applied : quint8 {
    Newer,     ///< The record was stored.
    Identical, ///< The table already holds a record with this stamp; nothing changed.
    Older,     ///< The table holds a record with a greater stamp; nothing changed.
};

struct TableStats
{
    qint64 records = 0;     ///< Including tombstones and expired records.
    qint64 tombstones = 0;  ///< Those with an expiry count as expired instead.
    qint64 bytes = 0;       ///< Keys and values of all records.
    qint64 memoryBytes = 0; ///< Memory that the table uses, or needs to delete its values.
    qint64 purged = 0;      ///< Records removed by purge() so far.
    qint64 entries = 0;     ///< History entries among the records, without their tombstones.
    qint64 slotCount = 0;   ///< The slots of transactions among the records.
    qint64 pages = 0;       ///< The pages and anchors of large collections among them.

    /// Returns the number of keys with a value, which may have expired.
    [[nodiscard]] qint64 keys() const { return records - tombstones - entries - slotCount - pages; }
    bool operator==(const TableStats &) const = default;
};

/// All records of the node, in memory: for each key the one with the greatest stamp.
///
/// There are 256 partitions. Each has its own lock, is ordered by key, and maintains a hash tree,
/// which costs O(1) per write.
///
/// Thread: any. Readers run in parallel with each other and with the writer; only one thread writes
/// at a time. Long reads release the lock after at most kSliceItems records. A client that pages
/// through a listing still gets every key exactly once (alone or as part of a group) if the key
/// exists the whole time.
class Table final : public core::RecordSource
{
public:
    /// Number of groups of partitions that can be loaded in parallel, see TableLoader. Each group
    /// consists of kPartitionCount / kLoadGroups consecutive partitions.
    static constexpr int kLoadGroups = 4;

    Table();
    ~Table() override;

    Applied apply(const core::RecordView &record);
    Applied apply(const core::Record &record) { return apply(core::viewOf(record)); }

    [[nodiscard]] std::optional<core::Record> find(QByteArrayView key) const override;
    [[nodiscard]] std::optional<core::Stamp> stampOf(QByteArrayView key) const override;
    [[nodiscard]] core::KeyState stateOf(QByteArrayView key, qint64 wallMs) const override;
    [[nodiscard]] qsizetype valueBytesOf(QByteArrayView key) const override;
    [[nodiscard]] core::TreeRoots treeRoots() const override;
    [[nodiscard]] core::TreeLeaves treeLeaves(quint8 partition) const override;
    [[nodiscard]] core::RecordSlice records(quint8 partition, const core::LeafSet &leaves,
                                            QByteArrayView after,
                                            const core::SliceBounds &bounds) const override;
    [[nodiscard]] core::StampSlice stamps(quint8 partition, const core::LeafSet &leaves,
                                          QByteArrayView after, int visits) const override;
    void visitPrefix(quint8 partition, const QByteArray &prefix, Order order, int visits,
                     const core::KeyVisitor &visit) const override;
    void visitFrom(quint8 partition, const QByteArray &first,
                   const std::function<bool(const core::RecordView &)> &visit) const override;
    [[nodiscard]] bool hasPages() const override;
    [[nodiscard]] bool hasLocks() const override;
    [[nodiscard]] std::vector<core::HeldLock> locks(const QByteArray &prefix) const override;
    [[nodiscard]] std::vector<core::Attempt> lockingAttempts() const override;
    [[nodiscard]] qint64 recordCount() const override;
    [[nodiscard]] qint64 liveCount() const override;
    [[nodiscard]] qint64 byteCount() const override;
    [[nodiscard]] qint64 memoryBytes() const override;
    [[nodiscard]] qint64 wastedBytes() const override;
    [[nodiscard]] qint64 tombstoneBytes() const override;
    [[nodiscard]] core::MemoryUse memoryUse() const override;

    /// Passes the value of \a key to \a read, or null if it has none at \a wallMs. Its bytes are
    /// those of the table, so neither they nor a shallow copy may outlive the call. The partition
    /// is locked meanwhile, so \a read must not call the table. Returns the version of the record,
    /// or zero if there is none. If a transaction has locked the key, it only returns nothing.
    std::optional<core::Version>
    readLive(QByteArrayView key, qint64 wallMs,
             const std::function<void(const core::Record *)> &read) const;
    /// Returns the type of the record of \a key if that is the root of a large collection.
    [[nodiscard]] QByteArray rootTypeOf(QByteArrayView key) const;
    /// Returns a number that grows when apply() begins and when it ends. So it is odd in between.
    [[nodiscard]] quint64 applySteps() const;
    /// Returns the values of a Redis \a database that have not expired at \a wallMs.
    [[nodiscard]] DatabaseUse databaseUse(std::size_t database, qint64 wallMs) const;

    /// Passes up to kSliceItems records of \a partition to \a visit, in key order from \a bound on.
    /// Then moves \a bound past the last one, so that the next call continues there. Tombstones and
    /// expired records are included. Stops early if \a visit returns false.
    ///
    /// The partition is locked during the call, so \a visit must not call the table.
    Walk visitSlice(quint8 partition, Bound &bound,
                    const std::function<bool(const core::RecordView &)> &visit) const;

    [[nodiscard]] Listing list(const ListQuery &query) const override;
    [[nodiscard]] const std::shared_ptr<core::KeptRecords> &keptRecords() const override;
    [[nodiscard]] std::shared_ptr<core::TableView> openView(core::ViewScope scope) const override;
    /// Returns the keys of \a scope that have changed since the view \a id had its \a mark.
    /// Nothing: changes() no longer has them all, or they are more than \a max.
    [[nodiscard]] std::optional<std::set<QByteArray>>
    changedKeys(quint64 id, quint64 mark, const core::ViewScope &scope, std::size_t max) const;
    [[nodiscard]] TableStats stats() const;
    /// Returns the greatest clock of all records applied so far; 0 if there were none.
    [[nodiscard]] quint64 newestClock() const override;

    /// Starts recording changes in changes(), in the order in which they are applied. A change is
    /// recorded after it is visible in the table. \a boot identifies this run of the node and must
    /// not be 0. Values that expired before \a wallMs are not reported, and leave liveCount().
    /// The changes take at most \a bytesMax, and never more than ChangeRing::kBytesMax.
    void startChanges(quint64 boot, qint64 wallMs, std::size_t bytesMax = SIZE_MAX);
    [[nodiscard]] const ChangeRing &changes() const;
    [[nodiscard]] quint64 boot() const;
    /// Leaves the changes of \a partitions out of changes(), for example while they are copied.
    void setUnreported(const core::PartitionSet &partitions);
    /// Adds changes of other members to changes().
    void addChanges(const std::vector<KeyChange> &changes);
    [[nodiscard]] WatchDemand &watchDemand() const;
    /// Adds values that have expired by \a wallMs to changes(): each value once, and at most \a max
    /// per call. If the clock was set back, adds those that exist again as written. If another
    /// thread is writing, does nothing instead of waiting.
    void tellExpired(qint64 wallMs, int max);

    /// Removes up to \a max records that are purgeable at \a bound, see core::isPurgeable().
    /// Adds those that tellExpired() has not reached to changes(). Returns false if none are left.
    bool purge(const core::PurgeBound &bound, int max);
    /// Removes all of them.
    void purgeAll(const core::PurgeBound &bound);
    /// Moves records together if removed ones have left more than 3 % of the memory in holes.
    /// Visits up to \a visits records, at least 1. Returns whether to call it again immediately.
    bool defragment(int visits);

    /// Removes all records of \a partition in one step. changes() shows nothing of it.
    void drop(quint8 partition);

    /// Sets the key of the hash tree. If it changes, the tree is rebuilt, which takes O(records).
    /// Returns whether it has changed.
    bool setTreeKey(quint64 clusterId);

private:
    void keepForViews(quint8 partition);

    friend class TableLoader;
    struct Impl;
    std::unique_ptr<Impl> m_impl;
};

} // namespace dynakv::table

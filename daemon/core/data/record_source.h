// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/key_hash.h"
#include "daemon/core/data/listing.h"
#include "daemon/core/data/lock.h"
#include "daemon/core/data/record.h"
#include "shared/base/api/memory_use.h"
#include "shared/base/limits.h"

#include <array>
#include <bitset>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace dynakv::core {

using base::api::MemoryUse;
using TreeRoots = std::array<quint64, kPartitionCount>;
using TreeLeaves = std::array<quint64, kLeafCount>;
using LeafSet = std::bitset<kLeafCount>;

/// Returns one hash for \a partitions of a table. Equal records give equal hashes. Never 0.
inline quint64 treeHashOf(const TreeRoots &roots, const PartitionSet &partitions = ~PartitionSet())
{
    quint64 hash = 0;
    for (std::size_t i = 0; i < roots.size(); ++i)
        hash ^= partitions[i] ? roots[i] : 0;
    return hash | 1;
}

struct KeyStamp
{
    QByteArray key = {};
    Stamp stamp = {};
    bool operator==(const KeyStamp &) const = default;
};

/// One step of a walk through a partition.
struct StampSlice
{
    std::vector<KeyStamp> stamps = {};
    QByteArray reached = {}; ///< The last key visited. Empty: the walk is complete.
};

/// The same with whole records.
struct RecordSlice
{
    std::vector<Record> records = {};
    QByteArray reached = {};
};

/// Limits for one step of a walk, so that other work does not wait long.
struct SliceBounds
{
    int visits = 0; ///< Records looked at. All three limits are at least 1.
    std::size_t records = 0;
    qsizetype bytes = 0; ///< Keys and values. The last record may exceed it.
};

class KeptRecords;
class TableView;
struct ViewScope;

/// Is told the key of a record, and whether the record is a value.
using KeyVisitor = std::function<void(QByteArrayView key, bool isValue)>;

/// The table as core sees it. Implemented by table::Table and by tests. It contains tombstones and
/// expired records too; Record::isLive() tells them apart.
class RecordSource
{
public:
    virtual ~RecordSource() = default;

    [[nodiscard]] virtual std::optional<Record> find(QByteArrayView key) const = 0;
    [[nodiscard]] virtual std::optional<Stamp> stampOf(QByteArrayView key) const = 0;
    /// Cheap, whatever the size of the value.
    [[nodiscard]] virtual KeyState stateOf(QByteArrayView key, qint64 wallMs) const = 0;
    /// Returns 0 if there is no record. Cheap, too.
    [[nodiscard]] virtual qsizetype valueBytesOf(QByteArrayView key) const = 0;
    /// Returns whether the record of \a key is a value, expired or not.
    [[nodiscard]] bool hasValue(QByteArrayView key) const { return stateOf(key, 0).isLive; }
    /// Returns for each partition the XOR of treeElement() of its records.
    [[nodiscard]] virtual TreeRoots treeRoots() const = 0;
    [[nodiscard]] virtual TreeLeaves treeLeaves(quint8 partition) const = 0;
    /// Looks at the next \a visits records of \a partition behind the key \a after (empty: from the
    /// first), in key order. Returns the stamps of those whose leaf is in \a leaves.
    [[nodiscard]] virtual StampSlice stamps(quint8 partition, const LeafSet &leaves,
                                            QByteArrayView after, int visits) const = 0;
    /// Returns the records of the same walk, until one of \a bounds is reached.
    [[nodiscard]] virtual RecordSlice records(quint8 partition, const LeafSet &leaves,
                                              QByteArrayView after,
                                              const SliceBounds &bounds) const = 0;
    /// Visits the first \a visits records of \a partition that begin with \a prefix, in \a order.
    /// \a visit must not call this source.
    virtual void visitPrefix(quint8 partition, const QByteArray &prefix, Order order, int visits,
                             const KeyVisitor &visit) const = 0;
    /// Visits the records of \a partition in key order, from the key \a first on, until \a visit
    /// returns false. \a visit must not call this source.
    virtual void visitFrom(quint8 partition, const QByteArray &first,
                           const std::function<bool(const RecordView &)> &visit) const = 0;
    /// False only if no record is a page or an anchor. Cheap.
    [[nodiscard]] virtual bool hasPages() const = 0;
    /// Whether any record is locked. Cheap.
    [[nodiscard]] virtual bool hasLocks() const = 0;
    /// Returns the locks of the keys that begin with \a prefix, in key order. Slots can have one
    /// too.
    [[nodiscard]] virtual std::vector<HeldLock> locks(const QByteArray &prefix) const = 0;
    /// Returns the attempts of all locks. One can come several times. In a table, this is cheap.
    [[nodiscard]] virtual std::vector<Attempt> lockingAttempts() const
    {
        std::vector<Attempt> attempts;
        for (const HeldLock &each : locks({}))
            attempts.push_back(each.attempt);
        return attempts;
    }
    [[nodiscard]] virtual Listing list(const ListQuery &query) const = 0;
    [[nodiscard]] virtual const std::shared_ptr<KeptRecords> &keptRecords() const = 0;
    /// Returns a view of the records as they are now. It ends with its last owner.
    [[nodiscard]] virtual std::shared_ptr<TableView> openView(ViewScope scope) const = 0;
    /// Returns the greatest clock of all records, except those that are just being applied.
    [[nodiscard]] virtual quint64 newestClock() const = 0;
    /// Returns the number of records, tombstones included.
    [[nodiscard]] virtual qint64 recordCount() const = 0;
    /// Returns the number of keys: records without tombstones, history entries, and values that had
    /// expired a moment ago.
    [[nodiscard]] virtual qint64 liveCount() const = 0;
    /// Returns the bytes of all keys and values.
    [[nodiscard]] virtual qint64 byteCount() const = 0;
    /// Returns how much memory the table uses, about. The node's memory limit is compared with it.
    [[nodiscard]] virtual qint64 memoryBytes() const = 0;
    /// Returns the part of memoryBytes() that removed records have left, and that becomes free when
    /// the others are moved together.
    [[nodiscard]] virtual qint64 wastedBytes() const = 0;
    /// Returns the part of memoryBytes() that tombstones without an expiry take.
    [[nodiscard]] virtual qint64 tombstoneBytes() const = 0;
    /// Returns the parts of memoryBytes(). Values count as expired a moment late.
    [[nodiscard]] virtual MemoryUse memoryUse() const = 0;
};

} // namespace dynakv::core

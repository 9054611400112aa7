// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/database_counts.h"
#include "daemon/table/expiry_index.h"
#include "daemon/table/table.h"

#include <bitset>
#include <vector>

namespace dynakv::table {

class Partition;

/// Loads one group of a table's partitions at startup, much faster than Table::apply(): the records
/// arrive in ascending order of their keys, and each is simply added at the end.
///
/// Thread: its owner's. Loaders of different groups can run in parallel on different threads. Until
/// all of them have finished, the table must not be used otherwise. It must outlive them.
class TableLoader
{
public:
    /// \a group is between 0 and Table::kLoadGroups - 1.
    TableLoader(Table &table, int group);
    ~TableLoader() { finish(); }
    Q_DISABLE_COPY_MOVE(TableLoader)

    /// Adds \a record. Returns false and changes nothing if the record belongs to another group, if
    /// its key is not greater than the last key of its partition, or if the partition was not empty
    /// when this loader began with it.
    [[nodiscard]] bool append(const core::RecordView &record);
    /// Updates the table's statistics and indexes with the records that were added.
    void finish();

private:
    /// Starts or continues loading \a partition. Returns false if this loader must not load it.
    bool begin(quint8 partition);

    Table::Impl &m_table;
    int m_group = 0;
    quint64 m_treeKey = 0;
    Partition *m_current = nullptr;
    quint8 m_currentPartition = 0;
    /// The partitions that this loader has started.
    std::bitset<core::kPartitionCount> m_isStarted = {};
    TableStats m_stats = {};
    DatabaseCounts m_databases = {};
    core::MemoryUse m_use = {};
    qint64 m_deadBytes = 0;
    quint64 m_newestClock = 0;
    std::vector<Expiry> m_expiries = {};
    std::vector<const PackedRecord *> m_deleted = {};
};

} // namespace dynakv::table

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/table_loader.h"

#include "daemon/core/data/pages.h"
#include "daemon/table/table_impl.h"

#include <algorithm>
#include <utility>

namespace dynakv::table {

TableLoader::TableLoader(Table &table, int group)
    : m_table(*table.m_impl)
    , m_group(group)
    , m_treeKey(table.m_impl->treeKey)
{
    Q_ASSERT(group >= 0 && group < Table::kLoadGroups);
}

bool TableLoader::append(const core::RecordView &record)
{
    const core::KeySlot slot = core::slotOf(record.key);
    const bool isCurrent = m_current && slot.partition == m_currentPartition;
    if (!isCurrent && !begin(slot.partition))
        return false;
    const PackedRecord *const held = m_current->append(record, slot.leaf, m_treeKey);
    if (!held)
        return false;

    ++m_stats.records;
    m_databases.count(*held, 1);
    m_stats.bytes += record.key.size() + record.value.size();
    m_deadBytes += DeadIndex::chargeFor(record);
    m_newestClock = qMax(m_newestClock, record.version.clock);
    if (core::isLocked(record))
        m_table.locks.set(record.key, record.context);
    if (record.expiresAtMs != 0) {
        m_expiries.push_back(Expiry::of(record.expiresAtMs, held));
    } else if (record.kind == core::RecordKind::Tombstone) {
        m_deleted.push_back(held);
        m_use.deletedBytes += held->chargedBytes();
    } else if (core::isSlotKey(record.key)) {
        ++m_stats.slotCount;
    } else if (core::isOfTree(record.key)) {
        ++m_stats.pages;
    } else if (core::isHidden(record.key)) {
        ++m_stats.entries;
        m_use.historyBytes += held->chargedBytes();
    }
    return true;
}

bool TableLoader::begin(quint8 partition)
{
    constexpr int partitionsInGroup = core::kPartitionCount / Table::kLoadGroups;
    Partition &next = m_table.partitions[partition];
    if (partition / partitionsInGroup != m_group || (!m_isStarted[partition] && !next.isEmpty()))
        return false;
    m_current = &next;
    m_currentPartition = partition;
    m_isStarted.set(partition);
    return true;
}

void TableLoader::finish()
{
    const std::scoped_lock lock(m_table.writer);
    const TableStats stats = std::exchange(m_stats, {});
    m_table.records += stats.records;
    m_table.tombstones += static_cast<qint64>(m_deleted.size());
    m_table.entries += stats.entries;
    m_table.slotCount += stats.slotCount;
    m_table.pages += stats.pages;
    m_table.tombstoneBytes += std::exchange(m_use.deletedBytes, 0);
    m_table.entryBytes += std::exchange(m_use.historyBytes, 0);
    m_table.bytes += stats.bytes;
    for (std::size_t i = 0; i < m_databases.uses.size(); ++i)
        m_table.databases.uses[i].add(std::exchange(m_databases.uses[i], {}), 1);
    m_table.deadBytes += std::exchange(m_deadBytes, 0);
    if (m_newestClock > m_table.newestClock)
        m_table.newestClock = m_newestClock;
    // Sorted, because adding to the set is fastest in order.
    std::vector<Expiry> expiries = std::exchange(m_expiries, {});
    std::ranges::sort(expiries);
    for (const Expiry &expiry : expiries)
        m_table.expiries.add(expiry);
    for (const PackedRecord *tombstone : std::exchange(m_deleted, {})) {
        if (!tombstone->isLocked())
            m_table.dead.add(tombstone);
    }
}

} // namespace dynakv::table

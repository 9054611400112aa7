// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/packed_record.h"

#include <vector>

namespace dynakv::table {

/// Finds the records of a partition by their keys: a hash table with linear probing. A slot has the
/// address of a record and 16 bits of its hash, so a search usually reads only the record that it
/// finds. The size is no power of two, which keeps the index at about 12 bytes for each key.
///
/// Thread: as its Partition.
class KeyIndex
{
public:
    explicit KeyIndex(RecordPool &pool)
        : m_slots(PoolAllocator<quint64>(pool))
    {
    }

    /// Returns the record of \a key, or null.
    [[nodiscard]] PackedRecord *find(QByteArrayView key) const;
    /// Needs hasSpace(), and that the key of \a record is new.
    void add(const PackedRecord &record);
    /// Both records have the same key.
    void replace(const PackedRecord &held, const PackedRecord &record);
    void remove(const PackedRecord &held);

    [[nodiscard]] bool hasSpace() const { return (m_count + 1) * 5 <= m_slots.size() * 4; }
    [[nodiscard]] bool isSparse() const { return m_count * 4 < m_slots.size() - kSlotsMin; }
    /// Whether the slots have to move, see RecordPool::beginEvacuation().
    [[nodiscard]] bool isEvacuated() const;
    /// Returns a copy that is a little more than half full. It reads all records.
    [[nodiscard]] KeyIndex resized() const;

private:
    static constexpr std::size_t kSlotsMin = 8;

    [[nodiscard]] std::size_t homeOf(quint64 hash) const;
    [[nodiscard]] std::size_t after(std::size_t at) const
    {
        return at + 1 == m_slots.size() ? 0 : at + 1;
    }
    [[nodiscard]] std::size_t placeOf(const PackedRecord &held) const;

    std::vector<quint64, PoolAllocator<quint64>> m_slots; ///< 0: empty. At least one is.
    std::size_t m_count = 0;
};

} // namespace dynakv::table

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/key_index.h"

#include "daemon/core/data/key_hash.h"

#include <QHashFunctions>

#include <utility>

namespace dynakv::table {
namespace {

constexpr quint64 kAddressBits = (quint64{1} << 48) - 1;

/// The seed is random, so a client cannot choose keys that collide.
quint64 indexHashOf(QByteArrayView key)
{
    static const quint64 seed = QHashSeed::globalSeed();
    return core::hashBytes(key, seed);
}

PackedRecord *recordIn(quint64 slot)
{
    return reinterpret_cast<PackedRecord *>(static_cast<quintptr>(slot & kAddressBits));
}

quint64 slotFor(const PackedRecord &record, quint64 hash)
{
    const quint64 address = reinterpret_cast<quintptr>(&record);
    if (address > kAddressBits)
        qFatal("store: the address of a record has more than 48 bits");
    return address | (hash & ~kAddressBits);
}

} // namespace

std::size_t KeyIndex::homeOf(quint64 hash) const
{
    return static_cast<std::size_t>((hash & 0xFFFF'FFFF) * m_slots.size() >> 32);
}

PackedRecord *KeyIndex::find(QByteArrayView key) const
{
    if (m_count == 0)
        return nullptr;
    const quint64 hash = indexHashOf(key);
    for (std::size_t at = homeOf(hash); m_slots[at] != 0; at = after(at)) {
        if ((m_slots[at] ^ hash) <= kAddressBits && recordIn(m_slots[at])->key() == key)
            return recordIn(m_slots[at]);
    }
    return nullptr;
}

std::size_t KeyIndex::placeOf(const PackedRecord &held) const
{
    std::size_t at = homeOf(indexHashOf(held.key()));
    while (recordIn(m_slots[at]) != &held)
        at = after(at);
    return at;
}

void KeyIndex::add(const PackedRecord &record)
{
    const quint64 hash = indexHashOf(record.key());
    std::size_t at = homeOf(hash);
    while (m_slots[at] != 0)
        at = after(at);
    m_slots[at] = slotFor(record, hash);
    ++m_count;
}

void KeyIndex::replace(const PackedRecord &held, const PackedRecord &record)
{
    quint64 &slot = m_slots[placeOf(held)];
    slot = slotFor(record, slot);
}

/// Moves later slots into the gap, unless that would put them before their home.
void KeyIndex::remove(const PackedRecord &held)
{
    std::size_t gap = placeOf(held);
    for (std::size_t at = after(gap); m_slots[at] != 0; at = after(at)) {
        const std::size_t home = homeOf(indexHashOf(recordIn(m_slots[at])->key()));
        const bool stays = gap < at ? gap < home && home <= at : gap < home || home <= at;
        if (!stays)
            m_slots[std::exchange(gap, at)] = m_slots[at];
    }
    m_slots[gap] = 0;
    --m_count;
}

bool KeyIndex::isEvacuated() const
{
    return !m_slots.empty() && m_slots.size() * sizeof(quint64) <= RecordPool::kPooledBytesMax &&
           RecordPool::isEvacuated(m_slots.data());
}

KeyIndex KeyIndex::resized() const
{
    KeyIndex copy(m_slots.get_allocator().pool());
    copy.m_slots.resize(kSlotsMin + m_count * 9 / 5);
    for (const quint64 slot : m_slots) {
        if (slot != 0)
            copy.add(*recordIn(slot));
    }
    return copy;
}

} // namespace dynakv::table

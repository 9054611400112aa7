// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/partition.h"

#include "daemon/core/data/history.h"

#include <algorithm>
#include <utility>

namespace dynakv::table {

Partition::Partition(RecordPool &pool)
    : m_pool(pool)
    , m_slots(Less(), PoolAllocator<Slot>(pool))
    , m_index(pool)
    , m_leaves(PoolAllocator<quint64>(pool))
{
}

Partition::Slots::const_iterator Partition::seek(QByteArrayView key, bool isExclusive) const
{
    if (key.isEmpty())
        return m_slots.begin();
    return isExclusive ? m_slots.upper_bound(key) : m_slots.lower_bound(key);
}

Change Partition::apply(const core::RecordView &record, const core::Stamp &stamp, quint8 leaf,
                        quint64 treeKey, const std::function<void(const PackedRecord &)> &replaced)
{
    PackedRecord *const held = m_index.find(record.key);
    quint64 treeChange = core::treeElement(treeKey, record.key, stamp);
    if (held) {
        const core::Stamp heldStamp = held->stamp();
        if (stamp == heldStamp)
            return {Applied::Identical};
        if (stamp < heldStamp)
            return {Applied::Older};
        treeChange ^= core::treeElement(treeKey, record.key, heldStamp);
        replaced(*held);
    } else if (!m_index.hasSpace()) {
        resizeIndex();
    }

    PackedRecord::Owner unused(PackedRecord::pack(m_pool, record, stamp.contentHash), {&m_pool});
    // A record that keeps its address needs no search in the btree.
    const bool staysInPlace = held && held->canBecome(*unused);
    const auto at = staysInPlace ? m_slots.end() : m_slots.lower_bound(record.key);
    const std::unique_lock lock(m_mutex);
    m_leaves.resize(core::kLeafCount);
    m_leaves[leaf] ^= treeChange;
    m_root ^= treeChange;
    if (staysInPlace) {
        held->become(*unused);
        return {Applied::Newer, held};
    }
    PackedRecord *const packed = unused.release();
    if (held) {
        m_index.replace(*held, *packed);
        unused.reset(std::exchange(at->record, packed));
    } else {
        insert(at, packed);
    }
    return {Applied::Newer, packed};
}

void Partition::insert(Slots::const_iterator before, PackedRecord *record)
{
    m_slots.insert(before, Slot{record});
    m_index.add(*record);
}

/// The readers wait only for the exchange.
void Partition::resizeIndex()
{
    KeyIndex resized = m_index.resized();
    const std::unique_lock lock(m_mutex);
    std::swap(m_index, resized);
}

const PackedRecord *Partition::append(const core::RecordView &record, quint8 leaf, quint64 treeKey)
{
    if (!m_slots.empty() && !Less()(*m_slots.rbegin(), record.key))
        return nullptr;
    if (!m_index.hasSpace())
        resizeIndex();
    const core::Stamp stamp = {record.version, core::contentHashOf(record)};
    const quint64 element = core::treeElement(treeKey, record.key, stamp);
    if (m_leaves.empty())
        m_leaves.resize(core::kLeafCount);
    m_leaves[leaf] ^= element;
    m_root ^= element;
    PackedRecord *packed = PackedRecord::pack(m_pool, record, stamp.contentHash);
    insert(m_slots.end(), packed);
    return packed;
}

PackedRecord::Owner Partition::remove(const PackedRecord &held, quint8 leaf, quint64 treeKey)
{
    if (m_index.isSparse())
        resizeIndex();
    const auto at = m_slots.find(held.key());
    const quint64 element = core::treeElement(treeKey, held.key(), held.stamp());
    const std::unique_lock lock(m_mutex);
    m_leaves[leaf] ^= element;
    m_root ^= element;
    PackedRecord *const removed = at->record;
    m_slots.erase(at);
    m_index.remove(held);
    return {removed, {&m_pool}};
}

void Partition::clear(const std::function<void(const PackedRecord &)> &removed)
{
    Slots oldSlots(Less(), m_slots.get_allocator());
    KeyIndex oldIndex(m_pool);
    Leaves oldLeaves(m_leaves.get_allocator());
    {
        const std::unique_lock lock(m_mutex);
        m_slots.swap(oldSlots);
        std::swap(m_index, oldIndex);
        m_leaves.swap(oldLeaves);
        m_root = 0;
    }
    for (const Slot &slot : oldSlots)
        removed(*PackedRecord::Owner(slot.record, {&m_pool}));
}

bool Partition::evacuate(QByteArray &after, int visits, const Moves &moves)
{
    auto at = seek(after, true);
    for (; at != m_slots.end() && visits > 0; ++at, --visits) {
        const PackedRecord &old = *at->record;
        if (!old.isEvacuated())
            continue;
        PackedRecord::Owner unused(PackedRecord::pack(m_pool, old.view(), old.contentHash()),
                                   {&m_pool});
        if (moves(old, *unused)) {
            const std::unique_lock lock(m_mutex);
            m_index.replace(old, *unused);
            unused.reset(std::exchange(at->record, unused.release()));
        }
    }
    if (at != m_slots.end()) {
        after = std::prev(at)->record->key().toByteArray();
        return false;
    }
    after.clear();
    const auto isEvacuated = [](const auto &part) { return RecordPool::isEvacuated(&part); };
    if (std::any_of(m_slots.begin(), m_slots.end(), isEvacuated)) {
        Slots copy(m_slots);
        const std::unique_lock lock(m_mutex);
        m_slots.swap(copy);
    }
    if (m_index.isEvacuated())
        resizeIndex();
    if (!m_leaves.empty() && isEvacuated(m_leaves.front())) {
        Leaves copy(m_leaves);
        const std::unique_lock lock(m_mutex);
        m_leaves.swap(copy);
    }
    return true;
}

qint64 Partition::size() const
{
    const std::shared_lock lock(m_mutex);
    return static_cast<qint64>(m_slots.size());
}

void Partition::rebuildTree(quint64 treeKey)
{
    if (m_slots.empty())
        return;
    Leaves leaves(core::kLeafCount, 0, m_leaves.get_allocator());
    quint64 root = 0;
    for (const Slot &slot : m_slots) {
        const QByteArrayView key = slot.record->key();
        const quint64 element = core::treeElement(treeKey, key, slot.record->stamp());
        leaves[core::slotOf(key).leaf] ^= element;
        root ^= element;
    }
    const std::unique_lock lock(m_mutex);
    m_leaves.swap(leaves);
    m_root = root;
}

quint64 Partition::root() const
{
    const std::shared_lock lock(m_mutex);
    return m_root;
}

core::TreeLeaves Partition::leaves() const
{
    const std::shared_lock lock(m_mutex);
    core::TreeLeaves leaves = {};
    std::ranges::copy(m_leaves, leaves.begin());
    return leaves;
}

Walk Partition::visitSlice(Bound &bound, const Visitor &visit) const
{
    Scan scan(*this, bound, Order::Ascending);
    const PackedRecord *last = nullptr;
    Walk walk = Walk::SliceFull;
    for (int visited = 0; visited < kSliceItems && walk == Walk::SliceFull; ++visited) {
        const PackedRecord *record = scan.record();
        if (!record)
            return Walk::Ended;
        last = record;
        if (!visit(*last))
            walk = Walk::Stopped;
        scan.advance();
    }
    bound = {last->key().toByteArray(), true};
    return walk;
}

qint64 Partition::count(QByteArrayView first, QByteArrayView end, qint64 max,
                        std::optional<qint64> liveAtMs) const
{
    qint64 count = 0;
    Bound bound = {first.toByteArray(), false};
    while (count < max) {
        const std::shared_lock lock(m_mutex);
        auto at = seek(bound.key, bound.isExclusive);
        const auto stop = end.isEmpty() ? m_slots.end() : seek(end, false);
        const PackedRecord *last = nullptr;
        for (int visited = 0; visited < kSliceItems; ++visited, ++at) {
            if (at == stop)
                return count;
            last = at->record;
            count += !liveAtMs || (last->isLive(*liveAtMs) && !core::isHidden(last->key())) ? 1 : 0;
        }
        bound = {last->key().toByteArray(), true};
    }
    return count;
}

} // namespace dynakv::table

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/table_impl.h"

/// The part of Table that serves snapshots.
namespace dynakv::table {
namespace {

/// Turns the number of a change into the mark of the view \a id, and back. So a client cannot count
/// the writes of others, and a mark from before a restart names no change.
quint64 masked(quint64 number, quint64 id, quint64 boot)
{
    return number ^ core::hashBytes(QByteArray::number(id), boot);
}

} // namespace

const std::shared_ptr<core::KeptRecords> &Table::keptRecords() const
{
    return m_impl->kept;
}

std::shared_ptr<core::TableView> Table::openView(core::ViewScope scope) const
{
    const std::scoped_lock lock(m_impl->writer);
    const quint64 mark = masked(changes().lastSeq(), scope.id, boot());
    return std::make_shared<core::TableView>(*this, std::move(scope), mark);
}

std::optional<std::set<QByteArray>>
Table::changedKeys(quint64 id, quint64 mark, const core::ViewScope &scope, std::size_t max) const
{
    std::set<QByteArray> keys;
    const auto add = [&](quint64, const KeyChange &change) {
        if (change.kind != ChangeKind::Gap && change.key.startsWith(scope.prefix) &&
            scope.partitions[core::slotOf(change.key).partition])
            keys.insert(change.key.toByteArray());
        return keys.size() <= max;
    };
    const quint64 lastSeq = changes().lastSeq();
    ChangeCursor cursor{masked(mark, id, boot())};
    if (boot() == 0 || cursor.seq > lastSeq)
        return std::nullopt;
    while (cursor.seq < lastSeq) {
        if (changes().read(cursor, kSliceItems, add) == ChangeRead::Lost || keys.size() > max)
            return std::nullopt;
    }
    return keys;
}

/// Gives the records of \a partition to the views. The caller holds the writer's lock.
void Table::keepForViews(quint8 partition)
{
    Bound bound;
    for (Walk walk = Walk::SliceFull; walk == Walk::SliceFull && m_impl->kept->hasViews();) {
        std::vector<QByteArray> keys;
        walk = visitSlice(partition, bound, [&keys](const core::RecordView &record) {
            keys.push_back(record.key.toByteArray());
            return true;
        });
        for (const QByteArray &key : keys)
            m_impl->kept->beforeRemoving(key, *this);
    }
}

} // namespace dynakv::table

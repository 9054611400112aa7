// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/values/tables/row_change.h"

#include <QAbstractTableModel>

namespace dynakv::admin {

/// The rows of a hash, set, sorted set or list, filtered and sorted.
///
/// Persistent indexes follow their entries through each new version, filter and order. So a view
/// keeps its selection while other clients write.
class CollectionModel final : public QAbstractTableModel
{
    Q_OBJECT
public:
    using QAbstractTableModel::QAbstractTableModel;

    /// Shows another collection, in its own order and without a filter. Null shows nothing.
    void reset(SharedCollection collection);
    /// Shows a later version of the same collection, which has the same kind.
    void update(SharedCollection collection);
    /// Shows only the rows whose name or value contains \a text, in any case.
    void setFilter(const QString &text);
    /// Sorts numbers by their size and before other texts, and those by their bytes.
    void sort(int column, Qt::SortOrder order) override;

    [[nodiscard]] const SharedCollection &collection() const { return m_collection; }
    /// Returns the position in the collection of the entry in \a row. That is its rank.
    [[nodiscard]] int positionOf(int row) const { return m_positions[std::size_t(row)]; }
    /// Returns the row of the entry at \a position, or kNoRow if the filter hides it.
    [[nodiscard]] int rowOf(int position) const { return m_rows[std::size_t(position)]; }
    [[nodiscard]] const text::Collection::Entry &entryOf(int row) const;
    [[nodiscard]] RowPart partOf(int column) const { return m_parts[std::size_t(column)]; }
    [[nodiscard]] int columnOf(RowPart part) const;

    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] int columnCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;
    [[nodiscard]] QVariant headerData(int section, Qt::Orientation orientation,
                                      int role) const override;

private:
    void rearrange(SharedCollection collection);
    void arrange();
    void sortByText(RowPart part);

    SharedCollection m_collection;
    std::vector<RowPart> m_parts;
    std::vector<int> m_positions; ///< The position in the collection for each row.
    std::vector<int> m_rows;      ///< The row for each position.
    QString m_filter;
    int m_sortColumn = 0;
    Qt::SortOrder m_sortOrder = Qt::AscendingOrder;
};

} // namespace dynakv::admin

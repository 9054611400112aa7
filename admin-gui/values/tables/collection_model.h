// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/values/tables/row_change.h"
#include "shared/client/rows.h"

#include <QAbstractTableModel>

namespace dynakv::admin {

/// The rows of a collection, filtered and sorted. Of a *paged* one it has only some rows, in their
/// own order or the reverse, and the nodes filter them.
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
    /// Shows a paged collection, of which it has no row yet.
    void resetPaged(text::Collection::Kind kind);
    /// Shows these \a rows of it. Unless they \a areMatches, the others take their space too.
    void update(const client::Rows &rows, bool areMatches);
    /// Writes scores and ids that look like times as dates.
    void setShowsDates(bool isOn);
    /// Shows only the rows whose name or value contains \a text, in any case.
    void setFilter(const QString &text);
    /// Sorts numbers by their size and before other texts, and those by their bytes.
    void sort(int column, Qt::SortOrder order) override;

    [[nodiscard]] const SharedCollection &collection() const { return m_collection; }
    [[nodiscard]] bool isPaged() const { return m_pagedLength.has_value(); }
    /// Returns the number of rows without the filter.
    [[nodiscard]] qint64 length() const;
    /// Returns the position in collection() of the entry in \a row, or kNoRow if it is not loaded.
    [[nodiscard]] int positionOf(int row) const;
    /// Returns the row of the entry at \a position, or kNoRow if the filter hides it.
    [[nodiscard]] int rowOf(int position) const;
    [[nodiscard]] qint64 rankOf(int row) const;
    [[nodiscard]] const text::Collection::Entry &entryOf(int row) const;
    [[nodiscard]] RowPart partOf(int column) const { return m_parts[std::size_t(column)]; }
    [[nodiscard]] int columnOf(RowPart part) const;

    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] int columnCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;
    [[nodiscard]] QVariant headerData(int section, Qt::Orientation orientation,
                                      int role) const override;

private:
    /// Runs \a change, which may replace the collection, and arranges the rows again.
    void rearrange(const std::function<void()> &change);
    [[nodiscard]] int mirrored(qint64 rank) const;
    void arrange();
    void sortByText(RowPart part);

    SharedCollection m_collection;
    std::vector<RowPart> m_parts;
    std::vector<int> m_positions; ///< The position in the collection for each row.
    std::vector<int> m_rows;      ///< The row for each position.
    std::optional<qint64> m_pagedLength;
    std::vector<qint64> m_ranks; ///< Of a paged collection: the rank for each position.
    bool m_isSparse = false;     ///< Each rank has a row.
    bool m_showsDates = false;
    QString m_filter;
    int m_sortColumn = 0;
    Qt::SortOrder m_sortOrder = Qt::AscendingOrder;
};

} // namespace dynakv::admin

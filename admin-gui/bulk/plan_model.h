// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/planner.h"

#include <QAbstractTableModel>

namespace dynakv::admin {

/// The changes of a plan, each with a check box. At first, the keys that lose a value come first,
/// and those that the plan leaves alone come last. A change that the filter hides stays chosen.
class PlanModel final : public QAbstractTableModel
{
    Q_OBJECT
public:
    enum Column { KeyColumn, ChangeColumn, ColumnCount };
    using Kind = bulk::Change::Kind;
    struct Counts
    {
        qint64 shown = 0;
        qint64 shownAndChosen = 0;
        qint64 chosen = 0;
    };

    /// At first, all changes are chosen.
    PlanModel(bulk::Plan plan, QObject *parent);

    [[nodiscard]] const bulk::Plan &plan() const { return m_plan; }
    /// Returns the change in \a row, or null for a key that is left alone.
    [[nodiscard]] const bulk::Change *changeAt(int row) const;
    /// Returns why the key in \a row is left alone, as a sentence. Empty if it is not.
    [[nodiscard]] QString reasonAt(int row) const;
    /// Shows only the keys that contain \a text, in any case.
    void setFilter(const QString &text);
    void chooseShown(Kind kind, bool isChosen);
    [[nodiscard]] Counts count(Kind kind) const;
    /// Returns the chosen changes in byte order, also the hidden ones.
    [[nodiscard]] std::vector<bulk::Change> chosen() const;

    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] int columnCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] Qt::ItemFlags flags(const QModelIndex &index) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;
    bool setData(const QModelIndex &index, const QVariant &value, int role) override;
    [[nodiscard]] QVariant headerData(int section, Qt::Orientation orientation,
                                      int role) const override;
    void sort(int column, Qt::SortOrder order) override;

private:
    // An entry is the index of a change. After the changes come the keys that are left alone.
    [[nodiscard]] const bulk::Change *changeOf(std::size_t entry) const;
    [[nodiscard]] const QByteArray &keyOf(std::size_t entry) const;
    [[nodiscard]] int rankOf(std::size_t entry) const;
    void arrangeRows();

    bulk::Plan m_plan;
    std::vector<bool> m_isChosen;    ///< One for each change.
    std::vector<std::size_t> m_rows; ///< The entry in each row.
    QString m_filter;
    int m_sortColumn = ChangeColumn;
    Qt::SortOrder m_sortOrder = Qt::AscendingOrder;
};

} // namespace dynakv::admin

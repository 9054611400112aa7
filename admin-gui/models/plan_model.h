// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/planner.h"

#include <QAbstractTableModel>

namespace dynakv::admin {

/// The changes of a plan, each with a check box. The keys that the plan leaves alone come last.
class PlanModel final : public QAbstractTableModel
{
    Q_OBJECT
public:
    enum Column { KeyColumn, ChangeColumn, ColumnCount };
    using Kind = bulk::Change::Kind;

    /// At first, all changes are chosen.
    PlanModel(bulk::Plan plan, QObject *parent);

    [[nodiscard]] const bulk::Plan &plan() const { return m_plan; }
    /// Returns the change in \a row, or null for a key that is left alone.
    [[nodiscard]] const bulk::Change *changeAt(int row) const;
    /// Returns why the key in \a row is left alone, as a sentence. Empty if it is not.
    [[nodiscard]] QString reasonAt(int row) const;
    void chooseAll(Kind kind, bool isChosen);
    [[nodiscard]] qint64 countChosen(Kind kind) const;
    [[nodiscard]] std::vector<bulk::Change> chosen() const;

    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] int columnCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] Qt::ItemFlags flags(const QModelIndex &index) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;
    bool setData(const QModelIndex &index, const QVariant &value, int role) override;
    [[nodiscard]] QVariant headerData(int section, Qt::Orientation orientation,
                                      int role) const override;

private:
    [[nodiscard]] const std::pair<QByteArray, QByteArray> &leftAloneAt(int row) const;

    bulk::Plan m_plan;
    std::vector<bool> m_isChosen; ///< One for each change.
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/plan_model.h"

#include "admin-gui/widgets/display_text.h"

#include <algorithm>

namespace dynakv::admin {

PlanModel::PlanModel(bulk::Plan plan, QObject *parent)
    : QAbstractTableModel(parent)
    , m_plan(std::move(plan))
    , m_isChosen(m_plan.changes.size(), true)
{
    arrangeRows();
}

const bulk::Change *PlanModel::changeOf(std::size_t entry) const
{
    return entry < m_plan.changes.size() ? &m_plan.changes[entry] : nullptr;
}

const QByteArray &PlanModel::keyOf(std::size_t entry) const
{
    return changeOf(entry) ? m_plan.changes[entry].key
                           : m_plan.leftAlone[entry - m_plan.changes.size()].first;
}

int PlanModel::rankOf(std::size_t entry) const
{
    const bulk::Change *const change = changeOf(entry);
    return !change ? 3 : change->kind == Kind::Create ? 2 : change->kind == Kind::Delete ? 1 : 0;
}

const bulk::Change *PlanModel::changeAt(int row) const
{
    return row < 0 ? nullptr : changeOf(m_rows[std::size_t(row)]);
}

QString PlanModel::reasonAt(int row) const
{
    if (changeAt(row))
        return {};
    return displaySentence(
        m_plan.leftAlone[m_rows[std::size_t(row)] - m_plan.changes.size()].second);
}

void PlanModel::setFilter(const QString &text)
{
    m_filter = text;
    arrangeRows();
}

void PlanModel::sort(int column, Qt::SortOrder order)
{
    m_sortColumn = column;
    m_sortOrder = order;
    arrangeRows();
}

void PlanModel::arrangeRows()
{
    beginResetModel();
    m_rows.clear();
    for (std::size_t entry = 0; entry < m_plan.changes.size() + m_plan.leftAlone.size(); ++entry)
        if (m_filter.isEmpty() || displayKey(keyOf(entry)).contains(m_filter, Qt::CaseInsensitive))
            m_rows.push_back(entry);
    // The changes are in byte order, and stay so within each kind.
    std::ranges::stable_sort(m_rows, [this](std::size_t a, std::size_t b) {
        if (m_sortOrder == Qt::DescendingOrder)
            std::swap(a, b);
        return m_sortColumn == KeyColumn ? keyOf(a) < keyOf(b) : rankOf(a) < rankOf(b);
    });
    endResetModel();
}

void PlanModel::chooseShown(Kind kind, bool isChosen)
{
    for (const std::size_t entry : m_rows)
        if (changeOf(entry) && changeOf(entry)->kind == kind)
            m_isChosen[entry] = isChosen;
    if (rowCount() > 0)
        Q_EMIT dataChanged(index(0, KeyColumn), index(rowCount() - 1, KeyColumn));
}

PlanModel::Counts PlanModel::count(Kind kind) const
{
    Counts counts;
    for (std::size_t i = 0; i < m_isChosen.size(); ++i)
        counts.chosen += m_isChosen[i] && m_plan.changes[i].kind == kind ? 1 : 0;
    for (const std::size_t entry : m_rows) {
        if (changeOf(entry) && changeOf(entry)->kind == kind) {
            ++counts.shown;
            counts.shownAndChosen += m_isChosen[entry] ? 1 : 0;
        }
    }
    return counts;
}

std::vector<bulk::Change> PlanModel::chosen() const
{
    std::vector<bulk::Change> changes;
    for (std::size_t i = 0; i < m_isChosen.size(); ++i)
        if (m_isChosen[i])
            changes.push_back(m_plan.changes[i]);
    return changes;
}

int PlanModel::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : static_cast<int>(m_rows.size());
}

int PlanModel::columnCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : ColumnCount;
}

Qt::ItemFlags PlanModel::flags(const QModelIndex &index) const
{
    Qt::ItemFlags result = QAbstractTableModel::flags(index);
    return result.setFlag(Qt::ItemIsUserCheckable,
                          index.column() == KeyColumn && changeAt(index.row()));
}

QVariant PlanModel::data(const QModelIndex &index, int role) const
{
    if (!index.isValid())
        return {};
    const bulk::Change *const change = changeAt(index.row());
    if (index.column() == ChangeColumn && role == Qt::DisplayRole)
        return !change                        ? tr("Left alone")
               : change->kind == Kind::Create ? tr("New")
               : change->kind == Kind::Update ? tr("Changed")
                                              : tr("To delete");
    if (index.column() != KeyColumn)
        return {};
    const std::size_t entry = m_rows[std::size_t(index.row())];
    const QByteArray &key = keyOf(entry);
    if (role == Qt::DisplayRole)
        return displayKey(key);
    if (role == Qt::ToolTipRole)
        return toolTipOf(displayKey(key));
    if (role == Qt::CheckStateRole && change)
        return m_isChosen[entry] ? Qt::Checked : Qt::Unchecked;
    return {};
}

bool PlanModel::setData(const QModelIndex &index, const QVariant &value, int role)
{
    if (role != Qt::CheckStateRole || !flags(index).testFlag(Qt::ItemIsUserCheckable))
        return false;
    m_isChosen[m_rows[std::size_t(index.row())]] = value.toInt() == Qt::Checked;
    Q_EMIT dataChanged(index, index);
    return true;
}

QVariant PlanModel::headerData(int section, Qt::Orientation orientation, int role) const
{
    if (orientation != Qt::Horizontal || role != Qt::DisplayRole)
        return {};
    return section == KeyColumn ? tr("Key") : tr("Change");
}

} // namespace dynakv::admin

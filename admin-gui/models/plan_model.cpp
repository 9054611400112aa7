// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/models/plan_model.h"

#include "admin-gui/models/display_text.h"

namespace dynakv::admin {

PlanModel::PlanModel(bulk::Plan plan, QObject *parent)
    : QAbstractTableModel(parent)
    , m_plan(std::move(plan))
    , m_isChosen(m_plan.changes.size(), true)
{
}

const bulk::Change *PlanModel::changeAt(int row) const
{
    return row < std::ssize(m_plan.changes) ? &m_plan.changes[std::size_t(row)] : nullptr;
}

const std::pair<QByteArray, QByteArray> &PlanModel::leftAloneAt(int row) const
{
    return m_plan.leftAlone[std::size_t(row) - m_plan.changes.size()];
}

QString PlanModel::reasonAt(int row) const
{
    return changeAt(row) ? QString() : displaySentence(leftAloneAt(row).second);
}

void PlanModel::chooseAll(Kind kind, bool isChosen)
{
    for (std::size_t i = 0; i < m_isChosen.size(); ++i)
        if (m_plan.changes[i].kind == kind)
            m_isChosen[i] = isChosen;
    if (rowCount() > 0)
        Q_EMIT dataChanged(index(0, KeyColumn), index(rowCount() - 1, KeyColumn));
}

qint64 PlanModel::countChosen(Kind kind) const
{
    qint64 count = 0;
    for (std::size_t i = 0; i < m_isChosen.size(); ++i)
        count += m_isChosen[i] && m_plan.changes[i].kind == kind ? 1 : 0;
    return count;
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
    return parent.isValid() ? 0 : static_cast<int>(m_plan.changes.size() + m_plan.leftAlone.size());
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
    const QByteArray &key = change ? change->key : leftAloneAt(index.row()).first;
    if (role == Qt::DisplayRole)
        return displayKey(key);
    if (role == Qt::ToolTipRole)
        return toolTipOf(displayKey(key));
    if (role == Qt::CheckStateRole && change)
        return m_isChosen[std::size_t(index.row())] ? Qt::Checked : Qt::Unchecked;
    return {};
}

bool PlanModel::setData(const QModelIndex &index, const QVariant &value, int role)
{
    if (role != Qt::CheckStateRole || !flags(index).testFlag(Qt::ItemIsUserCheckable))
        return false;
    m_isChosen[std::size_t(index.row())] = value.toInt() == Qt::Checked;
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

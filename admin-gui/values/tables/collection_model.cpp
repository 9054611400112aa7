// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/collection_model.h"

#include "admin-gui/widgets/display_text.h"

#include <algorithm>

namespace dynakv::admin {
namespace {

QVariant alignmentOf(RowPart part)
{
    const bool isNumber = part == RowPart::Rank || part == RowPart::Score;
    return int(Qt::AlignVCenter | (isNumber ? Qt::AlignRight : Qt::AlignLeft));
}

} // namespace

void CollectionModel::reset(SharedCollection collection)
{
    beginResetModel();
    m_collection = std::move(collection);
    m_parts = m_collection ? rowPartsOf(m_collection->kind) : std::vector<RowPart>();
    m_filter.clear();
    m_sortColumn = 0;
    m_sortOrder = Qt::AscendingOrder;
    arrange();
    endResetModel();
}

void CollectionModel::update(SharedCollection collection)
{
    rearrange(std::move(collection));
}

void CollectionModel::setFilter(const QString &text)
{
    if (std::exchange(m_filter, text) != text)
        rearrange(m_collection);
}

void CollectionModel::sort(int column, Qt::SortOrder order)
{
    if (column < 0 || column >= columnCount() || (column == m_sortColumn && order == m_sortOrder))
        return;
    m_sortColumn = column;
    m_sortOrder = order;
    rearrange(m_collection);
}

/// One change of the layout is much quicker than a signal for each row that comes, goes or moves.
void CollectionModel::rearrange(SharedCollection collection)
{
    Q_EMIT layoutAboutToBeChanged();
    const QModelIndexList from = persistentIndexList();
    const bool isNew = collection != m_collection && !from.isEmpty();
    const std::vector<int> matches =
        isNew ? matchRows(*m_collection, *collection) : std::vector<int>();
    const std::vector<int> positions = std::exchange(m_positions, {});
    m_collection = std::move(collection);
    arrange();
    QModelIndexList to;
    for (const QModelIndex &old : from) {
        const int before = positions[std::size_t(old.row())];
        const int position = isNew ? matches[std::size_t(before)] : before;
        to += index(position == kNoRow ? kNoRow : rowOf(position), old.column());
    }
    changePersistentIndexList(from, to);
    Q_EMIT layoutChanged();
}

void CollectionModel::arrange()
{
    m_positions.clear();
    m_rows.assign(m_collection ? m_collection->entries.size() : 0, kNoRow);
    if (!m_collection)
        return;
    const std::optional<QByteArray> unescaped = keyFromDisplay(m_filter);
    const auto fits = [&](const QByteArray &bytes) {
        return (unescaped && bytes.contains(*unescaped)) ||
               QString::fromUtf8(bytes).contains(m_filter, Qt::CaseInsensitive);
    };
    for (int position = 0; const auto &entry : m_collection->entries) {
        if (m_filter.isEmpty() || fits(entry.name) || fits(entry.value))
            m_positions.push_back(position);
        ++position;
    }
    if (const RowPart part = partOf(m_sortColumn); part == RowPart::Name || part == RowPart::Value)
        sortByText(part);
    if (m_sortOrder == Qt::DescendingOrder)
        std::ranges::reverse(m_positions);
    for (int row = 0; const int position : m_positions)
        m_rows[std::size_t(position)] = row++;
}

void CollectionModel::sortByText(RowPart part)
{
    struct Cell
    {
        std::optional<double> number;
        QByteArrayView text;
        int position = 0;
    };
    std::vector<Cell> cells;
    cells.reserve(m_positions.size());
    for (const int position : m_positions) {
        const auto &entry = m_collection->entries[std::size_t(position)];
        const QByteArray &text = part == RowPart::Value ? entry.value : entry.name;
        const bool mayBeNumber = !text.isEmpty() && text.front() >= '-' && text.front() <= '9';
        cells.push_back({mayBeNumber ? scoreFrom(text) : std::nullopt, text, position});
    }
    const auto isBefore = [](const Cell &one, const Cell &other) {
        if (one.number == other.number)
            return one.text < other.text;
        return one.number && (!other.number || *one.number < *other.number);
    };
    if (std::ranges::is_sorted(cells, isBefore))
        return;
    std::ranges::stable_sort(cells, isBefore);
    std::ranges::transform(cells, m_positions.begin(), &Cell::position);
}

const text::Collection::Entry &CollectionModel::entryOf(int row) const
{
    return m_collection->entries[std::size_t(positionOf(row))];
}

int CollectionModel::columnOf(RowPart part) const
{
    return int(std::ranges::find(m_parts, part) - m_parts.begin());
}

int CollectionModel::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : int(m_positions.size());
}

int CollectionModel::columnCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : int(m_parts.size());
}

QVariant CollectionModel::data(const QModelIndex &index, int role) const
{
    if (!index.isValid())
        return {};
    const RowPart part = partOf(index.column());
    if (role == Qt::TextAlignmentRole)
        return alignmentOf(part);
    if (role != Qt::DisplayRole && role != Qt::ToolTipRole)
        return {};
    const QString text = part == RowPart::Rank ? QString::number(positionOf(index.row()))
                                               : excerptOf(bytesOf(entryOf(index.row()), part));
    return role == Qt::DisplayRole ? text : toolTipOf(text);
}

QVariant CollectionModel::headerData(int section, Qt::Orientation orientation, int role) const
{
    if (orientation != Qt::Horizontal || section < 0 || section >= columnCount())
        return {};
    if (role == Qt::TextAlignmentRole)
        return alignmentOf(partOf(section));
    return role == Qt::DisplayRole ? titleOf(partOf(section), m_collection->kind) : QVariant();
}

} // namespace dynakv::admin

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
    m_pagedLength.reset();
    m_ranks.clear();
    m_isSparse = false;
    m_sortColumn = 0;
    m_sortOrder = Qt::AscendingOrder;
    arrange();
    endResetModel();
}

void CollectionModel::resetPaged(text::Collection::Kind kind)
{
    reset(std::make_shared<text::Collection>(kind));
    m_pagedLength = 0;
}

void CollectionModel::update(SharedCollection collection)
{
    rearrange([&] { m_collection = std::move(collection); });
}

void CollectionModel::update(const client::Rows &rows, bool areMatches)
{
    rearrange([&] {
        m_collection = std::make_shared<text::Collection>(rows.rows);
        m_ranks = rows.indexes;
        m_pagedLength = std::min<qint64>(rows.count, std::numeric_limits<int>::max() / 64);
        m_isSparse = !areMatches;
    });
}

void CollectionModel::setShowsDates(bool isOn)
{
    rearrange([&] { m_showsDates = isOn; });
}

void CollectionModel::setFilter(const QString &text)
{
    if (!isPaged() && text != m_filter)
        rearrange([&] { m_filter = text; });
}

void CollectionModel::sort(int column, Qt::SortOrder order)
{
    if (column < 0 || column >= columnCount() || (column == m_sortColumn && order == m_sortOrder))
        return;
    rearrange([&] {
        m_sortColumn = column;
        m_sortOrder = order;
    });
}

/// One change of the layout is much quicker than a signal for each row that comes, goes or moves.
void CollectionModel::rearrange(const std::function<void()> &change)
{
    Q_EMIT layoutAboutToBeChanged();
    const QModelIndexList from = persistentIndexList();
    const SharedCollection old = m_collection;
    const bool wasSparse = m_isSparse;
    std::vector<std::pair<int, qint64>> places;
    for (const QModelIndex &cell : from)
        places.emplace_back(positionOf(cell.row()), rankOf(cell.row()));
    change();
    arrange();
    const bool isNew = old != m_collection && !from.isEmpty();
    const std::vector<int> matches = isNew ? matchRows(*old, *m_collection) : std::vector<int>();
    const auto newRowOf = [&](int before, qint64 rank) {
        const int position = isNew && before != kNoRow ? matches[std::size_t(before)] : before;
        if (position != kNoRow &&
            (!isPaged() || m_collection->entries[std::size_t(position)].name ==
                               old->entries[std::size_t(before)].name))
            return rowOf(position);
        // Only a row that both versions have loaded is known to be gone.
        const bool isGone = before != kNoRow && std::ranges::binary_search(m_ranks, rank);
        return wasSparse && m_isSparse && !isGone && rank < length() ? mirrored(rank) : kNoRow;
    };
    QModelIndexList to;
    for (std::size_t i = 0; const QModelIndex &cell : from)
        to += index(std::apply(newRowOf, places[i++]), cell.column());
    changePersistentIndexList(from, to);
    Q_EMIT layoutChanged();
}

qint64 CollectionModel::length() const
{
    return m_pagedLength.value_or(m_collection ? std::ssize(m_collection->entries) : 0);
}

/// Converts between a rank and a row, if each rank has one.
int CollectionModel::mirrored(qint64 rank) const
{
    return int(m_sortOrder == Qt::AscendingOrder ? rank : length() - 1 - rank);
}

int CollectionModel::positionOf(int row) const
{
    if (!m_isSparse)
        return m_positions[std::size_t(row)];
    const qint64 position = m_ranks.empty() ? -1 : mirrored(row) - m_ranks.front();
    return position >= 0 && position < std::ssize(m_ranks) ? int(position) : kNoRow;
}

int CollectionModel::rowOf(int position) const
{
    return m_isSparse ? mirrored(m_ranks[std::size_t(position)]) : m_rows[std::size_t(position)];
}

qint64 CollectionModel::rankOf(int row) const
{
    return m_isSparse  ? mirrored(row)
           : isPaged() ? m_ranks[std::size_t(positionOf(row))]
                       : positionOf(row);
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
    if (const RowPart part = partOf(m_sortColumn);
        !isPaged() && (part == RowPart::Name || part == RowPart::Value))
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
    static const text::Collection::Entry none;
    const int position = positionOf(row);
    return m_collection && position != kNoRow ? m_collection->entries[std::size_t(position)] : none;
}

int CollectionModel::columnOf(RowPart part) const
{
    return int(std::ranges::find(m_parts, part) - m_parts.begin());
}

int CollectionModel::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : int(m_isSparse ? length() : std::ssize(m_positions));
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
    if (part == RowPart::Rank)
        return QString::number(rankOf(index.row()));
    if (positionOf(index.row()) == kNoRow)
        return QStringLiteral("…");
    const QByteArray bytes = bytesOf(entryOf(index.row()), part);
    if (role == Qt::ToolTipRole)
        return toolTipOf(excerptOf(bytes));
    const bool mayBeTime = m_showsDates && part == timePartOf(m_collection->kind);
    const auto unixMs = mayBeTime ? unixMsOf(bytes) : std::nullopt;
    return unixMs ? displayTime(*unixMs) : excerptOf(bytes);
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

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/place.h"
#include "admin-gui/keys/folder_model.h"
#include "admin-gui/widgets/display_text.h"

#include <algorithm>

/// The part of FolderModel that views read. An index points to the folder that contains its row.
namespace dynakv::admin {
namespace {

/// The next page loads this many rows before the end, so that the arrow keys reach it in time.
constexpr std::size_t kRowsAhead = 20;

const Folder &folderWith(const QModelIndex &index)
{
    return *static_cast<const Folder *>(index.constInternalPointer());
}

} // namespace

const FolderRow *FolderModel::rowAt(const QModelIndex &index)
{
    const auto &rows = folderWith(index).rows;
    const auto row = static_cast<std::size_t>(index.row());
    return row < rows.size() ? &rows[row] : nullptr;
}

std::optional<QByteArray> FolderModel::folderAt(const QModelIndex &index) const
{
    const FolderRow *row = index.isValid() ? rowAt(index) : nullptr;
    return row && row->folder() ? std::optional(row->name()) : std::nullopt;
}

std::optional<QByteArray> FolderModel::fullFolderAt(const QModelIndex &index) const
{
    const bool isFull = index.isValid() && !rowAt(index) && !mayGrow(folderWith(index));
    return isFull ? std::optional(folderWith(index).prefix) : std::nullopt;
}

QModelIndex FolderModel::indexOfFolder(const Folder &folder) const
{
    if (!folder.parent)
        return {};
    return createIndex(static_cast<int>(folder.parent->rowTowards(folder.prefix)), 0,
                       folder.parent);
}

QModelIndex FolderModel::indexTowards(const QByteArray &key) const
{
    QModelIndex innermost;
    for (const Folder *folder = &m_root; folder;) {
        const std::size_t row = folder->rowTowards(key);
        if (row == folder->rows.size())
            break;
        innermost = createIndex(static_cast<int>(row), 0, folder);
        folder = folder->rows[row].content.get();
    }
    return innermost;
}

/// Returns the number of keys under the prefix, and whether the rows are known to hold them all. A
/// refresh renews only a part of a long list. The node's count shows whether the rest has changed.
std::pair<qint64, bool> FolderModel::countKeys() const
{
    if (!m_root.isComplete)
        return {m_root.keyCount, false};
    qint64 count = 0;
    for (const FolderRow &row : m_root.rows)
        count += row.folder() ? row.folder()->count : 1;
    if (m_root.rows.size() < kPageRows)
        return {count, true};
    return {likelyCount(count, m_root.keyCount), count == m_root.keyCount};
}

std::optional<KeyRange> FolderModel::rangeIfPartial() const
{
    // Rows out of sight can be old, even if their number is still right.
    if (m_root.isComplete && m_root.rows.size() < kPageRows)
        return {};
    const auto [count, hasAll] = countKeys();
    return KeyRange{prefix(), {}, count, !hasAll};
}

/// Returns the number of all keys for the user, and whether it is an estimate.
std::pair<qint64, bool> FolderModel::shownTotal() const
{
    const auto [count, hasAll] = countKeys();
    const auto isEstimated = [](const auto &row) {
        return row.folder() && row.folder()->isEstimated;
    };
    return std::ranges::any_of(m_root.rows, isEstimated) ? std::pair(m_root.keyCount, true)
                                                         : std::pair(count, !hasAll);
}

/// Returns the number of keys in the folder of \a row. A node estimates each folder by itself, so
/// an estimate is cut to the number that is shown for the folder around it.
qint64 FolderModel::shownCount(const Folder &parent, const FolderRow &row) const
{
    const base::api::PrefixEntry &entry = *row.folder();
    if (!entry.isEstimated)
        return entry.count;
    const Folder *outer = parent.parent;
    const qint64 most = outer ? shownCount(*outer, outer->rows[outer->rowTowards(parent.prefix)])
                              : shownTotal().first;
    const qint64 rounded = roundedEstimate(std::min(entry.count, most));
    // Rounding must not take it above the other number again.
    qint64 unit = 1;
    while (most / unit >= 100)
        unit *= 10;
    return rounded <= most ? rounded : most - (most % unit);
}

QString FolderModel::summary() const
{
    const auto [count, isEstimated] = shownTotal();
    return displayKeyCount(count, isEstimated);
}

QModelIndex FolderModel::index(int row, int column, const QModelIndex &parent) const
{
    if (!hasIndex(row, column, parent))
        return {};
    return createIndex(row, column, parent.isValid() ? rowAt(parent)->content.get() : &m_root);
}

QModelIndex FolderModel::parent(const QModelIndex &child) const
{
    return child.isValid() ? indexOfFolder(folderWith(child)) : QModelIndex();
}

int FolderModel::rowCount(const QModelIndex &parent) const
{
    if (parent.column() > 0)
        return 0;
    const FolderRow *row = parent.isValid() ? rowAt(parent) : nullptr;
    const Folder *folder = parent.isValid() ? (row ? row->content.get() : nullptr) : &m_root;
    return folder ? static_cast<int>(folder->rows.size()) + (folder->isComplete ? 0 : 1) : 0;
}

bool FolderModel::hasChildren(const QModelIndex &parent) const
{
    return parent.isValid() ? parent.column() == 0 && folderAt(parent) : rowCount() > 0;
}

Qt::ItemFlags FolderModel::flags(const QModelIndex &index) const
{
    if (!index.isValid())
        return {};
    if (folderAt(index))
        return Qt::ItemIsEnabled | Qt::ItemIsSelectable;
    if (!rowAt(index) && !fullFolderAt(index)) // The row "Loading…" cannot be selected.
        return Qt::ItemNeverHasChildren;
    return Qt::ItemIsEnabled | Qt::ItemIsSelectable | Qt::ItemNeverHasChildren;
}

QVariant FolderModel::data(const QModelIndex &index, int role) const
{
    if (!checkIndex(index, CheckIndexOption::IndexIsValid))
        return {};
    if (role == Qt::TextAlignmentRole && index.column() > ValueColumn)
        return QVariant::fromValue(Qt::Alignment(Qt::AlignRight | Qt::AlignVCenter));
    const FolderRow *row = rowAt(index);
    if (index.column() != KeyColumn && (!row || row->folder()))
        return {};
    const Folder &folder = folderWith(index);
    if (role == Qt::DisplayRole && folder.rows.size() <= kRowsAhead + std::size_t(index.row()))
        fetchNextPageSoon(folder);
    if (!row)
        return restCell(folder, role);
    if (role == Qt::DisplayRole && row->folder() && !row->content &&
        row->countAtJoin != row->folder()->count)
        findJoinSoon(row->name());
    // Rows do not repeat the prefix of their folder, except for a key that equals the prefix.
    const bool isShort = folder.parent && row->name().size() > folder.prefix.size();
    if (role == Qt::DisplayRole && index.column() == KeyColumn)
        return isShort ? displayKey(row->shownName().sliced(folder.prefix.size()))
                       : displayName(row->shownName());
    return row->key() ? cell(*row->key(), index.column(), role) : folderCell(folder, *row, role);
}

/// Fetches the next page later, because a view must not get new rows while it paints.
void FolderModel::fetchNextPageSoon(const Folder &folder) const
{
    if (folder.isComplete || folder.requests > 0 || folder.hasFailed)
        return;
    m_fetchQueue.push_back(folder.prefix);
    m_fetchTimer.start();
}

QVariant FolderModel::folderCell(const Folder &parent, const FolderRow &row, int role) const
{
    const base::api::PrefixEntry &entry = *row.folder();
    const qint64 keys = shownCount(parent, row);
    const QString count = displayKeyCount(keys, entry.isEstimated);
    switch (role) {
    case RangeRole:
        return QVariant::fromValue(KeyRange{row.shownName(), {}, keys, entry.isEstimated});
    case IconRole:
        return QByteArray("folder");
    case CountRole:
        return entry.isEstimated ? displayEstimate(keys) : displayCount(keys);
    case Qt::AccessibleTextRole:
        return tr("folder %1, %2").arg(displayName(row.shownName()), count);
    case Qt::ToolTipRole:
        return toolTipOf(tr("%1\n%2").arg(displayName(row.shownName()), count));
    default:
        return {};
    }
}

QVariant FolderModel::restCell(const Folder &folder, int role) const
{
    if (role != Qt::DisplayRole)
        return {};
    if (folder.hasFailed)
        return tr("No answer. Trying again…");
    if (mayGrow(folder))
        return tr("Loading…");
    const qint64 rest = folder.keysAfterRows();
    return rest > 0 ? tr("%1 more: show as list").arg(displayEstimate(rest))
                    : tr("More: show as list");
}

} // namespace dynakv::admin

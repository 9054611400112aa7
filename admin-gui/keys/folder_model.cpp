// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/folder_model.h"

#include "shared/base/limits.h"

#include <algorithm>
#include <iterator>
#include <map>

namespace dynakv::admin {
namespace {

/// A refresh requests this many rows more than are visible, to find new rows after them.
constexpr int kExtraRows = 20;
constexpr qsizetype kJoinQueueMax = 100; ///< More rows than a screen shows.

Folder &folderOf(const QModelIndex &index)
{
    return *static_cast<Folder *>(index.internalPointer());
}

/// Returns the prefix of the folder that is the only row of \a page, or an empty text.
QByteArray onlyFolderIn(const base::api::KeyPage &page)
{
    const bool isAlone = page.keys.empty() && page.prefixes.size() == 1 && page.next.isEmpty();
    return isAlone ? page.prefixes[0].prefix : QByteArray();
}

} // namespace

FolderModel::FolderModel(KeySource &source, QObject *parent)
    : KeyRows(source, parent)
{
    m_root.isComplete = true;
    m_fetchTimer.setSingleShot(true);
    m_fetchTimer.setInterval(0);
    connect(&m_fetchTimer, &QTimer::timeout, this, &FolderModel::fetchQueued);
}

void FolderModel::clear()
{
    beginResetModel();
    restart({});
    m_fetchQueue.clear();
    m_joinQueue.clear();
    m_isActive = m_isJoining = false;
    m_root = {};
    m_root.isComplete = true;
    endResetModel();
    Q_EMIT progressed();
}

void FolderModel::setPrefix(const QByteArray &prefix)
{
    clear();
    restart(prefix);
    m_isActive = true;
    m_root.prefix = prefix;
    fetchNextPage(m_root);
    Q_EMIT progressed();
}

void FolderModel::setDelimiter(const QByteArray &delimiter)
{
    if (delimiter == m_delimiter)
        return;
    clear();
    m_delimiter = delimiter;
}

void FolderModel::open(const QModelIndex &folder)
{
    const auto prefix = folderAt(folder);
    if (!prefix || rowCount(folder) > 0)
        return;
    Folder &parent = folderOf(folder);
    beginInsertRows(folder, 0, 0); // The row "Loading…".
    FolderRow &row = parent.rows[static_cast<std::size_t>(folder.row())];
    row.content = std::make_unique<Folder>(Folder{row.shownName(), &parent});
    endInsertRows();
    fetchNextPage(*row.content);
    if (row.shownName() != prefix) // It may have new inner folders by now.
        findJoinSoon(*prefix);
}

void FolderModel::close(const QModelIndex &folder)
{
    const int rows = rowCount(folder);
    if (!folderAt(folder))
        return;
    if (rows > 0)
        beginRemoveRows(folder, 0, rows - 1);
    folderOf(folder).rows[static_cast<std::size_t>(folder.row())].content.reset();
    if (rows > 0)
        endRemoveRows();
}

void FolderModel::fetchRows(Folder &folder, const QByteArray &from, int limit)
{
    ++folder.requests;
    fetch({folder.prefix, from, {}, limit, m_delimiter},
          [this, prefix = folder.prefix, from](const base::api::KeyPage *page) {
              Folder *requested = openFolder(prefix);
              if (!requested)
                  return;
              requested->requests = std::max(requested->requests - 1, 0);
              requested->hasFailed = !page;
              if (page && from.isEmpty() && requested->parent && requested->rows.empty() &&
                  onlyFolderIn(*page).startsWith(prefix) && onlyFolderIn(*page) != prefix)
                  return join(*requested, onlyFolderIn(*page));
              if (page)
                  mergePage(*requested, from, *page);
              updateRestRow(*requested);
              Q_EMIT progressed();
          });
}

void FolderModel::join(Folder &folder, const QByteArray &inner)
{
    folder.prefix = inner;
    folder.requests = 0;
    Q_EMIT dataChanged(indexOfFolder(folder), indexOfFolder(folder));
    fetchNextPage(folder);
}

/// Finds out soon which inner folders are joined with the folder \a name. Asks for one folder at a
/// time and keeps only the latest wishes, so that scrolling does not flood the node.
void FolderModel::findJoinSoon(const QByteArray &name) const
{
    m_joinQueue.removeOne(name);
    m_joinQueue = m_joinQueue.mid(m_joinQueue.size() - kJoinQueueMax) << name;
    m_fetchTimer.start();
}

/// Goes down from the level \a inner of the folder \a name while a level has only one folder.
void FolderModel::findJoin(const QByteArray &name, const QByteArray &inner)
{
    m_isJoining = true;
    fetch({inner, {}, {}, 2, m_delimiter}, [=, this](const base::api::KeyPage *page) {
        const QByteArray deeper = page ? onlyFolderIn(*page) : QByteArray();
        if (deeper.startsWith(inner) && deeper != inner)
            return findJoin(name, deeper);
        m_isJoining = false;
        m_fetchTimer.start();
        QModelIndex index = indexTowards(name);
        if (folderAt(index) != name) // A key inside can have the same name.
            index = index.parent();
        if (!page || folderAt(index) != name)
            return;
        FolderRow &row = folderOf(index).rows[static_cast<std::size_t>(index.row())];
        row.joined = inner;
        row.countAtJoin = row.folder()->count;
        if (row.content && !inner.startsWith(row.content->prefix)) { // A level has new rows.
            close(index);
            open(index);
        }
        Q_EMIT dataChanged(index, index);
    });
}

void FolderModel::fetchNextPage(Folder &folder)
{
    if (folder.rows.empty())
        fetchRows(folder, {}, kPageRows);
    else
        fetchRows(folder, folder.rows.back().name(), kPageRows + 1);
}

void FolderModel::fetchQueued()
{
    for (const QByteArray &prefix : std::exchange(m_fetchQueue, {})) {
        Folder *folder = openFolder(prefix);
        if (folder && mayGrow(*folder) && folder->requests == 0)
            fetchNextPage(*folder);
    }
    if (!m_isJoining && !m_joinQueue.isEmpty()) {
        const QByteArray name = m_joinQueue.takeLast();
        findJoin(name, name);
    }
}

void FolderModel::refreshVisible(const QModelIndexList &rows)
{
    if (!m_isActive)
        return;
    if (rows.isEmpty() && m_root.requests == 0)
        fetchRows(m_root, {}, kPageRows);
    std::map<Folder *, std::pair<int, int>> visible; // The first and the last row.
    for (const QModelIndex &index : rows) {
        const auto [range, isNew] = visible.try_emplace(&folderOf(index), index.row(), index.row());
        range->second.second = index.row();
        const FolderRow *row = rowAt(index);
        if (row && row->shownName() != row->name())
            findJoinSoon(row->name());
        // An open folder without rows must be refreshed too, although none of its rows is visible.
        if (row && row->content && row->content->rows.empty())
            visible.try_emplace(row->content.get(), 0, 0);
    }
    for (const auto &[folder, range] : visible) {
        if (folder->requests > 0)
            continue;
        if (const auto name = folderAt(indexOfFolder(*folder)); name && name != folder->prefix)
            findJoinSoon(*name);
        if (folder == &m_root && folder->isComplete && folder->rows.size() < kPageRows) {
            fetchRows(m_root, {}, kPageRows); // The summary and "select all" count on all rows.
            continue;
        }
        const std::size_t first = std::min(static_cast<std::size_t>(range.first),
                                           std::max<std::size_t>(folder->rows.size(), 1) - 1);
        fetchRows(
            *folder, first == 0 ? QByteArray() : folder->rows[first].name(),
            std::min(range.second - range.first + 1 + kExtraRows, base::limits::kPageKeysMax));
    }
}

void FolderModel::refreshAround(const QByteArray &key)
{
    // Before the first page is loaded, a later row would leave a gap.
    for (Folder *folder = hasAnswer() ? &m_root : nullptr;
         folder && key.startsWith(folder->prefix);) {
        const qsizetype at = key.indexOf(m_delimiter, folder->prefix.size());
        const bool isInside = at >= 0 && !m_delimiter.isEmpty();
        fetchRows(*folder, isInside ? key.first(at + m_delimiter.size()) : key, 1);
        const std::size_t row = folder->rowTowards(key);
        Folder *inner = row < folder->rows.size() ? folder->rows[row].content.get() : nullptr;
        if (inner && inner->prefix != folder->rows[row].name())
            findJoinSoon(folder->rows[row].name());
        folder = inner;
    }
}

/// Replaces the rows from \a from to the last name in \a page by the rows of \a page.
void FolderModel::mergePage(Folder &folder, const QByteArray &from, const base::api::KeyPage &page)
{
    updateFlags(page);
    folder.keyCount = page.totalEstimate;
    // Ignore the page if the rows before it were removed since the request. It would leave a gap.
    if (!from.isEmpty() && !folder.isComplete &&
        (folder.rows.empty() || folder.rows.back().name() < from))
        return;
    std::vector<FolderRow> fresh = rowsOf(page);
    const bool isLast = page.next.isEmpty() || fresh.empty();
    const std::size_t begin = folder.rowFrom(from);
    std::size_t end = folder.rows.size();
    if (!isLast) {
        end = folder.rowFrom(fresh.back().name());
        if (end < folder.rows.size() && folder.rows[end].name() == fresh.back().name())
            ++end;
    }
    const bool isTail = end == folder.rows.size();
    const QModelIndex parent = indexOfFolder(folder);
    mergeRows(folder.rows, begin, std::max(begin, end), std::move(fresh), &FolderRow::name,
              &FolderRow::entry, parent, 0, [] {});
    const bool isTooLong = folder.rows.size() > kFolderRowsMax;
    if (isTail || isTooLong)
        setComplete(folder, isLast && !isTooLong);
    if (isTooLong) {
        beginRemoveRows(parent, kFolderRowsMax, static_cast<int>(folder.rows.size()) - 1);
        folder.rows.resize(kFolderRowsMax);
        endRemoveRows();
    }
}

/// Adds or removes the last row, which stands for the keys that are not loaded.
void FolderModel::setComplete(Folder &folder, bool isComplete)
{
    if (isComplete == folder.isComplete)
        return;
    const QModelIndex parent = indexOfFolder(folder);
    const int row = static_cast<int>(folder.rows.size());
    if (isComplete)
        beginRemoveRows(parent, row, row);
    else
        beginInsertRows(parent, row, row);
    folder.isComplete = isComplete;
    if (isComplete)
        endRemoveRows();
    else
        endInsertRows();
}

/// Makes the view paint the last row again. If it is visible, this also fetches the next page.
void FolderModel::updateRestRow(const Folder &folder)
{
    if (folder.isComplete)
        return;
    const QModelIndex row = index(static_cast<int>(folder.rows.size()), 0, indexOfFolder(folder));
    Q_EMIT dataChanged(row, row);
}

bool FolderModel::mayGrow(const Folder &folder) const
{
    return folder.rows.empty() ||
           (folder.rows.size() < kFolderRowsMax && m_root.loadedRows() < kRowsMax);
}

/// Returns the open folder with this prefix, or null if it is closed or does not exist any more.
Folder *FolderModel::openFolder(const QByteArray &prefix)
{
    Folder *folder = &m_root;
    while (folder && folder->prefix != prefix) {
        const std::size_t row = folder->rowTowards(prefix);
        folder = row < folder->rows.size() ? folder->rows[row].content.get() : nullptr;
    }
    return folder;
}

} // namespace dynakv::admin

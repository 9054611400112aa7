// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/folder.h"

#include <algorithm>

namespace dynakv::admin {

const QByteArray &FolderRow::name() const
{
    return key() ? key()->key : std::get<base::api::PrefixEntry>(entry).prefix;
}

const QByteArray &FolderRow::shownName() const
{
    return content ? content->prefix : joined.isEmpty() ? name() : joined;
}

std::size_t Folder::rowFrom(const QByteArray &name) const
{
    return static_cast<std::size_t>(std::ranges::lower_bound(rows, name, {}, &FolderRow::name) -
                                    rows.begin());
}

std::size_t Folder::rowTowards(const QByteArray &key) const
{
    const std::size_t row = rowFrom(key);
    if (row < rows.size() && rows[row].name() == key)
        return row;
    const bool isInside = row > 0 && rows[row - 1].folder() && key.startsWith(rows[row - 1].name());
    return isInside ? row - 1 : rows.size();
}

qint64 Folder::keysAfterRows() const
{
    qint64 count = keyCount;
    for (const FolderRow &row : rows)
        count -= row.folder() ? row.folder()->count : 1;
    return std::max<qint64>(count, 0);
}

std::size_t Folder::loadedRows() const
{
    std::size_t count = rows.size();
    for (const FolderRow &row : rows)
        count += row.content ? row.content->loadedRows() : 0;
    return count;
}

std::vector<FolderRow> rowsOf(const base::api::KeyPage &page)
{
    std::vector<FolderRow> rows;
    rows.reserve(page.keys.size() + page.prefixes.size());
    for (const base::api::KeyEntry &entry : page.keys)
        rows.push_back({entry});
    for (const base::api::PrefixEntry &entry : page.prefixes)
        rows.push_back({entry});
    std::ranges::inplace_merge(rows, rows.begin() + static_cast<std::ptrdiff_t>(page.keys.size()),
                               {}, &FolderRow::name);
    return rows;
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/key_page.h"

#include <memory>
#include <variant>
#include <vector>

namespace dynakv::admin {

struct Folder;

/// A row of a folder: a key, or a folder inside it.
struct FolderRow
{
    std::variant<base::api::KeyEntry, base::api::PrefixEntry> entry;
    std::unique_ptr<Folder> content = {}; ///< Null unless the row is an open folder.
    QByteArray joined = {}; ///< The prefix with the inner folders that have no siblings, if known.
    qint64 countAtJoin = 0; ///< The number of keys when `joined` was found.

    /// Returns the whole key, or the prefix of the folder.
    [[nodiscard]] const QByteArray &name() const;
    /// Returns name(), followed by the inner folders that are joined with it.
    [[nodiscard]] const QByteArray &shownName() const;
    /// Returns the key, or null if the row is a folder.
    [[nodiscard]] const base::api::KeyEntry *key() const { return std::get_if<0>(&entry); }
    /// Returns the folder, or null if the row is a key.
    [[nodiscard]] const base::api::PrefixEntry *folder() const { return std::get_if<1>(&entry); }
    bool operator==(const FolderRow &other) const { return entry == other.entry; }
};

/// An open folder with its first rows in byte order. There are no gaps between the loaded rows.
struct Folder
{
    QByteArray prefix = {}; ///< Longer than the name of its row if it is joined with inner folders.
    Folder *parent = nullptr; ///< Null for the outermost folder.
    std::vector<FolderRow> rows = {};
    qint64 keyCount = 0;     ///< Estimated number of keys, including those in folders inside.
    bool isComplete = false; ///< No rows follow the last one.
    int requests = 0;        ///< Requests without an answer.
    bool hasFailed = false;  ///< The last request failed.

    /// Returns the number of the first row whose name is \a name or a later one.
    [[nodiscard]] std::size_t rowFrom(const QByteArray &name) const;
    /// Returns the number of the row of \a key or of the folder that contains it, or rows.size().
    [[nodiscard]] std::size_t rowTowards(const QByteArray &key) const;
    /// Returns the estimated number of keys after the last row, at least 0.
    [[nodiscard]] qint64 keysAfterRows() const;
    /// Returns the number of loaded rows, including those of open folders inside.
    [[nodiscard]] std::size_t loadedRows() const;
};

/// Returns the keys and groups of \a page as rows in byte order.
std::vector<FolderRow> rowsOf(const base::api::KeyPage &page);

} // namespace dynakv::admin

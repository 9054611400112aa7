// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_rows.h"
#include "admin-gui/keys/folder.h"

#include <QTimer>

#include <optional>

namespace dynakv::admin {

/// The keys under a prefix as a tree of folders. The server groups the keys at each delimiter.
///
/// A closed folder has no rows. An open one loads its first page, and the next page when a view
/// shows its last rows, up to kFolderRowsMax rows. As long as there are more keys, the last row of
/// the folder stands for them. A refresh changes single rows, so that open folders stay open.
/// If a folder contains only another folder, its row shows both names and opens to the inner rows.
class FolderModel final : public KeyRows
{
    Q_OBJECT
public:
    static constexpr int kPageRows = 500;
    static constexpr std::size_t kFolderRowsMax = 5000;
    /// No more pages are loaded when all folders together have this many rows.
    static constexpr std::size_t kRowsMax = 50'000;

    explicit FolderModel(KeySource &source, QObject *parent = nullptr);

    void setPrefix(const QByteArray &prefix) override;
    /// Drops all rows if the delimiter changes.
    void setDelimiter(const QByteArray &delimiter);
    [[nodiscard]] const QByteArray &delimiter() const { return m_delimiter; }
    void clear() override;
    void refreshVisible(const QModelIndexList &rows) override;
    void refreshAround(const QByteArray &key) override;

    /// Loads the first page of a folder.
    void open(const QModelIndex &folder);
    /// Drops the rows of a folder.
    void close(const QModelIndex &folder);
    /// Returns the prefix of the folder in this row, or nothing if the row is not a folder.
    [[nodiscard]] std::optional<QByteArray> folderAt(const QModelIndex &index) const;
    /// Returns the prefix of the folder if this is its last row and links to the list, because the
    /// folder has too many keys. Otherwise returns nothing.
    [[nodiscard]] std::optional<QByteArray> fullFolderAt(const QModelIndex &index) const;

    [[nodiscard]] QModelIndex indexTowards(const QByteArray &key) const override;
    [[nodiscard]] bool isPlaceholder(const QModelIndex &) const override { return false; }
    [[nodiscard]] std::optional<KeyRange> rangeIfPartial() const override;
    [[nodiscard]] QString summary() const override;
    [[nodiscard]] bool isLoading() const override { return m_root.requests > 0; }
    [[nodiscard]] std::size_t loadedRows() const { return m_root.loadedRows(); }

    [[nodiscard]] QModelIndex index(int row, int column,
                                    const QModelIndex &parent = {}) const override;
    [[nodiscard]] QModelIndex parent(const QModelIndex &child) const override;
    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] bool hasChildren(const QModelIndex &parent = {}) const override;
    [[nodiscard]] Qt::ItemFlags flags(const QModelIndex &index) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;

private:
    void fetchRows(Folder &folder, const QByteArray &from, int limit);
    void fetchNextPage(Folder &folder);
    void fetchQueued();
    void join(Folder &folder, const QByteArray &inner);
    void findJoinSoon(const QByteArray &name) const;
    void findJoin(const QByteArray &name, const QByteArray &inner);
    void mergePage(Folder &folder, const QByteArray &from, const base::api::KeyPage &page);
    void setComplete(Folder &folder, bool isComplete);
    void updateRestRow(const Folder &folder);

    [[nodiscard]] std::pair<qint64, bool> countKeys() const;
    [[nodiscard]] bool mayGrow(const Folder &folder) const;
    [[nodiscard]] Folder *openFolder(const QByteArray &prefix);
    [[nodiscard]] QModelIndex indexOfFolder(const Folder &folder) const;
    /// Returns null for the last row if it stands for the keys that are not loaded.
    [[nodiscard]] static const FolderRow *rowAt(const QModelIndex &index);
    void fetchNextPageSoon(const Folder &folder) const;
    [[nodiscard]] QVariant folderCell(const Folder &parent, const FolderRow &row, int role) const;
    [[nodiscard]] qint64 shownCount(const Folder &parent, const FolderRow &row) const;
    [[nodiscard]] std::pair<qint64, bool> shownTotal() const;
    [[nodiscard]] QVariant restCell(const Folder &folder, int role) const;

    QByteArray m_delimiter = ":";
    Folder m_root;
    bool m_isActive = false;
    mutable std::vector<QByteArray> m_fetchQueue; ///< Folders whose next page will be fetched.
    mutable QByteArrayList m_joinQueue;           ///< Folders that wait for findJoin().
    bool m_isJoining = false;
    mutable QTimer m_fetchTimer;
};

} // namespace dynakv::admin

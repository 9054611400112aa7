// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/keys/folder_model.h"

#include <QSet>
#include <QTreeView>

namespace dynakv::admin {

/// Shows a FolderModel. A click or Enter opens and closes a folder, which loads or drops its rows.
class KeyTree final : public QTreeView
{
    Q_OBJECT
public:
    /// Borrows the folders. KeyView makes them the model of this widget.
    KeyTree(FolderModel &folders, int rowHeight, QWidget *parent = nullptr);

    /// Paints \a key in bold, since the highlighted row may be a folder.
    void setOpenKey(const QByteArray &key);
    [[nodiscard]] const QByteArray &openKey() const { return m_openKey; }
    /// Returns whether a click on the row opens the folder as a list.
    [[nodiscard]] bool isLink(const QModelIndex &index) const;
    void forgetOpenFolders() { m_openFolders.clear(); }

Q_SIGNALS:
    /// The user wants all keys of this folder as a list.
    void listRequested(const QByteArray &prefix);

protected:
    void keyPressEvent(QKeyEvent *event) override;
    void rowsInserted(const QModelIndex &parent, int first, int last) override;

private:
    /// Opens or closes a folder, or follows a link to the list. Does nothing for a key.
    void activateRow(const QModelIndex &index);

    FolderModel &m_folders;
    QByteArray m_openKey;
    QSet<QByteArray> m_openFolders;
};

} // namespace dynakv::admin

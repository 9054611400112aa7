// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_filter.h"
#include "shared/bulk/matches.h"

#include <QDialog>

#include <memory>

class QPushButton;
class QTreeWidget;
class QTreeWidgetItem;

namespace dynakv::admin {

/// The preview of "Delete all matches". It shows the cluster, the pattern and a count for each
/// folder, and lets the user spare folders. It deletes nothing itself.
class MatchesDialog final : public QDialog
{
    Q_OBJECT
public:
    /// The dialog notes the choice of the user in \a matches.
    MatchesDialog(const QString &cluster, const KeyFilter &filter,
                  std::shared_ptr<bulk::Matches> matches, QWidget *parent);

private:
    void listFolders();
    void showKeysOf(const QTreeWidgetItem *row);
    void showCount();

    Place m_place;
    std::shared_ptr<bulk::Matches> m_matches;
    QTreeWidget *m_folders;
    QTreeWidget *m_keys;
    QPushButton *m_delete;
};

} // namespace dynakv::admin

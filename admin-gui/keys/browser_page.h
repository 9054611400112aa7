// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/keys/key_view.h"
#include "admin-gui/values/editing/tab_memory.h"
#include "admin-gui/values/editing/undo_stack.h"

#include <QWidget>

class QMenu;

namespace dynakv::admin {

class BulkJob;
class FolderPanel;
class HistoryPanel;
class KeyActions;
class KeyPanel;
class Session;
class ValuePanel;
class ValueTabs;

/// Shows the list of keys, the open value or the selected folder, and its history, and connects
/// them.
class BrowserPage final : public QWidget
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive the page.
    explicit BrowserPage(Session &session, QWidget *parent = nullptr);

    [[nodiscard]] KeyPanel &keys() { return *m_keys; }
    [[nodiscard]] ValueTabs &tabs() { return *m_tabs; }
    /// Returns the panel of the current tab. Do not store it.
    [[nodiscard]] ValuePanel &value() const;
    /// Returns whether the tabs are shown, and not a folder.
    [[nodiscard]] bool showsValue() const { return m_showsValue; }
    /// Returns the menu with the commands for the selected keys.
    [[nodiscard]] QMenu *menu() const { return m_menu; }
    /// With \a isLasting, the tabs of the last time come back, and are remembered.
    void start(const QString &accessFile, bool isLasting);
    /// Returns whether the next start will bring back all unsaved text.
    bool keepDrafts() { return m_memory.save(); }
    void stop();
    /// Opens the dialog for a new key that begins with \a prefix.
    void newKey(const QByteArray &prefix);
    /// Sets the name by which the preview of a bulk change calls the cluster.
    void setClusterName(const QString &name) { m_clusterName = name; }
    void importKeys();
    void restoreBackup();
    /// Compares the selected folder, or else all keys, with another cluster.
    void copyToCluster();
    void refresh();
    /// Shows or hides the history beside the value.
    void toggleHistory();
    /// Opens \a key, and shows it in the list.
    void showKey(const QByteArray &key);
    /// Shows the present value of \a key beside \a value, and stores that if the user agrees.
    void restore(const QByteArray &key, const client::Value &value);
    [[nodiscard]] UndoStack &undoStack() { return m_undoStack; }

Q_SIGNALS:
    /// \a text is for the status bar.
    void statusMessage(const QString &text);
    /// The user asks which nodes have \a key.
    void locateRequested(const QByteArray &key);

private:
    void buildMenu();
    void connectTab(ValuePanel *panel);
    void followCurrentTab();
    void setShowsValue(bool showsValue);
    /// Asks for a new name and copies the keys. With \a isMove, asks about their unsaved text
    /// first.
    void duplicate(const KeyRange &range, bool isMove);
    void connectHistory();
    void connectFolders();
    BulkJob *newBulkJob();
    /// Returns the name of the only selected folder. Empty if there is none.
    [[nodiscard]] QByteArray selectedPrefix() const;
    void revertFolder(const QByteArray &prefix);
    void copyFolder(const QByteArray &prefix);
    void edit(const QByteArray &key, KeyView::Part part);
    void showHistoryOf(const QByteArray &key);
    void showNewKey(const QByteArray &key);
    void openKey(const QByteArray &key);
    void showRestored(const QByteArray &key);
    void create(const QByteArray &key, const client::Value &value, class NewKeyDialog *dialog);

    Session &m_session;
    UndoStack m_undoStack;
    bool m_showsValue = true;
    KeyPanel *m_keys;
    ValueTabs *m_tabs;
    FolderPanel *m_folder;
    TabMemory m_memory;
    HistoryPanel *m_history;
    KeyActions *m_actions;
    QMenu *m_menu;
    QString m_accessFile;
    QString m_clusterName;
    std::optional<KeyView::Part> m_partToEdit; ///< What the user clicked while the key was loading.
    QByteArrayList m_readable;                 ///< The prefixes of the token.
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/key_rows.h"

class QAbstractItemView;
class QHeaderView;

namespace dynakv::admin {

/// Connects a table or tree of keys with the open key. When the user moves to a key, it opens. When
/// another key opens, its row is highlighted. Moving to a folder opens no key.
class KeyView final : public QObject
{
    Q_OBJECT
public:
    enum class Part : quint8 { Text, Switch, Expiry };

    /// Shows \a rows in \a widget, whose child this object becomes. Borrows \a rows.
    KeyView(KeyRows &rows, QAbstractItemView *widget, QHeaderView *header);

    [[nodiscard]] KeyRows &rows() const { return m_rows; }
    [[nodiscard]] QAbstractItemView *widget() const { return m_widget; }

    /// Hides columns where the list is narrow, so that the keys stay readable. Keeps the widths
    /// once the user has changed one.
    void fitColumns(int width);
    /// Reloads the visible rows.
    void refresh();
    /// Opens the key of the current row, or waits for it if the row's page is not loaded.
    void openCurrent();
    /// Highlights the row of \a key without opening the key. If \a key is empty, highlights no row.
    void markOpen(const QByteArray &key);
    /// Highlights a key that was just written, and scrolls to it when its row is loaded.
    void reveal(const QByteArray &key);
    void stopReveal();
    /// Returns the selected keys and folders in order, or nothing if some are not loaded. After
    /// Ctrl+A, includes the keys that have no row yet.
    [[nodiscard]] std::vector<KeyRange> selection() const;
    /// Describes the selection if it has several rows, and otherwise all rows.
    [[nodiscard]] QString summary() const;

Q_SIGNALS:
    void keyChosen(const QByteArray &key);
    /// The user has pressed Enter on \a key, or clicked its switch or its expiry.
    void editRequested(const QByteArray &key, dynakv::admin::KeyView::Part part);
    /// The user has clicked the title of a column.
    void sortRequested(int column);
    void deleteRequested();
    void copyRequested();
    /// The key of reveal() is inside this folder, which has to be opened.
    void folderReached(const QModelIndex &folder);

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;

private:
    void setUpHeader();
    void handleClick(const QPoint &at);
    void updateCurrentRow();
    void scrollToRevealed();
    void goToEnd();
    void selectAll();
    [[nodiscard]] int titleWidth(int column) const;
    [[nodiscard]] bool hasSeveral() const;
    [[nodiscard]] QByteArray currentKey() const;

    KeyRows &m_rows;
    QAbstractItemView *m_widget;
    QHeaderView *m_header;
    const QObject *m_headerViewport; ///< Events still arrive while the header is being destroyed.
    QByteArray m_open;
    QByteArray m_revealPending;
    bool m_isSelecting = false; ///< The last input selects rows without opening a key.
    bool m_isAllSelected = false;
    bool m_isHeaderPressed = false;
    bool m_hasOwnWidths = false; ///< The user has resized a column.
    bool m_isGoingToEnd = false;
    bool m_isMovedByProgram = false; ///< The program changes the current row, not the user.
    bool m_isOpenPending = false;    ///< The user went to a row whose page is not loaded yet.
};

} // namespace dynakv::admin

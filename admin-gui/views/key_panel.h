// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/models/folder_model.h"
#include "admin-gui/models/key_model.h"

#include <QTimer>
#include <QWidget>

class QLabel;
class QLineEdit;
class QPushButton;
class QAbstractItemView;
class QHeaderView;
class QStackedWidget;

namespace dynakv::admin {

class EmptyState;
class FolderChoice;
class KeyTree;
class KeyView;

/// Shows the keys in folders or as a list, with a filter. Reloads the visible rows regularly.
class KeyPanel final : public QWidget
{
    Q_OBJECT
public:
    /// Borrows the source, which must outlive the panel.
    explicit KeyPanel(KeySource &source, QWidget *parent = nullptr);

    void start(const QByteArray &clusterId);
    /// Clears the filter and loads all rows again, if the panel runs.
    void restart();
    /// Paints the previews of the values again.
    void updatePreviews();
    void stop();
    void focusFilter();
    void clearFilter();
    [[nodiscard]] const QByteArray &prefix() const { return m_typed; }
    [[nodiscard]] const QByteArray &delimiter() const { return m_folders.delimiter(); }
    /// Reloads the visible rows, or repeats the search.
    void reload();
    void showAsList(const QByteArray &prefix);
    void switchView();
    void setCanCreate(bool canCreate);
    // These functions do the same as those of KeyView.
    void refresh();
    void markOpen(const QByteArray &key);
    void reveal(const QByteArray &key);
    [[nodiscard]] std::vector<KeyRange> selection() const;
    /// Returns the rows of the visible view.
    [[nodiscard]] KeyRows &rows() const;

Q_SIGNALS:
    void keyChosen(const QByteArray &key);
    void selectionChanged();
    /// The user wants to create a key that begins with \a prefix.
    void newKeyRequested(const QByteArray &prefix);
    void deleteRequested();
    void copyRequested();
    void menuRequested(const QPoint &globalPosition);

protected:
    void keyPressEvent(QKeyEvent *event) override;
    void resizeEvent(QResizeEvent *event) override;

private:
    void buildFilter();
    void buildLayout();
    KeyView *addView(KeyRows &rows, QAbstractItemView *widget, QHeaderView *header);
    void changeView();
    void applyFilter();
    void search();
    void useView(KeyView *view);
    void openTypedKey();
    void updateState();
    void handleProgress();

    KeySource &m_source;
    KeyModel m_listRows;
    FolderModel m_folders;
    QLineEdit *m_filter;
    FolderChoice *m_choice;
    QPushButton *m_add;
    QPushButton *m_searchAll;
    KeyTree *m_tree;
    KeyView *m_listView;
    KeyView *m_treeView;
    KeyView *m_shown = nullptr; ///< The visible view. The other one has no rows.
    EmptyState *m_empty;
    QStackedWidget *m_stack;
    QLabel *m_footer;
    QTimer m_filterTimer;
    QTimer m_refreshTimer;
    QString m_failure;
    QByteArray m_typed;
    int m_rowCount = 0;            ///< The number of rows after the last response.
    bool m_maySearch = false;      ///< Search for the typed text if no key begins with it.
    bool m_isEnterPending = false; ///< Enter was pressed in the filter before its keys arrived.
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/models/folder_model.h"
#include "admin-gui/models/key_filter.h"
#include "admin-gui/models/key_model.h"
#include "admin-gui/models/sorted_keys.h"
#include "admin-gui/views/key_view.h"

#include <QTimer>
#include <QWidget>

class QLabel;
class QLineEdit;
class QPushButton;
class QAbstractItemView;
class QHeaderView;
class QStackedWidget;

namespace dynakv::admin {

class Banner;
class EmptyState;
class FolderChoice;
class KeyTree;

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
    /// Returns the filter for the names of the rows.
    [[nodiscard]] KeyFilter filter() const { return KeyFilter::under(m_typed); }
    /// Returns the delimiter of the folder that contains the key or folder \a name.
    [[nodiscard]] QByteArray delimiterAround(const QByteArray &name) const;
    /// Shows the current folder or search as a list that is sorted by \a column. A second call
    /// reverses the order, and a third one ends the sorting.
    void sortBy(int column);
    /// Lists the keys whose names contain the text of the filter, or whose values do.
    void search(bool isInValues);
    /// Tells the user that \a key, which matches \a typed, was deleted at the time \a when.
    void showDeletedKey(const QByteArray &typed, const QByteArray &key, const QString &when);
    /// Reloads the visible rows, or repeats the search.
    void reload();
    void showAsList(const QByteArray &prefix);
    void switchView();
    void setCanCreate(bool canCreate);
    /// While the responses are stale, an empty list does not prove that there are no keys.
    void setStale(bool isStale) { m_isStale = isStale; }
    // These functions do the same as those of KeyView.
    void refresh();
    void markOpen(const QByteArray &key);
    void reveal(const QByteArray &key);
    [[nodiscard]] std::vector<KeyRange> selection() const;
    /// Returns the rows of the visible view.
    [[nodiscard]] KeyRows &rows() const;

Q_SIGNALS:
    void keyChosen(const QByteArray &key);
    void editRequested(const QByteArray &key, dynakv::admin::KeyView::Part part);
    void selectionChanged();
    /// No key has \a typed in its name.
    void nothingFound(const QByteArray &typed);
    void historyRequested(const QByteArray &key);
    /// The user wants to create a key that begins with \a prefix.
    void newKeyRequested(const QByteArray &prefix);
    void deleteRequested();
    /// The user wants to delete all keys that match \a filter, also those without a row.
    void deleteMatchesRequested(const dynakv::admin::KeyFilter &filter);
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
    void endSort();
    void updateEmptyState(bool hasFailed);
    void useView(KeyView *view);
    void openTypedKey();
    void updateState();
    void handleProgress();

    KeySource &m_source;
    KeyModel m_listRows;
    FolderModel m_folders;
    SortedKeys m_sorted;
    QLineEdit *m_filter;
    FolderChoice *m_choice;
    QPushButton *m_add;
    QPushButton *m_searchAll;
    QPushButton *m_searchValues;
    QPushButton *m_endSort;
    Banner *m_outage;
    KeyTree *m_tree;
    KeyView *m_listView;
    KeyView *m_treeView;
    KeyView *m_sortedView;
    QHeaderView *m_sortedHeader;
    KeyView *m_shown = nullptr; ///< The visible view. The others have no rows.
    EmptyState *m_empty;
    QStackedWidget *m_stack;
    QLabel *m_footer;
    QTimer m_filterTimer;
    QTimer m_refreshTimer;
    QString m_failure;
    QByteArray m_typed;
    QByteArray m_deletedKey; ///< A key of the history that matches the filter.
    QString m_deletedWhen;
    bool m_hasAskedHistory = false;
    bool m_isStale = false;
    int m_rowCount = 0;            ///< The number of rows after the last response.
    bool m_maySearch = false;      ///< Search for the typed text if no key begins with it.
    bool m_isEnterPending = false; ///< Enter was pressed in the filter before its keys arrived.
};

} // namespace dynakv::admin

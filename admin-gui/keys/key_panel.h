// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/keys/key_finder.h"
#include "admin-gui/keys/key_view.h"

#include <QTimer>
#include <QWidget>

class QBoxLayout;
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
class PlaceBar;
class Session;

/// Shows the keys of the session's place in folders or as a list, with a filter. Reloads the
/// visible rows regularly. Its state is in a KeyFinder.
class KeyPanel final : public QWidget
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive the panel.
    explicit KeyPanel(Session &session, QWidget *parent = nullptr);

    void start(const QByteArray &clusterId);
    /// Clears the filter and loads all rows again, if the panel runs.
    void restart();
    /// Paints the previews of the values again.
    void updatePreviews();
    void stop();
    void focusFilter();
    void clearFilter();
    /// Changes the place and clears the filter, as far as they would hide \a key.
    void goTo(const QByteArray &key);
    /// Returns the typed start of a key, with the prefix of the place.
    [[nodiscard]] QByteArray prefix() const { return m_finder.typed().typedKey(); }
    /// Returns the filter for the names of the rows. A kind or a search in values narrows them
    /// further.
    [[nodiscard]] KeyFilter filter() const { return m_finder.selector().names; }
    /// Returns the delimiter of the folder that contains the key or folder \a name.
    [[nodiscard]] QByteArray delimiterAround(const QByteArray &name) const;
    /// Shows the current folder or search as a list that is sorted by \a column. A second call
    /// reverses the order, and a third one ends the sorting.
    void sortBy(int column);
    /// Tells the user that \a key, which matches \a typed, was deleted at the time \a when.
    void showDeletedKey(const QByteArray &typed, const QByteArray &key, const QString &when);
    /// Reloads the visible rows, or repeats the search.
    void reload();
    void showAsList(const QByteArray &prefix);
    void switchView();
    void setCanCreate(bool canCreate);
    /// While the responses are stale, an empty list does not prove that there are no keys.
    void setStale(bool isStale) { m_finder.setStale(isStale); }
    // These functions do the same as those of KeyView.
    void refresh();
    void markOpen(const QByteArray &key);
    void reveal(const QByteArray &key);
    [[nodiscard]] std::vector<KeyRange> selection() const;
    /// Returns the rows of the visible view.
    [[nodiscard]] KeyRows &rows() const { return m_finder.rows(); }

Q_SIGNALS:
    /// The list lacks the keys of so many partitions, or of none.
    void partitionsMissed(qint64 count);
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
    void connectPlaces();
    KeyView *addView(KeyRows &rows, QAbstractItemView *widget, QHeaderView *header);
    /// Returns the view of the rows. The others are empty.
    [[nodiscard]] KeyView &shown() const;
    void changeView();
    void applyFilter();
    void enterPlace();
    void leaveEmptyPlace();
    void endSort();
    void openTypedKey();
    void handleChange();
    void followNotice();
    void updateState();
    void updateNotice();
    void updateLinks();

    Session &m_session;
    KeyFinder m_finder;
    PlaceBar *m_places;
    QLineEdit *m_filter;
    FolderChoice *m_choice;
    QPushButton *m_add;
    QPushButton *m_searchAll;
    QPushButton *m_searchValues;
    QPushButton *m_endSort;
    QPushButton *m_deleteMatches;
    QBoxLayout *m_links = nullptr;
    KeyTree *m_tree;
    KeyView *m_listView = nullptr;
    KeyView *m_treeView = nullptr;
    KeyView *m_sortedView = nullptr;
    QHeaderView *m_sortedHeader = nullptr;
    EmptyState *m_empty;
    QStackedWidget *m_stack;
    QLabel *m_footer;
    QTimer m_filterTimer;
    QTimer m_refreshTimer;
    QByteArray m_clusterId;
    int m_rowCount = 0; ///< The number of rows after the last response.
    bool m_canCreate = true;
    bool m_isEnterPending = false; ///< Enter was pressed in the filter before its keys arrived.
    bool m_isArriving =
        false; ///< The connection is new, and it is not known yet where its keys are.
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/tables/collection_model.h"

#include <QPointer>
#include <QWidget>

class QLineEdit;
class QSplitter;
class QToolButton;

namespace dynakv::admin {

class Banner;
class CellEditor;
class LengthChart;
class RowInspector;
class RowTable;
class StreamGroups;
class TextLabel;

/// Shows a collection as a table, with a filter, a count, and the selected row in full. It reads
/// and writes nothing itself: its signals say what it needs, and what the user wants to change.
class CollectionTable final : public QWidget
{
    Q_OBJECT
public:
    explicit CollectionTable(QWidget *parent = nullptr);

    /// Shows the collection of \a key. Null shows nothing.
    void showCollection(const QByteArray &key, SharedCollection collection);
    /// Shows a later version of the same kind. The selection, the rows in sight and an open cell
    /// editor stay.
    void showUpdate(SharedCollection collection);
    /// Shows a collection whose rows come through showRows(), see CollectionModel.
    void showPaged(const QByteArray &key, text::Collection::Kind kind);
    void showRows(const client::Rows &rows, bool areMatches);
    /// Notes the length of a paged collection whose rows stay as they are.
    void showLength(qint64 length);
    /// Says that a paged collection has a later version.
    void outdate();
    /// Selects the row that \a change has written, now or when its version arrives.
    void selectResultOf(const RowChange &change);
    /// \a whyNot says why rows cannot be changed. It is empty if they can.
    void setReadOnly(const QString &whyNot);
    void focusFilter();
    /// Returns whether a cell editor has text that is not saved.
    [[nodiscard]] bool hasTypedCell() const;
    /// Saves the cell that is being edited, as Enter does.
    void acceptCell();
    void closeCellEditor();
    [[nodiscard]] const SharedCollection &collection() const { return m_model.collection(); }
    [[nodiscard]] bool isPaged() const { return m_model.isPaged(); }
    [[nodiscard]] bool isPaused() const;
    [[nodiscard]] qint64 length() const { return m_model.length(); }
    /// Returns the size of a paged collection.
    [[nodiscard]] qint64 pagedBytes() const { return m_pagedBytes; }
    [[nodiscard]] QString filter() const;
    /// Returns the first and the last rank in sight.
    [[nodiscard]] std::pair<qint64, qint64> ranksInSight() const;
    [[nodiscard]] StreamGroups &groups() const { return *m_groups; }

Q_SIGNALS:
    /// hasTypedCell() may have changed.
    void typed();
    /// The user has pressed Enter in a cell editor.
    void cellEdited(const dynakv::admin::RowChange &change);
    /// A row needs the full editor: a new one, a long one, or one whose cell editor had to close
    /// with typed text.
    void editorRequested(const dynakv::admin::RowChange &draft);
    void deletionRequested(const dynakv::admin::RowChange &change);
    void moveRequested(const dynakv::admin::RowChange &change);
    /// A paged collection needs other rows, or with \a isOutdated the same ones again.
    void rowsWanted(bool isOutdated);

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;
    void resizeEvent(QResizeEvent *event) override;

private:
    QWidget *newBar();
    void buildActions();
    void beginCollection(const QByteArray &key);
    /// Runs an \a update of the model. The rows in sight stay.
    void keepPlace(const std::function<void()> &update);
    void wantMissingRows();
    void resume();
    void arrangeColumns();
    void updateControls();
    void selectWritten();
    [[nodiscard]] int selectedRow() const;
    /// Returns a change that leaves \a row as it is.
    [[nodiscard]] RowChange changeOf(int row) const;
    [[nodiscard]] RowPart mainPart() const;
    void copy(RowPart part) const;
    void editCell(int row, RowPart part);
    /// Closes the cell editor. Its typed text goes on to the full editor.
    void leaveCellEditor();

    CollectionModel m_model;
    QLineEdit *m_filter;
    TextLabel *m_count;
    RowTable *m_rows;
    Banner *m_fault;
    RowInspector *m_inspector;
    QSplitter *m_split;
    LengthChart *m_length;
    StreamGroups *m_groups;
    std::vector<QToolButton *> m_tools;
    QAction *m_pause = nullptr;
    QAction *m_dates = nullptr;
    QAction *m_move = nullptr;
    QAction *m_add = nullptr;
    QAction *m_open = nullptr;
    QAction *m_delete = nullptr;
    QAction *m_copyName = nullptr;
    QAction *m_copyContent = nullptr;
    QPointer<CellEditor> m_editor;
    QPersistentModelIndex m_editedCell;
    QByteArray m_key;
    SharedCollection m_held; ///< The version that waits for the end of the pause.
    qint64 m_pagedBytes = 0;
    std::optional<qint64> m_searchedRows; ///< Set while the nodes have not searched all rows.
    QString m_whyReadOnly;
    std::optional<RowChange> m_written; ///< Its row is selected when it appears.
};

} // namespace dynakv::admin

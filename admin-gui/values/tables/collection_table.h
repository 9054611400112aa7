// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/tables/collection_model.h"

#include <QPointer>
#include <QWidget>

class QLineEdit;
class QToolButton;

namespace dynakv::admin {

class Banner;
class CellEditor;
class RowTable;
class TextLabel;

/// Shows a hash, set, sorted set or list as a table, with a filter and a count. It writes nothing
/// itself: its signals say what the user wants to change.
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

Q_SIGNALS:
    /// hasTypedCell() may have changed.
    void typed();
    /// The user has pressed Enter in a cell editor.
    void cellEdited(const dynakv::admin::RowChange &change);
    /// A row needs the full editor: a new one, a long one, or one whose cell editor had to close
    /// with typed text.
    void editorRequested(const dynakv::admin::RowChange &draft);
    void deletionRequested(const dynakv::admin::RowChange &change);

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;

private:
    void buildActions();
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
    QAction *m_add = nullptr;
    QAction *m_open = nullptr;
    QAction *m_delete = nullptr;
    QAction *m_copyName = nullptr;
    QAction *m_copyContent = nullptr;
    QPointer<CellEditor> m_editor;
    QPersistentModelIndex m_editedCell;
    QByteArray m_key;
    QString m_whyReadOnly;
    std::optional<RowChange> m_written; ///< Its row is selected when it appears.
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/editing/key_writer.h"

#include <QObject>

namespace dynakv::admin {

class CollectionTable;
class KeyDocument;
class RowDialog;

/// Writes the rows that the user changes in a CollectionTable, and asks what that needs.
///
/// Typed text is never lost: a row that cannot be stored opens in a RowDialog, with the reason.
class RowEditing final : public QObject
{
    Q_OBJECT
public:
    /// Borrows the document and the table. \a panel owns this object and its dialogs.
    RowEditing(KeyDocument &document, CollectionTable &table, QWidget *panel);

Q_SIGNALS:
    /// \a text is for the status bar.
    void statusMessage(const QString &text);
    void written();

private:
    void updateRights();
    RowDialog *openDialog(const RowChange &draft);
    void askToDelete(const RowChange &change, const QString &objection);
    void askToMove(RowChange change);
    /// Writes \a change, which comes from \a dialog if there is one.
    void write(const RowChange &change, RowDialog *dialog = nullptr);
    void showRefusal(const RowChange &change, const EditOutcome &outcome, RowDialog *dialog);

    KeyDocument &m_document;
    CollectionTable &m_table;
    QWidget *m_panel;
    QString m_lastTarget; ///< The list to which the last row was moved.
    QByteArray m_cluster; ///< The id of the cluster from which the rows came.
};

} // namespace dynakv::admin

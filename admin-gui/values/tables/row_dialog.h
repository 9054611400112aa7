// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/values/tables/row_change.h"

#include <QDialog>

class QComboBox;
class QLineEdit;
class QPushButton;

namespace dynakv::admin {

class Banner;
class ValueDisplay;

/// Shows one row of a collection in the editor, and lets the user change it or enter a new one.
/// Stays open until the row is stored. A part that the user does not touch keeps its bytes.
class RowDialog final : public QDialog
{
    Q_OBJECT
public:
    /// \a draft names the row, and has the entry to begin with.
    RowDialog(RowChange draft, bool mayWrite, QWidget *parent);

    /// Shows why the row was not stored. With \a forced, offers to save what is typed in that way.
    void showRefusal(const QString &why, const std::optional<RowChange> &forced);
    /// Closes the dialog. Asks first if the user has typed something.
    void reject() override;

Q_SIGNALS:
    void saveRequested(const dynakv::admin::RowChange &change);

private:
    void showText();
    /// Asks to save \a change with the typed row as its entry.
    void submit(RowChange change);
    void setBusy(bool isBusy);

    const RowChange m_draft;
    const RowPart m_textPart;
    const RowPart m_linePart; ///< The field of a hash, or the score. Other kinds hide the line.
    QLineEdit *m_line;
    QComboBox *m_end;
    ValueDisplay *m_text;
    Banner *m_notice;
    QPushButton *m_save;
    bool m_isAsTyped = false; ///< The user wants to store the text although it is not JSON.
    bool m_isBusy = false;
};

} // namespace dynakv::admin

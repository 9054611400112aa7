// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/values/tables/cell_text.h"
#include "admin-gui/values/tables/row_change.h"

#include <QLineEdit>

namespace dynakv::admin {

/// Edits one cell of a collection's table. It keeps the row as it was when the edit began.
///
/// Qt's own cell editors save when they lose the focus, and take over each new value of their
/// cell. This one does neither: only Enter saves.
class CellEditor final : public QLineEdit
{
    Q_OBJECT
public:
    /// Returns whether \a bytes are short and simple enough. Other cells need the full editor.
    static bool suits(const QByteArray &bytes);

    /// \a change names the row, and has its entry.
    CellEditor(RowChange change, RowPart part);

    /// Returns the change that the typed text makes. The error is a sentence for the user.
    [[nodiscard]] base::Result<RowChange> change() const;

Q_SIGNALS:
    void accepted();
    void rejected();

protected:
    void keyPressEvent(QKeyEvent *event) override;

private:
    RowChange m_change;
    RowPart m_part;
};

} // namespace dynakv::admin

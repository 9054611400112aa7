// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/cell_editor.h"

#include "admin-gui/values/display/value_kind.h"

#include <QKeyEvent>

#include <limits>

namespace dynakv::admin {

bool CellEditor::suits(const QByteArray &bytes)
{
    constexpr qsizetype bytesMax = 200;
    return bytes.size() <= bytesMax && !isJsonTree(bytes) &&
           !(bytes.contains('\n') && readPlain(bytes).kind == ValueKind::Text);
}

CellEditor::CellEditor(RowChange change, RowPart part)
    : m_change(std::move(change))
    , m_part(part)
{
    setObjectName(QStringLiteral("cellEditor"));
    setAccessibleName(titleOf(part, m_change.seen->kind));
    setMaxLength(std::numeric_limits<int>::max()); // Qt would cut a long pasted text silently.
    if (part == RowPart::Score)
        setAlignment(Qt::AlignRight);
    setText(lineOf(bytesOf(*m_change.seenEntry(), part)));
    selectAll();
}

base::Result<RowChange> CellEditor::change() const
{
    const auto entry = withTyped(*m_change.seenEntry(), m_part, text());
    if (!entry)
        return entry.error();
    return RowChange{m_change.key, m_change.seen, m_change.row, *entry};
}

void CellEditor::keyPressEvent(QKeyEvent *event)
{
    if (event->key() == Qt::Key_Return || event->key() == Qt::Key_Enter)
        Q_EMIT accepted();
    else if (event->key() == Qt::Key_Escape)
        Q_EMIT rejected();
    else
        QLineEdit::keyPressEvent(event);
    event->accept(); // The table would move to another row.
}

} // namespace dynakv::admin

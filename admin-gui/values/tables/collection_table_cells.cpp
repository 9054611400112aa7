// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/collection_table.h"

#include "admin-gui/values/tables/cell_editor.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/row_table.h"

namespace dynakv::admin {

void CollectionTable::editCell(int row, RowPart part)
{
    if (m_editor)
        return m_editor->setFocus();
    if (m_model.positionOf(row) == kNoRow || collection()->kind == text::Collection::Kind::Stream)
        return;
    if (!m_whyReadOnly.isEmpty() || part == RowPart::Rank ||
        !CellEditor::suits(bytesOf(m_model.entryOf(row), part)))
        return Q_EMIT editorRequested(changeOf(row));
    m_rows->selectRow(row);
    m_editedCell = m_model.index(row, m_model.columnOf(part));
    m_rows->scrollTo(m_editedCell);
    m_editor = new CellEditor(changeOf(row), part);
    connect(m_editor, &CellEditor::accepted, this, &CollectionTable::acceptCell);
    connect(m_editor, &CellEditor::rejected, this, &CollectionTable::closeCellEditor);
    connect(m_editor, &CellEditor::textEdited, this, &CollectionTable::typed);
    m_rows->setIndexWidget(m_editedCell, m_editor);
    m_editor->setFocus();
}

bool CollectionTable::hasTypedCell() const
{
    return m_editor && m_editor->isModified();
}

void CollectionTable::acceptCell()
{
    const auto change = m_editor->change();
    if (!change)
        return m_fault->showMessage(Tone::Bad, QString::fromUtf8(change.error().message));
    closeCellEditor();
    if (change->entry != *change->seenEntry())
        Q_EMIT cellEdited(*change);
}

void CollectionTable::closeCellEditor()
{
    const QPointer<CellEditor> editor = std::exchange(m_editor, nullptr);
    if (!editor)
        return;
    if (editor->hasFocus())
        m_rows->setFocus();
    editor->hide();
    editor->deleteLater();
    m_fault->hide();
    if (m_editedCell.isValid())
        m_rows->setIndexWidget(m_editedCell, nullptr);
    m_editedCell = QModelIndex();
    Q_EMIT typed();
}

void CollectionTable::leaveCellEditor()
{
    if (!m_editor)
        return;
    const auto change = m_editor->change();
    closeCellEditor();
    if (change && change->entry != *change->seenEntry())
        Q_EMIT editorRequested(*change);
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/display/value_editor.h"

#include <QKeyEvent>
#include <QTextBlock>

/// The keys of the editor that indent.
namespace dynakv::admin {

static QString indentOf(const QString &line)
{
    qsizetype length = 0;
    while (length < line.size() && (line[length] == u' ' || line[length] == u'\t'))
        ++length;
    return line.left(length);
}

void ValueEditor::keyPressEvent(QKeyEvent *event)
{
    const int key = event->key();
    const bool isTab = key == Qt::Key_Tab || key == Qt::Key_Backtab;
    const bool isForward = key == Qt::Key_Tab && !event->modifiers().testFlag(Qt::ShiftModifier);
    // On macOS, the key with the label Control is Qt's Meta.
    const bool hasControl = event->modifiers().testAnyFlags(Qt::ControlModifier | Qt::MetaModifier);
    if (isTab && hasControl)
        QWidget::focusNextPrevChild(isForward); // NOLINT(bugprone-parent-virtual-call)
    else if (isReadOnly() || hasControl)
        QPlainTextEdit::keyPressEvent(event);
    else if (isTab && isForward && !textCursor().hasSelection())
        insertPlainText(indentStep());
    else if (isTab)
        shiftLines(isForward);
    else if (key == Qt::Key_Return || key == Qt::Key_Enter)
        breakLine();
    else
        QPlainTextEdit::keyPressEvent(event);
}

/// Returns a tab if this line or the one before begins with one. Otherwise returns two spaces,
/// because YAML forbids tabs.
QString ValueEditor::indentStep() const
{
    const QTextBlock line = textCursor().block();
    const bool hasTabs = line.text().startsWith(u'\t') || line.previous().text().startsWith(u'\t');
    return hasTabs ? QStringLiteral("\t") : QStringLiteral("  ");
}

void ValueEditor::shiftLines(bool isDeeper)
{
    const QString step = indentStep();
    QTextCursor cursor = textCursor();
    // A selection that ends at the start of a line does not include that line.
    const QTextBlock end =
        document()->findBlock(cursor.selectionEnd() - (cursor.hasSelection() ? 1 : 0)).next();
    cursor.beginEditBlock();
    for (QTextBlock line = document()->findBlock(cursor.selectionStart()); line != end;
         line = line.next()) {
        cursor.setPosition(line.position());
        if (isDeeper) {
            cursor.insertText(step);
            continue;
        }
        const qsizetype removed = std::min(indentOf(line.text()).size(), step.size());
        cursor.setPosition(line.position() + static_cast<int>(removed), QTextCursor::KeepAnchor);
        cursor.removeSelectedText();
    }
    cursor.endEditBlock();
}

void ValueEditor::breakLine()
{
    const int start = textCursor().selectionStart();
    const QTextBlock line = document()->findBlock(start);
    insertPlainText(u'\n' + indentOf(line.text().left(start - line.position())));
    ensureCursorVisible();
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/command_field.h"

#include "admin-gui/console/console.h"

#include <QKeyEvent>

#include <algorithm>

namespace dynakv::admin {

CommandField::CommandField(Console &console, QWidget *parent)
    : QPlainTextEdit(parent)
    , m_console(console)
{
    setAccessibleName(tr("Redis command"));
    setPlaceholderText(tr("A Redis command. Tab completes, ↑ recalls, Shift+Enter adds a line."));
    setTabChangesFocus(true);
    setWordWrapMode(QTextOption::WrapAnywhere);
    connect(this, &QPlainTextEdit::textChanged, this, &CommandField::fitHeight);
}

QString CommandField::text() const
{
    // toPlainText() would replace each no-break space.
    return document()
        ->toRawText()
        .replace(QChar::ParagraphSeparator, u'\n')
        .replace(QChar::LineSeparator, u'\n');
}

void CommandField::setText(const QString &text)
{
    setPlainText(text);
    moveCursor(QTextCursor::End);
}

void CommandField::fitHeight()
{
    constexpr int kFieldLinesMax = 6;
    constexpr int kFieldPadding = 16;
    const int lines = std::clamp(static_cast<int>(document()->size().height()), 1, kFieldLinesMax);
    setFixedHeight(lines * fontMetrics().lineSpacing() + kFieldPadding);
}

bool CommandField::event(QEvent *event)
{
    if (event->type() == QEvent::Show)
        fitHeight();
    if (event->type() == QEvent::KeyPress) {
        const auto *const press = static_cast<QKeyEvent *>(event);
        if ((press->modifiers() & ~Qt::KeypadModifier) == Qt::NoModifier && takeKey(press->key()))
            return true;
    }
    return QPlainTextEdit::event(event);
}

bool CommandField::takeKey(int key)
{
    if (key == Qt::Key_Return || key == Qt::Key_Enter) {
        if (m_console.enter(text())) {
            m_history.add(text());
            clear();
        }
        return true;
    }
    if (key == Qt::Key_Up || key == Qt::Key_Down) {
        const int at = textCursor().position();
        if ((key == Qt::Key_Up ? text().first(at) : text().sliced(at)).contains(u'\n'))
            return false;
        setText(m_history.move(key == Qt::Key_Up ? -1 : 1, text()));
        return true;
    }
    if (key != Qt::Key_Tab || text().isEmpty())
        return false;
    m_console.complete(text(), [this, line = text()](const Completion &completion) {
        if (text() != line) // The user has gone on typing.
            return;
        setText(completion.line);
        Q_EMIT choicesFound(completion.choices);
    });
    return true;
}

} // namespace dynakv::admin

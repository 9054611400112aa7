// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/console/command_field.h"

#include "admin-gui/console/console.h"

#include <QKeyEvent>

#include <limits>

namespace dynakv::admin {

CommandField::CommandField(Console &console, QWidget *parent)
    : QLineEdit(parent)
    , m_console(console)
{
    // The default limit would cut a pasted value without a word. The node refuses what is too long.
    setMaxLength(std::numeric_limits<int>::max());
    setAccessibleName(tr("Redis command"));
    setPlaceholderText(tr("A Redis command. Tab completes, ↑ and ↓ recall."));
    connect(this, &QLineEdit::returnPressed, this, [this] {
        const QString line = text();
        if (!m_console.enter(line))
            return;
        m_history.add(line);
        clear();
    });
}

bool CommandField::event(QEvent *event)
{
    if (event->type() == QEvent::KeyPress) {
        const auto *const press = static_cast<QKeyEvent *>(event);
        if ((press->modifiers() & ~Qt::KeypadModifier) == Qt::NoModifier && takeKey(press->key()))
            return true;
    }
    return QLineEdit::event(event);
}

bool CommandField::takeKey(int key)
{
    if (key == Qt::Key_Up || key == Qt::Key_Down) {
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

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/console/line_history.h"

#include <QPlainTextEdit>

namespace dynakv::admin {

class Console;

/// The input of the console. Enter runs it, and Shift+Enter begins another line. Up and Down go
/// through the history, and Tab completes the last word. In an empty field, Tab moves the focus.
class CommandField final : public QPlainTextEdit
{
    Q_OBJECT
public:
    /// \a console must outlive the field.
    CommandField(Console &console, QWidget *parent);

    [[nodiscard]] QString text() const;
    /// Puts the cursor at the end.
    void setText(const QString &text);
    [[nodiscard]] LineHistory &history() { return m_history; }

Q_SIGNALS:
    /// Emitted after Tab with the words that fit.
    void choicesFound(const QString &choices);

protected:
    bool event(QEvent *event) override;

private:
    /// Returns whether \a key has a meaning of its own here.
    bool takeKey(int key);
    void fitHeight();

    Console &m_console;
    LineHistory m_history;
};

} // namespace dynakv::admin

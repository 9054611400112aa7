// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/console/line_history.h"

#include <QLineEdit>

namespace dynakv::admin {

class Console;

/// The input line of the console. Up and Down go through the history, and Tab completes the last
/// word. In an empty field, Tab moves the focus as usual.
class CommandField final : public QLineEdit
{
    Q_OBJECT
public:
    /// \a console must outlive the field.
    CommandField(Console &console, QWidget *parent);

Q_SIGNALS:
    /// Emitted after Tab with the words that fit.
    void choicesFound(const QString &choices);

protected:
    bool event(QEvent *event) override;

private:
    /// Returns whether \a key has a meaning of its own here.
    bool takeKey(int key);

    Console &m_console;
    LineHistory m_history;
};

} // namespace dynakv::admin

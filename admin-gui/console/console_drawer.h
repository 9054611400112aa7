// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/console/console.h"

#include <QWidget>

class QLabel;
class QPlainTextEdit;

namespace dynakv::admin {

class CommandField;
class TextLabel;

/// Shows a Console below the pages of the window. It begins hidden.
class ConsoleDrawer final : public QWidget
{
    Q_OBJECT
public:
    /// \a session must outlive the drawer.
    ConsoleDrawer(Session &session, QWidget *parent);

    /// Sets the name of the cluster, for the question before a flush.
    void setClusterName(const QString &name) { m_clusterName = name; }
    /// See LineHistory::setFile().
    void setHistoryFile(const QString &path);
    /// Opens the drawer and gives it the focus, or closes it.
    void toggle();
    [[nodiscard]] QSize sizeHint() const override;

protected:
    void keyPressEvent(QKeyEvent *event) override;
    void changeEvent(QEvent *event) override;

private:
    void print(const QString &text, Tone tone);
    void refresh();
    void askToFlush(std::optional<int> database, const std::function<void()> &proceed);

    Console m_console;
    QString m_clusterName;
    TextLabel *m_hint;
    QPlainTextEdit *m_output;
    QLabel *m_prompt;
    CommandField *m_field;
};

} // namespace dynakv::admin

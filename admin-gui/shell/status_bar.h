// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStatusBar>

class QLabel;

namespace dynakv::admin {

class Session;

/// The bar at the bottom, with short messages, some buttons, and the node in use with its latency.
class StatusBar final : public QStatusBar
{
    Q_OBJECT
public:
    StatusBar(Session &session, QWidget *parent);

    /// Adds a button that is visible while \a action is enabled.
    void addButton(QAction *action, const char *objectName);
    void showBriefly(const QString &text);

private:
    void showNode();

    Session &m_session;
    QLabel *m_node;
    int m_buttons = 0;
};

} // namespace dynakv::admin

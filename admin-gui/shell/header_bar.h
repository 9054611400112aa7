// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QColor>
#include "admin-gui/connection/connections.h"

#include <QFrame>

class QButtonGroup;
class QMenu;
class QPushButton;
class QToolButton;

namespace dynakv::admin {

class Pill;
class Session;

/// The bar at the top, with the pages, the state of the cluster, and menus to choose the cluster
/// and the node.
class HeaderBar final : public QFrame
{
    Q_OBJECT
public:
    enum Page { KeysPage, ClusterPage, ChangesPage, ActivityPage };

    /// Borrows the session, which must outlive the bar.
    explicit HeaderBar(Session &session, QWidget *parent = nullptr);
    void setPage(Page page);
    /// Shows the name of the connection, its colour as a line at the top, and its read-only mode.
    void setConnection(const Connection &connection);

Q_SIGNALS:
    void pageChosen(int page);
    void refreshRequested();
    void connectionChosen(const dynakv::admin::Connection &connection);
    /// The user wants a cluster that is not saved.
    void newConnectionRequested();

protected:
    bool event(QEvent *event) override;
    void paintEvent(QPaintEvent *event) override;

private:
    QPushButton *addPage(Page page, const char *icon, const QString &text, const QString &help);
    void fitLabel();
    void refresh();
    void fillNodeMenu();
    void fillClusterMenu();

    Session &m_session;
    QButtonGroup *m_pages;
    QColor m_colour;
    QToolButton *m_cluster;
    Connection m_connection;
    Pill *m_access;
    Pill *m_readOnly;
    Pill *m_health;
    QToolButton *m_node;
    QMenu *m_nodeMenu;
    QToolButton *m_refresh;
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/connections.h"
#include "admin-gui/connection/sample_cluster.h"
#include "admin-gui/connection/session.h"

#include <QMainWindow>

#include <functional>
#include <utility>
#include <vector>

class QStackedWidget;

namespace dynakv::admin {

class ActivityPage;
class BrowserPage;
class ChangesPage;
class ClusterPage;
class ConnectPage;
class ConsoleDrawer;
class HeaderBar;
class OutageBanner;
class StatusBar;

/// The main window. Shows the connect page, or the pages of the cluster with menus and status bar.
class MainWindow final : public QMainWindow
{
    Q_OBJECT
public:
    enum class ThemeChoice : quint8 { System, Light, Dark };

    explicit MainWindow(QWidget *parent = nullptr);

    void connectTo(const base::Endpoint &node);
    /// Sets the file with the secret of a protected cluster, for connectTo(). Empty: none.
    void setAccessFile(const QString &path);
    [[nodiscard]] Session &session() { return m_session; }
    void setThemeChoice(ThemeChoice choice);

Q_SIGNALS:
    void windowRequested();
    void themeChosen(dynakv::admin::MainWindow::ThemeChoice choice);

protected:
    void closeEvent(QCloseEvent *event) override;
    bool focusNextPrevChild(bool isNext) override;

private:
    void buildMenus();
    /// Returns whether an action is possible now. If it is empty, the action always is.
    using Needs = std::function<bool()>;
    QAction *addAction(QMenu *menu, const char *icon, const QString &text,
                       const QKeySequence &shortcut, Needs needs, std::function<void()> run);
    void updateActions();
    void connectSession();
    void connectSample();
    void showSampleAddresses();
    void connectPages();
    void renewAccess();
    void showState(Session::State state);
    void showPage(int page);
    /// Moves the focus to a place on the current page where no key press writes.
    void focusPage();
    void updateTitle();
    void recogniseCluster();
    /// Shows the name, colour and read-only mode of a connection, and saves the connection.
    void applyConnection(const Connection &connection);
    void restoreLayout();

    SampleCluster m_sample;
    Session m_session;
    QStackedWidget *m_stack;
    ConnectPage *m_connectPage;
    QWidget *m_clusterArea;
    HeaderBar *m_header;
    OutageBanner *m_banner;
    QStackedWidget *m_pages;
    BrowserPage *m_browser;
    ClusterPage *m_clusterPage;
    ChangesPage *m_changes;
    ActivityPage *m_activity;
    ConsoleDrawer *m_console;
    Connection m_connection;
    StatusBar *m_status;
    QAction *m_undo = nullptr;
    QAction *m_redo = nullptr;
    std::vector<std::pair<QAction *, Needs>> m_actions;
    QList<QAction *> m_themeActions;
    bool m_mayClose = false;
};

} // namespace dynakv::admin

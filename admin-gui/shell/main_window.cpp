// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/main_window.h"

#include "admin-gui/activity/activity_page.h"
#include "admin-gui/cluster/cluster_page.h"
#include "admin-gui/connection/connect_page.h"
#include "admin-gui/connection/private_file.h"
#include "admin-gui/console/console_drawer.h"
#include "admin-gui/history/changes_page.h"
#include "admin-gui/keys/browser_page.h"
#include "admin-gui/keys/key_panel.h"
#include "admin-gui/shell/header_bar.h"
#include "admin-gui/shell/outage_banner.h"
#include "admin-gui/shell/status_bar.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/values/editing/value_tabs.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/progress_dialog.h"

#include <QCloseEvent>
#include <QGuiApplication>
#include <QScreen>
#include <QSettings>
#include <QSplitter>
#include <QStackedWidget>
#include <QAbstractButton>

#include <algorithm>

namespace dynakv::admin {

constexpr int kSampleAddressesSeconds = 20;
const QString kGeometry = QStringLiteral("window/geometry");

MainWindow::MainWindow(QWidget *parent)
    : QMainWindow(parent)
    , m_stack(new QStackedWidget(this))
    , m_connectPage(new ConnectPage(this))
    , m_clusterArea(new QWidget(this))
    , m_header(new HeaderBar(m_session, this))
    , m_banner(new OutageBanner(m_session, this))
    , m_pages(new QStackedWidget(this))
    , m_browser(new BrowserPage(m_session, this))
    , m_clusterPage(new ClusterPage(m_session, m_sample, this))
    , m_changes(new ChangesPage(m_session, this))
    , m_activity(new ActivityPage(m_session, this))
    , m_console(new ConsoleDrawer(m_session, this))
    , m_status(new StatusBar(m_session, this))
{
    setObjectName(QStringLiteral("mainWindow"));
    setWindowIcon(applicationIcon());
    m_pages->addWidget(m_browser);
    m_pages->addWidget(m_clusterPage);
    m_pages->addWidget(m_changes);
    m_pages->addWidget(m_activity);
    auto *split = new QSplitter(Qt::Vertical, this);
    split->setChildrenCollapsible(false);
    split->setHandleWidth(1);
    split->addWidget(m_pages);
    split->addWidget(m_console);
    split->setStretchFactor(0, 1);
    // The banner is below the pages, so that no row moves when it comes or goes.
    fillBox(new QVBoxLayout(m_clusterArea), {}, 0, {m_header, {split, 1}, m_banner});
    m_stack->addWidget(m_connectPage);
    m_stack->addWidget(m_clusterArea);
    setCentralWidget(m_stack);
    setStatusBar(m_status);
    buildMenus();
    connectSession();
    connectSample();
    connectPages();
    showPage(HeaderBar::KeysPage);
    showState(Session::State::Idle);
    restoreLayout();
}

void MainWindow::connectPages()
{
    connect(m_connectPage, &ConnectPage::connectRequested, this, &MainWindow::connectTo);
    connect(m_connectPage, &ConnectPage::cancelRequested, &m_session,
            &Session::disconnectFromCluster);
    connect(m_header, &HeaderBar::pageChosen, this, &MainWindow::showPage);
    connect(m_header, &HeaderBar::connectionChosen, this, [this](const Connection &connection) {
        m_browser->tabs().finishEditing([this, connection] {
            setAccessFile(connection.accessFile);
            if (const auto node = parseNodeAddress(connection.address))
                connectTo(*node);
        });
    });
    connect(m_browser, &BrowserPage::statusMessage, m_status, &StatusBar::showBriefly);
    connect(&m_browser->keys(), &KeyPanel::partitionsMissed, m_banner,
            &OutageBanner::setPartitionsMissing);
    connect(m_banner, &OutageBanner::reloadRequested, m_browser, &BrowserPage::refresh);
    connect(&m_browser->undoStack(), &UndoStack::changed, this, &MainWindow::updateActions);
    connect(&m_browser->tabs(), &ValueTabs::stateChanged, this, &MainWindow::updateActions);
    connect(m_browser, &BrowserPage::locateRequested, this, [this](const QByteArray &key) {
        showPage(HeaderBar::ClusterPage);
        m_clusterPage->locate(key);
    });
    const auto showKey = [this](const QByteArray &key) {
        showPage(HeaderBar::KeysPage);
        m_browser->showKey(key);
    };
    connect(m_changes, &ChangesPage::keyRequested, this, showKey);
    connect(m_clusterPage, &ClusterPage::keyRequested, this, showKey);
    connect(m_changes, &ChangesPage::restoreRequested, m_browser, &BrowserPage::restore);
}

void MainWindow::connectSample()
{
    connect(m_connectPage, &ConnectPage::sampleRequested, this, [this] {
        m_connectPage->showBusy(tr("Starting the nodes…"));
        m_sample.start();
    });
    connect(m_connectPage, &ConnectPage::cancelRequested, &m_sample, &SampleCluster::cancelStart);
    connect(&m_sample, &SampleCluster::ready, this, [this](const base::Endpoint &node) {
        setAccessFile({});
        connectTo(node);
        showPage(HeaderBar::ClusterPage);
    });
    connect(&m_sample, &SampleCluster::failed, this, [this](const QString &why) {
        if (m_session.isOpen())
            m_banner->showMessage(Tone::Bad, why);
        else
            m_connectPage->showFailure(why);
    });
}

void MainWindow::showSampleAddresses()
{
    const base::api::MemberStatus self = m_session.status().self();
    if (!m_sample.hasNode(self.address))
        return;
    m_banner->showMessage(
        Tone::Accent,
        tr("Your programs can use this cluster at http://%1 and redis://127.0.0.1:%2")
            .arg(QString::fromUtf8(self.address), QString::number(self.redisPort)),
        {}, kSampleAddressesSeconds);
}

void MainWindow::restoreLayout()
{
    const bool isRestored = restoreGeometry(QSettings().value(kGeometry).toByteArray());
    const QScreen *at = QGuiApplication::screenAt(geometry().center());
    const QRect available = (at ? at : screen())->availableGeometry();
    if (isMaximized() || isFullScreen() || (isRestored && available.contains(geometry())))
        return;
    // A tenth of the screen is left for the title bar, whose height is not known yet.
    const QSize preferred = isRestored ? size() : QSize(1280, 800);
    resize(preferred.boundedTo(available.size() * 0.9));
    if (isRestored)
        move(available.center() - rect().center());
}

void MainWindow::connectSession()
{
    connect(&m_session, &Session::stateChanged, this, &MainWindow::showState);
    connect(&m_session, &Session::clusterUpdated, this, [this] {
        if (m_session.status().clusterId != m_connection.clusterId)
            recogniseCluster();
    });
    connect(&m_session, &Session::nodeChanged, this, &MainWindow::updateTitle);
    connect(&m_session, &Session::connectFailed, m_connectPage,
            [this](const QString &why) { m_connectPage->showFailure(why); });
    connect(&m_session, &Session::stillUnreachable, this, &MainWindow::renewAccess);
}

/// The access file may have a new token or secret by now.
void MainWindow::renewAccess()
{
    if (const auto renewed = m_connectPage->credentials();
        renewed && m_session.renewAccess(*renewed))
        m_session.pollNow();
}

void MainWindow::setAccessFile(const QString &path)
{
    m_connectPage->setAccessFile(path);
}

void MainWindow::connectTo(const base::Endpoint &node)
{
    m_browser->tabs().finishEditing([this, node] {
        m_browser->stop();
        m_connectPage->setAddress(QString::fromUtf8(node.toString()));
        const auto credentials = m_connectPage->credentials();
        if (!credentials) {
            m_stack->setCurrentWidget(m_connectPage);
            m_connectPage->showFailure(displaySentence(credentials.error().message));
            return;
        }
        m_connection = m_connectPage->connectionTo(node);
        m_session.connectTo(node, *credentials);
        const Connection saved = connections::recognise(m_connection);
        m_session.setFallback(saved.members, saved.clusterId);
        m_connectPage->showBusy(tr("Connecting to %1…").arg(QString::fromUtf8(node.toString())));
        m_stack->setCurrentWidget(m_connectPage);
    });
}

void MainWindow::showState(Session::State state)
{
    const bool isOpen = state == Session::State::Connected || state == Session::State::Unreachable;
    updateActions();
    m_status->setVisible(isOpen);
    m_header->setVisible(isOpen);
    if (!isOpen) {
        m_stack->setCurrentWidget(m_connectPage);
    } else if (m_stack->currentWidget() != m_clusterArea) {
        recogniseCluster();
        m_connectPage->showFailure({});
        m_stack->setCurrentWidget(m_clusterArea);
        const bool isLasting = !m_sample.hasNode(m_session.status().self().address);
        m_browser->start(m_connection.accessFile, isLasting);
        m_console->setHistoryFile(isLasting ? privatePathOf(m_session.status().clusterId, "console")
                                            : QString());
        focusPage();
        showSampleAddresses();
    }
    updateTitle();
}

void MainWindow::applyConnection(const Connection &connection)
{
    m_connection = connection;
    m_connection.clusterId = m_session.status().clusterId;
    m_connection.members = client::addressesOf(m_session.status(), m_session.nodeInUse());
    m_connection.access = m_session.accessText();
    if (!m_sample.hasNode(m_session.status().self().address)) // That one ends with this window.
        connections::remember(m_connection);
    else if (m_connection.name.isEmpty())
        m_connection.name = tr("Sample cluster");
    m_connectPage->refreshList();
    m_header->setConnection(m_connection);
    m_banner->setAccessFile(m_connection.accessFile);
    m_browser->setClusterName(m_connection.title());
    m_console->setClusterName(m_connection.title());
    m_session.setReadOnly(m_connection.isReadOnly);
    updateActions();
    updateTitle();
}

/// Loads the saved name and colour of the cluster. A known address can belong to another cluster.
void MainWindow::recogniseCluster()
{
    applyConnection(connections::recognise({.address = m_connection.address,
                                            .accessFile = m_connection.accessFile,
                                            .clusterId = m_session.status().clusterId}));
}

void MainWindow::showPage(int page)
{
    m_pages->setCurrentIndex(page);
    m_banner->setQuiet(page == HeaderBar::ClusterPage);
    m_header->setPage(static_cast<HeaderBar::Page>(page));
    // Qt gives the focus to the widget that had it last on this page.
    if (qobject_cast<QAbstractButton *>(focusWidget()) && m_pages->isAncestorOf(focusWidget()))
        focusPage();
    updateActions();
}

void MainWindow::focusPage()
{
    if (m_pages->currentWidget() != m_browser)
        m_pages->currentWidget()->setFocus();
    else if (QWidget *editor = m_browser->value().editor(); editor->isVisible())
        editor->setFocus();
    else
        m_browser->keys().focusFilter();
}

/// Qt also calls this when the widget with the focus is disabled or hidden. The next widget may be
/// a button that writes, and a space would press it.
bool MainWindow::focusNextPrevChild(bool isNext)
{
    const QWidget *const from = focusWidget();
    if (!from || (from->isEnabled() && from->isVisible()) || !m_pages->isVisible())
        return QMainWindow::focusNextPrevChild(isNext);
    focusPage();
    return focusWidget() != from;
}

void MainWindow::updateTitle()
{
    const bool isOpen = m_session.isOpen();
    const QString node = QString::fromUtf8(m_session.nodeInUse().toString());
    QString name = m_connection.name.isEmpty() ? node : m_connection.name;
    if (m_connection.isReadOnly)
        name += tr(" (read only)");
    setWindowTitle(isOpen ? tr("%1[*] — DynaKV Admin").arg(name) : tr("DynaKV Admin[*]"));
}

void MainWindow::closeEvent(QCloseEvent *event)
{
    // A job stops after its current keys, and then tells how far it came.
    for (ProgressDialog *const job : findChildren<ProgressDialog *>()) {
        if (job->isVisible()) {
            job->reject();
            return event->ignore();
        }
    }
    if (!m_mayClose && m_browser->tabs().isModified() && !m_browser->keepDrafts()) {
        event->ignore();
        m_browser->tabs().finishEditing([this] {
            m_mayClose = true;
            close();
        });
        return;
    }
    QSettings().setValue(kGeometry, saveGeometry());
    m_browser->stop();
    m_session.disconnectFromCluster(); // Other windows may stay open.
    QMainWindow::closeEvent(event);
}

} // namespace dynakv::admin

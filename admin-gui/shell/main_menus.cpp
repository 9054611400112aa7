// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/activity_page.h"
#include "admin-gui/shell/main_window.h"

#include "admin-gui/cluster/cluster_page.h"
#include "admin-gui/connection/connect_page.h"
#include "admin-gui/connection/connection_dialog.h"
#include "admin-gui/connection/token_dialog.h"
#include "admin-gui/console/console_drawer.h"
#include "admin-gui/history/changes_page.h"
#include "admin-gui/keys/browser_page.h"
#include "admin-gui/keys/key_panel.h"
#include "admin-gui/shell/command_palette.h"
#include "admin-gui/shell/header_bar.h"
#include "admin-gui/shell/status_bar.h"
#include "admin-gui/values/display/value_editor.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/values/editing/value_tabs.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/base/commit.h"

#include <QActionGroup>
#include <QApplication>
#include <QMenu>
#include <QMenuBar>
#include <QPushButton>
#include <QStackedWidget>

/// The menus of the main window. They contain every action, so that the keyboard is enough.
namespace dynakv::admin {

QAction *MainWindow::addAction(QMenu *menu, const char *iconName, const QString &text,
                               const QKeySequence &shortcut, Needs needs, std::function<void()> run)
{
    QAction *action =
        iconName ? menu->addAction(icon(iconName, Tone::Muted), text) : menu->addAction(text);
    action->setShortcut(shortcut);
    connect(action, &QAction::triggered, this, std::move(run));
    m_actions.emplace_back(action, needs);
    return action;
}

void MainWindow::updateActions()
{
    for (const auto &[action, needs] : m_actions)
        action->setEnabled(!needs || needs());
    setWindowModified(m_browser->tabs().isModified());
    m_undo->setText(m_browser->undoStack().undoText());
    m_redo->setText(m_browser->undoStack().redoText());
}

void MainWindow::buildMenus()
{
    const auto value = [this]() -> ValuePanel & { return m_browser->value(); };
    ValueTabs &tabs = m_browser->tabs();
    KeyPanel &keys = m_browser->keys();
    const Needs cluster = [this] { return m_session.isOpen(); };
    const Needs rights = [=, this] { return cluster() && m_session.mayWrite(); };
    const Needs keysPage = [=, this] { return cluster() && m_pages->currentWidget() == m_browser; };
    const Needs openKey = [=, this] {
        return keysPage() && m_browser->showsValue() && value().document().isOpen();
    };
    const Needs ownKey = [=] { return openKey() && value().document().mayWrite(); };
    const Needs edits = [=] { return ownKey() && value().isModified(); };
    const Needs json = [=] { return ownKey() && value().canType() && value().editor()->isJson(); };
    QMenu *file = menuBar()->addMenu(tr("&Connection"));
    addAction(file, "add", tr("New &window"), QKeySequence(tr("Ctrl+Shift+N")), {},
              [this] { Q_EMIT windowRequested(); });
    addAction(file, "edit", tr("&Name, colour and read only…"), {}, cluster, [this] {
        openConnectionDialog(this, m_connection,
                             [this](const Connection &changed) { applyConnection(changed); });
    })->setObjectName(QStringLiteral("editConnectionAction"));
    addAction(file, "lock", tr("&Tokens…"), {}, cluster,
              [this] { (new TokenDialog(m_session, m_connection.accessFile, this))->open(); });
    QAction *waive = addAction(file, nullptr, tr("Work without a &majority"), {}, cluster, [] {});
    waive->setObjectName(QStringLiteral("withoutMajorityAction"));
    waive->setCheckable(true);
    connect(waive, &QAction::triggered, &m_session, &Session::setMajorityWaived);
    connect(&m_session, &Session::majorityWaived, waive, &QAction::setChecked);
    QAction *leave = addAction(file, "disconnect", tr("&Disconnect"), {}, cluster, [this] {
        m_browser->tabs().finishEditing([this] {
            m_browser->stop();
            m_session.disconnectFromCluster();
            m_connectPage->showFailure({});
        });
    });
    leave->setObjectName(QStringLiteral("disconnectAction"));
    connect(m_header, &HeaderBar::newConnectionRequested, leave, &QAction::trigger);
    file->addSeparator();
    addAction(file, nullptr, tr("&Quit"), QKeySequence::Quit, {}, QApplication::closeAllWindows);

    QMenu *key = menuBar()->addMenu(tr("&Key"));
    addAction(key, "add", tr("&New key…"), QKeySequence::New, rights, [this, &keys] {
        showPage(HeaderBar::KeysPage);
        m_browser->newKey(keys.prefix());
    });
    addAction(key, "save", tr("&Save"), QKeySequence::Save, ownKey,
              [value] { value().saver().save(); });
    addAction(key, nullptr, tr("Re&view changes…"), QKeySequence(tr("Ctrl+Shift+S")), edits,
              [value] { value().saver().review(); });
    addAction(key, "discard", tr("&Discard changes…"), {}, edits,
              [value] { value().saver().askToDiscard(); });
    key->addSeparator();
    addAction(key, "format", tr("&Format"), QKeySequence(tr("Ctrl+Shift+F")), json,
              [value] { value().format(); });
    addAction(key, "compact", tr("&Minify"), QKeySequence(tr("Ctrl+Shift+M")), json,
              [value] { value().minify(); });
    addAction(key, "edit", tr("Edit string as &text…"), QKeySequence(tr("Ctrl+E")), json,
              [value] { value().editString(); });
    key->addSeparator();
    addAction(key, "download", tr("Save value to a f&ile…"), {}, openKey,
              [value] { value().saveToFile(); });
    addAction(key, "upload", tr("&Replace value with a file…"), {}, ownKey,
              [value] { value().saver().replaceFromFile(); });
    addAction(key, nullptr, tr("Im&port keys…"), {}, rights, [this] { m_browser->importKeys(); });
    addAction(key, nullptr, tr("Restore a &backup…"), {}, rights,
              [this] { m_browser->restoreBackup(); });
    addAction(key, "copy", tr("&Compare with or copy to another cluster…"), {}, cluster,
              [this] { m_browser->copyToCluster(); });
    key->addSeparator();
    m_undo = addAction(
        key, "discard", m_browser->undoStack().undoText(), QKeySequence(tr("Ctrl+Alt+Z")),
        [=, this] { return rights() && m_browser->undoStack().canUndo(); },
        [this] { m_browser->undoStack().undo(); });
    m_redo = addAction(
        key, "redo", m_browser->undoStack().redoText(), QKeySequence(tr("Ctrl+Alt+Shift+Z")),
        [=, this] { return rights() && m_browser->undoStack().canRedo(); },
        [this] { m_browser->undoStack().redo(); });
    m_redo->setIconText(tr("Redo"));
    m_status->addButton(m_undo, "undoButton");
    m_status->addButton(m_redo, "redoButton");
    addAction(key, "delete", tr("D&elete key…"), QKeySequence(tr("Ctrl+Shift+Del")), ownKey,
              [value] { value().saver().askToDelete(); });

    menuBar()->addMenu(m_browser->menu());
    QMenu *node = menuBar()->addMenu(tr("&Node"));
    for (QPushButton *button : m_clusterPage->commands()) {
        QAction *action = addAction(node, nullptr, button->text(), {}, cluster, [=, this] {
            showPage(HeaderBar::ClusterPage);
            button->click();
        });
        connect(node, &QMenu::aboutToShow, action,
                [=, this] { action->setEnabled(m_session.isOpen() && button->isEnabled()); });
    }
    QMenu *view = menuBar()->addMenu(tr("&View"));
    addAction(view, "key", tr("&Keys"), QKeySequence(tr("Ctrl+1")), cluster,
              [this] { showPage(HeaderBar::KeysPage); });
    addAction(view, "cluster", tr("&Cluster"), QKeySequence(tr("Ctrl+2")), cluster,
              [this] { showPage(HeaderBar::ClusterPage); });
    addAction(view, "history", tr("C&hanges"), QKeySequence(tr("Ctrl+3")), cluster,
              [this] { showPage(HeaderBar::ChangesPage); });
    addAction(view, "activity", tr("Activit&y"), QKeySequence(tr("Ctrl+4")), cluster,
              [this] { showPage(HeaderBar::ActivityPage); });
    m_status->addButton(addAction(view, "console", tr("R&edis console"), QKeySequence(tr("Ctrl+J")),
                                  cluster, [this] { m_console->toggle(); }),
                        "consoleButton");
    addAction(view, nullptr, tr("Pause or resume chan&ges"), {}, cluster, [this] {
        showPage(HeaderBar::ChangesPage);
        m_changes->findChild<QPushButton *>()->click();
    });
    addAction(view, "search", tr("&Filter keys"), {}, cluster, [this, &keys] {
        showPage(HeaderBar::KeysPage);
        keys.focusFilter();
    })->setShortcuts({QKeySequence(tr("Ctrl+L")), QKeySequence::Find}); // The value takes Ctrl+F.
    addAction(view, nullptr, tr("Find in the &value"), QKeySequence(Qt::Key_F3), openKey,
              [value] { value().find(1); });
    addAction(view, nullptr, tr("Find &previous"), QKeySequence(Qt::SHIFT | Qt::Key_F3), openKey,
              [value] { value().find(-1); });
    addAction(view, "folders", tr("F&olders or list"), QKeySequence(tr("Ctrl+Shift+L")), keysPage,
              [&keys] { keys.switchView(); });
    QMenu *sort = view->addMenu(tr("&Sort by"));
    for (int column = 0; column < KeyRows::ColumnCount; ++column)
        addAction(sort, nullptr,
                  keys.rows().headerData(column, Qt::Horizontal, Qt::DisplayRole).toString(), {},
                  keysPage, [&keys, column] { keys.sortBy(column); });
    addAction(view, "history", tr("H&istory"), QKeySequence(tr("Ctrl+Shift+H")), keysPage,
              [this] { m_browser->toggleHistory(); });
    QAction *refresh =
        addAction(view, "refresh", tr("&Refresh"), QKeySequence::Refresh, cluster, [this] {
            m_session.pollNow();
            m_browser->refresh();
            m_activity->refresh();
        });
    connect(m_header, &HeaderBar::refreshRequested, refresh, &QAction::trigger);
    view->addSeparator();
    addAction(view, "add", tr("New t&ab"), QKeySequence(tr("Ctrl+T")), keysPage,
              [&tabs] { tabs.addEmpty(); });
    const Needs tabsShown = [=, this] { return keysPage() && m_browser->showsValue(); };
    addAction(view, "close", tr("C&lose tab"), QKeySequence(tr("Ctrl+W")), tabsShown,
              [&tabs] { tabs.askToClose(tabs.current()); });
    addAction(view, nullptr, tr("Ne&xt tab"), QKeySequence(Qt::CTRL | Qt::Key_PageDown), keysPage,
              [&tabs] { tabs.showNeighbour(1); });
    addAction(view, nullptr, tr("Previous ta&b"), QKeySequence(Qt::CTRL | Qt::Key_PageUp), keysPage,
              [&tabs] { tabs.showNeighbour(-1); });
    view->addSeparator();
    // Each editor has these commands, and handles their shortcuts itself.
    const QList<QAction *> folds = value().editor()->actions();
    for (qsizetype i = 0; i < folds.size(); ++i)
        addAction(view, nullptr, folds[i]->text(), folds[i]->shortcut(), {}, [value, i] {
            value().editor()->actions().at(i)->trigger();
        })->setShortcutContext(Qt::WidgetShortcut);
    QAction *wrap =
        addAction(view, "wrap", tr("&Wrap long lines"), QKeySequence(tr("Alt+Z")), {}, [] {});
    wrap->setCheckable(true);
    connect(wrap, &QAction::toggled, &tabs, &ValueTabs::setWrapping);
    QMenu *theme = view->addMenu(icon("theme", Tone::Muted), tr("&Theme"));
    auto *group = new QActionGroup(this);
    const std::pair<QString, ThemeChoice> themes[] = {
        {tr("Follow the &system"), ThemeChoice::System},
        {tr("&Light"), ThemeChoice::Light},
        {tr("&Dark"), ThemeChoice::Dark}};
    for (const auto &[text, choice] : themes) {
        QAction *action = addAction(theme, nullptr, text, {}, {},
                                    [this, chosen = choice] { Q_EMIT themeChosen(chosen); });
        action->setCheckable(true);
        group->addAction(action);
        m_themeActions.append(action);
    }
    QMenu *help = menuBar()->addMenu(tr("&Help"));
    addAction(help, "search", tr("Find a &command or key…"), QKeySequence(tr("Ctrl+K")), {},
              [this] {
                  openCommandPalette(menuBar(), m_session, [this](const QByteArray &found) {
                      showPage(HeaderBar::KeysPage);
                      m_browser->showKey(found);
                  });
              });
    addAction(help, "info", tr("How &safe are my changes?"), {}, {}, [this] {
        const QString text = tr(
            "Saving, creating or deleting a key needs more than half of the nodes. A save "
            "stores only what you have changed, and asks if another client has changed the same "
            "part.\n\n"
            "“Save anyway”, “Overwrite” and deleting a folder do not ask again. If "
            "two people change one key that way, the earlier change is lost.\n\n"
            "Without a majority, you can browse, and a notice says that values can be out of date. "
            "All other commands need “Work without a majority” in the Connection menu. They then "
            "use what one node has, and can replace changes of the other nodes.");
        showText(this, tr("How safe are my changes?"), text, Tone::Accent);
    });
    addAction(help, "info", tr("&About DynaKV Admin"), {}, {}, [this] {
        const QString text =
            tr("The desktop application for DynaKV clusters: keys, values and members, "
               "through any node.\n\nFree software under the GNU General Public License, "
               "version 3 or later. It comes without any warranty.\n\nCommit %1");
        showText(this, tr("DynaKV Admin %1").arg(QStringLiteral(DYNAKV_VERSION)),
                 text.arg(QLatin1String(base::commitId())), Tone::Accent);
    });
}

void MainWindow::setThemeChoice(ThemeChoice choice)
{
    m_themeActions.at(static_cast<int>(choice))->setChecked(true);
}

} // namespace dynakv::admin

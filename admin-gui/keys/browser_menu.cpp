// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/browser_page.h"

#include "admin-gui/bulk/bulk_job.h"
#include "admin-gui/bulk/bulk_questions.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/history/history_panel.h"
#include "admin-gui/keys/key_actions.h"
#include "admin-gui/keys/key_panel.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/widgets/question_dialog.h"

#include <QMenu>

#include <algorithm>

/// The commands of BrowserPage for the selected keys, and its bulk changes.
namespace dynakv::admin {

void BrowserPage::buildMenu()
{
    using Ranges = const KeyActions::Ranges &;
    using Text = KeyActions::Text;
    enum Need { Any = 0, Write = 1, One = 2, Key = 4, Folder = 8 };
    const auto add = [this](const QString &text, int needs,
                            const std::function<void(Ranges)> &run) {
        const auto isPossible = [this, needs] {
            Ranges all = m_keys->selection();
            return isVisible() && !all.empty() && (needs < One || all.size() == 1) &&
                   std::ranges::none_of(all, [&](const KeyRange &each) {
                       return (needs & (each.isFolder() ? Key : Folder)) ||
                              ((needs & Write) && !m_session.rights().mayWrite(each.name));
                   });
        };
        QAction *action = m_menu->addAction(text, this, [=, this] {
            if (isPossible())
                run(m_keys->selection());
            else
                Q_EMIT statusMessage(m_session.mayWrite()
                                         ? tr("This command does not apply to the selected keys")
                                         : tr("This connection is read only"));
        });
        connect(m_menu, &QMenu::aboutToShow, action, [=] { action->setEnabled(isPossible()); });
        connect(m_menu, &QMenu::aboutToHide, action, [=] { action->setEnabled(true); });
        return action;
    };
    QAction *copy = add(tr("&Copy name\tCtrl+C"), Any,
                        [this](Ranges all) { m_actions->copyText(all, Text::Name); });
    add(tr("Copy &value"), Key, [this](Ranges all) { m_actions->copyValue(all[0].name); });
    add(tr("Copy as c&url command"), Any,
        [this](Ranges all) { m_actions->copyText(all, Text::Curl, m_accessFile); });
    add(tr("Copy as d&ynakv command"), Any,
        [this](Ranges all) { m_actions->copyText(all, Text::Dynakv, m_accessFile); });
    m_menu->addSeparator();
    add(tr("&Where is this key?"), Key,
        [this](Ranges all) { Q_EMIT locateRequested(all[0].name); });
    add(tr("Show &history"), One, [this](Ranges all) {
        if (all[0].isFolder())
            m_history->showFolder(all[0].name);
        else
            showHistoryOf(all[0].name);
        m_history->show();
    });
    add(tr("Show as &list"), Folder, [this](Ranges all) { m_keys->showAsList(all[0].name); });
    add(tr("&New key here…"), Folder | Write, [this](Ranges all) { newKey(all[0].name); });
    add(tr("&Rename…"), One | Write, [this](Ranges all) {
        duplicate(all[0], true);
    })->setShortcut(Qt::Key_F2);
    add(tr("Du&plicate…"), One | Write, [this](Ranges all) { duplicate(all[0], false); });
    add(tr("Change e&xpiry…"), Write, [this](Ranges all) { m_actions->changeExpiry(all); });
    add(tr("&Export…"), Any, [this](Ranges all) {
        askForFile(this, tr("Export"), QStringLiteral("keys.ndjson"),
                   [this, all](const QString &path) { m_actions->exportTo(all, path); });
    });
    add(tr("Compare with or copy to an&other cluster…"), One,
        [this](Ranges all) { copyFolder(all[0].name); });
    add(tr("Rever&t this folder…"), Folder | Write,
        [this](Ranges all) { revertFolder(all[0].name); });
    m_menu->addSeparator();
    QAction *remove = add(tr("&Delete…\tDel"), Write, [this](Ranges all) {
        const bool isOpenKey =
            all.size() == 1 && !all[0].isFolder() && all[0].name == value().document().key();
        if (isOpenKey)
            value().saver().askToDelete();
        else
            m_actions->remove(all);
    });
    connect(m_keys, &KeyPanel::copyRequested, copy, &QAction::trigger);
    connect(m_keys, &KeyPanel::deleteRequested, remove, &QAction::trigger);
    connect(m_keys, &KeyPanel::deleteMatchesRequested, this, [this](const KeyFilter &filter) {
        const QByteArray prefix = filter.query().prefix;
        if (m_session.rights().mayWrite(prefix))
            m_actions->removeMatches(filter, m_keys->delimiterAround(prefix + '*'), m_clusterName);
        else
            Q_EMIT statusMessage(m_session.mayWrite()
                                     ? tr("The token may not delete all keys of this pattern")
                                     : tr("This connection is read only"));
    });
    connect(m_keys, &KeyPanel::menuRequested, this,
            [this](const QPoint &at) { m_menu->popup(at); });
}

BulkJob *BrowserPage::newBulkJob()
{
    auto *const job = new BulkJob(this, m_session, m_clusterName);
    connect(job, &BulkJob::wrote, this, [this](const QString &summary) {
        refresh();
        Q_EMIT statusMessage(summary);
    });
    return job;
}

QByteArray BrowserPage::selectedPrefix() const
{
    const std::vector<KeyRange> all = m_keys->selection();
    return all.size() == 1 && all[0].isFolder() ? all[0].name : QByteArray();
}

void BrowserPage::importKeys()
{
    askForFile(this, tr("Import"), {},
               [this](const QString &path) { newBulkJob()->importFile(path); });
}

void BrowserPage::restoreBackup()
{
    askForFile(this, tr("Restore a backup"), {}, [this](const QString &path) {
        askWhatToRestore(window(), selectedPrefix(), [this, path](const QByteArray &prefix) {
            newBulkJob()->restore(path, prefix);
        });
    });
}

void BrowserPage::revertFolder(const QByteArray &prefix)
{
    askWhenToRevert(this, prefix, m_session.nowMs(),
                    [this, prefix](qint64 unixMs) { newBulkJob()->revert(prefix, unixMs); });
}

void BrowserPage::copyToCluster()
{
    copyFolder(selectedPrefix());
}

void BrowserPage::copyFolder(const QByteArray &prefix)
{
    askWhereToCopy(this, prefix, m_session.status().clusterId,
                   [this](const QByteArray &chosen, const Connection &target) {
                       newBulkJob()->copy(chosen, target);
                   });
}

} // namespace dynakv::admin

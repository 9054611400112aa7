// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/browser_page.h"

#include "admin-gui/dialogs/new_key_dialog.h"
#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/session/readable_keys.h"
#include "admin-gui/session/session.h"
#include "admin-gui/values/difference_view.h"
#include "admin-gui/views/history_panel.h"
#include "admin-gui/views/key_actions.h"
#include "admin-gui/views/key_panel.h"
#include "admin-gui/views/value_panel.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/parts.h"

#include <QMenu>
#include <QSplitter>

namespace dynakv::admin {

constexpr int kPreconditionFailed = 412;

BrowserPage::BrowserPage(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_document(session)
    , m_keys(new KeyPanel(session, this))
    , m_value(new ValuePanel(m_document, this))
    , m_history(new HistoryPanel(session, this))
    , m_actions(new KeyActions(session, this))
    , m_menu(named(new QMenu(tr("&Selection"), this), "selectionMenu"))
{
    auto *splitter = named(new QSplitter(Qt::Horizontal, this), "browserSplitter");
    splitter->setChildrenCollapsible(false);
    splitter->setHandleWidth(1);
    splitter->addWidget(m_keys);
    splitter->addWidget(m_value);
    splitter->addWidget(m_history);
    splitter->setSizes({580, 700, 600});
    m_history->setMinimumWidth(300);
    m_history->hide();
    m_keys->setMinimumWidth(300);
    m_value->setMinimumWidth(420);
    auto *stale = named(new Banner(this), "staleNotice");
    stale->hide();
    fillBox(new QVBoxLayout(this), {}, 0, {BoxPart(splitter, 1), stale});

    connect(&m_session, &Session::keysRead, stale, [this, stale](bool isStale) {
        if (!isStale)
            stale->hide();
        else if (stale->isHidden())
            stale->showMessage(
                Tone::Warning,
                tr("Stale: too few nodes answer, so keys and values may lack recent writes."),
                {tr("Reload"), [this] { refresh(); }});
    });

    connect(&m_session, &Session::rightsChanged, m_keys, [this] {
        m_keys->setCanCreate(m_session.mayWrite());
        const QByteArrayList readable = readablePrefixesOf(m_session.rights());
        if (std::exchange(m_readable, readable) != readable)
            m_keys->restart();
    });
    connect(&m_session, &Session::previewLoaded, m_keys, &KeyPanel::updatePreviews);
    connect(m_value, &ValuePanel::locateRequested, this,
            [this] { Q_EMIT locateRequested(m_document.key()); });
    connect(&m_document, &KeyDocument::changed, this, &BrowserPage::setLastChange);
    connect(&m_document, &KeyDocument::undone, this, &BrowserPage::showUndoResult);
    // Queued, because a click makes the row the current one before it selects the row.
    connect(m_keys, &KeyPanel::keyChosen, this, &BrowserPage::openKey, Qt::QueuedConnection);
    connect(m_keys, &KeyPanel::newKeyRequested, this, &BrowserPage::newKey);
    connect(m_actions, &KeyActions::statusMessage, this, &BrowserPage::statusMessage);
    connect(m_actions, &KeyActions::keysChanged, this, [this](const QByteArray &newKey) {
        setLastChange({});
        refresh();
        if (!newKey.isEmpty())
            showNewKey(newKey);
    });
    buildMenu();
    connectHistory();
    connect(m_value, &ValuePanel::statusMessage, this, &BrowserPage::statusMessage);
    connect(&m_document, &KeyDocument::saved, m_keys,
            [this](const QByteArray &key) { m_keys->reveal(key); });
    connect(&m_document, &KeyDocument::removed, m_keys,
            [this](const QByteArray &key) { m_keys->rows().refreshAround(key); });
    connect(&m_document, &KeyDocument::loadFailed, m_keys, [this](const QString &, bool isGone) {
        if (isGone)
            m_keys->rows().refreshAround(m_document.key());
    });
    connect(&m_document, &KeyDocument::stateChanged, m_keys, [this] {
        if (!m_document.isOpen())
            m_keys->markOpen({});
    });
}

/// The history follows the open key, or the selected folder. It stays at a key that is deleted.
void BrowserPage::connectHistory()
{
    connect(m_value, &ValuePanel::historyRequested, this, &BrowserPage::toggleHistory);
    connect(m_history, &HistoryPanel::closeRequested, m_history, &QWidget::hide);
    connect(m_history, &HistoryPanel::restoreRequested, this, &BrowserPage::restore);
    connect(m_history, &HistoryPanel::keyRequested, this, &BrowserPage::showKey);
    connect(m_keys, &KeyPanel::keyChosen, this, [this](const QByteArray &key) {
        if (key == m_document.key())
            showHistoryOf(key);
    });
    connect(&m_document, &KeyDocument::stateChanged, this, [this] {
        if (m_document.state() == KeyDocument::State::Loading)
            showHistoryOf(m_document.key());
    });
    connect(m_keys, &KeyPanel::selectionChanged, this, [this] {
        if (const auto all = m_keys->selection(); all.size() == 1 && all[0].isFolder())
            m_history->showFolder(all[0].name);
    });
    connect(&m_document, &KeyDocument::changed, m_history, &HistoryPanel::reload);
    connect(&m_document, &KeyDocument::undone, m_history, &HistoryPanel::reload);
    connect(&m_document, &KeyDocument::outdated, m_history, &HistoryPanel::reload);
}

void BrowserPage::showHistoryOf(const QByteArray &key)
{
    const bool isGrouped = !m_keys->delimiter().isEmpty() && key.contains(m_keys->delimiter());
    const QByteArray delimiter = isGrouped ? m_keys->delimiter() : "/";
    const qsizetype at = key.lastIndexOf(delimiter);
    m_history->showKey(key, at < 0 ? key : key.first(at + delimiter.size()));
}

void BrowserPage::toggleHistory()
{
    m_history->setVisible(m_history->isHidden());
}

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
                                         ? tr("This is not possible with the selected keys")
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
        m_value->saver().finishEditing([this, range = all[0], wasModified = m_value->isModified()] {
            if (wasModified) // Discarded text must leave the editor.
                m_document.reload();
            m_actions->duplicate(range, true, m_keys->delimiter());
        });
    })->setShortcut(Qt::Key_F2);
    add(tr("Du&plicate…"), One | Write,
        [this](Ranges all) { m_actions->duplicate(all[0], false, m_keys->delimiter()); });
    add(tr("Change e&xpiry…"), Write, [this](Ranges all) { m_actions->changeExpiry(all); });
    add(tr("&Export…"), Any, [this](Ranges all) {
        askForFile(this, tr("Export"), QStringLiteral("keys.ndjson"),
                   [this, all](const QString &path) { m_actions->exportTo(all, path); });
    });
    m_menu->addSeparator();
    QAction *remove = add(tr("&Delete…\tDel"), Write, [this](Ranges all) {
        const bool isOpenKey =
            all.size() == 1 && !all[0].isFolder() && all[0].name == m_document.key();
        if (isOpenKey)
            m_value->saver().askToDelete();
        else
            m_actions->remove(all);
    });
    connect(m_keys, &KeyPanel::copyRequested, copy, &QAction::trigger);
    connect(m_keys, &KeyPanel::deleteRequested, remove, &QAction::trigger);
    connect(m_keys, &KeyPanel::menuRequested, this,
            [this](const QPoint &at) { m_menu->popup(at); });
}

void BrowserPage::importKeys()
{
    askForFile(this, tr("Import"), {},
               [this](const QString &path) { m_actions->importFrom(path); });
}

void BrowserPage::start(const QString &accessFile)
{
    m_accessFile = accessFile;
    m_keys->start(m_session.status().clusterId);
    m_history->showAll();
}

void BrowserPage::stop()
{
    setLastChange({});
    m_document.close();
    m_keys->stop();
}

void BrowserPage::setLastChange(const KeyDocument::Change &change)
{
    m_lastChange = change;
    m_isUndoing = false;
    Q_EMIT undoChanged();
}

QString BrowserPage::undoText() const
{
    constexpr qsizetype shownMax = 40;
    if (m_lastChange.key.isEmpty())
        return tr("&Undo save or deletion");
    QString key = displayKey(m_lastChange.key);
    if (key.size() > shownMax)
        key = key.left(shownMax) + QStringLiteral("…");
    key.replace(QLatin1Char('&'), QLatin1String("&&"));
    return m_lastChange.version.isEmpty() ? tr("&Undo deletion of “%1”").arg(key)
                                          : tr("&Undo save of “%1”").arg(key);
}

void BrowserPage::undo()
{
    if (!canUndo())
        return;
    m_isUndoing = true;
    Q_EMIT undoChanged();
    m_document.undo(m_lastChange);
}

void BrowserPage::showUndoResult(const QByteArray &key, const QString &why, bool mayRetry)
{
    if (key == m_lastChange.key) // Otherwise another key was changed since.
        setLastChange(mayRetry ? m_lastChange : KeyDocument::Change());
    if (!why.isEmpty()) {
        Q_EMIT statusMessage(why);
        return;
    }
    Q_EMIT statusMessage(tr("Restored “%1”").arg(displayKey(key)));
    m_keys->reveal(key);
    if (!m_value->isModified())
        m_document.open(key);
    else if (key == m_document.key())
        m_value->saver().handleNewerVersion();
}

void BrowserPage::restore(const QByteArray &key, const client::Value &value)
{
    m_session.client()->getSettled(key, this, [=, this](const client::Result<client::Value> &now) {
        if (!now.ok() && !now.hasStatus(404))
            return showText(this, tr("Nothing was restored"), displaySentence(now.failure.message));
        ValueEditor *const difference = newDifferenceView("restoreDifference", nullptr);
        difference->setMinimumSize(520, 240);
        showDifference(*difference, now.ok() ? comparedTextOf(*now.value) : QString(),
                       comparedTextOf(value));
        const QString text =
            now.ok() ? tr("The red lines are stored now, and the green lines replace them.")
                     : tr("The key is created again, without an expiry.");
        // The version makes sure that only the value of the question is replaced.
        const KeyDocument::Change change{
            .key = key, .before = value, .version = now.ok() ? now.value->version : QByteArray()};
        confirm(window(),
                {Tone::Warning,
                 tr("Restore “%1”?").arg(displayKey(key)),
                 text,
                 {{tr("Restore"), Question::Kind::Destructive}},
                 difference},
                [this, change] { m_document.undo(change); });
    });
}

void BrowserPage::showKey(const QByteArray &key)
{
    if (!key.startsWith(m_keys->prefix()))
        m_keys->clearFilter();
    showNewKey(key);
}

void BrowserPage::refresh()
{
    m_keys->reload();
    m_history->reload();
    m_document.check();
    if (m_document.state() == KeyDocument::State::Failed)
        m_document.reload();
}

void BrowserPage::openKey(const QByteArray &key)
{
    if (key == m_document.key() && m_document.state() != KeyDocument::State::Failed)
        return;
    if (m_value->isModified())
        m_keys->markOpen(m_document.key()); // The old key stays highlighted during the question.
    m_value->saver().finishEditing([this, key] {
        m_document.open(key);
        m_keys->markOpen(key);
    });
}

void BrowserPage::newKey(const QByteArray &prefix)
{
    if (!m_session.client() || !m_session.mayWrite())
        return;
    auto *dialog = new NewKeyDialog(prefix, this);
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    connect(dialog, &NewKeyDialog::createRequested, this,
            [this, dialog](const QByteArray &key, const client::Value &value) {
                create(key, value, dialog);
            });
    dialog->open();
}

void BrowserPage::create(const QByteArray &key, const client::Value &value, NewKeyDialog *dialog)
{
    if (!m_session.client())
        return dialog->showFailure(tr("There is no connection any more."));
    const auto done = [this, key, dialog](const client::Result<client::Receipt> &answer) {
        if (answer.hasStatus(kPreconditionFailed) && !answer.failure.outcomeUnknown)
            return dialog->showFailure(
                tr("“%1” exists already. Choose another key, or edit that one.")
                    .arg(displayKey(key)));
        if (!answer.ok()) {
            const QString why = displaySentence(answer.failure.message);
            dialog->showFailure(answer.failure.outcomeUnknown
                                    ? tr("It is not known whether the key was created: %1").arg(why)
                                    : tr("The key was not created: %1").arg(why));
            return;
        }
        dialog->finish();
        // A creation cannot be undone, and undo must not reverse an older change.
        setLastChange({});
        Q_EMIT statusMessage(tr("Created “%1”").arg(displayKey(key)));
        showNewKey(key);
    };
    m_session.client()->create(key, value, dialog, done);
}

void BrowserPage::showNewKey(const QByteArray &key)
{
    m_value->saver().finishEditing([this, key] {
        m_document.open(key);
        m_keys->reveal(key);
    });
    m_keys->rows().refreshAround(key);
}

} // namespace dynakv::admin

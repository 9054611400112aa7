// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/keys/browser_page.h"

#include "admin-gui/bulk/bulk_job.h"
#include "admin-gui/connection/place.h"
#include "admin-gui/connection/readable_keys.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/history/deleted_keys.h"
#include "admin-gui/history/history_panel.h"
#include "admin-gui/keys/folder_panel.h"
#include "admin-gui/keys/key_actions.h"
#include "admin-gui/keys/key_panel.h"
#include "admin-gui/values/display/difference_view.h"
#include "admin-gui/values/editing/new_key_dialog.h"
#include "admin-gui/values/editing/value_panel.h"
#include "admin-gui/values/editing/value_tabs.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/question_dialog.h"

#include <QMenu>
#include <QSplitter>
#include <QStackedWidget>

namespace dynakv::admin {

constexpr int kPreconditionFailed = 412;

BrowserPage::BrowserPage(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_undoStack(session)
    , m_keys(new KeyPanel(session, this))
    , m_tabs(new ValueTabs(session, this))
    , m_folder(new FolderPanel(session, this))
    , m_memory(session, *m_tabs)
    , m_history(new HistoryPanel(session, this))
    , m_actions(new KeyActions(session, this))
    , m_menu(named(new QMenu(tr("&Selection"), this), "selectionMenu"))
{
    auto *splitter = named(new QSplitter(Qt::Horizontal, this), "browserSplitter");
    splitter->setChildrenCollapsible(false);
    splitter->setHandleWidth(1);
    splitter->addWidget(m_keys);
    m_tabs->setCover(m_folder);
    m_tabs->setCover(nullptr);
    splitter->addWidget(m_tabs);
    splitter->addWidget(m_history);
    splitter->setSizes({580, 700, 600});
    m_history->setMinimumWidth(280);
    m_history->hide();
    m_keys->setMinimumWidth(280);
    m_tabs->setMinimumWidth(400);
    fillBox(new QVBoxLayout(this), {}, 0, {splitter});

    connect(&m_session, &Session::keysRead, m_keys, &KeyPanel::setStale);
    connect(&m_session, &Session::rightsChanged, m_keys, [this] {
        m_keys->setCanCreate(m_session.mayWrite());
        const QByteArrayList readable = readablePrefixesOf(m_session.rights());
        if (std::exchange(m_readable, readable) != readable)
            m_keys->restart();
    });
    connect(&m_session, &Session::previewLoaded, m_keys, &KeyPanel::updatePreviews);
    connect(&m_undoStack, &UndoStack::restored, this, &BrowserPage::showRestored);
    connect(&m_undoStack, &UndoStack::removed, this, [this](const QByteArray &key) {
        Q_EMIT statusMessage(tr("Deleted “%1”").arg(displayNameAndPlace(key)));
        refresh();
    });
    connect(&m_undoStack, &UndoStack::failed, this, &BrowserPage::statusMessage);
    // Queued, because a click makes the row the current one before it selects the row.
    connect(m_keys, &KeyPanel::keyChosen, this, &BrowserPage::openKey, Qt::QueuedConnection);
    connect(m_keys, &KeyPanel::editRequested, this, &BrowserPage::edit, Qt::QueuedConnection);
    connect(m_keys, &KeyPanel::newKeyRequested, this, &BrowserPage::newKey);
    connect(m_actions, &KeyActions::statusMessage, this, &BrowserPage::statusMessage);
    connect(m_actions, &KeyActions::keysChanged, this, [this](const QByteArray &newKey) {
        refresh();
        if (!newKey.isEmpty())
            showNewKey(newKey);
    });
    buildMenu();
    connectHistory();
    connectFolders();
    connect(m_tabs, &ValueTabs::statusMessage, this, &BrowserPage::statusMessage);
    connect(m_tabs, &ValueTabs::currentChanged, this, &BrowserPage::followCurrentTab);
    connect(m_tabs, &ValueTabs::keyRequested, this, &BrowserPage::showKey);
    connect(m_tabs, &ValueTabs::panelAdded, this, &BrowserPage::connectTab);
    connectTab(&value());
}

ValuePanel &BrowserPage::value() const
{
    return m_tabs->current();
}

/// Only the current tab moves the mark in the list, and the history.
void BrowserPage::connectTab(ValuePanel *panel)
{
    KeyDocument *const document = &panel->document();
    const auto isCurrent = [this, panel] { return panel == &value(); };
    const auto refreshRow = [this](const QByteArray &key) { m_keys->rows().refreshAround(key); };
    connect(panel, &ValuePanel::locateRequested, this,
            [this, document] { Q_EMIT locateRequested(document->key()); });
    connect(panel, &ValuePanel::historyRequested, this, &BrowserPage::toggleHistory);
    connect(panel, &ValuePanel::duplicateRequested, this, [this, document](bool isMove) {
        duplicate({document->key(), document->value().version}, isMove);
    });
    connect(document, &KeyDocument::stateChanged, this, [=, this] {
        if (isCurrent() &&
            (!document->isOpen() || document->state() == KeyDocument::State::Loading))
            followCurrentTab();
    });
    connect(document, &KeyDocument::loaded, this, [=, this] {
        if (const auto part = isCurrent() ? std::exchange(m_partToEdit, {}) : std::nullopt)
            edit(document->key(), *part);
    });
    connect(document, &KeyDocument::loadFailed, this, [=](const QString &, bool isGone) {
        if (isGone)
            refreshRow(document->key());
    });
    connect(document, &KeyDocument::saved, this, [=, this](const QByteArray &key) {
        if (isCurrent())
            m_keys->reveal(key);
        else
            refreshRow(key);
    });
    connect(document, &KeyDocument::removed, this, refreshRow);
    connect(document, &KeyDocument::expiryChanged, this, refreshRow);
    connect(document, &KeyDocument::changed, &m_undoStack, &UndoStack::add);
    connect(document, &KeyDocument::changed, m_history, &HistoryPanel::reload);
    connect(document, &KeyDocument::outdated, m_history, [=, this] {
        if (isCurrent())
            m_history->reload();
    });
}

void BrowserPage::followCurrentTab()
{
    const KeyDocument &document = value().document();
    m_keys->markOpen(document.key());
    if (!document.isOpen())
        return;
    setShowsValue(true);
    showHistoryOf(document.key());
}

void BrowserPage::setShowsValue(bool showsValue)
{
    if (std::exchange(m_showsValue, showsValue) == showsValue)
        return;
    m_tabs->setCover(showsValue ? nullptr : m_folder);
    Q_EMIT m_tabs->stateChanged();
}

void BrowserPage::duplicate(const KeyRange &range, bool isMove)
{
    const auto run = [=, this] {
        m_actions->duplicate(range, isMove, m_keys->delimiterAround(range.name));
    };
    if (isMove && (range.isFolder() || m_tabs->find(range.name)))
        m_tabs->finishEditing(run, range.name);
    else
        run();
}

/// The history follows the open key, or the selected folder. It stays at a key that is deleted.
void BrowserPage::connectHistory()
{
    connect(m_history, &HistoryPanel::closeRequested, m_history, &QWidget::hide);
    connect(m_history, &HistoryPanel::restoreRequested, this, &BrowserPage::restore);
    connect(m_history, &HistoryPanel::keyRequested, this, &BrowserPage::showKey);
    connect(m_keys, &KeyPanel::keyChosen, this, [this](const QByteArray &key) {
        if (key == value().document().key())
            showHistoryOf(key);
    });
    connect(m_keys, &KeyPanel::selectionChanged, this, [this] {
        if (const auto all = m_keys->selection(); all.size() == 1 && all[0].isFolder())
            m_history->showFolder(all[0].name);
    });
    connect(
        m_history, &HistoryPanel::revertRequested, this,
        [this](const QByteArray &prefix, qint64 unixMs) { newBulkJob()->revert(prefix, unixMs); });
    connect(m_keys, &KeyPanel::nothingFound, this, [this](const QByteArray &typed) {
        if (!m_session.isOpen())
            return;
        findDeletedKey(*m_session.client(), typed, this, [this, typed](const auto &entry) {
            m_keys->showDeletedKey(typed, entry.key,
                                   displayAge(entry.updatedAtMs, m_session.nowMs()));
        });
    });
    connect(m_keys, &KeyPanel::historyRequested, this, [this](const QByteArray &key) {
        showHistoryOf(key);
        m_history->show();
    });
}

/// A selected folder takes the place of the value, unless that has unsaved text.
void BrowserPage::connectFolders()
{
    connect(m_keys, &KeyPanel::selectionChanged, this, [this] {
        const QByteArray prefix = selectedPrefix();
        const bool showsFolder = !prefix.isEmpty() && !value().isModified();
        if (showsFolder)
            m_folder->showFolder(prefix);
        setShowsValue(!showsFolder);
    });
    connect(m_tabs, &ValueTabs::currentChanged, this, [this] { setShowsValue(true); });
    connect(m_tabs, &ValueTabs::tabClicked, this, [this] { setShowsValue(true); });
    connect(m_tabs, &ValueTabs::stateChanged, this, [this] {
        if (value().isModified())
            setShowsValue(true);
    });
    connect(m_folder, &FolderPanel::keyRequested, this, &BrowserPage::showKey);
    connect(m_folder, &FolderPanel::revertRequested, this,
            [this] { revertFolder(m_folder->prefix()); });
    connect(m_folder, &FolderPanel::copyRequested, this,
            [this] { copyFolder(m_folder->prefix()); });
    connect(m_folder, &FolderPanel::historyRequested, this, [this] {
        m_history->showFolder(m_folder->prefix());
        m_history->show();
    });
}

void BrowserPage::edit(const QByteArray &key, KeyView::Part part)
{
    if (key != value().document().key()) // The user has been asked about unsaved text instead.
        return;
    if (value().document().state() == KeyDocument::State::Loading)
        m_partToEdit = part;
    else if (part == KeyView::Part::Switch)
        value().toggleFlag();
    else if (part == KeyView::Part::Expiry)
        value().askForExpiry();
    else
        value().focusValue();
}

void BrowserPage::showHistoryOf(const QByteArray &key)
{
    const QByteArray chosen = m_keys->delimiterAround(key);
    const QByteArray delimiter = !chosen.isEmpty() && key.contains(chosen) ? chosen : "/";
    const qsizetype at = key.lastIndexOf(delimiter);
    m_history->showKey(key, at < 0 ? key : key.first(at + delimiter.size()));
}

void BrowserPage::toggleHistory()
{
    m_history->setVisible(m_history->isHidden());
}

void BrowserPage::start(const QString &accessFile, bool isLasting)
{
    m_accessFile = accessFile;
    m_keys->start(m_session.status().clusterId);
    m_history->showAll();
    if (isLasting)
        m_memory.start();
}

void BrowserPage::stop()
{
    m_session.writes().forget();
    m_memory.stop();
    m_tabs->setFavourites({});
    m_tabs->clear();
    setShowsValue(true);
    m_keys->stop();
}

void BrowserPage::showRestored(const QByteArray &key)
{
    Q_EMIT statusMessage(tr("Restored “%1”").arg(displayNameAndPlace(key)));
    m_history->reload();
    if (!value().isModified())
        return showNewKey(key);
    m_keys->rows().refreshAround(key);
    if (ValuePanel *const panel = m_tabs->find(key))
        panel->document().refresh();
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
        const QString text = now.ok()
                                 ? tr("Red is the current value, and green is the restored one.")
                                 : tr("The key will be created again, without an expiry.");
        confirm(window(),
                {Tone::Warning,
                 tr("Restore “%1”?").arg(displayNameAndPlace(key)),
                 text,
                 {{tr("Restore"), Question::Kind::Destructive}},
                 difference},
                [=, this] { m_undoStack.restore(key, value, now.value); });
    });
}

void BrowserPage::showKey(const QByteArray &key)
{
    m_keys->goTo(key);
    showNewKey(key);
}

void BrowserPage::refresh()
{
    m_keys->reload();
    m_history->reload();
    m_folder->showFolder(m_folder->prefix());
    for (ValuePanel *panel : m_tabs->panels()) {
        KeyDocument &document = panel->document();
        if (document.state() == KeyDocument::State::Failed)
            document.reload();
        else
            document.refresh();
    }
}

void BrowserPage::openKey(const QByteArray &key)
{
    m_partToEdit.reset();
    setShowsValue(true);
    m_tabs->open(key);
    if (key != value().document().key()) // The old key stays highlighted during a question.
        m_keys->markOpen(value().document().key());
}

void BrowserPage::newKey(const QByteArray &prefix)
{
    if (!m_session.client() || !m_session.mayWrite())
        return;
    auto *dialog = new NewKeyDialog(m_session.place(), prefix, this);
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
        return dialog->showFailure(tr("The connection was closed."));
    const UserWrites::Ticket ticket = m_session.writes().begin();
    const auto done = [this, key, value, dialog,
                       ticket](const client::Result<client::Receipt> &answer) {
        if (answer.hasStatus(kPreconditionFailed) && !answer.failure.outcomeUnknown)
            return dialog->showFailure(
                tr("“%1” already exists. Choose another name, or edit that key.")
                    .arg(displayName(key)));
        if (!answer.ok()) {
            const QString why = displaySentence(answer.failure.message);
            dialog->showFailure(answer.failure.outcomeUnknown
                                    ? tr("It is not known whether the key was created: %1").arg(why)
                                    : tr("The key was not created: %1").arg(why));
            return;
        }
        dialog->finish();
        client::Value created = value;
        created.version = answer.value->version;
        m_undoStack.add({.key = key,
                         .kind = KeyDocument::Change::Kind::Creation,
                         .after = created,
                         .write = *ticket});
        Q_EMIT statusMessage(tr("Created “%1”").arg(displayName(key)));
        showNewKey(key);
    };
    m_session.client()->create(key, value, dialog, done);
}

void BrowserPage::showNewKey(const QByteArray &key)
{
    m_session.setPlace(Place::of(key));
    if (ValuePanel *const panel = m_tabs->find(key))
        panel->document().refresh();
    openKey(key);
    if (key == value().document().key())
        m_keys->reveal(key);
    m_keys->rows().refreshAround(key);
}

} // namespace dynakv::admin

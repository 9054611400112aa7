// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/views/browser_page.h"

#include "admin-gui/dialogs/bulk_job.h"
#include "admin-gui/dialogs/new_key_dialog.h"
#include "admin-gui/dialogs/question_dialog.h"
#include "admin-gui/models/display_text.h"
#include "admin-gui/session/deleted_keys.h"
#include "admin-gui/session/readable_keys.h"
#include "admin-gui/session/session.h"
#include "admin-gui/values/difference_view.h"
#include "admin-gui/views/folder_panel.h"
#include "admin-gui/views/history_panel.h"
#include "admin-gui/views/key_actions.h"
#include "admin-gui/views/key_panel.h"
#include "admin-gui/views/value_panel.h"
#include "admin-gui/widgets/banner.h"
#include "admin-gui/widgets/parts.h"

#include <QMenu>
#include <QSplitter>
#include <QStackedWidget>

namespace dynakv::admin {

constexpr int kPreconditionFailed = 412;

BrowserPage::BrowserPage(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_document(session)
    , m_keys(new KeyPanel(session, this))
    , m_value(new ValuePanel(m_document, this))
    , m_folder(new FolderPanel(session, this))
    , m_middle(new QStackedWidget(this))
    , m_history(new HistoryPanel(session, this))
    , m_actions(new KeyActions(session, this))
    , m_menu(named(new QMenu(tr("&Selection"), this), "selectionMenu"))
{
    auto *splitter = named(new QSplitter(Qt::Horizontal, this), "browserSplitter");
    splitter->setChildrenCollapsible(false);
    splitter->setHandleWidth(1);
    splitter->addWidget(m_keys);
    m_middle->addWidget(m_value);
    m_middle->addWidget(m_folder);
    splitter->addWidget(m_middle);
    splitter->addWidget(m_history);
    splitter->setSizes({580, 700, 600});
    m_history->setMinimumWidth(300);
    m_history->hide();
    m_keys->setMinimumWidth(300);
    m_middle->setMinimumWidth(420);
    auto *stale = named(new Banner(this), "staleNotice");
    stale->hide();
    fillBox(new QVBoxLayout(this), {}, 0, {BoxPart(splitter, 1), stale});

    connect(&m_session, &Session::keysRead, stale, [this, stale](bool isStale) {
        m_keys->setStale(isStale);
        if (!isStale)
            stale->hide();
        else if (stale->isHidden())
            stale->showMessage(
                Tone::Warning,
                tr("Too few nodes are reachable, so keys and values may be out of date."),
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
    connect(m_keys, &KeyPanel::editRequested, this, &BrowserPage::edit, Qt::QueuedConnection);
    connect(&m_document, &KeyDocument::loaded, this, [this] {
        if (const auto part = std::exchange(m_partToEdit, {}))
            edit(m_document.key(), *part);
    });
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
    connectFolders();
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
    connect(&m_document, &KeyDocument::changed, m_history, &HistoryPanel::reload);
    connect(&m_document, &KeyDocument::undone, m_history, &HistoryPanel::reload);
    connect(&m_document, &KeyDocument::outdated, m_history, &HistoryPanel::reload);
}

/// A selected folder takes the place of the value, unless that has unsaved text.
void BrowserPage::connectFolders()
{
    connect(m_keys, &KeyPanel::selectionChanged, this, [this] {
        const QByteArray prefix = selectedPrefix();
        if (prefix.isEmpty() || m_value->isModified())
            return m_middle->setCurrentWidget(m_value);
        m_folder->showFolder(prefix);
        m_middle->setCurrentWidget(m_folder);
    });
    connect(m_value, &ValuePanel::stateChanged, this, [this] {
        if (m_value->isModified() || m_document.state() == KeyDocument::State::Loading)
            m_middle->setCurrentWidget(m_value);
    });
    connect(m_middle, &QStackedWidget::currentChanged, m_value, &ValuePanel::stateChanged);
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
    if (key != m_document.key()) // The user has been asked about unsaved text instead.
        return;
    if (m_document.state() == KeyDocument::State::Loading)
        m_partToEdit = part;
    else if (part == KeyView::Part::Switch)
        m_value->toggleFlag();
    else if (part == KeyView::Part::Expiry)
        m_value->askForExpiry();
    else
        m_value->focusValue();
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
    m_middle->setCurrentWidget(m_value);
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
        const QString text = now.ok()
                                 ? tr("Red is the current value, and green is the restored one.")
                                 : tr("The key will be created again, without an expiry.");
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
    m_folder->showFolder(m_folder->prefix());
    m_document.check();
    if (m_document.state() == KeyDocument::State::Failed)
        m_document.reload();
}

void BrowserPage::openKey(const QByteArray &key)
{
    m_partToEdit.reset();
    m_middle->setCurrentWidget(m_value);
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
        return dialog->showFailure(tr("The connection was closed."));
    const auto done = [this, key, dialog](const client::Result<client::Receipt> &answer) {
        if (answer.hasStatus(kPreconditionFailed) && !answer.failure.outcomeUnknown)
            return dialog->showFailure(
                tr("“%1” already exists. Choose another name, or edit that key.")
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
    m_partToEdit.reset();
    m_value->saver().finishEditing([this, key] {
        m_document.open(key);
        m_keys->reveal(key);
    });
    m_keys->rows().refreshAround(key);
}

} // namespace dynakv::admin

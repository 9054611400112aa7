// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/history/history_panel.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/history/history_dialogs.h"
#include "admin-gui/values/display/difference_view.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/text_label.h"
#include "shared/client/result_reader.h"

#include <QCheckBox>
#include <QHash>
#include <QHeaderView>
#include <QLabel>
#include <QPushButton>
#include <QToolButton>
#include <QTreeWidget>

namespace dynakv::admin {
namespace {

enum HistoryColumn { EntryKeyColumn, WhenColumn, ChangeColumn, WhoColumn };

constexpr int kHistoryReloadMs = 4000;
constexpr std::size_t kEntriesMax = 20'000; ///< A larger folder is read only in part.
constexpr int kHistoryRowsMax = 500;

QByteArray idOf(const client::HistoryEntry &entry)
{
    return entry.version + entry.key;
}

/// Returns the page in \a response, or why there is none.
base::Result<client::HistoryPage> historyIn(const client::Response &response)
{
    if (response.status != 200)
        return base::Error{base::ErrorCode::Unavailable, response.failure.message};
    return client::readHistoryPage(response);
}

} // namespace

HistoryPanel::HistoryPanel(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_title(named(new TextLabel(this), "historyTitle", "title"))
    , m_state(named(newHelpLabel({}, this), "historyState", "muted"))
    , m_turnOn(named(new QPushButton(tr("Turn history on…"), this), "historyTurnOn", "primary"))
    , m_turnOff(named(new QPushButton(tr("Turn off…"), this), "historyTurnOff"))
    , m_onlyDeleted(named(new QCheckBox(tr("Only deleted keys"), this), "historyOnlyDeleted"))
    , m_list(newList("historyList", {tr("Key"), tr("When"), tr("Change"), tr("Who")}, this))
    , m_difference(newDifferenceView("historyDifference", this))
    , m_open(named(new QPushButton(tr("Open key"), this), "historyOpen"))
    , m_restore(named(new QPushButton(this), "historyRestore"))
    , m_undo(named(new QPushButton(tr("Undo this change…"), this), "historyUndo"))
    , m_revert(named(new QPushButton(tr("Revert the folder to before this change…"), this),
                     "historyRevert"))
{
    setObjectName(QStringLiteral("historyPanel"));
    setAttribute(Qt::WA_StyledBackground);
    m_list->setAccessibleName(tr("Versions"));
    m_list->setFrameShape(QFrame::NoFrame);
    for (const int column : {WhenColumn, ChangeColumn, WhoColumn})
        m_list->header()->setSectionResizeMode(column, QHeaderView::ResizeToContents);
    auto *all = newTool("historyAll", icon("folders"), tr("Show the changes of all keys"), this);
    auto *close = newTool("historyClose", icon("close"), tr("Close the history"), this);
    auto *header = setRole(new QFrame(this), "panelHeader");
    fillBox(new QVBoxLayout(header), {space::kLarge, space::kMedium, space::kMedium, space::kSmall},
            space::kSmall,
            {fillBox(new QHBoxLayout, {}, space::kSmall, {BoxPart(m_title, 1), all, close}),
             fillBox(new QHBoxLayout, {}, space::kSmall, {BoxPart(m_state, 1), m_turnOff}),
             m_turnOn, m_onlyDeleted});
    auto *footer = setRole(new QFrame(this), "panelFooter");
    fillBox(new QVBoxLayout(footer), {space::kLarge, space::kSmall, space::kMedium, space::kSmall},
            space::kSmall,
            {fillBox(new QHBoxLayout, {}, space::kSmall, {spring(1), m_open, m_restore, m_undo}),
             m_revert});
    fillBox(new QVBoxLayout(this), {}, 0,
            {header, BoxPart(m_list, 1), BoxPart(m_difference, 1), footer});

    const auto open = [this] {
        if (const auto *entry = currentEntry())
            Q_EMIT keyRequested(QByteArray(entry->key));
    };
    connect(m_open, &QPushButton::clicked, this, open);
    connect(m_list, &QTreeWidget::itemActivated, this, open);
    connect(m_restore, &QPushButton::clicked, this, [this] {
        if (const auto *entry = currentEntry(); entry && m_restorable)
            Q_EMIT restoreRequested(entry->key, *m_restorable);
    });
    connect(all, &QToolButton::clicked, this, &HistoryPanel::showAll);
    connect(close, &QToolButton::clicked, this, &HistoryPanel::closeRequested);
    connect(m_undo, &QPushButton::clicked, this, [this] {
        if (const auto *entry = currentEntry(); entry && m_previous)
            Q_EMIT restoreRequested(entry->key, *m_previous);
    });
    connect(m_revert, &QPushButton::clicked, this, [this] {
        if (const auto *entry = currentEntry())
            Q_EMIT revertRequested(m_query.name, entry->updatedAtMs - 1);
    });
    connect(m_turnOn, &QPushButton::clicked, this,
            [this] { askToTurnHistoryOn(this, m_session, m_folder, [this] { reload(); }); });
    connect(m_turnOff, &QPushButton::clicked, this,
            [this] { askToTurnHistoryOff(this, m_session, m_query.name, [this] { reload(); }); });
    connect(m_onlyDeleted, &QCheckBox::toggled, this, &HistoryPanel::showRows);
    connect(m_list, &QTreeWidget::currentItemChanged, this, &HistoryPanel::selectionChanged);
    connect(&m_timer, &QTimer::timeout, this, [this] {
        if (!m_listing)
            reload();
    });
    m_timer.start(kHistoryReloadMs);
}

void HistoryPanel::showKey(const QByteArray &key, const QByteArray &folder)
{
    if (m_query.isPrefix || key != m_query.name)
        setSubject({key}, folder);
}

void HistoryPanel::showFolder(const QByteArray &prefix)
{
    setSubject({prefix, true}, prefix);
}

void HistoryPanel::showAll()
{
    const security::Rights &rights = m_session.rights();
    showFolder(rights.mayRead("") ? QByteArray() : rights.firstPrefix());
}

void HistoryPanel::setSubject(const client::HistoryQuery &query, const QByteArray &folder)
{
    m_query = query;
    m_folder = folder;
    m_entries.clear();
    m_title->setFullText(query.name.isEmpty()
                             ? tr("History of all keys")
                             : tr("History of %1")
                                   .arg(query.name == Place::of(query.name).prefix()
                                            ? Place::of(query.name).title()
                                            : displayName(query.name)));
    m_onlyDeleted->setVisible(query.isPrefix);
    m_open->setVisible(query.isPrefix);
    m_revert->setVisible(query.isPrefix && !query.name.isEmpty());
    m_list->setColumnHidden(EntryKeyColumn, !query.isPrefix);
    m_list->header()->setStretchLastSection(!query.isPrefix);
    showState(tr("Loading…"));
    showRows();
    reload();
}

void HistoryPanel::showEvent(QShowEvent *)
{
    reload();
}

void HistoryPanel::reload()
{
    m_listing.reset();
    if (!isVisible() || !m_session.isOpen())
        return;
    m_listing = std::make_unique<QObject>();
    loadPage(m_query, {});
}

void HistoryPanel::loadPage(client::HistoryQuery query, Entries entries)
{
    query.isShown = true;
    const auto then = [this, query, entries](const client::Response &response) mutable {
        const auto page = historyIn(response);
        if (page) {
            entries.insert(entries.end(), page->entries.begin(), page->entries.end());
            query.after = page->next;
        }
        if (page && !page->next.isEmpty() && entries.size() < kEntriesMax)
            return loadPage(query, std::move(entries));
        m_listing.release()->deleteLater();
        if (!page)
            return showState(displaySentence(page.error().message));
        QString text = page->keep > 0 ? displayCount(page->keep, tr("The last version is kept."),
                                                     tr("The last %1 versions are kept."))
                       : !query.isPrefix || entries.empty() ? tr("History is off.")
                                                            : tr("Only some keys have a history.");
        if (page->keep > 0 && entries.empty())
            text += u' ' + tr("The history begins with the next change.");
        if (!page->next.isEmpty())
            text += u' ' + tr("Only the first keys are shown. Choose a smaller folder.");
        if (response.isStale)
            text += u' ' + tr("Too few nodes are reachable, so recent versions may be missing.");
        showState(text, page->keep > 0);
        client::sortByTime(entries);
        m_entries = std::move(entries);
        showRows();
    };
    m_session.client()->ask(client::historyRequest(query), m_listing.get(), then);
}

void HistoryPanel::showState(const QString &text, std::optional<bool> isOn)
{
    m_state->setText(text);
    m_turnOn->setVisible(isOn == false && m_session.rights().isUnlimited);
    m_turnOff->setVisible(isOn == true && m_session.rights().isUnlimited);
}

/// Changes the rows in place, so that the list keeps its position.
void HistoryPanel::showRows()
{
    const bool wantsDeleted = m_query.isPrefix && m_onlyDeleted->isChecked();
    QSignalBlocker blocker(m_list);
    QTreeWidgetItem *chosen = nullptr;
    QHash<QByteArray, const client::HistoryEntry *> newerOf;
    int rows = 0;
    for (std::size_t i = 0; i < m_entries.size() && rows < kHistoryRowsMax; ++i) {
        const client::HistoryEntry &entry = m_entries[i];
        const client::HistoryEntry *const newer = std::exchange(newerOf[entry.key], &entry);
        if (wantsDeleted && (newer != nullptr || !entry.isDelete))
            continue;
        QTreeWidgetItem *row = m_list->topLevelItem(rows++);
        row = row ? row : new QTreeWidgetItem(m_list);
        row->setData(0, Qt::UserRole, QVariant::fromValue(i));
        row->setText(EntryKeyColumn, m_query.name.isEmpty()
                                         ? displayNameAndPlace(entry.key)
                                         : displayKey(entry.key.mid(m_query.name.size())));
        row->setToolTip(EntryKeyColumn, toolTipOf(displayKey(entry.key)));
        row->setText(WhenColumn, displayAge(entry.updatedAtMs, m_session.nowMs()));
        row->setToolTip(WhenColumn, displayTime(entry.updatedAtMs));
        const QString change = entry.isDelete ? tr("Deleted") : tr("Written");
        const auto gapMs = client::gapAfter(entry, newer);
        row->setText(ChangeColumn, gapMs ? tr("%1, then a gap").arg(change) : change);
        row->setToolTip(ChangeColumn, gapMs ? tr("Changes from %1 on are missing: history was off, "
                                                 "or the key has expired or was restored.")
                                                  .arg(displayTime(*gapMs))
                                            : QString());
        const QByteArray &who = entry.name.isEmpty() ? entry.token : entry.name;
        row->setText(WhoColumn, who.isEmpty() ? QStringLiteral("–") : displayKey(who));
        row->setToolTip(WhoColumn, entry.token.isEmpty()
                                       ? tr("Written without a token, or before the history began")
                                       : tr("Token %1").arg(displayKey(entry.token)));
        chosen = idOf(entry) == m_shownId ? row : chosen;
    }
    while (m_list->topLevelItemCount() > rows)
        delete m_list->topLevelItem(rows);
    chosen = chosen ? chosen : m_list->topLevelItem(0);
    if (chosen != m_list->currentItem())
        m_list->setCurrentItem(chosen);
    blocker.unblock();
    selectionChanged();
}

const client::HistoryEntry *HistoryPanel::currentEntry() const
{
    const QTreeWidgetItem *const row = m_list->currentItem();
    return row ? &m_entries.at(row->data(0, Qt::UserRole).value<std::size_t>()) : nullptr;
}

void HistoryPanel::selectionChanged()
{
    const client::HistoryEntry *const entry = currentEntry();
    if (entry && idOf(*entry) == m_shownId)
        return updateUndo();
    m_shownId = entry ? idOf(*entry) : QByteArray();
    m_restorable.reset();
    m_previous.reset();
    updateUndo();
    m_difference->clear();
    m_open->setEnabled(entry != nullptr);
    m_restore->setEnabled(false);
    m_restore->setText(entry && entry->isDelete ? tr("Bring it back…") : tr("Restore…"));
    m_reading = std::make_unique<QObject>();
    if (entry && m_session.isOpen())
        loadValues({.name = entry->key, .hasValues = true, .isShown = true}, entry->version, {});
}

/// Reads the entries of a key until it has \a found that of \a version and the one before.
void HistoryPanel::loadValues(client::HistoryQuery query, const QByteArray &version, Entries found)
{
    const auto then = [=, this](const client::Response &response) mutable {
        const auto page = historyIn(response);
        if (!page) {
            m_shownId.clear(); // The next reload tries again.
            return m_difference->setPlainText(displaySentence(page.error().message));
        }
        for (const client::HistoryEntry &entry : page->entries) {
            if (found.empty() ? entry.version == version : found.size() == 1)
                found.push_back(entry);
        }
        query.after = page->next;
        if (found.size() < 2 && !page->next.isEmpty())
            return loadValues(query, version, found);
        // After a gap, it is not known which value this version has replaced.
        if (found.size() == 2 && client::gapAfter(found[1], &found[0]))
            found.pop_back();
        found.resize(2);
        const auto textOf = [](const client::HistoryEntry &entry) {
            return entry.value ? comparedTextOf(*entry.value) : QString();
        };
        showDifference(*m_difference, textOf(found[1]), textOf(found[0]));
        m_restorable = found[found[0].isDelete ? 1 : 0].value;
        m_restore->setEnabled(m_restorable && m_session.rights().mayWrite(query.name));
        m_previous = found[1].value;
        updateUndo();
    };
    m_session.client()->ask(client::historyRequest(query), m_reading.get(), then);
}

/// The newest write of a key can be undone. Its value needs restoring only if the key has expired.
void HistoryPanel::updateUndo()
{
    const client::HistoryEntry *const entry = currentEntry();
    const bool isNewestWrite =
        entry && !entry->isDelete && !entry->untilMs &&
        &*std::ranges::find(m_entries, entry->key, &client::HistoryEntry::key) == entry;
    m_undo->setVisible(isNewestWrite && m_previous);
    m_revert->setEnabled(entry && m_session.rights().mayWrite(m_query.name));
    m_undo->setEnabled(entry && m_session.rights().mayWrite(entry->key));
}

} // namespace dynakv::admin

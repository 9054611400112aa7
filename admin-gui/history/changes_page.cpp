// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/history/changes_page.h"

#include "admin-gui/connection/place.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/values/display/difference_view.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "shared/base/api/key_text.h"
#include "shared/base/api/timestamp.h"
#include "shared/client/result_reader.h"

#include <QJsonDocument>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>
#include <QTreeWidget>

namespace dynakv::admin {

constexpr int kChangeRowsMax = 500;

static ChangesPage::State stateOf(const client::Value &value)
{
    const bool isKept = value.bytes.size() <= kComparedBytesMax;
    return {comparedTextOf(value), isKept ? std::optional(value) : std::nullopt};
}

ChangesPage::ChangesPage(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_prefix(newField("changePrefix", tr("Watch a prefix, such as config/ (Enter)"), this))
    , m_filter(newField("changeFilter", tr("Show only keys that contain…"), this))
    , m_pause(named(new QPushButton(tr("&Pause"), this), "changePause"))
    , m_list(newList("changeList", {tr("Key"), tr("Change"), tr("Time")}, this))
    , m_difference(newDifferenceView("changeDifference", this))
    , m_state(named(newHelpLabel({}, this), "changeState", "muted"))
    , m_open(named(new QPushButton(tr("&Open key"), this), "changeOpen"))
    , m_restoreBefore(
          named(new QPushButton(tr("Restore the value &before…"), this), "changeRestoreBefore"))
    , m_restore(named(new QPushButton(tr("Restore &this value…"), this), "changeRestore"))
{
    setFocusProxy(m_list);
    m_pause->setCheckable(true);
    m_list->setColumnWidth(1, 150);
    m_list->setTextElideMode(Qt::ElideMiddle);
    fillBox(new QVBoxLayout(this), QMargins() + space::kMedium, space::kMedium,
            {fillBox(new QHBoxLayout, {}, space::kSmall, {m_prefix, m_filter, m_pause}),
             {fillBox(new QHBoxLayout, {}, space::kSmall, {{m_list, 1}, {m_difference, 1}}), 1},
             fillBox(new QHBoxLayout, {}, space::kSmall,
                     {{m_state, 1}, m_open, m_restoreBefore, m_restore})});
    const auto open = [this] {
        if (const QByteArray key = currentChange().key; !key.isEmpty())
            Q_EMIT keyRequested(key);
    };
    connect(m_open, &QPushButton::clicked, this, open);
    connect(m_list, &QTreeWidget::itemActivated, this, open);
    for (const auto &[button, side] :
         {std::pair(m_restoreBefore, &Change::before), std::pair(m_restore, &Change::after)}) {
        connect(button, &QPushButton::clicked, this, [this, state = side] {
            if (const Change change = currentChange(); (change.*state).value)
                Q_EMIT restoreRequested(change.key, *(change.*state).value);
        });
    }
    showDifference();
    connect(m_prefix, &QLineEdit::returnPressed, this, &ChangesPage::follow);
    connect(m_filter, &QLineEdit::textChanged, this, &ChangesPage::showRows);
    connect(m_pause, &QPushButton::toggled, this, &ChangesPage::showRows);
    connect(m_list, &QTreeWidget::currentItemChanged, this, &ChangesPage::showDifference);
    connect(&session, &Session::stateChanged, this, [this](Session::State state) {
        if (state != Session::State::Idle)
            return;
        stop();
        m_prefix->clear();
        m_filter->clear();
        m_pause->setChecked(false);
    });
}

void ChangesPage::stop()
{
    m_source.reset();
    m_values.clear();
    m_seen.clear();
    m_waiting.clear();
    m_list->clear();
}

void ChangesPage::showEvent(QShowEvent *)
{
    if (!m_source && m_session.isOpen())
        follow();
}

void ChangesPage::follow()
{
    stop();
    const QByteArray prefix = keyFromDisplay(m_prefix->text()).value_or(m_prefix->text().toUtf8());
    m_state->setText(tr("Connecting…"));
    m_sinceMs = m_session.nowMs();
    m_followed.start();
    m_firstNode = m_session.nodeInUse();
    m_hasMoved = false;
    m_source = std::make_unique<QObject>();
    constexpr int kPagesMax = 8;
    loadValues({.prefix = prefix, .limit = 1000, .isShown = true}, kPagesMax);
}

/// Reads the values that the first changes are compared with, and then begins to watch.
void ChangesPage::loadValues(client::ListQuery query, int pagesLeft)
{
    m_session.client()->values(query, m_source.get(), [=, this](const auto &answer) mutable {
        const client::ValuePage page = answer.value.value_or(client::ValuePage());
        for (const client::ListedValue &each : page.keys) {
            m_values.insert(each.entry.key, new State(stateOf(each.value)),
                            2 * each.value.bytes.size() + 1024);
            isRepeated("put", each.entry.key, each.entry.version);
        }
        query.after = page.next;
        query.limit -= static_cast<int>(page.keys.size());
        if (!page.next.isEmpty() && query.limit > 0 && pagesLeft > 1)
            return loadValues(query, pagesLeft - 1);
        m_source = std::make_unique<client::Watch>(*m_session.client(), query.prefix, true,
                                                   [this](const auto &event) { add(event); });
    });
}

void ChangesPage::add(const client::Event &event)
{
    m_state->setText(event.name == "error"
                         ? tr("Not following. %1").arg(displaySentence(event.data))
                         : tr("Following. The last %1 changes are kept.").arg(kChangeRowsMax));
    m_hasMoved |= event.name == "error";
    if (event.name == "error" || event.name == "bookmark")
        return;
    const QJsonObject fields = QJsonDocument::fromJson(event.data).object();
    const auto key = base::api::takeKey(fields);
    const auto at = base::api::timestampFromText(fields[u"updated_at"].toString().toUtf8());
    const bool isKnown =
        key && isRepeated(event.name, *key, fields[u"version"].toString().toUtf8());
    // The clocks of the cluster may have been set back since.
    m_sinceMs = std::min(m_sinceMs, m_session.nowMs() - m_followed.elapsed());
    const bool isOld = at && *at < m_sinceMs && event.name != "expire";
    m_hasMoved |= m_session.nodeInUse() != m_firstNode;
    // A renewal repeats the version and the time of the write.
    const bool isRenewal = event.name == "put" &&
                           (isKnown || (isOld && !m_values.contains(key.has_value() ? *key : "")));
    if (isRenewal || (m_hasMoved && (isKnown || isOld)))
        return;
    if (m_waiting.isEmpty())
        QTimer::singleShot(200, this, &ChangesPage::showRows);
    if (m_waiting.size() == kChangeRowsMax)
        m_waiting.removeFirst();
    if (!key) {
        m_values.clear();
        return m_waiting.append({{tr("Some changes are missing here")}});
    }
    const auto value = client::readValue({.body = event.data});
    const bool isPut = event.name == "put";
    const State after = value   ? stateOf(*value)
                        : isPut ? State{tr("(too large, or already replaced)")}
                                : State();
    qint64 writes = isPut ? 1 : 0;
    const auto last = std::find_if(m_waiting.crbegin(), m_waiting.crend(),
                                   [&key](const Change &each) { return each.key == *key; });
    if (isPut && last != m_waiting.crend() && last->writes > 0)
        writes += m_waiting.takeAt(m_waiting.crend() - last - 1).writes;
    m_waiting.append(
        {{displayNameAndPlace(*key),
          isPut                    ? tr("Written")
          : event.name == "delete" ? tr("Deleted")
                                   : tr("Expired"),
          displayTime(at && event.name != "expire" ? *at : m_session.status().timeMs)},
         *key,
         m_values.contains(*key) ? *m_values[*key] : State{tr("(no earlier value seen)")},
         after,
         writes});
    m_values.insert(*key, new State(after), 2 * event.data.size() + 1024);
}

/// Notes an event, and returns whether it was known.
bool ChangesPage::isRepeated(const QByteArray &name, const QByteArray &key,
                             const QByteArray &version)
{
    const QByteArray id = name + ' ' + version + ' ' + key;
    const bool isKnown = m_seen.contains(id);
    m_seen.insert(id, new bool, id.size() + 128);
    return isKnown;
}

void ChangesPage::addRow(Change change)
{
    QTreeWidgetItem *previous = nullptr;
    for (int i = 0; change.writes > 0 && !previous && i < m_list->topLevelItemCount(); ++i)
        if (m_list->topLevelItem(i)->text(0) == change.cells[0])
            previous = m_list->topLevelItem(i);
    const qint64 before = previous ? previous->data(0, Qt::UserRole).value<Change>().writes : 0;
    change.writes += before;
    if (change.writes > 1)
        change.cells[1] = tr("Written %1 times").arg(displayCount(change.writes));
    auto *added = new QTreeWidgetItem(change.cells);
    added->setData(0, Qt::UserRole, QVariant::fromValue(change));
    m_list->insertTopLevelItem(0, added);
    QTreeWidgetItem *const dropped = before > 0 ? previous : m_list->topLevelItem(kChangeRowsMax);
    if (dropped == m_list->currentItem()) // Otherwise Qt would scroll to its neighbour.
        m_list->setCurrentItem(before > 0 ? added : nullptr);
    delete dropped;
}

void ChangesPage::showRows()
{
    const QString resume = m_waiting.isEmpty() ? tr("&Resume") : tr("&Resume (new changes)");
    m_pause->setText(m_pause->isChecked() ? resume : tr("&Pause"));
    while (!m_pause->isChecked() && !m_waiting.isEmpty())
        addRow(m_waiting.takeFirst());
    if (!m_list->currentItem())
        m_list->setCurrentItem(m_list->topLevelItem(0));
    for (int i = 0; QTreeWidgetItem *row = m_list->topLevelItem(i); ++i)
        row->setHidden(row->columnCount() > 1 &&
                       !row->text(0).contains(m_filter->text(), Qt::CaseInsensitive));
}

ChangesPage::Change ChangesPage::currentChange() const
{
    const QTreeWidgetItem *const row = m_list->currentItem();
    return row ? row->data(0, Qt::UserRole).value<Change>() : Change();
}

void ChangesPage::showDifference()
{
    const Change change = currentChange();
    const bool mayWrite = m_session.rights().mayWrite(change.key);
    m_open->setEnabled(!change.key.isEmpty());
    m_restoreBefore->setEnabled(mayWrite && change.before.value);
    m_restore->setEnabled(mayWrite && change.after.value);
    admin::showDifference(*m_difference, change.before.text, change.after.text);
}

} // namespace dynakv::admin

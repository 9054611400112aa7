// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/channels_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/values/tables/row_inspector.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/redis_request.h"

#include <QDateTime>
#include <QHeaderView>
#include <QLabel>
#include <QLineEdit>
#include <QPushButton>
#include <QTreeWidget>

#include <limits>

namespace dynakv::admin {

constexpr int kMessageRowsMax = 500;

ChannelsPanel::ChannelsPanel(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
    , m_patterns(newField("channelPatterns",
                          tr("Patterns, such as orders.*, news (empty: all channels)"), this))
    , m_subscribe(named(new QPushButton(tr("&Subscribe"), this), "channelSubscribe"))
    , m_pause(named(new QPushButton(tr("&Pause"), this), "channelPause"))
    , m_list(newList("channelMessages", {tr("Message"), tr("Channel"), tr("Time")}, this))
    , m_inspector(new RowInspector(this))
    , m_channel(newField("publishChannel", tr("Channel"), this))
    , m_message(newField("publishMessage", tr("Message"), this))
    , m_publish(named(new QPushButton(tr("P&ublish"), this), "publishButton"))
    , m_state(named(newHelpLabel({}, this), "channelState", "muted"))
    , m_published(named(newHelpLabel({}, this), "publishState", "muted"))
{
    m_subscribe->setCheckable(true);
    m_pause->setCheckable(true);
    m_message->setMaxLength(std::numeric_limits<int>::max());
    m_published->setAlignment(Qt::AlignRight);
    setColumnWidths(*m_list, {160, 110});
    m_list->header()->moveSection(2, 0);
    m_list->header()->moveSection(2, 1);
    fillBox(
        new QVBoxLayout(this), {}, space::kSmall,
        {fillBox(new QHBoxLayout, {}, space::kSmall, {{m_patterns, 1}, m_subscribe, m_pause}),
         {fillBox(new QHBoxLayout, {}, space::kSmall, {{m_list, 2}, {m_inspector, 1}}), 1},
         fillBox(new QHBoxLayout, {}, space::kSmall, {{m_channel, 1}, {m_message, 3}, m_publish}),
         fillBox(new QHBoxLayout, {}, space::kSmall, {{m_state, 2}, {m_published, 1}})});
    m_retryTimer.setSingleShot(true);
    m_retryTimer.callOnTimeout(this, &ChannelsPanel::listen);
    m_showTimer.setSingleShot(true);
    m_showTimer.callOnTimeout(this, &ChannelsPanel::showMessages);
    connect(m_subscribe, &QPushButton::toggled, this, [this] {
        m_count = 0;
        m_hasGap = false;
        listen();
    });
    connect(m_patterns, &QLineEdit::returnPressed, this, [this] {
        m_subscribe->setChecked(false);
        m_subscribe->setChecked(true);
    });
    connect(m_pause, &QPushButton::toggled, this, &ChannelsPanel::showMessages);
    connect(m_list, &QTreeWidget::currentItemChanged, this, &ChannelsPanel::inspect);
    connect(m_publish, &QPushButton::clicked, this, &ChannelsPanel::publish);
    connect(m_message, &QLineEdit::returnPressed, m_publish, &QPushButton::click);
    const auto allow = [this] {
        m_publish->setEnabled(m_session.mayWrite() && !m_channel->text().isEmpty());
    };
    connect(m_channel, &QLineEdit::textChanged, this, allow);
    connect(&session, &Session::rightsChanged, this, allow);
    connect(&session, &Session::stateChanged, this, [this] {
        if (m_session.isOpen())
            return;
        m_subscribe->setChecked(false);
        m_waiting.clear();
        m_list->clear();
        m_published->clear();
    });
    allow();
    listen();
}

void ChannelsPanel::listen()
{
    m_retryTimer.stop();
    m_stream = std::make_unique<QObject>();
    m_subscribe->setText(m_subscribe->isChecked() ? tr("Un&subscribe") : tr("&Subscribe"));
    if (!m_subscribe->isChecked() || !m_session.isOpen())
        return m_state->setText(tr("Subscribe to see messages as they are published."));
    QByteArrayList patterns;
    for (const QString &pattern : m_patterns->text().split(u','))
        patterns += pattern.trimmed().toUtf8();
    patterns.removeAll(QByteArray());
    client::Request request = client::channelsRequest(patterns.join(','));
    request.sink = [this, reader = client::EventReader()](const QByteArray &piece) mutable {
        const auto events = reader.read(piece);
        if (!events)
            return false;
        for (const client::Event &event : *events)
            take(event);
        return true;
    };
    m_session.client()->ask(
        std::move(request), m_stream.get(), [this](const client::Response &end) {
            m_hasGap = true;
            m_showTimer.stop();
            showMessages();
            m_state->setText(tr("Not listening. %1").arg(displaySentence(end.failure.message)));
            if (end.status / 100 != 4 || end.status == 401)
                m_retryTimer.start(1000);
        });
}

void ChannelsPanel::take(const client::Event &event)
{
    if (const auto message = client::readChannelMessage(event.data)) {
        ++m_count;
        m_waiting.append({m_session.nowMs(), *message});
    }
    if (m_waiting.size() > kMessageRowsMax)
        m_waiting.removeFirst();
    if (!m_showTimer.isActive())
        m_showTimer.start(200);
}

void ChannelsPanel::showMessages()
{
    constexpr qsizetype kCellBytesMax = 300;
    m_pause->setText(m_pause->isChecked() ? tr("&Resume") : tr("&Pause"));
    while (!m_pause->isChecked() && !m_waiting.isEmpty()) {
        const auto [atMs, message] = m_waiting.takeFirst();
        const QString start = QString::fromUtf8(message.text.left(kCellBytesMax)).simplified();
        auto *row = new QTreeWidgetItem(
            {message.text.size() < message.size
                 ? tr("(%1, too large to show)").arg(displaySize(message.size))
                 : start,
             displayKey(message.channel),
             QDateTime::fromMSecsSinceEpoch(atMs).time().toString(Qt::ISODateWithMs)});
        row->setData(0, Qt::UserRole, message.text);
        m_list->insertTopLevelItem(0, row);
        const QTreeWidgetItem *const dropped = m_list->topLevelItem(kMessageRowsMax);
        if (dropped == m_list->currentItem()) // Otherwise Qt would scroll to its neighbour.
            m_list->setCurrentItem(nullptr);
        delete dropped;
    }
    if (m_subscribe->isChecked())
        m_state->setText(
            tr("Listening: %1, of which the last %2 are kept.")
                .arg(displayCount(m_count, tr("1 message"), tr("%1 messages")))
                .arg(kMessageRowsMax) +
            (m_hasGap ? tr(" The connection was lost, so some may be missing.") : QString()));
}

void ChannelsPanel::inspect()
{
    const QTreeWidgetItem *const row = m_list->currentItem();
    const text::Collection::Entry entry{row ? row->data(0, Qt::UserRole).toByteArray()
                                            : QByteArray()};
    m_inspector->showRow(row ? &entry : nullptr, text::Collection::Kind::List);
}

void ChannelsPanel::publish()
{
    const client::RedisRequest request{
        0, {{"PUBLISH", m_channel->text().toUtf8(), m_message->text().toUtf8()}}};
    client::runRedis(*m_session.client(), request, this, [this](const auto &result) {
        if (!result.value)
            return m_published->setText(displaySentence(result.failure.message));
        const client::RedisReply &reply = result.value->front();
        m_published->setText(reply.isError()
                                 ? displaySentence(reply.bytes)
                                 : displayCount(reply.integer, tr("Sent to 1 subscriber."),
                                                tr("Sent to %1 subscribers.")));
    });
}

} // namespace dynakv::admin

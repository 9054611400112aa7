// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/notifications.h"

#include "daemon/redis/channel_names.h"
#include "daemon/redis/key_space.h"
#include "daemon/redis/notify_setting.h"
#include "daemon/table/table.h"
#include "daemon/table/watch_demand.h"

#include <algorithm>

namespace dynakv::redis {

Notifications::Notifications(const table::Table &table, core::Coordinator &node,
                             std::function<qint64()> wallMs, Subscriptions &subscriptions,
                             Post post)
    : m_table(table)
    , m_node(node)
    , m_wallMs(std::move(wallMs))
    , m_subscriptions(subscriptions)
{
    m_gate->post = std::move(post);
}

Notifications::Post Notifications::poster() const
{
    return [gate = m_gate](const std::function<void()> &task) {
        const std::scoped_lock posting(gate->postMutex);
        if (!gate->post)
            return;
        gate->post([gate, task] {
            const std::scoped_lock running(gate->taskMutex);
            if (gate->post)
                task();
        });
    };
}

void Notifications::stop()
{
    const std::scoped_lock running(m_gate->taskMutex);
    const std::scoped_lock posting(m_gate->postMutex);
    m_gate->post = {};
}

void Notifications::want(bool areWanted)
{
    const qint64 nowNs = table::steadyNs();
    if (areWanted)
        (void)m_table.watchDemand().begin(nowNs, nowNs);
    else
        m_table.watchDemand().end(nowNs);
    poster()([this, areWanted, seq = m_table.changes().lastSeq()] {
        m_cursor = areWanted ? std::optional(table::ChangeCursor{seq}) : std::nullopt;
        m_told = m_toldBefore = {};
        if (!m_isWaiting)
            proceed();
    });
}

void Notifications::proceed()
{
    m_isWaiting = m_cursor.has_value();
    if (!m_cursor)
        return;
    Batch batch = readBatch();
    if (!batch.events.empty() || batch.hasGap) {
        if (!m_node.clusterView()->readsAlone(kNotifyKey, m_node.monoMs())) {
            return m_node.submit(core::ReadRequest{.key = kNotifyKey},
                                 [this, post = poster(), batch](const core::ReadOutcome &read) {
                                     post([this, read, batch] {
                                         if (read.status == core::ReadOutcome::Status::Done)
                                             takeSetting(read.record);
                                         publish(batch);
                                         proceed();
                                     });
                                 });
        }
        takeSetting(m_table.find(kNotifyKey));
        publish(batch);
    }
    m_table.changes().whenMore(m_cursor->seq,
                               [this, post = poster()] { post([this] { proceed(); }); });
}

Notifications::Batch Notifications::readBatch()
{
    constexpr int kChangesMax = 4096;
    Batch batch;
    const auto take = [&](quint64, const table::KeyChange &change) {
        batch.hasGap |= change.kind == table::ChangeKind::Gap;
        const bool isExpiry = change.kind == table::ChangeKind::Expire;
        const bool isDeletion = change.kind == table::ChangeKind::Delete &&
                                change.valueBytes != table::KeyChange::kOfExpiredValue;
        if ((isExpiry || isDeletion) && base::api::redisDatabaseOf(change.key) && isNew(change))
            batch.events.push_back({change.key.toByteArray(), isExpiry});
        return true;
    };
    if (m_table.changes().read(*m_cursor, kChangesMax, take) == table::ChangeRead::Lost) {
        m_cursor = {m_table.changes().lastSeq()};
        batch.hasGap = true;
    }
    return batch;
}

/// A watch may get a change twice, for example when its record is stored again after a failover.
bool Notifications::isNew(const table::KeyChange &change)
{
    constexpr qsizetype kToldMax = 32'768;
    if (m_told.size() == kToldMax)
        m_toldBefore = std::exchange(m_told, {});
    const std::size_t hash = qHash(change.key);
    const core::Version last = m_told.value(hash, m_toldBefore.value(hash));
    m_told[hash] = change.version;
    return change.version != last;
}

void Notifications::takeSetting(const std::optional<core::Record> &record)
{
    m_flags = notifyFlagsOf(record && record->isLive(m_wallMs()) ? &*record : nullptr);
}

void Notifications::publish(const Batch &batch)
{
    const auto has = [this](char letter) { return m_flags.contains(letter); };
    const bool tellsDeletes = has('A') || has('g');
    const bool tellsExpiries = has('A') || has('x');
    if (batch.hasGap && (tellsDeletes || tellsExpiries) && (has('K') || has('E')))
        m_subscriptions.miss(mayHearNotifications);
    for (const Event &event : batch.events) {
        if (!(event.isExpiry ? tellsExpiries : tellsDeletes))
            continue;
        const QByteArray what = event.isExpiry ? "expired" : "del";
        const QByteArray name = nameOf(event.key).toByteArray();
        const QByteArray database =
            QByteArray::number(base::api::redisDatabaseOf(event.key).value_or(0)) + "__:";
        if (has('K'))
            m_subscriptions.publish(kKeyspaceChannels + database + name, {&what, 1}, event.key);
        if (has('E'))
            m_subscriptions.publish(kKeyeventChannels + database + what, {&name, 1}, event.key);
    }
}

} // namespace dynakv::redis

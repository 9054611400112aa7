// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/notifications.h"

#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/protocol/key_space.h"
#include "daemon/redis/channels/notify_setting.h"
#include "daemon/table/redis_effect.h"
#include "daemon/table/table.h"
#include "daemon/table/watch_demand.h"

#include <algorithm>
#include <array>

namespace dynakv::redis {
namespace {

using table::RedisEffect;

struct WriteEvent
{
    char eventClass = 0;
    const char *name = nullptr;
};
/// The plain write of each kind, from RedisEffect::kString on.
constexpr auto kWriteEvents = std::to_array<WriteEvent>(
    {{'$', "set"}, {'h', "hset"}, {'s', "sadd"}, {'z', "zadd"}, {'l', "rpush"}});

} // namespace

Notifications::Notifications(const table::Table &table, core::Coordinator &node,
                             std::function<qint64()> wallMs, Subscriptions &subscriptions,
                             TaskGate gate)
    : m_table(table)
    , m_node(node)
    , m_wallMs(std::move(wallMs))
    , m_subscriptions(subscriptions)
    , m_gate(std::move(gate))
{
}

void Notifications::want(bool areWanted)
{
    const qint64 nowNs = table::steadyNs();
    if (areWanted)
        (void)m_table.watchDemand().begin(nowNs, nowNs);
    else
        m_table.watchDemand().end(nowNs);
    m_gate.post([this, areWanted, seq = m_table.changes().lastSeq()] {
        m_cursor = areWanted ? std::optional(table::ChangeCursor{seq}) : std::nullopt;
        m_seen = m_seenBefore = {};
        awaitChanges();
    });
}

void Notifications::tick()
{
    m_gate.post([this] { awaitChanges(); });
}

void Notifications::awaitChanges()
{
    if (!m_cursor || std::exchange(m_isWaiting, true))
        return;
    m_table.changes().whenMore(m_cursor->seq,
                               [this, gate = m_gate] { gate.post([this] { readSetting(); }); });
}

void Notifications::readSetting()
{
    const quint64 seq = m_table.changes().lastSeq();
    if (m_node.clusterView()->readsAlone(kNotifyKey, m_node.monoMs())) {
        takeSetting(m_table.find(kNotifyKey));
        readUpTo(seq);
        return awaitChanges();
    }
    const auto take = [this, seq](const core::ReadOutcome &read) {
        if (read.status == core::ReadOutcome::Status::Done)
            takeSetting(read.record);
        readUpTo(seq);
        // While the setting is off, writes must not make this node ask others more than once a
        // tick.
        if (isOn())
            awaitChanges();
    };
    m_node.submit(core::ReadRequest{.key = kNotifyKey},
                  [gate = m_gate, take](const core::ReadOutcome &read) {
                      gate.post([take, read] { take(read); });
                  });
}

void Notifications::takeSetting(const std::optional<core::Record> &record)
{
    m_flags = expandedNotifyFlags(
        notifyFlagsOf(record && record->isLive(m_wallMs()) ? &*record : nullptr));
}

bool Notifications::isOn() const
{
    const auto isChannel = [](char flag) { return flag == 'K' || flag == 'E'; };
    return std::ranges::any_of(m_flags, isChannel) && !std::ranges::all_of(m_flags, isChannel);
}

/// Ends the wait, and handles some of the changes up to \a seq.
void Notifications::readUpTo(quint64 seq)
{
    constexpr quint64 kChangesMax = 4096;
    m_isWaiting = false;
    if (!m_cursor || m_cursor->seq >= seq)
        return;
    if (!isOn()) {
        m_cursor = {seq};
        m_seen = m_seenBefore = {};
        return;
    }
    bool hasGap = false;
    const auto take = [&](quint64, const table::KeyChange &change) {
        hasGap = change.kind == table::ChangeKind::Gap;
        if (base::api::redisDatabaseOf(change.key))
            notify(change);
        return !hasGap;
    };
    const auto count = static_cast<int>(std::min(seq - m_cursor->seq, kChangesMax));
    if (m_table.changes().read(*m_cursor, count, take) == table::ChangeRead::Lost) {
        m_cursor = {m_table.changes().lastSeq()};
        hasGap = true;
    }
    if (hasGap) {
        m_seen = m_seenBefore = {};
        m_subscriptions.miss(mayHearNotifications);
    }
}

Notifications::Seen &Notifications::lastOf(QByteArrayView key)
{
    constexpr qsizetype kSeenMax = 32'768;
    if (m_seen.size() == kSeenMax)
        m_seenBefore = std::exchange(m_seen, {});
    const std::size_t hash = qHash(key);
    const auto at = m_seen.find(hash);
    return at != m_seen.end() ? *at : *m_seen.insert(hash, m_seenBefore.value(hash));
}

/// A watch may get a change twice, for example when its record is stored again after a failover.
/// So a key ends only once after each write.
void Notifications::notify(const table::KeyChange &change)
{
    Seen &last = lastOf(change.key);
    if (change.kind == table::ChangeKind::Put)
        return notifyPut(change, last);
    const bool isDelete = change.kind == table::ChangeKind::Delete;
    if ((isDelete && change.valueBytes == table::KeyChange::kOfNoValue) ||
        std::exchange(last, {change.version, true}).isGone)
        return;
    if (!isDelete)
        publish('x', "expired", change.key);
    else if ((change.effect & RedisEffect::kEvicts) != 0 && m_flags.contains('e'))
        publish('e', "evicted", change.key);
    else
        publish('g', "del", change.key);
}

void Notifications::notifyPut(const table::KeyChange &change, Seen &last)
{
    const auto has = [&change](quint8 bits) { return (change.effect & bits) != 0; };
    const bool isRenewal =
        !has(RedisEffect::kKindBits) && has(RedisEffect::kSetsExpiry | RedisEffect::kPersists);
    const bool isRepeat = std::exchange(last.version, change.version) == change.version;
    // An update that has begun just before the expiry can be stored after it.
    if ((isRepeat && !isRenewal) || (last.isGone && has(RedisEffect::kKeepsExpiry)))
        return;
    last.isGone = false;
    if (has(RedisEffect::kCreates))
        publish('n', "new", change.key);
    const std::size_t kind = change.effect & RedisEffect::kKindBits;
    if (kind >= RedisEffect::kString && kind - RedisEffect::kString < kWriteEvents.size()) {
        const WriteEvent &event = kWriteEvents[kind - RedisEffect::kString];
        publish(event.eventClass, event.name, change.key);
    }
    if (has(RedisEffect::kSetsExpiry))
        publish('g', "expire", change.key);
    if (has(RedisEffect::kPersists))
        publish('g', "persist", change.key);
}

void Notifications::publish(char eventClass, const QByteArray &event, QByteArrayView key)
{
    if (!m_flags.contains(eventClass))
        return;
    const QByteArray stored = key.toByteArray();
    const QByteArray name = nameOf(key).toByteArray();
    const QByteArray database =
        QByteArray::number(base::api::redisDatabaseOf(key).value_or(0)) + "__:";
    if (m_flags.contains('K'))
        m_subscriptions.publish(kKeyspaceChannels + database + name, {&event, 1}, stored);
    if (m_flags.contains('E'))
        m_subscriptions.publish(kKeyeventChannels + database + event, {&name, 1}, stored);
}

} // namespace dynakv::redis

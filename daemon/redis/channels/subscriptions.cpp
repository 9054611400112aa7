// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/subscriptions.h"

#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/protocol/glob.h"
#include "shared/base/api/json_writer.h"

#include <algorithm>
#include <array>
#include <utility>

namespace dynakv::redis {
namespace {

constexpr qsizetype kWireOverheadBytes = 96;
constexpr qsizetype kEntryBytes = 16;

qsizetype wildcardBytesOf(QByteArray pattern)
{
    (void)takeLiteralStart(pattern);
    return pattern.size() + 1;
}

QByteArray encodeEvents(const QByteArray &pattern, const QByteArray &channel,
                        std::span<const QByteArray> messages)
{
    constexpr qsizetype kEventMessageBytesMax = qsizetype{64} * 1024;
    QByteArray events;
    for (const QByteArray &message : messages) {
        base::api::JsonWriter json;
        json.beginObject().bytes("pattern", pattern).bytes("channel", channel);
        json.integer("size", message.size());
        if (message.size() <= kEventMessageBytesMax)
            json.bytes("message", message);
        events += "event: message\ndata: " + json.endObject().take() + "\n\n";
    }
    return events;
}

/// \a pattern is null for the subscribers of the channel itself.
QByteArray encodeMessages(const QByteArray *pattern, const QByteArray &channel,
                          std::span<const QByteArray> messages, MessageForm form)
{
    if (form == MessageForm::Events)
        return encodeEvents(pattern ? *pattern : channel, channel, messages);
    const bool isResp3 = form == MessageForm::Resp3;
    QByteArray head;
    Reply start(head, isResp3);
    start.push(pattern ? 4 : 3);
    start.bulk(pattern ? "pmessage" : "message");
    if (pattern)
        start.bulk(*pattern);
    start.bulk(channel);
    QByteArray wire;
    Reply reply(wire, isResp3);
    for (const QByteArray &message : messages) {
        reply.encoded(head);
        reply.bulk(message);
    }
    wire.squeeze();
    return wire;
}

} // namespace

/// A pattern can be slow, and the threads of the connections must not wait for it.
std::shared_ptr<const std::vector<QByteArray>> Subscriptions::patterns() const
{
    const std::scoped_lock lock(m_mutex);
    if (!m_patternNames) {
        std::vector<QByteArray> all;
        for (const auto &[pattern, subscribers] : m_patterns)
            all.push_back(pattern);
        m_patternNames = std::make_shared<const std::vector<QByteArray>>(std::move(all));
    }
    return m_patternNames;
}

std::vector<QByteArray> Subscriptions::patternsOf(const QByteArray &channel) const
{
    std::vector<QByteArray> matching;
    std::ranges::copy_if(*patterns(), std::back_inserter(matching),
                         [&channel](const QByteArray &each) { return matchesGlob(each, channel); });
    return matching;
}

/// Each copy of the result has to end under the lock.
Subscriptions::Wire Subscriptions::counted(QByteArray wire)
{
    m_bytes += wire.size() + kWireOverheadBytes;
    return {new QByteArray(std::move(wire)), [this](const QByteArray *ended) {
                const std::unique_ptr<const QByteArray> owned(ended);
                m_bytes -= owned->size() + kWireOverheadBytes;
            }};
}

void Subscriptions::enforceLimit()
{
    while (m_bytes > bytesMax)
        (*std::ranges::max_element(m_subscribers, {}, &Subscriber::m_waitingBytes))->miss();
}

qint64 Subscriptions::publish(const QByteArray &channel, std::span<const QByteArray> messages,
                              const QByteArray &key)
{
    qint64 given = 0;
    const auto giveTo = [&](const Listeners &all, const QByteArray *pattern) {
        const std::scoped_lock lock(m_mutex);
        const auto found = all.find(pattern ? *pattern : channel);
        if (found == all.end())
            return;
        std::array<Wire, 3> wires;
        for (Subscriber *const subscriber : found->second) {
            if (subscriber->m_hasMissed || !subscriber->m_rights.mayRead(key))
                continue;
            Wire &wire = wires.at(std::to_underlying(subscriber->m_form));
            if (!wire)
                wire = counted(encodeMessages(pattern, channel, messages, subscriber->m_form));
            subscriber->give(wire);
            ++given;
        }
        wires = {};
        enforceLimit();
    };
    giveTo(m_channels, nullptr);
    for (const QByteArray &pattern : patternsOf(channel))
        giveTo(m_patterns, &pattern);
    return given;
}

void Subscriptions::miss(const QByteArray &channel)
{
    const std::vector<QByteArray> patterns = patternsOf(channel);
    const QByteArray key = keyOfChannel(channel);
    const std::scoped_lock lock(m_mutex);
    const auto tellAll = [&key](const Listeners &all, const QByteArray &name) {
        const auto found = all.find(name);
        if (found == all.end())
            return;
        for (Subscriber *const subscriber : found->second) {
            if (subscriber->m_rights.mayRead(key))
                subscriber->miss();
        }
    };
    tellAll(m_channels, channel);
    for (const QByteArray &pattern : patterns)
        tellAll(m_patterns, pattern);
}

void Subscriptions::miss(const std::function<bool(const QByteArray &, bool)> &isAffected)
{
    const std::scoped_lock lock(m_mutex);
    for (const bool isPattern : {false, true}) {
        for (const auto &[name, subscribers] : listeners(isPattern)) {
            if (isAffected(name, isPattern))
                std::ranges::for_each(subscribers, &Subscriber::miss);
        }
    }
}

qint64 Subscriptions::subscribersOf(const QByteArray &channel) const
{
    const std::scoped_lock lock(m_mutex);
    const auto found = m_channels.find(channel);
    return found == m_channels.end() ? 0 : std::ssize(found->second);
}

std::vector<QByteArray> Subscriptions::names(bool ofPatterns) const
{
    const std::scoped_lock lock(m_mutex);
    std::vector<QByteArray> all;
    for (const auto &[name, subscribers] : ofPatterns ? m_patterns : m_channels)
        all.push_back(name);
    return all;
}

bool Subscriptions::isEmpty() const
{
    const std::scoped_lock lock(m_mutex);
    return m_channels.empty() && m_patterns.empty();
}

bool Subscriptions::isSurelyEmpty() const
{
    const std::unique_lock lock(m_mutex, std::try_to_lock);
    return lock.owns_lock() && m_channels.empty() && m_patterns.empty();
}

void Subscriptions::visitSubscribers(
    const QByteArray &name, bool isPattern,
    const std::function<void(const security::Rights &)> &visit) const
{
    const std::scoped_lock lock(m_mutex);
    const Listeners &all = isPattern ? m_patterns : m_channels;
    if (const auto found = all.find(name); found != all.end()) {
        for (const Subscriber *const subscriber : found->second)
            visit(subscriber->m_rights);
    }
}

Subscriber::Subscriber(Subscriptions &all, std::function<void()> wake)
    : m_all(all)
    , m_wake(std::move(wake))
{
    const std::scoped_lock lock(m_all.m_mutex);
    m_all.m_subscribers.insert(this);
}

Subscriber::~Subscriber()
{
    for (const bool isPattern : {false, true}) {
        while (!names(isPattern).empty())
            remove(QByteArray(*names(isPattern).begin()), isPattern);
    }
    const std::scoped_lock lock(m_all.m_mutex);
    discard();
    m_all.m_subscribers.erase(this);
}

void Subscriber::follow(const security::Rights &rights, MessageForm form)
{
    const std::scoped_lock lock(m_all.m_mutex);
    m_rights = rights;
    m_form = form;
    if (m_patterns.empty())
        m_token = rights.id;
}

bool Subscriber::hasSpaceFor(std::span<const QByteArray> patterns) const
{
    qsizetype bytes = 0;
    for (const QByteArray &pattern : patterns)
        bytes += m_patterns.contains(pattern) ? 0 : wildcardBytesOf(pattern);
    const std::scoped_lock lock(m_all.m_mutex);
    const auto used = m_all.m_wildcardBytes.find(m_token);
    return bytes + (used == m_all.m_wildcardBytes.end() ? 0 : used->second) <= kWildcardBytesMax;
}

void Subscriber::add(const QByteArray &name, bool isPattern)
{
    if (!(isPattern ? m_patterns : m_channels).insert(name).second)
        return;
    m_nameBytes += name.size() + kNameOverheadBytes;
    const std::scoped_lock lock(m_all.m_mutex);
    m_all.listeners(isPattern)[name].insert(this);
    m_all.onChange(name, isPattern);
    if (isPattern) {
        m_all.m_patternNames.reset();
        m_all.m_wildcardBytes[m_token] += wildcardBytesOf(name);
    }
    if (mayHearNotifications(name, isPattern) && ++m_all.m_forNotifications == 1)
        m_all.onNotifications(true);
}

void Subscriber::remove(const QByteArray &name, bool isPattern)
{
    if ((isPattern ? m_patterns : m_channels).erase(name) == 0)
        return;
    m_nameBytes -= name.size() + kNameOverheadBytes;
    const std::scoped_lock lock(m_all.m_mutex);
    const auto found = m_all.listeners(isPattern).find(name);
    found->second.erase(this);
    m_all.onChange(name, isPattern);
    if (found->second.empty())
        m_all.listeners(isPattern).erase(found);
    if (isPattern) {
        m_all.m_patternNames.reset();
        m_all.m_wildcardBytes[m_token] -= wildcardBytesOf(name);
        if (m_all.m_wildcardBytes[m_token] == 0)
            m_all.m_wildcardBytes.erase(m_token);
    }
    if (mayHearNotifications(name, isPattern) && --m_all.m_forNotifications == 0)
        m_all.onNotifications(false);
}

void Subscriber::give(const Subscriptions::Wire &wire)
{
    if (m_hasMissed)
        return;
    m_waiting.push_back(wire);
    m_waitingBytes += wire->size() + kEntryBytes;
    m_all.m_bytes += kEntryBytes;
    if (!std::exchange(m_isWoken, true))
        m_wake();
}

void Subscriber::discard()
{
    m_all.m_bytes -= kEntryBytes * std::ssize(m_waiting);
    m_waiting.clear();
    m_waitingBytes = 0;
}

void Subscriber::miss()
{
    discard();
    if (!std::exchange(m_hasMissed, true))
        m_wake();
}

void Subscriber::tell(const QByteArray &channel, const QByteArray &message)
{
    QByteArray wire;
    if (m_channels.contains(channel))
        wire += encodeMessages(nullptr, channel, {&message, 1}, m_form);
    for (const QByteArray &pattern : m_patterns) {
        if (matchesGlob(pattern, channel))
            wire += encodeMessages(&pattern, channel, {&message, 1}, m_form);
    }
    const std::scoped_lock lock(m_all.m_mutex);
    if (!wire.isEmpty())
        give(m_all.counted(wire));
}

bool Subscriber::takeTurn()
{
    const std::scoped_lock lock(m_all.m_mutex);
    if (m_due == 0) {
        m_due = m_waiting.size();
        m_isWoken = m_due > 0; // markSent() wakes for the next turn.
    }
    return !m_hasMissed;
}

bool Subscriber::putBehindMessages(const QByteArray &reply)
{
    const std::scoped_lock lock(m_all.m_mutex);
    if (m_waiting.empty())
        return false;
    give(m_all.counted(reply));
    m_due = m_waiting.size();
    return true;
}

QByteArray Subscriber::nextPart(qsizetype bytesMax) const
{
    const std::scoped_lock lock(m_all.m_mutex);
    QByteArray part;
    for (std::size_t i = 0; !m_hasMissed && i < m_due && part.size() < bytesMax; ++i) {
        const QByteArrayView rest = QByteArrayView(*m_waiting[i]).sliced(i == 0 ? m_written : 0);
        part += rest.first(std::min(rest.size(), bytesMax - part.size()));
    }
    return part;
}

void Subscriber::markSent(qsizetype bytes)
{
    const std::scoped_lock lock(m_all.m_mutex);
    // After a miss the messages stay due, so that no reply follows a part of one.
    if (m_hasMissed)
        return;
    while (m_due > 0 && bytes > 0) {
        const qsizetype sent = std::min(m_waiting.front()->size() - m_written, bytes);
        bytes -= sent;
        m_written += sent;
        if (m_written < m_waiting.front()->size())
            return;
        m_waitingBytes -= std::exchange(m_written, 0) + kEntryBytes;
        m_all.m_bytes -= kEntryBytes;
        m_waiting.pop_front();
        --m_due;
    }
    if (m_due > 0)
        return;
    m_isWoken = !m_waiting.empty();
    if (m_isWoken)
        m_wake();
}

} // namespace dynakv::redis

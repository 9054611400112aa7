// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/subscriber_reports.h"

#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/protocol/resp.h"

#include <QRandomGenerator>

#include <algorithm>

namespace dynakv::redis {

SubscriberReports::SubscriberReports(const Subscriptions &subscriptions,
                                     core::Broadcaster *const &members, TaskGate gate)
    : m_subscriptions(subscriptions)
    , m_members(members)
    , m_gate(std::move(gate))
    , m_id(QByteArray::number(QRandomGenerator::system()->generate64(), 16))
{
}

void SubscriberReports::changed(const QByteArray &name, bool isPattern)
{
    if (m_members == nullptr || isChannelOfNodes(name))
        return;
    m_gate.post([this, name, isPattern] {
        m_changed.emplace(isPattern, name);
        send();
    });
}

void SubscriberReports::tick()
{
    m_gate.post([this] {
        if (m_number > 0 && !m_subscriptions.isEmpty())
            send();
    });
}

void SubscriberReports::send()
{
    constexpr qsizetype kReportBytes = 64 * 1024; // Messages wait behind it.
    if (std::exchange(m_isUnderWay, true))
        return;
    Args words{kNote, m_id, QByteArray::number(++m_number),
               std::exchange(m_beginsAgain, false) ? "all" : "changes"};
    for (qsizetype bytes = 0; !m_changed.empty() && bytes < kReportBytes;) {
        const auto [isPattern, name] = std::move(m_changed.extract(m_changed.begin()).value());
        words.insert(words.end(),
                     {isPattern ? "pattern" : "channel", name, readersOf(name, isPattern)});
        bytes += name.size() + words.back().size() + 32;
    }
    QByteArray body;
    appendCommand(body, words);
    m_members->broadcast({body}, [this, gate = m_gate](const std::vector<QByteArray> &answers) {
        gate.post([this, answers] { takeAnswers(answers); });
    });
}

/// The subscribers of a pattern get only the channels that their tokens may read.
QByteArray SubscriberReports::readersOf(const QByteArray &name, bool isPattern) const
{
    if (!isPattern)
        return QByteArray::number(m_subscriptions.subscribersOf(name));
    std::map<Args, qint64> byPrefixes;
    m_subscriptions.visitSubscribers(name, true, [&byPrefixes](const security::Rights &rights) {
        Args prefixes = rights.isUnlimited ? Args{""} : rights.readPrefixes;
        prefixes.insert(prefixes.end(), rights.writePrefixes.begin(), rights.writePrefixes.end());
        ++byPrefixes[prefixes];
    });
    QByteArray readers;
    for (const auto &[prefixes, count] : byPrefixes) {
        Args words{QByteArray::number(count)};
        words.insert(words.end(), prefixes.begin(), prefixes.end());
        appendCommand(readers, words);
    }
    return readers;
}

void SubscriberReports::takeAnswers(const std::vector<QByteArray> &answers)
{
    m_isUnderWay = false;
    m_beginsAgain = std::ranges::any_of(
        answers, [](const QByteArray &answer) { return answer.contains(kMissed); });
    if (m_beginsAgain) {
        for (const bool isPattern : {false, true}) {
            for (const QByteArray &name : m_subscriptions.names(isPattern)) {
                if (!isChannelOfNodes(name))
                    m_changed.emplace(isPattern, name);
            }
        }
    }
    if (m_beginsAgain || !m_changed.empty())
        send();
}

} // namespace dynakv::redis

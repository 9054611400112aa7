// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/audience.h"

#include "daemon/redis/channels/channel_names.h"
#include "daemon/redis/protocol/command_reader.h"
#include "daemon/redis/protocol/glob.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

quint64 hashOfChannel(const QByteArray &channel)
{
    return qHash(channel, QHashSeed::globalSeed());
}

/// Returns the most steps that matchesGlob() takes. Most patterns differ before their first star.
qsizetype matchStepsOf(QByteArrayView pattern, QByteArrayView channel)
{
    const auto *const wildcard = std::ranges::find_first_of(pattern, QByteArrayView("*?[\\"));
    const QByteArrayView start(pattern.begin(), wildcard);
    const qsizetype rounds = channel.startsWith(start) ? channel.size() - start.size() + 1 : 0;
    return pattern.size() + (pattern.size() - start.size()) * rounds;
}

} // namespace

qint64 Audience::receiversOf(const QByteArray &channel,
                             const std::function<bool(qsizetype steps)> &mayWork) const
{
    const auto matches = [&](const QByteArray &pattern) {
        return mayWork(matchStepsOf(pattern, channel)) && matchesGlob(pattern, channel);
    };
    const QByteArray key = keyOfChannel(channel);
    qint64 sum = 0;
    const auto addOne = [&](const security::Rights &rights) { sum += rights.mayRead(key) ? 1 : 0; };
    here.visitSubscribers(channel, false, addOne);
    for (const auto patterns = here.patterns(); const QByteArray &pattern : *patterns) {
        if (matches(pattern))
            here.visitSubscribers(pattern, true, addOne);
    }

    const qint64 nowMs = monoMs();
    const std::shared_lock lock(m_mutex);
    for (const auto &[id, node] : m_nodes) {
        if (nowMs - node.heardMs > kSilenceMsMax)
            continue;
        sum += node.channels.value(hashOfChannel(channel));
        for (const auto &[pattern, all] : node.patterns) {
            if (!matches(pattern))
                continue;
            for (const Readers &readers : all)
                sum += readers.rights.mayRead(key) ? readers.count : 0;
        }
    }
    return sum;
}

bool Audience::takeReport(std::span<const QByteArray> words)
{
    if (words.size() < 3)
        return true;
    const quint64 number = words[1].toULongLong();
    const std::scoped_lock lock(m_mutex);
    Node &node = m_nodes[words[0]];
    if (!node.isComplete || number != node.number + 1) {
        node.isComplete = words[2] == "all";
        // Until all are reported again, old numbers are nearer to the truth than none.
        if (node.isComplete) {
            node.channels = {};
            node.patterns = {};
        }
    }
    node.number = number;
    node.heardMs = monoMs();
    for (words = words.subspan(3); words.size() >= 3; words = words.subspan(3))
        takeEntry(node, words[0] == "pattern", words[1], words[2]);
    return node.isComplete;
}

void Audience::takeEntry(Node &node, bool isPattern, const QByteArray &name,
                         const QByteArray &readers)
{
    if (!isPattern) {
        if (const qint64 count = readers.toUInt(); count > 0)
            node.channels[hashOfChannel(name)] = count;
        else
            node.channels.remove(hashOfChannel(name));
        return;
    }
    node.patterns.erase(name);
    CommandReader reader(readers);
    for (auto words = reader.next(); words && !words->empty(); words = reader.next()) {
        node.patterns[name].push_back(
            {words->front().toUInt(), {.readPrefixes = {words->begin() + 1, words->end()}}});
    }
}

void Audience::forgetSilentNodes()
{
    constexpr qint64 kForgetMs = 10'000;
    const qint64 oldestMs = monoMs() - kForgetMs;
    const std::scoped_lock lock(m_mutex);
    std::erase_if(m_nodes, [oldestMs](const auto &each) { return each.second.heardMs < oldestMs; });
}

} // namespace dynakv::redis

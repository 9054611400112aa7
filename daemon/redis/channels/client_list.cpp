// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/client_list.h"

#include <algorithm>
#include <set>

namespace dynakv::redis {

void ClientList::put(qint64 id, Facts facts, const Activity &activity)
{
    const std::scoped_lock lock(m_mutex);
    m_clients[id] = {std::move(facts), &activity};
}

void ClientList::remove(qint64 id)
{
    const std::scoped_lock lock(m_mutex);
    m_clients.erase(id);
}

Args ClientList::select(std::span<const QByteArray> filters, qint64 wallMs, bool kills)
{
    std::set<qint64> ids;
    std::map<QByteArray, QByteArray> wanted;
    for (; filters.size() >= 2; filters = filters.subspan(2)) {
        if (filters[0] == "id")
            ids.insert(filters[1].toLongLong());
        else
            wanted[filters[0]] = filters[1];
    }
    const auto allows = [&wanted](const char *name, const QByteArray &value) {
        return !wanted.contains(name) || wanted.at(name) == value;
    };
    const qint64 spared = wanted["not"].toLongLong();
    const qint64 ageMin = wanted["maxage"].toLongLong();
    Args lines;
    const std::scoped_lock lock(m_mutex);
    for (const auto &[id, client] : m_clients) {
        const auto &[facts, activity] = client;
        const qint64 age = std::max<qint64>(wallMs - facts.openedMs, 0) / 1000;
        if ((!ids.empty() && !ids.contains(id)) || id == spared || age < ageMin ||
            !allows("addr", facts.address) || !allows("laddr", facts.localAddress) ||
            !allows("type", activity->state == 'P' ? "pubsub" : "normal") ||
            !allows("user", facts.user) ||
            !allows("token", facts.token ? QByteArray::number(*facts.token) : QByteArray()))
            continue;
        const qint64 idle = std::clamp<qint64>((wallMs - activity->lastMs) / 1000, 0, age);
        lines.push_back("id=" + QByteArray::number(id) + " addr=" + facts.address +
                        " laddr=" + facts.localAddress + " name=" + facts.name +
                        " age=" + QByteArray::number(age) + " idle=" + QByteArray::number(idle) +
                        " flags=" + activity->state.load() +
                        " db=" + QByteArray::number(activity->database) +
                        " cmd=" + activity->command.load() + " user=" + facts.user +
                        " resp=" + QByteArray::number(activity->protocol) +
                        " lib-name=" + facts.library + " lib-ver=" + facts.libraryVersion + '\n');
        if (kills)
            facts.kill();
    }
    return lines;
}

} // namespace dynakv::redis

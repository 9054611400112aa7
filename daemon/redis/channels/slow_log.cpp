// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/slow_log.h"

#include "daemon/redis/protocol/command_reader.h"

#include <algorithm>
#include <ranges>

namespace dynakv::redis {

QByteArray SlowLog::Entry::toText() const
{
    QByteArray text;
    appendCommand(text, {QByteArray::number(id).rightJustified(19, '0'), QByteArray::number(wallMs),
                         QByteArray::number(tookUs), command, script, key, cause, address,
                         clientName, QByteArray::number(token), node});
    return text;
}

SlowLog::Entry SlowLog::Entry::fromText(const QByteArray &text)
{
    Args words = CommandReader(text).next().value_or(Args());
    words.resize(11);
    return {words[1].toLongLong(),
            words[2].toLongLong(),
            words[3],
            words[4],
            words[5],
            words[6],
            words[7],
            words[8],
            words[9].toULongLong(),
            words[0].toLongLong(),
            words[10]};
}

void SlowLog::add(Entry entry)
{
    const std::scoped_lock lock(m_mutex);
    entry.id = m_lastId = std::max(m_lastId + 1, entry.wallMs * 1000);
    m_entries.push_back({std::move(entry)});
    if (m_entries.size() > kEntriesMax)
        m_entries.pop_front();
}

Args SlowLog::answer(std::span<const QByteArray> request, const QByteArray &node)
{
    const std::scoped_lock lock(m_mutex);
    Args texts;
    if (request.size() == 2 && request[0] == "set") {
        slowUs = request[1].toLongLong();
    } else if (!request.empty() && request[0] == "reset") {
        std::erase_if(m_entries, [request](const Entry &each) {
            return request.size() == 1 || each.token == request[1].toULongLong();
        });
    } else {
        const std::size_t count = request.size() >= 2 ? request[1].toULongLong() : kEntriesMax;
        const auto isWanted = [request](const Entry &each) {
            return request.size() < 3 || each.token == request[2].toULongLong();
        };
        for (Kept &entry : m_entries | std::views::reverse | std::views::filter(isWanted)) {
            if (texts.size() == count)
                break;
            if (entry.text.isEmpty()) {
                entry.node = node;
                entry.text = entry.toText();
            }
            texts.push_back(entry.text);
        }
    }
    return texts;
}

std::vector<SlowLog::Entry> SlowLog::entriesFor(const security::Rights &rights,
                                                const std::set<QByteArray> &texts)
{
    std::vector<Entry> entries;
    for (const QByteArray &text : texts | std::views::reverse) {
        Entry entry = Entry::fromText(text);
        const bool isOwn = rights.isUnlimited || entry.token == rights.id;
        if (!isOwn)
            entry.key.clear();
        if (isOwn || rights.canMonitor)
            entries.push_back(std::move(entry));
    }
    return entries;
}

} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/channels/waiters.h"

#include "daemon/table/table.h"
#include "daemon/table/watch_demand.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace dynakv::redis {

Waiters::Waiters(const table::Table &table, TaskGate gate)
    : m_table(table)
    , m_gate(std::move(gate))
{
}

void Waiters::add(Waiter &waiter)
{
    std::ranges::sort(waiter.keys);
    waiter.keys.erase(std::ranges::unique(waiter.keys).begin(), waiter.keys.end());
    const std::scoped_lock lock(m_mutex);
    for (const QByteArray &key : waiter.keys) {
        std::list<Waiter *> &line = m_keys[key][waiter.line];
        waiter.places.push_back(line.insert(line.end(), &waiter));
    }
    if (const qint64 nowNs = table::steadyNs(); m_count++ == 0)
        (void)m_table.watchDemand().begin(nowNs, nowNs);
    if (!m_cursor) {
        m_cursor = {m_table.changes().lastSeq()};
        m_gate.post([this] { readChanges(); });
    }
}

void Waiters::sleep(Waiter &waiter)
{
    const std::scoped_lock lock(m_mutex);
    waiter.isAsleep = true;
    waiter.wasWoken = false;
    if (waiter.due != Waiter::Due::No)
        wake(waiter, std::exchange(waiter.due, Waiter::Due::No));
}

/// It may have left entries, or taken one of another key. So the next ones try too.
void Waiters::remove(Waiter &waiter)
{
    const std::scoped_lock lock(m_mutex);
    for (const auto &[key, place] : std::views::zip(waiter.keys, waiter.places)) {
        Lines &lines = m_keys[key];
        std::list<Waiter *> &line = lines[waiter.line];
        line.erase(place);
        if (line.empty())
            lines.erase(waiter.line);
        else if (waiter.wasWoken || waiter.due != Waiter::Due::No)
            wakeOne(line, std::max(waiter.due, Waiter::Due::Perhaps));
        if (lines.empty())
            m_keys.erase(key);
    }
    if (--m_count == 0)
        m_table.watchDemand().end(table::steadyNs());
}

/// The changes of a partition that moves do not arrive, so each line looks now and then.
void Waiters::tick()
{
    constexpr int kTicksPerLook = 20;
    const std::scoped_lock lock(m_mutex);
    m_ticks = (m_ticks + 1) % kTicksPerLook;
    if (m_ticks != 0)
        return;
    for (const auto &[key, lines] : m_keys)
        wakeEach(lines, Waiter::Due::Perhaps);
}

void Waiters::wake(Waiter &waiter, Waiter::Due why)
{
    if (!std::exchange(waiter.isAsleep, false)) {
        waiter.due = std::max(waiter.due, why);
        return;
    }
    waiter.wasWoken = true;
    waiter.wake(why == Waiter::Due::Changed);
}

void Waiters::wakeOne(const std::list<Waiter *> &line, Waiter::Due why)
{
    const auto asleep = std::ranges::find_if(line, &Waiter::isAsleep);
    wake(asleep != line.end() ? **asleep : *line.front(), why);
}

void Waiters::wakeEach(const Lines &lines, Waiter::Due why)
{
    for (const auto &[name, line] : lines)
        wakeOne(line, why);
}

void Waiters::readChanges()
{
    constexpr int kChangesMax = 1024;
    std::unique_lock lock(m_mutex);
    if (m_count == 0 || !m_cursor) {
        m_cursor.reset();
        return;
    }
    bool hasGap = false;
    const auto take = [&](quint64, const table::KeyChange &change) {
        hasGap |= change.kind == table::ChangeKind::Gap;
        const auto lines =
            m_keys.find(QByteArray::fromRawData(change.key.data(), change.key.size()));
        if (lines != m_keys.end())
            wakeEach(lines->second, change.kind == table::ChangeKind::Put ? Waiter::Due::Changed
                                                                          : Waiter::Due::Perhaps);
        return true;
    };
    if (m_table.changes().read(*m_cursor, kChangesMax, take) == table::ChangeRead::Lost) {
        m_cursor = {m_table.changes().lastSeq()};
        hasGap = true;
    }
    for (auto each = m_keys.begin(); hasGap && each != m_keys.end(); ++each)
        wakeEach(each->second, Waiter::Due::Perhaps);
    const quint64 seq = m_cursor->seq;
    lock.unlock();
    m_table.changes().whenMore(seq,
                               [this, gate = m_gate] { gate.post([this] { readChanges(); }); });
}

} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/hybrid_clock.h"

#include <algorithm>

namespace dynakv::core {
namespace {

quint64 clockOfWall(Time now)
{
    constexpr auto msMax = static_cast<qint64>(HybridClock::kFollowedMax >> 16);
    return clockAt(std::min(now.wallMs, msMax));
}

} // namespace

void HybridClock::restart(quint64 floor, Time now, qint64 delayMs)
{
    observe(floor, now);
    m_notes = {{now.monoMs - delayMs, floor}};
}

quint64 HybridClock::at(Time now) const
{
    constexpr quint64 clocksPerMs = (quint64{1} << 16) / 16 * 15;
    return m_last + static_cast<quint64>(std::max<qint64>(0, now.monoMs - m_lastMs)) * clocksPerMs;
}

void HybridClock::note(Time now, qint64 delayMs)
{
    constexpr qint64 notesInDelay = 32;
    if (!m_notes.empty() && now.monoMs - m_notes.back().atMs < delayMs / notesInDelay)
        return;
    m_notes.push_back({now.monoMs, std::max(at(now), clockOfWall(now))});
    while (m_notes.size() > 1 && m_notes[1].atMs <= now.monoMs - delayMs)
        m_notes.pop_front();
}

quint64 HybridClock::before(Time now, qint64 delayMs) const
{
    quint64 clock = 0;
    for (const Note &note : m_notes) {
        if (note.atMs <= now.monoMs - delayMs)
            clock = note.clock;
    }
    return clock;
}

quint64 HybridClock::next(Time now, quint64 floor)
{
    const quint64 clock = std::max({clockOfWall(now), at(now) + 1, floor + 1});
    observe(clock, now);
    return clock;
}

void HybridClock::observe(quint64 clock, Time now)
{
    if (clock <= at(now) || clock > kFollowedMax)
        return;
    m_last = clock;
    m_lastMs = now.monoMs;
}

} // namespace dynakv::core

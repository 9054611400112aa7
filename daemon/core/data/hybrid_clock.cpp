// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/data/hybrid_clock.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr quint64 kClocksPerMs = (quint64{1} << 16) / 16 * 15;

quint64 clockOfWall(Time now)
{
    constexpr auto msMax = static_cast<qint64>(HybridClock::kFollowedMax >> 16);
    return clockAt(std::min(now.wallMs, msMax));
}

} // namespace

quint64 ClockMark::clockBy(qint64 nowMs) const
{
    constexpr quint64 kPassedMsMax = 86'400'000;
    if (clock == 0 || nowMs <= wallMs)
        return clock;
    const quint64 passedMs = static_cast<quint64>(nowMs) - static_cast<quint64>(wallMs);
    return clock + std::min(passedMs, kPassedMsMax) * kClocksPerMs;
}

void HybridClock::restart(quint64 floor, Time now, qint64 delayMs)
{
    observe(floor, now);
    m_notes = {{now.monoMs - delayMs, floor}};
}

void HybridClock::reachMark(Time now)
{
    observe(m_followed.clockBy(now.wallMs), now);
}

quint64 HybridClock::at(Time now) const
{
    return m_last + static_cast<quint64>(std::max<qint64>(0, now.monoMs - m_lastMs)) * kClocksPerMs;
}

ClockMark HybridClock::mark(const ClockMark &stored, Time now) const
{
    constexpr qint64 kAheadMsMin = 60'000; // Clocks of members may differ by so much anyway.
    constexpr qint64 kErrorMsMax = 1000;
    constexpr qint64 kAgeMsMax = 3'600'000;
    const quint64 clock = at(now);
    if (clock <= clockOfWall(now) + clockAt(kAheadMsMin))
        return {};
    const quint64 expected = stored.clockBy(now.wallMs);
    const bool isGood =
        std::max(clock, expected) - std::min(clock, expected) < clockAt(kErrorMsMax) &&
        stored.wallMs > now.wallMs - kAgeMsMax;
    return isGood ? stored : ClockMark{clock, now.wallMs};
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
    const quint64 clock =
        std::max({clockOfWall(now), m_followed.clockBy(now.wallMs), at(now) + 1, floor + 1});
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

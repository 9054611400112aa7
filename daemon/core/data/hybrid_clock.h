// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/time.h"

#include <deque>

namespace dynakv::core {

/// Returns the first clock of a Unix time.
inline quint64 clockAt(qint64 wallMs)
{
    return wallMs > 0 ? static_cast<quint64>(wallMs) << 16 : 0;
}

/// Where a hybrid clock was at a Unix time. All 0: it was near the wall clock.
struct ClockMark
{
    quint64 clock = 0;
    qint64 wallMs = 0;

    /// Returns how far that clock has run by \a nowMs, a Unix time. At most a day counts, because
    /// either wall clock may be wrong.
    [[nodiscard]] quint64 clockBy(qint64 nowMs) const;
    bool operator==(const ClockMark &) const = default;
};

/// Hybrid logical clock (Kulkarni et al. 2014): 48 bits of milliseconds and 16 bits of counter.
///
/// It is for the order of versions only. Nothing may read a time of day or an age from it: if a
/// wall clock was once a day ahead, this clock stays ahead on all members. Then it runs on a little
/// more slowly than real time, until the wall clocks have caught up.
class HybridClock
{
public:
    /// Later clocks are not followed, so that a damaged one does not use up the range. It is in the
    /// year 6429.
    static constexpr quint64 kFollowedMax = quint64{1} << 63;

    /// Goes on after a restart. \a floor is a note from before it.
    void restart(quint64 floor, Time now, qint64 delayMs);
    /// Lets next() keep up with \a mark, which is from before a restart.
    void follow(const ClockMark &mark) { m_followed = mark; }
    /// Moves the clock to where the mark has run by \a now. Call it while other members confirm
    /// the wall clock. They may have been down too, so their hybrid clocks are not enough.
    void reachMark(Time now);
    /// Returns the greatest clock given or observed, moved on by the time since then.
    [[nodiscard]] quint64 at(Time now) const;
    /// Returns the mark to store, so that a restart keeps up with the other members while the clock
    /// is ahead of real time. Returns \a stored as long as that is good enough.
    [[nodiscard]] ClockMark mark(const ClockMark &stored, Time now) const;
    /// Notes the clock, for before(). To be called often. Keeps notes of the last \a delayMs.
    void note(Time now, qint64 delayMs);
    /// Returns a clock that every version had reached \a delayMs ago. 0: not known.
    [[nodiscard]] quint64 before(Time now, qint64 delayMs) const;
    /// Returns a clock for a new version of a key. It is above every clock given or observed
    /// before, and above \a floor, the clock of the key's newest record, which must be less than
    /// the greatest number.
    quint64 next(Time now, quint64 floor);
    /// Makes every further clock greater than \a clock, which another node has given.
    void observe(quint64 clock, Time now);

private:
    quint64 m_last = 0;
    qint64 m_lastMs = 0; ///< When m_last was set, monotonic.
    ClockMark m_followed;
    struct Note
    {
        qint64 atMs = 0; ///< Monotonic.
        quint64 clock = 0;
    };
    std::deque<Note> m_notes = {}; ///< Oldest first.
};

} // namespace dynakv::core

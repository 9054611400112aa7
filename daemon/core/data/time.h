// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace dynakv::core {

/// The current time in milliseconds. The driver reads the clocks; core never does.
struct Time
{
    static constexpr qint64 kStepMsMin = 1000; ///< Smaller changes of a wall clock are noise.

    qint64 monoMs = 0; ///< Monotonic clock, for time-outs and failure detection.
    qint64 wallMs = 0; ///< Unix time. It can be wrong, and can be set at any moment.

    /// Returns the Unix time at \a otherMonoMs, by the wall clock as it is set now.
    [[nodiscard]] qint64 wallOf(qint64 otherMonoMs) const
    {
        return wallMs - (monoMs - otherMonoMs);
    }
    /// Returns by how much the wall clock was set since \a before. 0: it was not.
    [[nodiscard]] qint64 stepSince(Time before) const
    {
        const qint64 stepMs = wallMs - before.wallOf(monoMs);
        return qAbs(stepMs) < kStepMsMin ? 0 : stepMs;
    }
    bool operator==(const Time &) const = default;
};

/// The time by which values expire, for threads that read the clocks themselves.
struct CommonClock
{
    Time measured = {};      ///< Time of the measurement. Zero: steps are not detected.
    qint64 correctionMs = 0; ///< The time to add to the wall clock, see ClockVote.

    /// Returns a Unix time. If the wall clock has been set since the measurement, that step is
    /// ignored: the node has not compared the new time with its peers yet.
    [[nodiscard]] qint64 at(Time now) const
    {
        const bool isSet = measured != Time{} && now.stepSince(measured) != 0;
        return (isSet ? measured.wallOf(now.monoMs) : now.wallMs) + correctionMs;
    }
    bool operator==(const CommonClock &) const = default;
};

} // namespace dynakv::core

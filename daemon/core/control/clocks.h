// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/controller.h"

namespace dynakv::core {

/// Keeps the hybrid clock and the vote on the wall clocks current.
///
/// After a restart, the hybrid clock is above all that was stored. A step of this node's wall clock
/// counts before the event at which it is noticed.
class Clocks : Controller
{
public:
    using Controller::Controller;

    /// Moves the hybrid clock past all that an earlier run may have given.
    void start(quint64 newestClock, const Turn &turn);
    /// If this node's wall clock was set, every measured offset has changed by as much.
    void followWallClock(Time before, Time now);
    /// Compares the wall clocks of the members again.
    void vote(const Turn &turn);
    /// Takes the round trip and the clocks of a heartbeat. \a isFirst: the link has had none
    /// before.
    void heard(Link &link, const Heartbeat &heartbeat, bool isFirst, const Turn &turn);
    /// Stores how far the hybrid clock is ahead of real time, for the next start.
    void renewClockMark(const Turn &turn);

private:
    [[nodiscard]] int clockVoters(Time now) const;
};

} // namespace dynakv::core

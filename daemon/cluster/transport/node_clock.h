// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/time.h"
#include "shared/base/monotonic_clock.h"

#include <chrono>

namespace dynakv::cluster {

using base::monotonicMs;
using base::monotonicUs;

inline core::Time currentTime()
{
    using namespace std::chrono;
    const auto wall = duration_cast<milliseconds>(system_clock::now().time_since_epoch());
    return {monotonicMs(), wall.count()};
}

} // namespace dynakv::cluster

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <chrono>

/// A monotonic clock, the same for all threads.
namespace dynakv::base {

inline qint64 monotonicUs()
{
    return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1);
}

inline qint64 monotonicMs()
{
    return monotonicUs() / 1000;
}

} // namespace dynakv::base

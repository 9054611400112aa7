// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <system_error>
#include <thread>
#include <utility>

namespace dynakv::base {

/// Runs \a function on a new thread. Fails if the system has no thread left.
template <typename Function>
Result<std::thread> startThread(Function function)
{
    try {
        return std::thread(std::move(function));
    } catch (const std::system_error &) {
        return Error{ErrorCode::Io, "cannot start a thread; raise the limit on processes"};
    }
}

} // namespace dynakv::base

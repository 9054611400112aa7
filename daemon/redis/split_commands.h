// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/pipeline.h"

namespace dynakv::redis {

/// A command as several commands with at most one key each.
struct SplitCommand
{
    std::vector<Args> parts = {};
    Pipeline::Join join = {};
};

/// Splits MGET, MSET, DEL, UNLINK and EXISTS. Any other command stays one part.
SplitCommand splitByKey(const Command &command, const Args &args);

} // namespace dynakv::redis

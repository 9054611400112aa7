// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/resp.h"

#include <map>

/// A transaction cannot lock all names, or ask the node about itself. So a command such as KEYS or
/// INFO makes it run again. Before that, the node *looks up* the result.
namespace dynakv::redis {

/// The prefix of a database, and a command.
using Lookup = std::pair<QByteArray, Args>;

struct LookedUp
{
    Fault error = {};
    QByteArray text = {}; ///< That of INFO, or the names as replies.
    qint64 count = 0;
    int end = 0; ///< The first partition that a search has not reached.
};

using Lookups = std::map<Lookup, LookedUp>;

/// The limit for one script or MULTI.
inline constexpr std::size_t kLookupsMax = 10'000;

} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/member.h"

#include <map>
#include <optional>

namespace dynakv::core {

/// What this node has seen of a member since its own start. All times are monotonic.
struct MemberHistory
{
    struct Comparison
    {
        int partitionsEqual = 0;
        qint64 beganMs = 0;
        qint64 endedMs = 0;
    };
    qint64 sinceMs = 0;                      ///< When it came to its state.
    std::optional<qint64> contactMs = {};    ///< The last message on a link that is closed.
    std::optional<Comparison> compared = {}; ///< The last complete one.
};

using MemberHistories = std::map<NodeId, MemberHistory>;

} // namespace dynakv::core

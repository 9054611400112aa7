// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/bulk/change.h"

#include <functional>
#include <map>

namespace dynakv::bulk {

/// What a plan has read besides the keys that it changes. If that is no longer true, the changes
/// would leave a mixture of the source and the writes of another client.
struct Premise
{
    struct Seen
    {
        QByteArray version = {}; ///< Empty: the key was missing.
        qsizetype bytes = 0;     ///< The size of its value.
    };

    QByteArray prefix = {}; ///< All keys of the plan begin with it.
    std::map<QByteArray, Seen> unchanged = {};
    /// Whether the plan would have deleted this stored key if it had seen it. Null if the plan
    /// does not prune.
    std::function<bool(const Change &)> isUnforeseen = {};
};

/// Returns the stored value of \a change as a premise keeps it.
inline Premise::Seen seenBefore(const Change &change)
{
    return change.before ? Premise::Seen{change.before->version, change.before->bytes.size()}
                         : Premise::Seen{};
}

} // namespace dynakv::bulk

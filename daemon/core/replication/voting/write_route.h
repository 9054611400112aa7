// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/turn.h"

namespace dynakv::core {

/// Where a write comes from.
enum class Origin : quint8 { Client, Batch, Peer };

/// Takes the writes that a part needs for its own work, such as the steps of a transaction. Router
/// implements it, and uses all those parts.
class WriteRoute
{
public:
    /// Chooses between this node and another one for each write of \a group.
    virtual void route(Job<WriteGroup> group, Origin origin, const Turn &turn) = 0;

protected:
    ~WriteRoute() = default;
};

} // namespace dynakv::core

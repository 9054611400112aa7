// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

/// Says when tombstones are purged without the purge delay. Each node decides that from the
/// heartbeats. Members need not agree: the watermark still waits for the promises of all of them.
/// See docs/decisions/0012-purging.md.
namespace dynakv::core {

/// Takes the place of the purge delay. Requests that have just begun do not notice the purge.
inline constexpr qint64 kEarlyPurgeDelayMs = 1000;

/// Returns whether the tombstones of this node take a quarter of the memory that it has left before
/// it refuses values.
bool wantsEarlyPurge(const NodeContext &node);
/// Returns whether a member wants an early purge, and all members are well.
bool purgesEarly(const NodeContext &node);

} // namespace dynakv::core

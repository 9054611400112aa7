// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/redis/redis_reply.h"

#include <optional>

namespace dynakv::cli {

/// Returns the stored form of the stream that a reply to `XINFO STREAM FULL COUNT 0` describes, or
/// nothing if it describes none. See docs/formats/collections.md.
std::optional<QByteArray> streamJsonOf(const RedisReply &info);

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/error.h"
#include "shared/base/api/redis_refusal.h"

#include <span>

/// Counts the errors that Redis would not give, and logs the first one of each kind. Many programs
/// hide errors, so an operator needs another way to learn of them.
///
/// The node of the client counts, also if another member has made the error. The counts belong to
/// the process.
///
/// Thread: any.
namespace dynakv::redis {

/// The command whose reply has errors.
struct RefusedCommand
{
    QByteArrayView name = {}; ///< Empty if it is not known.
    bool isWrite = false;
};

/// Counts the refusals among the \a notes of one reply.
void countRefusals(std::span<const ErrorNote> notes, const RefusedCommand &command);
void countRefusal(const Error &error, const RefusedCommand &command = {});
/// Returns the counts of all kinds that have occurred, the largest first.
base::api::RedisRefusals refusals();
/// The same, but the kind `more` sums up what does not fit into a heartbeat.
base::api::RedisRefusals mainRefusals();

} // namespace dynakv::redis

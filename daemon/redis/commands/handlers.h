// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/commands.h"

/// The families of commands. Each file has the handlers of a family, and ends with their table. A
/// handler does what Redis 8.8 does, unless docs/redis.md says otherwise.
namespace dynakv::redis::handlers {

std::span<const Command> bitCommands();
std::span<const Command> combiningCommands();
std::span<const Command> configCommands();
std::span<const Command> connectionCommands();
std::span<const Command> counterCommands();
std::span<const Command> databaseCommands();
std::span<const Command> expiryCommands();
std::span<const Command> hashCommands();
std::span<const Command> hyperLogLogCommands();
std::span<const Command> infoCommands();
std::span<const Command> listCommands();
std::span<const Command> moveCommands();
std::span<const Command> popCommands();
std::span<const Command> scriptCommands();
std::span<const Command> searchCommands();
std::span<const Command> sentinelCommands();
std::span<const Command> setCommands();
std::span<const Command> slowLogCommands();
std::span<const Command> sortCommands();
std::span<const Command> sortedSetCommands();
std::span<const Command> streamCommands();
std::span<const Command> streamGroupCommands();
std::span<const Command> streamInfoCommands();
std::span<const Command> streamReadCommands();
std::span<const Command> subscribeCommands();
std::span<const Command> transactionCommands();
std::span<const Command> valueCommands();

SessionHandler client;
/// Returns false if \a name is not allowed, and then answers with an error.
bool setClientName(const QByteArray &name, Session &session);
/// Answers CONFIG SET slowlog-log-slower-than.
void setSlowTime(const QByteArray &microseconds, Session &session);

/// Answers MGET or EXISTS without a transaction, if this node has the leases.
SessionHandler readSeveral;

} // namespace dynakv::redis::handlers

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/protocol/resp.h"

#include <span>

namespace dynakv::redis {

class KeyContext;

inline constexpr qsizetype kScriptBytesMax = 64 * 1024;

struct ScriptCall
{
    QByteArray source = {};
    std::span<const QByteArray> keys = {};
    std::span<const QByteArray> arguments = {};
    bool isReadOnly = false; ///< The script may call no command that writes.
};

/// Returns the SHA-1 of \a source in lower-case hex digits.
QByteArray shaOf(QByteArrayView source);
/// Returns the error for a script that cannot be compiled. Returns nothing if it can be compiled,
/// or if that takes more than a short run.
Fault compileFault(const QByteArray &source);
/// Runs a Lua script with Redis's functions and conversions. As in Redis, changes before an error
/// of the script stay. If it reaches a limit, KeyContext::fault is set.
void runScript(const ScriptCall &call, KeyContext &keyContext, Reply &reply);

} // namespace dynakv::redis

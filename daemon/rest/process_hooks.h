// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/redis_refusal.h"
#include "shared/base/result.h"

#include <QByteArrayList>

#include <functional>
#include <optional>
#include <vector>

namespace dynakv::rest {

/// Figures about this process. A value is missing if the system does not report it.
struct ProcessStats
{
    std::optional<qint64> residentBytes = {};
    std::optional<qint64> virtualBytes = {};
    std::optional<double> cpuSeconds = {};
    /// A function, because counting takes long if there are many connections.
    std::optional<qint64> (*openDescriptors)() = [] { return std::optional<qint64>(); };
    std::optional<qint64> descriptorsMax = {};
    std::optional<double> startedSeconds = {}; ///< Unix time.
};

/// Figures about the Redis port.
struct RedisStats
{
    quint16 port = 0; ///< 0: the port is closed.
    qint64 clients = 0;
    qint64 refusals = 0;
    qint64 unknownOutcomes = 0;
    std::vector<std::pair<QByteArray, qint64>> commands = {}; ///< Names, and numbers of calls.
    base::api::RedisRefusals refusalsByKind = {}; ///< The errors that Redis would not give.
};

/// The log rules before and after a change, in the form of `--log-level`.
struct LogRulesChange
{
    QByteArray before = {};
    QByteArray now = {};
};

/// Functions and settings of the whole process. Any thread may call them.
struct ProcessHooks
{
    std::function<ProcessStats()> stats = [] { return ProcessStats{}; };
    /// Sets the log rules; an empty text changes nothing. Returns Invalid for malformed rules.
    std::function<base::Result<LogRulesChange>(const QByteArray &rules)> changeLogRules =
        [](const QByteArray &) -> base::Result<LogRulesChange> {
        return base::Error{base::ErrorCode::Unsupported, "this process has no log"};
    };
    qint64 memoryBytesMax = 0; ///< Memory limit of the table; 0: no limit.
    std::function<RedisStats()> redisStats = [] { return RedisStats{}; };
    QByteArrayList redisCommands = {}; ///< The commands that this program has, in lower case.
    QByteArrayList missingRedisSubcommands = {}; ///< Their missing parts, such as `client|list`.
    QByteArrayList sharedArguments = {};         ///< The options that a new node should copy.
};

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/redis/commands.h"
#include "daemon/redis/new_scripts.h"
#include "shared/base/limits.h"

#include <atomic>

namespace dynakv::table {
class Table;
}

namespace dynakv::redis {

/// What all Redis connections of a node share. Any thread may use it.
struct Context
{
    Context(const table::Table &records, core::Coordinator &node, std::function<qint64()> clock)
        : table(records)
        , coordinator(node)
        , wallMs(std::move(clock))
    {
    }

    const table::Table &table;
    core::Coordinator &coordinator;
    std::function<qint64()> wallMs; ///< Unix time, decides which values have expired.
    qsizetype valueBytesMax = base::limits::kValueBytesDefault;
    QByteArray programVersion = {};
    std::shared_ptr<base::MemoryBudget> memory = std::make_shared<base::MemoryBudget>();
    NewScripts newScripts = {};

    std::atomic<qint64> lastClientId = 0;
    std::atomic<int> clients = 0; ///< Connections that may send commands now.
    /// How often each of commands() was called. The last number is for unknown commands.
    std::vector<std::atomic<qint64>> calls =
        std::vector<std::atomic<qint64>>(commands().size() + 1);
    std::atomic<qint64> waitedUs = 0; ///< The time that commands have waited for the cluster.
    std::atomic<qint64> refusals = 0; ///< Requests that the cluster has refused.
    std::atomic<qint64> unknownOutcomes = 0; ///< Updates that may or may not have taken effect.
};

} // namespace dynakv::redis

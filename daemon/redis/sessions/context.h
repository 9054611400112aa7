// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/pages/collection_view.h"
#include "daemon/redis/channels/channels.h"
#include "daemon/redis/protocol/commands.h"
#include "daemon/redis/sessions/new_scripts.h"
#include "daemon/redis/sentinel/sentinel.h"
#include "daemon/redis/sessions/wide_scripts.h"
#include "shared/base/limits.h"

#include <atomic>

namespace dynakv::table {
class Table;
}

namespace dynakv::redis {

/// What all Redis connections of a node share. Any thread may use it.
struct Context
{
    /// The update function of \a node needs the \a audience too, see runAsUpdate().
    Context(const table::Table &records, core::Coordinator &node, std::function<qint64()> clock,
            std::shared_ptr<Audience> audience = std::make_shared<Audience>())
        : table(records)
        , coordinator(node)
        , wallMs(std::move(clock))
        , channels(table, coordinator, wallMs, std::move(audience))
    {
    }

    const table::Table &table;
    core::Coordinator &coordinator;
    std::function<qint64()> wallMs; ///< Unix time, decides which values have expired.
    qsizetype valueBytesMax = base::limits::kValueBytesDefault;
    qsizetype pageBytes = pages::Shape::kPageBytesDefault;
    bool runsScripts = true; ///< False without the port: the operator has not asked for Lua.
    QByteArray programVersion = {};
    qint64 memoryBytesMax = 0; ///< The memory limit of the table. 0: it has none.
    std::shared_ptr<base::MemoryBudget> memory = std::make_shared<base::MemoryBudget>();
    NewScripts newScripts = {};
    WideScripts wideScripts = {};
    SentinelConfig sentinel = {};
    Channels channels;

    std::atomic<qint64> lastClientId = 0;
    std::atomic<int> clients = 0; ///< Connections that may send commands now.
    /// How often each of commands() was called. The last number is for unknown commands.
    std::vector<std::atomic<qint64>> calls =
        std::vector<std::atomic<qint64>>(commands().size() + 1);
    std::atomic<qint64> errors = 0;          ///< Commands whose reply was an error.
    std::atomic<qint64> refusals = 0;        ///< Those of them that the cluster has refused.
    std::atomic<qint64> unknownOutcomes = 0; ///< Those that may or may not have taken effect.
};

} // namespace dynakv::redis

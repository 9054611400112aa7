// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/pages/collection_view.h"
#include "daemon/redis/channels/channels.h"
#include "daemon/redis/protocol/commands.h"
#include "daemon/redis/sessions/checked_scripts.h"
#include "daemon/redis/sessions/new_scripts.h"
#include "daemon/redis/sentinel/sentinel.h"
#include "daemon/redis/sessions/wide_scripts.h"
#include "shared/base/limits.h"
#include "shared/base/monotonic_clock.h"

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

    /// The statistics of one command.
    struct Calls
    {
        std::atomic<qint64> count = 0;
        std::atomic<qint64> us = 0;
        std::atomic<qint64> rejected = 0; ///< They have not begun.
        std::atomic<qint64> failed = 0;
    };

    /// Call it every Channels::kTickMs, from one thread.
    void tick();
    [[nodiscard]] qint64 allCalls() const;

    const table::Table &table;
    core::Coordinator &coordinator;
    std::function<qint64()> wallMs; ///< Unix time, decides which values have expired.
    qsizetype valueBytesMax = base::limits::kValueBytesDefault;
    qsizetype pageBytes = pages::Shape::kPageBytesDefault;
    bool runsScripts = true; ///< False without the port: the operator has not asked for Lua.
    QByteArray programVersion = {};
    qint64 memoryBytesMax = 0; ///< The memory limit of the table. 0: it has none.
    std::shared_ptr<base::MemoryBudget> memory = std::make_shared<base::MemoryBudget>();
    // These are only for INFO.
    quint16 port = 0;
    int clientsMax = 0;
    qint64 machineBytes = 0;
    std::function<qint64()> residentBytes = [] { return 0; };
    const qint64 startedMs = base::monotonicMs();
    std::atomic<qint64> peakBytes = 0;
    std::atomic<qint64> callsPerSecond = 0;
    qint64 tickedCalls = 0;

    CheckedScripts checkedScripts = {};
    NewScripts newScripts = {};
    WideScripts wideScripts = {};
    SentinelConfig sentinel = {};
    Channels channels;

    std::atomic<qint64> lastClientId = 0; ///< Its lower 32 bits count the connections.
    std::atomic<int> clients = 0; ///< Connections that may send commands now.
    /// Those of each of commands(). The last ones are for unknown commands.
    std::vector<Calls> calls = std::vector<Calls>(commands().size() + 1);
    std::atomic<qint64> errors = 0;          ///< Commands whose reply was an error.
    std::atomic<qint64> refusals = 0;        ///< Those of them that the cluster has refused.
    std::atomic<qint64> unknownOutcomes = 0; ///< Those that may or may not have taken effect.
};

} // namespace dynakv::redis

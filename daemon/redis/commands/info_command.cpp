// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/eviction_policy.h"
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/sessions/session.h"
#include "daemon/table/database_counts.h"
#include "daemon/table/table.h"

#include <QByteArrayList>

#include <algorithm>
#include <numeric>

/// INFO, with the fields that clients and monitoring tools read.
namespace dynakv::redis {
namespace {

QByteArray infoField(const char *name, const QByteArray &value)
{
    return name + (':' + value) + "\r\n";
}

QByteArray infoField(const char *name, qint64 value)
{
    return infoField(name, QByteArray::number(value));
}

QByteArray serverSection(const Session &session)
{
    return infoField("redis_version", kRedisVersion) +
           infoField("redis_mode",
                     session.state.isSentinel.value_or(false) ? "sentinel" : "standalone") +
           infoField("server_name", "dynakv") +
           infoField("dynakv_version", session.context.programVersion);
}

QByteArray clientsSection(const Session &session)
{
    return infoField("connected_clients", session.context.clients.load()) +
           infoField("blocked_clients", session.context.channels.waiters().count());
}

QByteArray memorySection(const Session &session)
{
    return infoField("used_memory", session.context.table.memoryBytes()) +
           infoField("maxmemory", session.context.memoryBytesMax) +
           infoField("maxmemory_policy",
                     evictionPolicyOf(session.store.view().caches, session.state.prefix));
}

/// Some clients wait until `loading` is 0.
QByteArray persistenceSection(const Session &session)
{
    const core::ClusterView &view = session.store.view();
    return infoField("loading", qint64{view.isOutside() && !view.hasStandIn});
}

QByteArray statsSection(const Session &session)
{
    const Context &context = session.context;
    return infoField("total_connections_received", context.lastClientId.load()) +
           infoField("total_commands_processed",
                     std::accumulate(context.calls.begin(), context.calls.end(), qint64{0})) +
           infoField("total_error_replies", context.errors.load()) +
           infoField("evicted_keys", context.coordinator.clusterView()->counts.evictedKeys);
}

/// Returns the line about one database of the whole cluster, or nothing if it is empty. Keys are
/// spread by their hash, so the partitions of this node are a fair sample.
QByteArray databaseLine(int database, const Session &session)
{
    const qint64 wallMs = session.store.wallMs();
    const auto partitions = static_cast<qint64>(session.store.view().placement.readable.count());
    const table::DatabaseUse use =
        session.context.table.databaseUse(static_cast<std::size_t>(database), wallMs);
    if (use.values == 0 || partitions == 0)
        return {};
    const auto inCluster = [partitions](qint64 here) {
        return QByteArray::number(here * core::kPartitionCount / partitions);
    };
    const qint64 ttlMs = use.expiring > 0 ? use.expirySumS / use.expiring * 1000 - wallMs : 0;
    return "db" + QByteArray::number(database) + ":keys=" + inCluster(use.values) +
           ",expires=" + inCluster(use.expiring) +
           ",avg_ttl=" + QByteArray::number(std::max<qint64>(ttlMs, 0)) + "\r\n";
}

QByteArray keyspaceSection(const Session &session)
{
    const security::Rights &rights = *session.host.rights();
    QByteArray lines;
    for (int database = 0; database < kDatabases; ++database) {
        if (rights.canMonitor || rights.mayRead(prefixOf(database)))
            lines += databaseLine(database, session);
    }
    return lines;
}

struct InfoSection
{
    const char *name;
    QByteArray (*fields)(const Session &);
};

constexpr InfoSection kInfoSections[] = {
    {"Server", serverSection},
    {"Clients", clientsSection},
    {"Memory", memorySection},
    {"Persistence", persistenceSection},
    {"Stats", statsSection},
    {"Replication", [](const Session &) { return infoField("role", "master"); }},
    {"Cluster", [](const Session &) { return infoField("cluster_enabled", "0"); }},
    {"Keyspace", keyspaceSection}};

} // namespace

namespace handlers {

void info(Args &args, Session &session)
{
    QByteArrayList shown;
    for (const InfoSection &section : kInfoSections) {
        const auto isWanted = [name = QByteArray(section.name).toLower()](const QByteArray &word) {
            return isWord(word, name) || isWord(word, "all") || isWord(word, "default") ||
                   isWord(word, "everything");
        };
        if (args.size() == 1 || std::any_of(args.begin() + 1, args.end(), isWanted))
            shown += "# " + QByteArray(section.name) + "\r\n" + section.fields(session);
    }
    session.reply().verbatim(shown.join("\r\n"));
}

std::span<const Command> infoCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"info", -1, 0, 0, 0, nullptr, info},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/commands/eviction_policy.h"
#include "daemon/redis/commands/handlers.h"
#include "daemon/redis/sessions/session.h"
#include "daemon/table/database_counts.h"
#include "daemon/table/table.h"
#include "shared/base/monotonic_clock.h"

#include <QByteArrayList>
#include <QCoreApplication>
#include <QSysInfo>

#include <algorithm>

/// INFO, with the fields that clients and monitoring tools read.
namespace dynakv::redis {
namespace {

QByteArray infoField(const QByteArray &name, const QByteArray &value)
{
    return name + (':' + value) + "\r\n";
}

QByteArray infoField(const QByteArray &name, qint64 value)
{
    return infoField(name, QByteArray::number(value));
}

/// Returns the field \a name, and the same as a text such as `1.50M`.
QByteArray sizeFields(const QByteArray &name, qint64 bytes)
{
    auto number = static_cast<double>(bytes);
    const char *unit = "BKMGTP";
    for (; number >= 1024 && unit[1] != '\0'; ++unit)
        number /= 1024;
    return infoField(name, bytes) +
           infoField(name + "_human",
                     QByteArray::number(number, 'f', *unit == 'B' ? 0 : 2) + *unit);
}

QByteArray serverSection(const Session &session)
{
    const Context &context = session.context;
    const qint64 seconds = (base::monotonicMs() - context.startedMs) / 1000;
    return infoField("redis_version", kRedisVersion) +
           infoField("redis_mode",
                     session.state.isSentinel.value_or(false) ? "sentinel" : "standalone") +
           infoField("server_name", "dynakv") +
           infoField("dynakv_version", context.programVersion) +
           infoField("os", QSysInfo::kernelType().toUtf8()) +
           infoField("arch_bits", QSysInfo::WordSize) +
           infoField("process_id", QCoreApplication::applicationPid()) +
           infoField("tcp_port", context.port) + infoField("uptime_in_seconds", seconds) +
           infoField("uptime_in_days", seconds / 86'400);
}

QByteArray clientsSection(const Session &session)
{
    return infoField("connected_clients", session.context.clients.load()) +
           infoField("maxclients", session.context.clientsMax) +
           infoField("blocked_clients", session.context.channels.waiters().count());
}

QByteArray memorySection(const Session &session)
{
    Context &context = session.context;
    const qint64 used = context.table.memoryBytes();
    const qint64 resident = context.residentBytes();
    const double ratio =
        static_cast<double>(resident) / static_cast<double>(std::max<qint64>(used, 1));
    return sizeFields("used_memory", used) + sizeFields("used_memory_rss", resident) +
           sizeFields("used_memory_peak", std::max(context.peakBytes.load(), used)) +
           sizeFields("total_system_memory", context.machineBytes) +
           sizeFields("maxmemory", context.memoryBytesMax) +
           infoField("mem_fragmentation_ratio", QByteArray::number(ratio, 'f', 2)) +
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
    return infoField("total_connections_received", context.lastClientId.load() & 0xFFFF'FFFF) +
           infoField("total_commands_processed", context.allCalls()) +
           infoField("instantaneous_ops_per_sec", context.callsPerSecond.load()) +
           infoField("total_error_replies", context.errors.load()) +
           infoField("evicted_keys", context.coordinator.clusterView()->counts.evictedKeys);
}

/// The time of a command is that until its reply. Reads that need not wait have none.
QByteArray commandSection(const Session &session)
{
    QByteArray lines;
    for (std::size_t i = 0; const Command &command : commands()) {
        const Context::Calls &calls = session.context.calls[i++];
        const qint64 count = calls.count;
        if (count == 0)
            continue;
        const double eachUs = static_cast<double>(calls.us) / static_cast<double>(count);
        lines += infoField("cmdstat_" + command.name.toByteArray(),
                           "calls=" + QByteArray::number(count) +
                               ",usec=" + QByteArray::number(calls.us) +
                               ",usec_per_call=" + QByteArray::number(eachUs, 'f', 2) +
                               ",rejected_calls=" + QByteArray::number(calls.rejected) +
                               ",failed_calls=" + QByteArray::number(calls.failed));
    }
    return lines;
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
    bool isDefault = true;
};

constexpr InfoSection kInfoSections[] = {
    {"Server", serverSection},
    {"Clients", clientsSection},
    {"Memory", memorySection},
    {"Persistence", persistenceSection},
    {"Stats", statsSection},
    {"Replication",
     [](const Session &) {
         return QByteArray(infoField("role", "master") + infoField("connected_slaves", "0"));
     }},
    {"Commandstats", commandSection, false},
    {"Cluster", [](const Session &) { return infoField("cluster_enabled", "0"); }},
    {"Keyspace", keyspaceSection}};

QByteArray infoText(const Args &args, const Session &session)
{
    QByteArrayList shown;
    for (const InfoSection &section : kInfoSections) {
        const auto isWanted = [&,
                               name = QByteArray(section.name).toLower()](const QByteArray &word) {
            return isWord(word, name) || isWord(word, "all") || isWord(word, "everything") ||
                   (section.isDefault && isWord(word, "default"));
        };
        if (args.size() == 1 ? section.isDefault
                             : std::any_of(args.begin() + 1, args.end(), isWanted))
            shown += "# " + QByteArray(section.name) + "\r\n" + section.fields(session);
    }
    return shown.join("\r\n");
}

} // namespace

namespace handlers {

void info(Args &args, Session &session)
{
    session.reply().verbatim(infoText(args, session));
}

void lookUpInfo(const Lookup &wanted, bool, Session &session, const Store::Then<Lookups> &then)
{
    then({{wanted, {.text = infoText(wanted.second, session)}}}, {});
}

void infoInRun(const Args &args, KeyContext &keyContext, Reply &reply)
{
    reply.verbatim(keyContext.lookUp(args).text);
}

std::span<const Command> infoCommands()
{
    using enum Command::Flag;
    static constexpr Command kTable[] = {
        {"info", -1, 0, 0, 0, infoInRun, info, lookUpInfo},
    };
    return kTable;
}

} // namespace handlers
} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "shared/base/api/json_writer.h"
#include "shared/client/cluster_load.h"
#include "shared/client/result_reader.h"

#include <QDateTime>
#include <QEventLoop>
#include <QThread>

#include <algorithm>
#include <memory>

namespace dynakv::cli {
namespace {

using base::api::BusyRow;
using client::ClusterLoad;

struct TopOptions
{
    qint64 limit = 5;
    bool isJson = false;
    bool isOnce = false;
};

QByteArray rateText(double perSecond)
{
    return QByteArray::number(perSecond, 'f', perSecond > 0 && perSecond < 10 ? 1 : 0);
}

QByteArray latencyText(qint64 us)
{
    if (us < 100)
        return us == 0 ? "-" : "<0.1 ms";
    return QByteArray::number(static_cast<double>(us) / 1000, 'f', us < 10'000 ? 1 : 0) + " ms";
}

QByteArray nodesText(const ClusterLoad &load)
{
    std::vector<Row> rows{{"NODE", "PROTOCOL", "REQUESTS/S", "ERRORS/S", "P50", "P99"}};
    QByteArray missing;
    double requests = 0;
    double errors = 0;
    for (const ClusterLoad::Node &node : load.nodes) {
        for (const base::api::ProtocolLoad &each : node.protocols) {
            if (each.requestsPerSecond == 0 && &each != &node.protocols.front())
                continue;
            rows.push_back({safe(node.address), safe(each.protocol),
                            rateText(each.requestsPerSecond), rateText(each.errorsPerSecond),
                            latencyText(each.p50Us), latencyText(each.p99Us)});
            requests += each.requestsPerSecond;
            errors += each.errorsPerSecond;
        }
        if (!node.failure.isEmpty())
            missing += safe(node.address + " is left out: " + node.failure) + '\n';
    }
    if (rows.size() > 2)
        rows.push_back({"all", "", rateText(requests), rateText(errors), "", ""});
    return table(rows) + missing;
}

QByteArray rateText(const BusyRow &row)
{
    return (row.isEstimated ? "~" : "") + rateText(row.perSecond);
}

QByteArray tokenText(const base::api::Caller &caller)
{
    const QByteArray text = (caller.name + ' ' + caller.token).trimmed();
    return text.isEmpty() ? "-" : safe(text);
}

QByteArray busiestText(const base::api::LoadReport &busiest)
{
    std::vector<Row> clients{{"REQUESTS/S", "TOKEN", "ADDRESS"}};
    for (const BusyRow &row : busiest.clients)
        clients.push_back({rateText(row), tokenText(row.caller), safe(row.caller.address)});
    std::vector<Row> keys{{"REQUESTS/S", "LAST CLIENT", "KEY"}};
    for (const BusyRow &row : busiest.keys) {
        const base::api::Caller &caller = row.caller;
        keys.push_back({rateText(row),
                        safe(caller.name.isEmpty() ? caller.identity() : caller.name),
                        safe(row.key)});
    }
    const bool hasEstimates = std::ranges::any_of(busiest.keys, &BusyRow::isEstimated) ||
                              std::ranges::any_of(busiest.clients, &BusyRow::isEstimated);
    return "\nBusiest clients\n" + (clients.size() > 1 ? table(clients) : "None stands out.\n") +
           "\nBusiest keys\n" + (keys.size() > 1 ? table(keys) : "None stands out.\n") +
           (busiest.mayHideKeys ? "Keys that this token may not read are left out.\n" : "") +
           (hasEstimates ? "\n~ marks an estimate.\n" : "");
}

QByteArray loadJson(const ClusterLoad &load)
{
    base::api::JsonWriter json;
    json.beginObject().beginArray("nodes");
    for (const ClusterLoad::Node &node : load.nodes) {
        json.beginObject().text("address", node.address);
        writeProtocols(json, node.protocols);
        if (!node.failure.isEmpty())
            json.text("error", node.failure);
        json.endObject();
    }
    json.endArray();
    writeBusiest(json, load.busiest);
    return json.endObject().endLine().take();
}

/// Asks all members, and prints their load. With \a isLive, that replaces what the terminal shows.
ExitCode showLoad(Session &session, const TopOptions &options, bool isLive)
{
    const Response found = session.askCluster();
    return withResult(found, client::readCluster, [&](const base::api::ClusterStatus &status) {
        QEventLoop loop;
        client::Result<ClusterLoad> result;
        client::askLoad(session.client(), status, found.node, &loop, [&](const auto &each) {
            result = each;
            loop.quit();
        });
        loop.exec();
        if (!result.ok())
            return fail(ExitCode::Refused, result.failure.message);
        ClusterLoad &load = *result.value;
        for (std::vector<BusyRow> *const rows : {&load.busiest.keys, &load.busiest.clients})
            rows->resize(std::min(rows->size(), static_cast<std::size_t>(options.limit)));
        if (isLive) {
            std::fputs(console::clearScreen().constData(), stdout); // print() would escape this.
            print(timeText(QDateTime::currentMSecsSinceEpoch()) +
                  ", the last three seconds. Ctrl-C ends this.\n\n");
        }
        return print(options.isJson ? loadJson(load) : nodesText(load) + busiestText(load.busiest));
    });
}

ExitCode runTop(Session &session, const TopOptions &options)
{
    if (options.isJson || options.isOnce || !console::isTerminal(stdout))
        return showLoad(session, options, false);
    if (const ExitCode first = showLoad(session, options, true); first != ExitCode::Done)
        return first;
    // A later failure does not end the command, since people watch a cluster that is in trouble.
    while (true) {
        QThread::sleep(1);
        showLoad(session, options, true);
    }
}

} // namespace

Command topCommand()
{
    const auto options = std::make_shared<TopOptions>();
    return {.name = "top",
            .topic = Topic::Cluster,
            .summary = "show the load, and the busiest clients and keys",
            .details = "Shows the last three seconds of all nodes, for REST and Redis. In a "
                       "terminal it refreshes\nuntil Ctrl-C. For clients and keys, each key of a "
                       "batch or of an MGET counts as a request.\nA token needs --monitor, and "
                       "sees only the keys that it may read.",
            .options = {option("limit", "N", into(options->limit, parseCount),
                               "show N clients and keys, at most 100 (default: 5)"),
                        toggle("once", options->isOnce, "print once, as into a pipe"),
                        toggle("json", options->isJson, "print once, as a JSON object")},
            .examples = {{"top --once", "find out who causes the load"},
                         {"top --json --limit 20", "the same for a script"}},
            .synonyms = {"hot", "hotkeys"},
            .run = [options](Session &session) { return runTop(session, *options); }};
}

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "shared/client/activity.h"

#include <memory>
#include <ranges>

namespace dynakv::cli {
namespace {

struct ActivityOptions
{
    qint64 limit = 20;
    QByteArray search = {};
    bool isJson = false;
};

QByteArray cellOf(const QByteArray &text)
{
    return text.isEmpty() ? "-" : safe(text);
}

ExitCode showSlowRequests(Session &session, const ActivityOptions &options)
{
    const Response response = session.ask(client::slowRequestsRequest());
    return withResult(response, client::readSlowRequests, [&](const auto &requests) {
        if (options.isJson)
            return print(response.body.trimmed() + '\n');
        std::vector<Row> rows{{"TIME", "MS", "NODE", "CLIENT", "REQUEST", "KEY", "WAITED FOR"}};
        for (const base::api::SlowRequest &each : requests | std::views::take(options.limit))
            rows.push_back({timeText(each.atMs), QByteArray::number(each.tookUs / 1000),
                            cellOf(each.node),
                            cellOf(each.clientName.isEmpty() ? each.client : each.clientName),
                            cellOf(QByteArray(each.command + ' ' + each.script).trimmed()),
                            cellOf(each.key), cellOf(each.cause)});
        return print(requests.empty() ? "No request was slow.\n" : table(rows));
    });
}

ExitCode showClients(Session &session, const ActivityOptions &options)
{
    const Response response = session.ask(client::clientsRequest(options.search, options.limit));
    return withResult(response, client::readClients, [&](const base::api::ConnectedClients &all) {
        if (options.isJson)
            return print(response.body.trimmed() + '\n');
        std::vector<Row> rows{
            {"ADDRESS", "NODE", "NAME", "USER", "STATE", "COMMAND", "AGE", "IDLE"}};
        for (const base::api::ConnectedClient &each : all.clients)
            rows.push_back({cellOf(each.address), cellOf(each.node), cellOf(each.name),
                            cellOf(each.user), cellOf(each.state), cellOf(each.command),
                            durationText(each.ageSeconds * 1000),
                            durationText(each.idleSeconds * 1000)});
        if (all.count > std::ssize(all.clients))
            printNote(QByteArray::number(all.count) +
                      " clients are connected; see --limit and --search");
        return print(all.count == 0 ? "No such Redis client is connected.\n" : table(rows));
    });
}

} // namespace

Command slowCommand()
{
    const auto options = std::make_shared<ActivityOptions>();
    return {.name = "slow",
            .topic = Topic::Cluster,
            .summary = "show the last slow requests, and what they waited for",
            .details =
                "Each node keeps its last 128 REST requests and Redis commands that took 10 ms or "
                "more.\nA token sees its own. With --monitor it sees the others too, without their "
                "keys.",
            .options = {option("limit", "N", into(options->limit, parseCount),
                               "show the newest N (default: 20)"),
                        toggle("json", options->isJson, "print all of them as a JSON object")},
            .examples = {{"slow", "find out what was slow"}},
            .synonyms = {"slowlog"},
            .run = [options](Session &session) { return showSlowRequests(session, *options); }};
}

Command clientsCommand()
{
    const auto options = std::make_shared<ActivityOptions>(ActivityOptions{.limit = 1000});
    return {.name = "clients",
            .topic = Topic::Cluster,
            .summary = "list the connections to the Redis ports of all nodes",
            .details = "A token sees only its own connections. For the clients of REST, see `top`.",
            .options = {option("search", "TEXT", into(options->search, console::asBytes),
                               "only those with TEXT in a field"),
                        option("limit", "N", into(options->limit, parseCount),
                               "show N, at most 10000 (default: 1000)"),
                        toggle("json", options->isJson, "print a JSON object")},
            .examples = {{"clients --search brpop", "the workers that take jobs with BRPOP"}},
            .synonyms = {"connections"},
            .run = [options](Session &session) { return showClients(session, *options); }};
}

} // namespace dynakv::cli

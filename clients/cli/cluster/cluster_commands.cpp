// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/cluster/cluster_report.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "shared/base/api/data_safety.h"
#include "shared/base/api/key_text.h"
#include "shared/base/limits.h"
#include "shared/client/result_reader.h"
#include "shared/console/address.h"

#include <QElapsedTimer>
#include <QThread>

#include <algorithm>
#include <memory>

namespace dynakv::cli {
namespace {

using Report = QByteArray (*)(const base::api::ClusterStatus &);

constexpr unsigned long kWaitPauseMs = 200;

/// Returns whether a failure can pass, unlike "a token is missing". A node that has not joined yet
/// says that it is of another cluster.
bool mayChange(const Response &response)
{
    return response.status == 0 || response.status == client::kUnavailable ||
           response.status == client::kOtherCluster;
}

/// Prints the cluster as JSON or as \a report describes it. \a isHealthy says whether all is well.
ExitCode showCluster(Session &session, bool isJson, Report report, bool &isHealthy)
{
    const Response response = session.askCluster();
    if (!isDone(response))
        return fail(response);
    const auto status = client::readCluster(response);
    if (!status)
        return failToRead(response, status.error());
    print(isJson ? response.body + '\n' : report(*status));
    isHealthy = problemsOf(*status).empty();
    return ExitCode::Done;
}

/// Returns why partitions move or still have to move. Empty if all are where they should be.
QByteArray whyMovesGoOn(const base::api::ClusterStatus &status)
{
    if (QByteArray text = base::api::movesText(status); !text.isEmpty())
        return text;
    // The layout follows a moment after a change of the members or of the number of copies.
    qint64 nodes = 0;
    qint64 places = 0;
    for (const base::api::MemberStatus &member : status.members) {
        if (member.state == "left")
            continue;
        if (member.state == "joining")
            return safe(member.address) + " is still joining.";
        if (member.isGivingAway || member.state == "leaving")
            return safe(member.address) + " is still leaving.";
        ++nodes;
        places += member.partitions;
    }
    const bool arePlaced =
        places == base::api::kPartitions * std::min(status.placement.copies, nodes);
    return arePlaced ? QByteArray() : QByteArray("The number of copies is about to change.");
}

/// What `dynakv status` was asked for.
struct StatusOptions
{
    bool isJson = false;
    qint64 waitSeconds = 0;
    bool awaitsMoves = false;
};

/// Waits until every key has all its copies, or the time is up. Then prints the overview.
ExitCode waitForCopies(Session &session, const StatusOptions &options)
{
    QElapsedTimer elapsed;
    elapsed.start();
    for (;; QThread::msleep(kWaitPauseMs)) {
        const Response response = session.askCluster();
        const bool hasTime = elapsed.elapsed() < options.waitSeconds * 1000;
        if (mayChange(response) && hasTime)
            continue;
        if (!isDone(response))
            return fail(response);
        const auto status = client::readCluster(response);
        if (!status)
            return failToRead(response, status.error());
        const QByteArray why = base::api::whyCopiesAreMissing(*status);
        const QByteArray moves = options.awaitsMoves ? whyMovesGoOn(*status) : QByteArray();
        if (!(why.isEmpty() && moves.isEmpty()) && hasTime)
            continue;
        print(options.isJson ? response.body + '\n' : overview(*status));
        if (!moves.isEmpty())
            return fail(ExitCode::NotReady, "the move has not ended. " + moves);
        return why.isEmpty() ? ExitCode::Done
                             : fail(ExitCode::NotReady, "do not stop another node yet. " + why);
    }
}

Row rowOf(const client::Replica &replica)
{
    using State = client::Replica::State;
    const QByteArray address = safe(replica.address);
    if (replica.state == State::Silent)
        return {address, "no answer: " + safe(replica.detail), "-", "-", "-"};
    if (replica.state == State::Missing)
        return {address, "nothing", "-", "-", "-"};
    const QByteArray kind = replica.state == State::Tombstone ? "tombstone"
                            : replica.state == State::Expired ? "expired"
                                                              : "value";
    return {address, kind, sizeText(replica.size), durationText(replica.ageMs),
            safe(replica.version)};
}

ExitCode runReplicas(Session &session, const QByteArray &key, bool isJson)
{
    const Response response =
        session.ask(client::replicasRequest(key, base::limits::kRequestTimeoutMsDefault));
    return withResult(response, client::readReplicas, [&](const client::Replicas &found) {
        if (isJson)
            return print(response.body + '\n');
        std::vector<Row> rows{{"NODE", "HOLDS", "SIZE", "AGE", "VERSION"}};
        for (const client::Replica &replica : found.replicas)
            rows.push_back(rowOf(replica));
        return print(table(rows) + (found.areEqual
                                        ? "All nodes that answered hold the same.\n"
                                        : "The nodes differ; they repair this by themselves.\n"));
    });
}

base::Result<int> parseCopies(const QByteArray &text)
{
    const int copies = text == "all" ? base::limits::kMembersMax : text.toInt();
    if (copies < 2 || copies > base::limits::kMembersMax)
        return base::Error{base::ErrorCode::Invalid,
                           "'" + text + "' is not a number from 2 to 1024, or all"};
    return copies;
}

/// Sets the number of copies, or shows it if \a copies is 0.
ExitCode runCopies(Session &session, int copies)
{
    const auto keeps = [](qint64 count) -> QByteArray {
        return "The cluster keeps each key on " +
               (count == base::limits::kMembersMax ? "all nodes" : countText(count, "node"));
    };
    const Response response =
        copies == 0 ? session.askCluster() : session.ask(client::copiesRequest(copies));
    if (!isDone(response))
        return fail(response);
    if (copies != 0)
        return print(keeps(copies) + " from now on. `dynakv status` shows the progress.\n" +
                     (copies == 2 ? "While a node is down, Redis commands, conditional writes and "
                                    "w=quorum fail for its keys.\n"
                                  : ""));
    const auto status = client::readCluster(response);
    if (!status)
        return failToRead(response, status.error());
    return print(keeps(status->placement.copies) + ".\n");
}

/// What `dynakv health` was asked for.
struct HealthOptions
{
    base::Endpoint node = {};
    qint64 waitSeconds = 0;
    bool isForReads = false;
};

/// Asks one node whether it is ready, until it is or the time is up.
ExitCode runHealth(Session &session, const HealthOptions &options)
{
    const base::Endpoint target = session.chooseNode(options.node);
    QElapsedTimer elapsed;
    elapsed.start();
    // The next node of a rolling restart may have writes that this one is still getting.
    using client::Readiness;
    Readiness readiness = options.isForReads        ? Readiness::ForReads
                          : options.waitSeconds > 0 ? Readiness::Current
                                                    : Readiness::ForWrites;
    while (true) {
        const Response response = session.askOnly(target, client::readinessRequest(readiness));
        if (isDone(response))
            return print(target.toString() + " is ready\n");
        if (mayChange(response) && elapsed.elapsed() < options.waitSeconds * 1000) {
            QThread::msleep(kWaitPauseMs);
            continue;
        }
        // On a busy cluster with slow disks, every node lacks some writes all the time.
        if (response.failure.problem.code == "catching_up" && readiness == Readiness::Current) {
            readiness = Readiness::ForWrites;
            continue;
        }
        if (response.status != client::kUnavailable)
            return fail(response);
        print(target.toString() + " is not ready: " + safe(response.failure.message) + '\n');
        return ExitCode::NotReady;
    }
}

} // namespace

Command statusCommand()
{
    const auto options = std::make_shared<StatusOptions>();
    return {.name = "status",
            .topic = Topic::Cluster,
            .summary = "show whether the cluster is healthy, and what needs attention",
            .details = "The exit code is 1 if something needs attention. A dead node is noticed "
                       "after some seconds.\nWith --wait, it is 0 as soon as every key has all its "
                       "copies. Then you may stop the next node.",
            .options = {toggle("json", options->isJson, "print the answer of the node"),
                        option("wait", "TIME", into(options->waitSeconds, parseDuration),
                               "wait until every key has all its copies, at most so long"),
                        toggle("moves", options->awaitsMoves,
                               "with --wait: also wait until no partition has to move")},
            .examples = {{"status", "an overview"},
                         {"status --wait 5m", "between the restarts of two nodes"},
                         {"status --wait 1h --moves", "after you have added a node"},
                         {"members", "the details of each node"}},
            .synonyms = {"info", "overview", "check", "stats", "cluster"},
            .run = [options](Session &session) {
                if (options->waitSeconds > 0)
                    return waitForCopies(session, *options);
                if (options->awaitsMoves)
                    return fail(ExitCode::Usage, "--moves needs --wait TIME");
                bool isHealthy = true;
                const ExitCode code = showCluster(session, options->isJson, overview, isHealthy);
                return code == ExitCode::Done && !isHealthy ? ExitCode::NotReady : code;
            }};
}

Command membersCommand()
{
    const auto isJson = std::make_shared<bool>(false);
    return {.name = "members",
            .topic = Topic::Cluster,
            .summary = "list the nodes with their state, memory, disk and version",
            .details = "The node that answered is marked with *. Nodes that have left lately are "
                       "shown too.",
            .options = {toggle("json", *isJson, "print the answer of the node")},
            .examples = {{"members", "a table of all nodes"}},
            .synonyms = {"nodes", "peers", "ring"},
            .run = [isJson](Session &session) {
                bool isHealthy = true;
                return showCluster(session, *isJson, memberTable, isHealthy);
            }};
}

Command replicasCommand()
{
    struct Options
    {
        QByteArray key = {};
        bool isJson = false;
    };
    const auto options = std::make_shared<Options>();
    return {.name = "replicas",
            .topic = Topic::Cluster,
            .summary = "show the copies of a key on its nodes",
            .options = {keyOption(options->key),
                        toggle("json", options->isJson, "print the answer of the node")},
            .examples = {{"replicas user/1", "compare the copies of a key"}},
            .synonyms = {"where", "compare"},
            .run = [options](Session &session) {
                return runReplicas(session, options->key, options->isJson);
            }};
}

Command copiesCommand()
{
    const auto copies = std::make_shared<int>(0);
    return {.name = "copies",
            .topic = Topic::Operation,
            .summary = "show or change how many nodes keep each key",
            .details =
                "The default is 3. In a cluster with fewer nodes, every node has every key. With\n"
                "2 copies, Redis commands, conditional writes and w=quorum need both of them.",
            .options = {{.name = "number",
                         .form = Option::Word,
                         .store = into(*copies, parseCopies),
                         .help = "2 to 1024, or `all`"}},
            .examples = {{"copies", "show the number"},
                         {"copies 5", "keep a majority of each key while two nodes are down"}},
            .synonyms = {"replication", "redundancy"},
            .run = [copies](Session &session) { return runCopies(session, *copies); }};
}

Command healthCommand()
{
    const auto options = std::make_shared<HealthOptions>();
    return {
        .name = "health",
        .topic = Topic::Cluster,
        .summary = "check whether one node is ready, or wait for it",
        .details =
            "For scripts. The exit code is 0 if the node is ready, 1 if it is not, and 7 if it "
            "does\nnot answer. With --wait, it has to reach most copies of each key. If it "
            "only lacks "
            "some\nwrites at the end, it counts as ready. The last attempt can end some seconds "
            "after TIME.",
        .options = {{.name = "address",
                     .form = Option::Word,
                     .store = into(options->node, console::parseTarget),
                     .help = "the node (default: the first node that `dynakv use` shows)"},
                    option("wait", "TIME", into(options->waitSeconds, parseDuration),
                           "wait until it is ready and has all writes, at most so long"),
                    toggle("reads", options->isForReads,
                           "it may refuse writes, for example because its disk is full")},
        .examples = {{"health 127.0.0.1:6661", "check one node"},
                     {"health --wait 30s", "wait until a node has started"}},
        .synonyms = {"ping", "ready", "wait"},
        .run = [options](Session &session) { return runHealth(session, *options); }};
}

} // namespace dynakv::cli

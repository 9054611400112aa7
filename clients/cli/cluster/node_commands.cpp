// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/confirmation.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/session.h"
#include "shared/client/result_reader.h"
#include "shared/console/address.h"

#include <QHostAddress>
#include <QHostInfo>

#include <algorithm>
#include <memory>
#include <set>

/// Operations that one particular node carries out.
namespace dynakv::cli {
namespace {

using base::Endpoint;

constexpr int kOperationPatienceMs = 10'000;

struct LeaveOptions
{
    Endpoint node = {};
    QByteArray id = {};
    bool isConfirmed = false;
};

Option nodeOption(Endpoint &node, bool isRequired)
{
    return {.name = "address",
            .form = Option::Word,
            .store = into(node, console::parseTarget),
            .isRequired = isRequired,
            .help =
                isRequired
                    ? "HOST:PORT of the node"
                    : "HOST:PORT of the node (default: the first node that `dynakv use` shows)"};
}

/// Returns the id of the member with the address or id \a name, or nothing. An address can belong
/// to a lost node and its replacement. Then the one in \a state counts, or else one that has not
/// left.
std::optional<QByteArray> idOf(const base::api::ClusterStatus &status, const QByteArray &name,
                               const char *state)
{
    std::optional<QByteArray> id;
    int bestRank = -1;
    for (const auto &member : status.members) {
        const int rank = member.state == state ? 2 : member.state != "left" ? 1 : 0;
        if ((member.id == name || member.address == name) && rank > bestRank) {
            id = member.id;
            bestRank = rank;
        }
    }
    return id;
}

/// Returns the addresses of the members that \a name leads to. It is a host, with or without a
/// port. Members that have left count only if there is no other.
std::set<QByteArray> membersAt(const base::api::ClusterStatus &status, const QByteArray &name)
{
    const auto target = console::parseTarget(name);
    if (!target)
        return {};
    std::set<QByteArray> addresses{target->toString()};
    if (const QString host = QString::fromUtf8(target->host); QHostAddress(host).isNull()) {
        for (const QHostAddress &each : QHostInfo::fromName(host).addresses())
            addresses.insert(Endpoint{each.toString().toUtf8(), target->port}.toString());
    }
    std::set<QByteArray> present;
    std::set<QByteArray> left;
    for (const auto &member : status.members) {
        if (addresses.contains(member.address))
            (member.state == "left" ? left : present).insert(member.address);
    }
    return present.empty() ? left : present;
}

ExitCode failAsAmbiguous(const QByteArray &name)
{
    return fail(ExitCode::Usage,
                name + " leads to several members; name one as `dynakv members` lists it");
}

/// Addresses the \a operation to \a node, and names its id: an attacker on the network path could
/// send the request to another node. All members know which id belongs to an address.
/// Returns what \a send does with that request.
template <typename Send>
ExitCode operate(Session &session, const Endpoint &node, client::Request operation, Send send)
{
    const Response cluster = session.askOnly(node, client::statusRequest());
    return withResult(cluster, client::readCluster, [&](const base::api::ClusterStatus &status) {
        // A node can also be reached at an address that the members do not know, such as localhost.
        const std::set<QByteArray> found = membersAt(status, node.toString());
        if (found.size() != 1 && status.members.size() > 1)
            printNote(node.toString() + " has led to the member " + status.self().address);
        operation.member =
            found.size() == 1 ? *idOf(status, *found.begin(), "alive") : status.nodeId;
        operation.nodes = {node};
        operation.extraWaitMs = kOperationPatienceMs;
        return send(operation);
    });
}

ExitCode runRepair(Session &session, const Endpoint &node)
{
    return operate(session, node, client::repairRequest(), [&](const client::Request &request) {
        return withResult(session.ask(request), client::readRepairPeers, [&](qint64 count) {
            return print(node.toString() + " compares its data with " +
                         countText(count, "other node") + '\n');
        });
    });
}

ExitCode runCompact(Session &session, const Endpoint &node)
{
    return operate(session, node, client::compactRequest(), [&](const client::Request &request) {
        const auto [response, job] = session.runToEnd(request, "copied");
        if (!job)
            return fail(response);
        if (job->state == client::Job::State::Done)
            return print("The data file has " + sizeText(job->bytes) + " now.\n");
        if (job->state == client::Job::State::Failed)
            return fail(ExitCode::Refused, node.toString() + ": " + job->detail);
        return fail(ExitCode::OutcomeUnknown, response.failure.message);
    });
}

ExitCode runLogLevel(Session &session, const Endpoint &node, const QByteArray &rules)
{
    const auto show = [&node](const client::LogRules &logged) {
        const QByteArray before =
            logged.now == logged.before ? QByteArray() : " (before: " + logged.before + ')';
        return print(node.toString() + " logs " + safe(logged.now + before) + '\n');
    };
    return operate(session, node, client::logLevelRequest(rules),
                   [&](const client::Request &request) {
                       return withResult(session.ask(request), client::readLogRules, show);
                   });
}

/// Has the member \a id leave, and waits for that. \a route leads to it, and \a node names it.
ExitCode awaitLeave(Session &session, const Endpoint &route, const QByteArray &id,
                    const QByteArray &node)
{
    for (bool isRepeated = false;; isRepeated = true) {
        const Response response = session.askOnly(route, client::leaveRequest(id));
        const QByteArray &code = response.failure.problem.code;
        // A repeated request finds a node that has finished in between.
        if (isDone(response) || (isRepeated && code == "left")) {
            printNote(
                "remove its address from join lists; repeat `dynakv use` and renew access files "
                "where they name it");
            return print(node + (isDone(response)
                                     ? " left: " + safe(client::readDetail(response)) + '\n'
                                     : QByteArray(" left. Stop it now\n")));
        }
        if (code != "still_moving")
            return fail(response);
        printNote("the partitions of " + node +
                  " are still moving; `dynakv status` shows the "
                  "progress. The node also leaves if you end this command, unless you restart it");
    }
}

ExitCode runLeave(Session &session, const LeaveOptions &options)
{
    const Response cluster = session.askOnly(options.node, client::statusRequest());
    if (!isDone(cluster))
        return fail(cluster);
    const auto status = client::readCluster(cluster);
    if (!status)
        return failToRead(cluster, status.error());
    const QByteArray named = options.node.toString();
    QByteArray id = options.id;
    if (id.isEmpty()) {
        const std::set<QByteArray> found = membersAt(*status, named);
        if (found.size() > 1)
            return failAsAmbiguous(named);
        // The address can belong to a load balancer, and then any member has answered.
        if (found.empty())
            return fail(ExitCode::Usage,
                        named +
                            " is not the address of a member. Name one as `dynakv members` "
                            "lists it, or add --id; the node that answered has the id " +
                            status->nodeId);
        id = *idOf(*status, *found.begin(), "alive");
    }
    const auto member = std::ranges::find(status->members, id, &base::api::MemberStatus::id);
    if (member == status->members.end())
        return fail(ExitCode::NotFound,
                    "the cluster has no member " + id + "; `dynakv members` lists them");
    const QByteArray node = safe(member->address);
    if (member->state == "left")
        return fail(ExitCode::Refused,
                    node + " is no longer a member: it has left, or was forgotten");
    if (!isConfirmed(Effect::Loss,
                     "Remove " + node +
                         " from the cluster permanently? The other nodes keep its data. To stop it "
                         "only for a while, stop dynakvd instead.",
                     options.isConfirmed))
        return ExitCode::Usage;
    printNote("asking " + node +
              " to move its partitions to the other members; this can take minutes, and Ctrl-C "
              "does not stop it");
    return awaitLeave(session, options.node, id, node);
}

QByteArrayList downMembersOf(const base::api::ClusterStatus &status)
{
    QByteArrayList addresses;
    for (const base::api::MemberStatus &member : status.members) {
        if (member.state == "down")
            addresses += safe(member.address);
    }
    return addresses;
}

ExitCode runForget(Session &session, QByteArray name, bool isAsked, bool isForced)
{
    const bool isAll = name == "down";
    const Response cluster = session.askCluster();
    if (!isDone(cluster))
        return fail(cluster);
    const auto status = client::readCluster(cluster);
    if (!status)
        return failToRead(cluster, status.error());
    if (!isAll && !idOf(*status, name, "down")) {
        const std::set<QByteArray> found = membersAt(*status, name);
        if (found.empty())
            return fail(ExitCode::NotFound,
                        "the cluster has no member " + name + "; `dynakv members` lists them");
        if (found.size() > 1)
            return failAsAmbiguous(name);
        name = *found.begin();
    }
    const QByteArray id = isAll ? name : *idOf(*status, name, "down");
    const QByteArrayList down = downMembersOf(*status);
    if (isAll && down.isEmpty())
        return fail(ExitCode::Conflict, "no member is down");
    if (!isConfirmed(Effect::Loss,
                     "Remove " +
                         (isAll ? "all nodes that are down (" + down.join(", ") + ")" : name) +
                         " from the cluster permanently? A removed node can never come back with "
                         "its old data.",
                     !isAsked))
        return ExitCode::Usage;
    client::Request request = client::forgetRequest(id, isForced);
    if (isAll) { // On the other side of a cut, the healthy members are those that are down.
        request.nodes = {cluster.node};
        request.member = status->nodeId;
        // The question may have been open for a long time.
        client::Request recheck = client::statusRequest();
        recheck.member = request.member;
        const Response again = session.askOnly(cluster.node, recheck);
        if (!isDone(again))
            return fail(again);
        if (const auto now = client::readCluster(again); !now || downMembersOf(*now) != down)
            return fail(ExitCode::Conflict,
                        "the list of nodes that are down has changed; nothing was removed");
    }
    const Response response = session.ask(request);
    if (!isDone(response))
        return fail(response);
    return print("forgot " + safe(name) + ": " + safe(client::readDetail(response)) + '\n');
}

} // namespace

Command repairCommand()
{
    const auto node = std::make_shared<Endpoint>();
    return {
        .name = "repair",
        .topic = Topic::Operation,
        .summary = "compare a node with all others now, and repair differences",
        .details = "Nodes do this by themselves all the time. This only starts it immediately.",
        .options = {nodeOption(*node, false)},
        .examples = {{"repair", "compare now"}},
        .synonyms = {"sync", "heal", "fix"},
        .run = [node](Session &session) { return runRepair(session, session.chooseNode(*node)); }};
}

Command compactCommand()
{
    const auto node = std::make_shared<Endpoint>();
    return {
        .name = "compact",
        .topic = Topic::Operation,
        .summary = "free disk space on a node now",
        .details = "Nodes do this by themselves. This only starts it immediately.",
        .options = {nodeOption(*node, false)},
        .examples = {{"compact 127.0.0.1:6661", "rewrite the data file of one node"}},
        .synonyms = {"vacuum", "defrag", "gc"},
        .run = [node](Session &session) { return runCompact(session, session.chooseNode(*node)); }};
}

Command logLevelCommand()
{
    struct Options
    {
        QByteArray rules = {};
        Endpoint node = {};
    };
    const auto options = std::make_shared<Options>();
    return {.name = "log-level",
            .topic = Topic::Operation,
            .summary = "show or change what a node logs, until its next start",
            .options = {{.name = "rules",
                         .form = Option::Word,
                         .store = into(options->rules, console::asBytes),
                         .help = "debug, info, warning or error; per part: info,cluster=debug"},
                        nodeOption(options->node, false)},
            .examples = {{"log-level", "show the present rules"},
                         {"log-level info,http.access=debug", "log every request"},
                         {"log-level info 127.0.0.1:6661", "back to normal, on another node"}},
            .synonyms = {"log", "verbosity", "debug"},
            .run = [options](Session &session) {
                // Rules have no port, so this is `log-level HOST:PORT` or `log-level PORT`.
                const bool hasPort = options->rules.contains(':') || options->rules.toInt() > 0;
                if (const auto node = console::parseTarget(options->rules);
                    node && hasPort && options->node.isEmpty())
                    *options = {.node = *node};
                return runLogLevel(session, session.chooseNode(options->node), options->rules);
            }};
}

Command leaveCommand()
{
    const auto options = std::make_shared<LeaveOptions>();
    return {
        .name = "leave",
        .topic = Topic::Operation,
        .summary = "take a running node out of the cluster permanently",
        .details = "Waits until the other nodes have all of its data, which can take long. Stop "
                   "it afterwards;\n"
                   "`dynakvd set-aside` frees its data directory for a new node.",
        .options = {nodeOption(options->node, true),
                    option("id", "ID", into(options->id, console::asBytes),
                           "the member, if the address is not its own, such as a forwarded port"),
                    yesOption(options->isConfirmed)},
        .examples = {{"leave 127.0.0.1:6662", "remove a node that runs"}},
        .synonyms = {"decommission", "drain", "remove-node"},
        .run = [options](Session &session) { return runLeave(session, *options); }};
}

Command forgetCommand()
{
    struct Options
    {
        QByteArray member = {};
        bool isConfirmed = false;
        bool isForced = false;
    };
    const auto options = std::make_shared<Options>();
    return {
        .name = "forget",
        .topic = Topic::Operation,
        .summary = "remove a dead node that will not come back",
        .details = "Use `leave` for a node that still runs.",
        .options =
            {{.name = "member",
              .form = Option::Word,
              .store = into(options->member, console::asBytes),
              .isRequired = true,
              .help = "HOST:PORT or id of the node, or `down` for all nodes that are down"},
             toggle(
                 "force", options->isForced,
                 "do it even if writes may be lost; make sure that the node is not just cut off"),
             yesOption(options->isConfirmed)},
        .examples = {{"forget 127.0.0.1:6662", "remove a node whose machine is lost"}},
        .synonyms = {"evict", "kick", "remove-dead"},
        .run = [options](Session &session) {
            return runForget(session, options->member, !options->isConfirmed, options->isForced);
        }};
}

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/session.h"
#include "shared/client/answer_reader.h"
#include "shared/console/stop_signals.h"

#include <algorithm>
#include <memory>

namespace dynakv::cli {
namespace {

/// Limit for the members at which a deletion by prefix is tried.
constexpr std::size_t kDeletersMax = 3;

struct DeleteOptions
{
    std::vector<QByteArray> keys = {};
    QByteArray prefix = {};
    bool isAll = false;
    WriteOptions write = {};
    bool isDryRun = false;
    bool isConfirmed = false;
    bool isJson = false;
};

ExitCode deleteKeys(Session &session, const DeleteOptions &options)
{
    for (const QByteArray &key : options.keys) {
        client::Request wanted = request(Method::Delete, client::keyTarget(key));
        applyTo(wanted, options.write);
        const Exchange exchange = session.ask(wanted);
        if (!isDone(exchange))
            return fail(exchange);
        const auto receipt = client::readReceipt(exchange);
        if (!receipt)
            return failToRead(exchange, receipt.error());
        if (options.isJson)
            print(exchange.body + '\n');
        else if (receipt->existed)
            print("deleted " + safe(key) + '\n');
        else if (exchange.wasRepeated) // The first attempt may have deleted the key.
            print(safe(key) + " is gone\n");
        else
            print("there is no key " + safe(key) + '\n');
    }
    return ExitCode::Done;
}

/// The result of a deletion by prefix at one node.
struct Attempt
{
    ExitCode code = ExitCode::Done;
    base::Endpoint node = {};
    bool hasGivenUp = false; ///< The node has said that it cannot delete the rest.
    qint64 deleted = 0;      ///< Can be too low after a failure.
};

/// Sends the deletion \a wanted, waits for its end, and prints why it has failed.
Attempt attemptDeletion(Session &session, const client::Request &wanted)
{
    Exchange exchange = session.ask(wanted);
    const base::Endpoint node = exchange.node;
    if (exchange.failure.outcomeUnknown && !isDone(exchange)) {
        printNote(node.toString() +
                  " may have deleted only some of the keys: " + exchange.failure.message);
        const bool hasGivenUp =
            exchange.status == client::kUnavailable && !exchange.requestId.isEmpty();
        return {ExitCode::OutcomeUnknown, node, hasGivenUp};
    }
    if (!isDone(exchange))
        return {fail(exchange), node};
    const bool isJob = exchange.status == kAccepted;
    const ExitCode code = isJob ? followJob(session, exchange, "deleted") : ExitCode::Done;
    const qint64 deleted =
        objectIn(exchange)[QLatin1String(isJob ? "records" : "deleted")].toInteger();
    if (code != ExitCode::Refused)
        return {code, node, false, deleted};
    printNote("it has deleted at least " + countText(deleted, "key"));
    return {ExitCode::OutcomeUnknown, node, objectIn(exchange).value(u"gave_up").toBool(), deleted};
}

/// If a node gives up, for example with a full disk, another member deletes the remaining keys.
ExitCode finishDeletion(Session &session, const client::Request &wanted, bool isJson)
{
    std::vector<base::Endpoint> tried;
    qint64 deleted = 0;
    while (true) {
        const Attempt attempt = attemptDeletion(session, wanted);
        deleted = std::max(deleted, attempt.deleted); // Two nodes can count the same key.
        if (attempt.code == ExitCode::Done)
            break;
        tried.push_back(attempt.node);
        if (!attempt.hasGivenUp || tried.size() == kDeletersMax || !session.useOtherMember(tried) ||
            session.isStopped())
            return tried.size() > 1 ? ExitCode::OutcomeUnknown : attempt.code;
        printNote("starting again at another node; it also deletes the keys written until now");
    }
    if (isJson)
        return print("{\"deleted\":" + QByteArray::number(deleted) + "}\n");
    return print((tried.empty() ? "deleted " : "deleted at least ") + countText(deleted, "key") +
                 '\n');
}

/// A node that is cut off would count and delete too few keys. So this changes to another member,
/// or warns. \a answer is the status of the node in use.
void avoidCutOffNode(Session &session, Exchange answer)
{
    std::vector<base::Endpoint> tried;
    while (true) {
        const auto status = client::readCluster(answer);
        if (!status || !client::isCutOff(*status))
            return;
        tried.push_back(answer.node);
        if (tried.size() == kDeletersMax || !session.useOtherMember(tried))
            return warnOfCutOffNode();
        answer = session.askCluster();
    }
}

ExitCode deleteGroup(Session &session, const DeleteOptions &options)
{
    QByteArray target = "/v1/keys";
    if (options.isAll)
        addParameter(target, "all", "true");
    else
        addParameter(target, "prefix", options.prefix);
    client::Request wanted{
        .method = Method::Delete, .target = target, .prefersCurrentMember = true};
    client::Request dryRun = wanted;
    addParameter(dryRun.target, "dry_run", "true");
    dryRun.isDryRun = true;
    const Exchange status = session.askCluster();
    if (status.status == 0)
        return fail(status);
    session.keepToCluster(status);
    avoidCutOffNode(session, status);
    const Exchange counted = session.ask(dryRun);
    if (!isDone(counted))
        return fail(counted);
    const QJsonObject count = objectIn(counted);
    const QByteArray keys = (count[QLatin1String("estimated")].toBool() ? "about " : "") +
                            countText(count[QLatin1String("count")].toInteger(), "key");
    const QByteArray which =
        options.isAll ? QByteArray(" of the cluster") : " with the prefix " + safe(options.prefix);
    if (options.isDryRun)
        return print(options.isJson ? counted.body + '\n' : keys + which + '\n');
    if (!options.isConfirmed &&
        !isConfirmed((options.isAll ? "Delete ALL " : "Delete ") + keys + which + "?", "--yes"))
        return ExitCode::Usage;
    applyTo(wanted, options.write);
    wanted.mayRepeat = false; // Ctrl-C would stop only the second of two jobs.
    wanted.isAbandoned = [&session] { return session.isStopped(); };
    // Ctrl-C has to stop the job. Otherwise the node would go on deleting without the command.
    const console::StopSignals stop;
    QObject::connect(&stop, &console::StopSignals::stopRequested, &stop, [&] {
        printNote("stopping the deletion; after another Ctrl-C, the node may go on with it");
        session.stop();
    });
    return finishDeletion(session, wanted, options.isJson);
}

ExitCode runDelete(Session &session, const DeleteOptions &options)
{
    const bool isGroup = options.isAll || !options.prefix.isEmpty();
    const char *problem = nullptr;
    if (int(!options.keys.empty()) + int(options.isAll) + int(!options.prefix.isEmpty()) != 1)
        problem = "name either the keys to delete, or --prefix, or --all";
    else if (!isGroup && options.isDryRun)
        problem = "--dry-run is for --prefix and --all";
    else if (!options.write.version.isEmpty() && options.keys.size() != 1)
        problem = "--if-version is for a single key";
    if (problem)
        return fail(ExitCode::Usage, problem);
    return isGroup ? deleteGroup(session, options) : deleteKeys(session, options);
}

} // namespace

Command deleteCommand()
{
    const auto options = std::make_shared<DeleteOptions>();
    return {
        .name = "delete",
        .summary = "delete keys, or all keys with a prefix",
        .details =
            "A key that does not exist is not an error. `delete user/` deletes only the key user/ "
            "itself;\nwith --prefix it deletes all keys that begin so. Ctrl-C stops that.",
        .options = {{.name = "key",
                     .form = Option::Words,
                     .store = [options](const QByteArray &text) -> base::Result<void> {
                         options->keys.push_back(text);
                         return {};
                     },
                     .help = "the keys to delete"},
                    option("prefix", "PREFIX", into(options->prefix, console::asBytes),
                           "delete all keys that begin with it"),
                    toggle("all", options->isAll, "delete all keys of the cluster"),
                    toggle("dry-run", options->isDryRun,
                           "with --prefix or --all: only count the keys"),
                    yesOption(options->isConfirmed),
                    ifVersionOption(options->write),
                    writeReplicasOption(options->write),
                    toggle("json", options->isJson, "print the answers as JSON")},
        .examples = {{"delete greeting", "delete one key"},
                     {"delete --prefix session/ --dry-run", "count what would be deleted"},
                     {"delete --prefix session/ --yes", "delete a whole group of keys"}},
        .synonyms = {"del", "rm", "remove", "unset", "erase", "purge"},
        .run = [options](Session &session) { return runDelete(session, *options); }};
}

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/confirmation.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/session.h"
#include "shared/client/result_reader.h"
#include "shared/console/stop_signals.h"

#include <memory>

namespace dynakv::cli {
namespace {

struct DeleteOptions
{
    std::vector<QByteArray> keys = {};
    QByteArray prefix = {};
    bool allowsPartial = false;
    bool isAll = false;
    WriteOptions write = {};
    bool isDryRun = false;
    bool isConfirmed = false;
    bool isJson = false;
};

ExitCode deleteKeys(Session &session, const DeleteOptions &options)
{
    for (const QByteArray &key : options.keys) {
        client::Request request{.method = Method::Delete, .target = client::keyTarget(key)};
        applyTo(request, options.write);
        const Response response = session.ask(request);
        if (!isDone(response))
            return fail(response);
        const auto receipt = client::readReceipt(response);
        if (!receipt)
            return failToRead(response, receipt.error());
        if (options.isJson)
            print(response.body + '\n');
        else if (receipt->existed)
            print("deleted " + safe(key) + '\n');
        else if (client::isMinority(response.durability)) // Other members may have had it.
            print("deleted " + safe(key) + ", if it existed\n");
        else
            print("there is no key " + safe(key) + '\n');
    }
    return ExitCode::Done;
}

/// Sends the deletion by prefix \a request, and waits for its end.
ExitCode finishDeletion(Session &session, const client::Request &request, bool isJson)
{
    const auto report = [isJson](qint64 deleted) {
        return print(isJson ? QByteArray("{\"deleted\":" + QByteArray::number(deleted) + "}\n")
                            : QByteArray("deleted " + countText(deleted, "key") + '\n'));
    };
    const auto [response, job] = session.runToEnd(request, "deleted");
    if (!job && response.failure.outcomeUnknown)
        return fail(ExitCode::OutcomeUnknown,
                    response.node.toString() +
                        " may have deleted only some of the keys: " + response.failure.message);
    if (!job)
        return withResult(response, client::readDeletedCount, report);
    if (job->state == client::Job::State::Done)
        return report(job->records);
    if (job->state == client::Job::State::Failed) {
        printNote(response.node.toString() + ": " + job->detail);
        return fail(ExitCode::OutcomeUnknown, "it has deleted at least " +
                                                  countText(job->records, "key") +
                                                  "; run the command again for the others");
    }
    printNote(response.failure.message);
    return fail(ExitCode::OutcomeUnknown,
                session.isStopped() ? "to end the job, restart the node" : "run the command again");
}

ExitCode deleteGroup(Session &session, const DeleteOptions &options)
{
    const Response status = session.askCluster();
    if (status.status == 0)
        return fail(status);
    client::Request counting = client::countRequest(options.prefix);
    counting.isShown = options.isDryRun;
    const Response counted = session.ask(counting);
    if (!isDone(counted))
        return fail(counted);
    const auto count = client::readKeyCount(counted);
    if (!count)
        return failToRead(counted, count.error());
    if (const auto refused = count->count == 0 ? session.failIfStale() : std::nullopt)
        return *refused;
    const QByteArray keys = (count->isEstimated ? "about " : "") + countText(count->count, "key");
    const QByteArray which =
        options.isAll ? QByteArray(" of the cluster") : " with the prefix " + safe(options.prefix);
    if (options.isDryRun)
        return print(options.isJson ? counted.body + '\n' : keys + which + '\n');
    if (!isConfirmed(Effect::Loss, (options.isAll ? "Delete ALL " : "Delete ") + keys + which + "?",
                     options.isConfirmed))
        return ExitCode::Usage;
    // The count is stale only if the user has waived the majority.
    client::Request request = client::deletePrefixRequest(options.prefix, counted.isStale);
    applyTo(request, options.write);
    // Ctrl-C has to stop the job. Otherwise the node would go on deleting without the command.
    const console::StopSignals stop;
    QObject::connect(&stop, &console::StopSignals::stopRequested, &stop, [&] {
        printNote("stopping the deletion; after another Ctrl-C, the node may go on with it");
        session.stop();
    });
    return finishDeletion(session, request, options.isJson);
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
    if (const auto refused =
            failIfPartial(options.prefix, options.allowsPartial || options.isDryRun))
        return *refused;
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
                    partialPrefixOption(options->allowsPartial),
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

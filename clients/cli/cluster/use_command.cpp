// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/target.h"
#include "shared/base/file_system.h"
#include "shared/client/result_reader.h"

#include <QFileInfo>

#include <memory>

namespace dynakv::cli {
namespace {

using base::Endpoint;

struct UseOptions
{
    std::vector<Endpoint> nodes = {};
    bool isCleared = false;
};

QByteArray clusterText(const std::vector<Endpoint> &nodes, const Access &access)
{
    return toText(nodes) + (access.file.isEmpty() ? "" : ", with " + access.file.toUtf8());
}

ExitCode runUse(const Session &present, const UseOptions &options)
{
    const QString path = savedTargetPath();
    if (options.isCleared && !options.nodes.empty())
        return fail(ExitCode::Usage, "name either an ADDRESS or --clear");
    if (!qEnvironmentVariableIsEmpty("DYNAKV_NODE"))
        printNote("DYNAKV_NODE is set and has precedence over the saved nodes");
    else if (!qEnvironmentVariableIsEmpty("DYNAKV_ACCESS_FILE"))
        printNote("DYNAKV_ACCESS_FILE is set; if that file names nodes, commands ask those, not "
                  "the saved ones");
    if (options.isCleared) {
        const auto removed = base::realFileSystem().remove(path);
        if (!removed && removed.error().code != base::ErrorCode::NotFound)
            return fail(ExitCode::Io, removed.error().message);
        return print("Removed the saved cluster.\n");
    }
    const std::vector<Endpoint> named =
        options.nodes.empty() && present.access().isInArguments ? present.nodes() : options.nodes;
    if (named.empty())
        return print("Commands ask " + clusterText(present.nodes(), present.access()) + ".\n");
    Access access = present.access();
    access.nodes = named;
    access.cluster.clear();
    // The secret of the present cluster does not fit another one.
    if (!access.isFileNamed && !areAmong(named, present.nodes()))
        access = {named};
    const bool isDescriptor = access.file.startsWith(QLatin1String("/dev/stdin")) ||
                              access.file.startsWith(QLatin1String("/dev/fd/"));
    if (isDescriptor || (!access.file.isEmpty() && !QFileInfo(access.file).isFile()))
        return fail(ExitCode::Usage,
                    "later commands cannot read the access file from a pipe; name a file");
    Session session(access);
    const Response response = session.askCluster();
    const auto status = client::readCluster(response);
    if (!isDone(response) || !status) {
        const ExitCode code =
            isDone(response) ? failToRead(response, status.error()) : fail(response);
        return fail(code, present.access().areNodesNamed
                              ? "nothing was saved"
                              : "nothing was saved; commands still ask " + toText(present.nodes()));
    }
    if (status->state == "left")
        return failAsLeft(response.node);
    std::vector<Endpoint> nodes = named;
    addMembers(nodes, *status, response.node);
    if (const auto saved = saveTarget(path, {nodes, status->clusterId, access.file}); !saved)
        return fail(ExitCode::Io, saved.error().message);
    return print("From now on, commands ask " + clusterText(nodes, access) + ".\n");
}

} // namespace

Command useCommand()
{
    const auto options = std::make_shared<UseOptions>();
    return {.name = "use",
            .topic = Topic::Program,
            .summary = "set the default cluster for later commands",
            .details = "Saves the address and those of all other nodes of the cluster, and the "
                       "access file for "
                       "them.\nWithout an ADDRESS, shows which nodes are asked. DYNAKV_NODE in the "
                       "environment "
                       "has precedence.",
            .options = {{.name = "address",
                         .form = Option::Words,
                         .store =
                             [options](const QByteArray &list) {
                                 return addNodes(options->nodes, list);
                             },
                         .help = "HOST:PORT of a node"},
                        toggle("clear", options->isCleared, "forget the saved nodes")},
            .examples = {{"use 10.0.0.1:6660", "remember a cluster"},
                         {"use 10.0.0.1:6660 --access-file cluster.secret", "a protected cluster"},
                         {"use --access-file ci.access", "with a file from `dynakv token`"},
                         {"use", "show what is used"}},
            .synonyms = {"login", "connect", "config", "context", "default", "server", "host"},
            .run = [options](Session &session) { return runUse(session, *options); }};
}

} // namespace dynakv::cli

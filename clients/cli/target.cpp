// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/target.h"

#include "shared/base/file_system.h"
#include "shared/base/limits.h"
#include "shared/base/platform.h"
#include "shared/console/address.h"

#include <QDir>
#include <QFileInfo>
#include <QStandardPaths>

#include <algorithm>
#include <filesystem>

namespace dynakv::cli {

using base::Endpoint;
using base::ErrorCode;
using base::Result;
using console::Option;

namespace {

/// Reads the file of `dynakv use`. Returns an empty target if there is none. A directory that
/// cannot be read is an error only if the file \a isNeeded.
Result<Target> readSaved(const console::Environment &environment, const QString &savedPath,
                         bool isNeeded)
{
    const QByteArray path = savedPath.toUtf8();
    const auto text = environment.readFile(path);
    Target saved;
    if (!text) {
        std::error_code error;
        const auto status =
            std::filesystem::status(QFileInfo(savedPath).filesystemFilePath(), error);
        // Another cluster must not be asked instead.
        if (exists(status))
            return text.error();
        if (!status_known(status) && isNeeded)
            return base::Error{text.error().code,
                               text.error().message + "; name a node with --node"};
        return saved;
    }
    std::vector<Option> options = targetOptions(saved);
    options.push_back({.name = "cluster", .store = [&saved](const QByteArray &id) -> Result<void> {
                           saved.cluster = id;
                           return {};
                       }});
    const auto settings = console::readConfig(options, path, *text);
    if (!settings)
        return settings.error();
    std::vector<const Option *> decided;
    if (const auto applied = console::applySettings(*settings, decided); !applied)
        return applied.error();
    return saved;
}

/// Uses the node of this machine, with its secret if the user may read it.
Result<void> useOwnNode(Target &target, const console::Environment &environment)
{
    const auto variable = [&environment](const char *name, const QByteArray &absent) {
        const auto found = environment.variables.find(name);
        const bool isSet = found != environment.variables.end() && !found->second.isEmpty();
        return isSet ? found->second : absent;
    };
    if (const auto added = addNodes(target.nodes, variable("DYNAKV_LISTEN", "127.0.0.1")); !added)
        return base::Error{added.error().code, "DYNAKV_LISTEN: " + added.error().message};
    const QByteArray packaged = base::platform::serviceDirectory().toUtf8() + "/cluster.secret";
    const QByteArray secret = variable("DYNAKV_CLUSTER_SECRET_FILE", packaged);
    if (target.accessFile.isEmpty() && environment.readFile(secret))
        target.accessFile = QString::fromUtf8(secret);
    return {};
}

} // namespace

Result<void> addNodes(std::vector<Endpoint> &nodes, const QByteArray &list)
{
    for (const QByteArray &text : QByteArray(list).replace(',', ' ').simplified().split(' ')) {
        const auto node = console::parseTarget(text);
        if (!node)
            return node.error();
        if (nodes.size() >= base::limits::kMembersMax)
            return base::Error{ErrorCode::Invalid, "more than 1024 nodes"};
        if (std::ranges::find(nodes, *node) == nodes.end())
            nodes.push_back(*node);
    }
    return {};
}

std::vector<Option> targetOptions(Target &target)
{
    return {{.name = "node",
             .form = Option::List,
             .store = [&target](const QByteArray &list) { return addNodes(target.nodes, list); },
             .value = "HOST[:PORT]",
             .help = "the node to ask. Name several, with commas, to be safe if one is down"},
            {.name = "access-file",
             .store = console::into(target.accessFile, console::asPath),
             .value = "FILE",
             .help = "for a protected cluster: its secret, or a file from `dynakv token`"}};
}

Result<void> completeTarget(Target &target, std::span<const Option> options,
                            std::vector<const Option *> decided,
                            const console::Environment &environment, const QString &savedPath)
{
    target.areNodesNamed = !target.nodes.empty();
    target.isInArguments = target.areNodesNamed || !target.accessFile.isEmpty();
    std::vector<QByteArray> remarks; // About variables for other programs.
    const console::Settings variables =
        console::readEnvironment(options, environment.variables, remarks);
    if (auto applied = console::applySettings(variables, decided); !applied)
        return applied;
    target.isFileNamed = !target.accessFile.isEmpty();
    if (target.nodes.empty() && target.isFileNamed) {
        const auto text = environment.readFile(target.accessFile.toUtf8());
        if (text && !QFileInfo(target.accessFile).isFile())
            target.pipedText = *text;
        target.nodes = text ? client::nodesIn(*text) : target.nodes;
        target.areNodesNamed = !target.nodes.empty();
        if (target.areNodesNamed)
            return {}; // The saved nodes belong to another cluster.
    }
    const auto saved = readSaved(environment, savedPath, target.nodes.empty());
    if (!saved)
        return saved.error();
    if (!target.isFileNamed && areAmong(target.nodes, saved->nodes))
        target.accessFile = saved->accessFile;
    if (target.nodes.empty()) {
        target.nodes = saved->nodes;
        target.cluster = saved->cluster;
    }
    return target.nodes.empty() ? useOwnNode(target, environment) : Result<void>();
}

Result<Access> accessTo(const Target &target)
{
    Access access{.nodes = target.nodes,
                  .file = target.accessFile,
                  .isFileNamed = target.isFileNamed,
                  .areNodesNamed = target.areNodesNamed,
                  .isInArguments = target.isInArguments,
                  .cluster = target.cluster};
    if (target.accessFile.isEmpty())
        return access;
    auto file = target.pipedText.isEmpty()
                    ? client::readAccessFile(target.accessFile)
                    : client::parseAccessFile(target.accessFile, target.pipedText);
    if (!file)
        return file.error();
    access.credentials = std::move(file->credentials);
    access.secrets = std::move(file->secrets);
    return access;
}

bool areAmong(const std::vector<Endpoint> &nodes, const std::vector<Endpoint> &known)
{
    return std::ranges::all_of(nodes, [&known](const Endpoint &node) {
        return std::ranges::find(known, node) != known.end();
    });
}

QString savedTargetPath()
{
    return QStandardPaths::writableLocation(QStandardPaths::GenericConfigLocation) +
           QStringLiteral("/dynakv/client.conf");
}

Result<void> saveTarget(const QString &path, const Target &target)
{
    if (target.accessFile.contains(QLatin1Char('"')) ||
        target.accessFile.contains(QLatin1Char('\n')))
        return base::Error{ErrorCode::Invalid,
                           "the name of the access file must not have quotes or line breaks"};
    QByteArray text = "# Written by `dynakv use`.\n";
    for (const Endpoint &node : target.nodes)
        text += "node = " + node.toString() + '\n';
    if (!target.cluster.isEmpty())
        text += "cluster = " + target.cluster + '\n';
    if (!target.accessFile.isEmpty()) {
        text +=
            "access-file = \"" + QFileInfo(target.accessFile).absoluteFilePath().toUtf8() + "\"\n";
    }
    QDir().mkpath(QFileInfo(path).absolutePath()); // If this fails, writeFile() reports it.
    return base::writeFile(base::realFileSystem(), path, text);
}

QByteArray toText(const std::vector<Endpoint> &nodes)
{
    QByteArrayList texts;
    for (const Endpoint &node : nodes)
        texts += node.toString();
    return texts.join(", ");
}

} // namespace dynakv::cli

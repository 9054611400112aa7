// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/session.h"
#include "shared/console/command_line.h"
#include "shared/console/environment.h"

#include <QString>

#include <span>
#include <vector>

namespace dynakv::cli {

/// The cluster that a command asks, as the user names it.
struct Target
{
    std::vector<base::Endpoint> nodes = {};
    QByteArray cluster = {};    ///< The id that `dynakv use` has saved with the nodes.
    QString accessFile = {};    ///< Empty if the cluster is not protected.
    bool isFileNamed = false;   ///< The user named accessFile for this command.
    bool areNodesNamed = false; ///< Whether --node or accessFile names the nodes.
    bool isInArguments = false; ///< The command line has --node or --access-file.
    /// The content of accessFile, if that is a pipe and was read already.
    QByteArray pipedText = {};
};

/// Adds the addresses in \a list, which has commas or spaces between them.
base::Result<void> addNodes(std::vector<base::Endpoint> &nodes, const QByteArray &list);

/// Returns the options that all commands have. They store their values in \a target.
std::vector<console::Option> targetOptions(Target &target);

/// Fills in \a options that the command line has not \a decided: from the environment (DYNAKV_NODE
/// for `--node`), from the access file, which can name the nodes, then from the file of `dynakv
/// use` at \a savedPath. If there is still no node, uses that of this machine: DYNAKV_LISTEN or
/// 127.0.0.1:6660, and the secret in DYNAKV_CLUSTER_SECRET_FILE or from the package.
///
/// An access file that the user did not name for this command is used only for the addresses that
/// it belongs to.
base::Result<void> completeTarget(Target &target, std::span<const console::Option> options,
                                  std::vector<const console::Option *> decided,
                                  const console::Environment &environment,
                                  const QString &savedPath);

/// Reads the file with the secret or token, if there is one.
base::Result<Access> accessTo(const Target &target);

/// Returns whether all \a nodes are in \a known.
bool areAmong(const std::vector<base::Endpoint> &nodes, const std::vector<base::Endpoint> &known);

/// Returns the path of the file with the saved target. It belongs to the user.
QString savedTargetPath();
base::Result<void> saveTarget(const QString &path, const Target &target);

/// Returns the addresses with commas between them.
QByteArray toText(const std::vector<base::Endpoint> &nodes);

} // namespace dynakv::cli

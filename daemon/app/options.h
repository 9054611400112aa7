// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/app/log_rules.h"
#include "daemon/tools/file_options.h"
#include "daemon/core/coordinator.h"
#include "shared/base/endpoint.h"
#include "shared/base/result.h"
#include "shared/console/command_line.h"
#include "shared/console/environment.h"

#include <QByteArrayList>
#include <QString>

#include <vector>

namespace dynakv::app {

enum class Action : quint8 {
    Run,
    Help,
    Manual, ///< Prints the manual page, for the installers.
    Version,
    NoListen, ///< LISTEN is missing: shows the help as an error.
    Verify,
    Recover,
    SetAside,
    Export,
};

enum class LogFormat : quint8 { Text, Json };

/// `--max-memory`: a number of bytes or, if that is 0, a share of the available memory.
struct MemoryLimit
{
    qint64 bytes = 0;
    int percent = 0;
    bool operator==(const MemoryLimit &) const = default;
};

/// All options, merged from command line, environment, configuration file and defaults. Only their
/// format is checked. Whether a port is free, for example, is checked when the node starts.
struct Options
{
    Action action = Action::Run;

    base::Endpoint listen = {}; ///< A canonical IP address or a host name.
    std::vector<base::JoinTarget> join = {};
    int clusterSize = 0; ///< How many nodes found a new cluster. 0: one for each join address.
    QByteArray zone = {};
    QString dataDir = {};
    quint16 clusterPort = 0;
    /// The cluster port that other nodes connect to. 0: the same as `clusterPort`.
    quint16 advertisedClusterPort = 0;
    quint16 redisPort = 0;        ///< 0: no Redis clients are served.
    QByteArray redisService = {}; ///< The name that clients in Sentinel mode ask for.
    /// No host: that of `advertise`. Port 0: `redisPort`.
    base::Endpoint redisAdvertise = {};
    QString clusterSecretFile = {};
    QString tlsCertificate = {};
    QString tlsKey = {};
    base::Endpoint advertise = {}; ///< No host: detected. Port 0: that of `listen`.
    core::Durability durability = {};
    core::WriteConcern writeConcern = {}; ///< The default for writes without `w`.
    core::ReadConcern readConcern = {};   ///< The default for reads without `r`.
    MemoryLimit memoryMax = {};
    LogRules logRules = {};
    LogFormat logFormat = {};
    int purgeAfterS = 0;   ///< Minimum age of deleted and expired records to purge.
    int slowRequestMs = 0; ///< 0: slow requests are not logged.
    int httpThreads = 0;   ///< 0: chosen by the number of cores.
    int connectionsMax = 0;
    qsizetype valueBytesMax = 0;
    int pageBytes = 0;
    std::vector<QByteArray> allowedHosts = {};
    std::vector<QByteArray> allowedOrigins = {};
    bool allowsRemote = false;
    bool neverRetires = false; ///< See core::Retiring.
    bool exitsWithStdin = false;
    /// The options above that the nodes of a cluster usually share, as arguments, if they differ
    /// from their defaults. It has no paths, addresses or secrets.
    QByteArrayList sharedArguments = {};

    tools::FileOptions file = {}; ///< The options of all actions but Run.

    std::vector<QByteArray> remarks = {}; ///< Harmless mistakes, for the log.
    bool operator==(const Options &) const = default;
};

/// Parses the options of the process. \a arguments do not include the program's name. The command
/// line wins over the environment, and that over the file. Lists of different sources are not
/// merged. The error is one line that begins with the place of the wrong value.
base::Result<Options> parseOptions(const std::vector<QByteArray> &arguments,
                                   const console::Environment &environment);

/// What the process can be asked to do, with the options for it.
struct Task
{
    Action action = Action::Run;
    console::Command command = {};
    QByteArray usage = {};   ///< Its arguments, as the help shows them.
    QByteArray summary = {}; ///< What it does, as the help says it.
};

/// Returns all tasks, first that of running a node. They store their values in the arguments.
std::vector<Task> allTasks(Options &options, QByteArray &configFile);

/// Returns the options of a node, first `config`. They store their values in the arguments. This
/// table is the source of the parser, the defaults, `--help`, the manual page and docs/options.md.
std::vector<console::Option> nodeOptions(Options &options, QByteArray &configFile);

} // namespace dynakv::app

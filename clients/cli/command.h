// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "clients/cli/session.h"
#include "shared/console/command_line.h"
#include "shared/console/exit_code.h"

#include <functional>
#include <vector>

namespace dynakv::cli {

using console::into;
using console::Option;

/// The sections of the help.
enum class Topic : quint8 { Data, Cluster, Operation, Security, Program };

/// A command line that works, and what it does.
struct Example
{
    QByteArray arguments = {}; ///< The command line without `dynakv`.
    QByteArray meaning = {};
};

/// A command of `dynakv`. Its options store their values in objects that `run` uses.
struct Command
{
    QByteArray name = {};
    Topic topic = Topic::Data;
    QByteArray summary = {}; ///< Completes "this command can ...", in one line.
    QByteArray usage = {};   ///< Its arguments, if the options do not say enough.
    QByteArray details = {}; ///< More lines for its help, if necessary.
    std::vector<Option> options = {};
    std::vector<Example> examples = {};
    std::vector<QByteArray> synonyms = {}; ///< What people may type instead.
    std::function<ExitCode(Session &)> run = {};
};

/// Returns all commands, in the order of the help.
std::vector<Command> allCommands();

Command getCommand();     // key_commands.cpp
Command putCommand();     // key_commands.cpp
Command deleteCommand();  // delete_command.cpp
Command editCommand();    // key_commands.cpp
Command addCommand();     // update_commands.cpp
Command mergeCommand();   // update_commands.cpp
Command historyCommand(); // history_commands.cpp
Command revertCommand();  // history_commands.cpp
Command listCommand();    // list_command.cpp
Command watchCommand();   // watch_command.cpp
Command lockCommand();    // lock_commands.cpp
Command leaderCommand();  // lock_commands.cpp
Command applyCommand();   // apply_command.cpp
Command pullCommand();    // pull_command.cpp
Command execCommand();    // exec_command.cpp
Command exportCommand();  // export_command.cpp
Command importCommand();  // import_command.cpp

Command statusCommand();   // cluster_commands.cpp
Command membersCommand();  // cluster_commands.cpp
Command replicasCommand(); // cluster_commands.cpp
Command healthCommand();   // cluster_commands.cpp
Command topCommand();      // top_command.cpp
Command slowCommand();     // activity_commands.cpp
Command clientsCommand();  // activity_commands.cpp
Command usageCommand();    // usage_command.cpp

Command backupCommand();   // export_command.cpp
Command restoreCommand();  // import_command.cpp
Command repairCommand();   // node_commands.cpp
Command compactCommand();  // node_commands.cpp
Command logLevelCommand(); // node_commands.cpp
Command copiesCommand();   // cluster_commands.cpp
Command cacheCommand();    // cache_command.cpp
Command leaveCommand();    // node_commands.cpp
Command forgetCommand();   // node_commands.cpp

Command secretCommand(); // secret_commands.cpp
Command tokenCommand();  // secret_commands.cpp
Command revokeCommand(); // secret_commands.cpp

Command useCommand();        // use_command.cpp
Command completionCommand(); // completion.cpp

} // namespace dynakv::cli

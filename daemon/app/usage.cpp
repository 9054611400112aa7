// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/usage.h"

#include "daemon/app/options.h"
#include "daemon/app/start_failure.h"
#include "shared/base/commit.h"
#include "shared/console/terminal.h"
#include "shared/console/help_text.h"

namespace dynakv::app {
namespace {

using console::escapedForMan;
using console::HelpRows;

constexpr const char *kSummary = "one node of a DynaKV cluster";
constexpr const char *kDescription =
    "DynaKV is a distributed key-value store. Its nodes are equal, and each of them serves all "
    "keys. "
    "A node keeps its data in memory and in one file, storage.db. Without JOIN, a node with an "
    "empty "
    "directory starts a new cluster, and any other node returns to its cluster.";
constexpr const char *kFileCommands =
    "The commands with a name work on the files of a node that is stopped.";
constexpr const char *kEnvironment = "You can also set the options of a node in the environment: "
                                     "DYNAKV_DATA_DIR for --data-dir, and "
                                     "DYNAKV_LISTEN and DYNAKV_JOIN. DYNAKV_LOG is short for "
                                     "DYNAKV_LOG_LEVEL. The command line wins "
                                     "over the environment, and the environment over the file.";
constexpr const char *kSignals =
    "SIGTERM, SIGINT and SIGHUP stop the node cleanly. After a second signal it does not wait. No "
    "signal reloads anything: the node reads a new certificate by itself.";

HelpRows examples()
{
    return {{"dynakvd 127.0.0.1:6660", "start a new cluster on this machine"},
            {"dynakvd 127.0.0.1:6661 127.0.0.1:6660", "start a second node that joins the first"},
            {"dynakvd 0.0.0.0:6660 a:6660 b:6660 c:6660 --cluster-secret-file cluster.secret",
             "run this on the machines a, b and c, and they become one cluster"},
            {"dynakv status", "use the running cluster, see dynakv --help"}};
}

HelpRows exitCodes()
{
    return {{"0", "stopped normally, or done"},
            {"1", "verify: the end of the file is torn, and the next start repairs it"},
            {"2", "wrong options"},
            {"65", "storage.db is damaged, or newer than this program"},
            {"69", "the address is in use or not available"},
            {"73", "the data directory cannot be created, written or locked"},
            {"74", "input or output error"},
            {"78", "refused as unsafe; set-aside: this node was not forgotten"},
            {"130", "stopped by a second Ctrl-C"}};
}

/// The commands and the options, as the parser knows them.
struct Description
{
    Options unusedOptions = {};
    QByteArray unusedFile = {};
    std::vector<Task> tasks = allTasks(unusedOptions, unusedFile);

    [[nodiscard]] HelpRows commands() const
    {
        HelpRows rows;
        for (const Task &task : tasks)
            rows.emplace_back(task.command.name + ' ' + task.usage, task.summary);
        rows.emplace_back("dynakvd --version", "print the version");
        return rows;
    }
    [[nodiscard]] std::span<const console::Option> options() const
    {
        return tasks.front().command.options;
    }
};

/// Returns each meaning below its name, because these names are too long for two columns.
QByteArray listOf(const HelpRows &rows)
{
    QByteArray text;
    for (const auto &[name, meaning] : rows)
        text += "  " + name + "\n      " + console::wrapped(meaning, 6) + '\n';
    return text;
}

QByteArray helpText()
{
    const Description all;
    return "dynakvd - " + QByteArray(kSummary) + "\n\nEXAMPLES\n" + listOf(examples()) +
           "\nUSAGE\n" + listOf(all.commands()) + "\n  " + kFileCommands +
           "\n\nOPTIONS OF A NODE\n" + console::helpOf(all.options()) + "\n  " +
           console::wrapped(kEnvironment, 2) + "\n\nEXIT CODES\n" + console::columns(exitCodes());
}

QByteArray manualPage()
{
    const Description all;
    const HelpRows sections{
        {"NAME", "dynakvd \\- " + QByteArray(kSummary) + '\n'},
        {"SYNOPSIS", console::manualList(all.commands())},
        {"DESCRIPTION", escapedForMan(kDescription) + "\n.PP\n" + kFileCommands + '\n'},
        {"OPTIONS OF A NODE", console::manualOf(all.options())},
        {"ENVIRONMENT", escapedForMan(kEnvironment) + '\n'},
        {"FILES", console::manualList(
                      {{"/etc/dynakv/dynakv.conf", "the configuration of the packaged service"},
                       {"/var/lib/dynakv/storage.db", "its data"}})},
        {"SIGNALS", escapedForMan(kSignals) + '\n'},
        {"EXIT STATUS", console::manualList(exitCodes())},
        {"EXAMPLES", console::manualList(examples())},
        {"SEE ALSO", ".BR dynakv (1),\n.BR dynakv\\-admin (1)\n"}};
    QByteArray text = ".TH DYNAKVD 8 \"\" \"DynaKV\" \"System administration\"\n";
    for (const auto &[title, body] : sections)
        text += ".SH " + title + '\n' + body;
    return text;
}

} // namespace

int printHelp()
{
    console::print(stdout, helpText());
    return static_cast<int>(ExitCode::Done);
}

int printManual()
{
    console::print(stdout, manualPage());
    return static_cast<int>(ExitCode::Done);
}

int printUsageError()
{
    std::fputs("dynakvd: no LISTEN address, for example: dynakvd 127.0.0.1:6660\n\n", stderr);
    console::print(stderr, helpText());
    return static_cast<int>(ExitCode::Usage);
}

int printVersion()
{
    std::printf("dynakvd %s (commit %s, Qt %s)\n", DYNAKV_VERSION, base::commitId(), qVersion());
    return static_cast<int>(ExitCode::Done);
}

} // namespace dynakv::app

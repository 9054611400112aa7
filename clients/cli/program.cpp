// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/program.h"

#include "clients/cli/help.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/target.h"
#include "shared/base/commit.h"
#include "shared/base/limits.h"

#include <QRegularExpression>

#include <algorithm>

namespace dynakv::cli {

/// Gives \a command the one option of the client::SafetyPolicy.
static Command waivable(Command command)
{
    const auto isWaived = std::make_shared<bool>(false);
    command.options.push_back(toggle("without-majority", *isWaived,
                                     "go on even if no majority of the members answers, or has "
                                     "answered for a file. Keys may then be missing or old"));
    command.run = [isWaived, run = std::move(command.run)](Session &session) {
        session.client().setPolicy({"add --without-majority", *isWaived});
        return run(session);
    };
    return command;
}

std::vector<Command> allCommands()
{
    return {waivable(getCommand()),
            putCommand(),
            waivable(deleteCommand()),
            waivable(editCommand()),
            addCommand(),
            mergeCommand(),
            waivable(listCommand()),
            watchCommand(),
            waivable(historyCommand()),
            waivable(revertCommand()),
            lockCommand(),
            leaderCommand(),
            waivable(applyCommand()),
            waivable(pullCommand()),
            waivable(execCommand()),
            waivable(exportCommand()),
            waivable(importCommand()),
            statusCommand(),
            membersCommand(),
            replicasCommand(),
            healthCommand(),
            topCommand(),
            slowCommand(),
            clientsCommand(),
            waivable(usageCommand()),
            waivable(backupCommand()),
            waivable(restoreCommand()),
            repairCommand(),
            compactCommand(),
            logLevelCommand(),
            copiesCommand(),
            cacheCommand(),
            leaveCommand(),
            forgetCommand(),
            secretCommand(),
            tokenCommand(),
            revokeCommand(),
            useCommand(),
            completionCommand()};
}

namespace {

int wrong(const QByteArray &message)
{
    // The message can quote a misplaced argument, such as a Redis URL with its password.
    static const QRegularExpression login(QStringLiteral("://.*@"));
    printNote(QString::fromUtf8(message).replace(login, QStringLiteral("://...@")).toUtf8());
    return static_cast<int>(ExitCode::Usage);
}

constexpr std::size_t kTargetOptions = 2; ///< The number of options that end each command's list.

/// Moves `--node ADDR` from before the command to behind it: both places are usual.
void moveLeadingOptions(std::vector<QByteArray> &arguments)
{
    auto verb = arguments.begin();
    while (verb != arguments.end() &&
           (verb->startsWith("--node") || verb->startsWith("--access-file"))) {
        verb += !verb->contains('=') && verb + 1 != arguments.end() ? 2 : 1;
    }
    if (verb != arguments.end())
        std::rotate(arguments.begin(), verb, verb + 1);
}

const Command *find(const std::vector<Command> &commands, const QByteArray &name)
{
    const auto found = std::ranges::find(commands, name, &Command::name);
    return found == commands.end() ? nullptr : &*found;
}

int failUnknown(const std::vector<Command> &commands, const QByteArray &name)
{
    QByteArray nearest;
    std::vector<QByteArray> names;
    for (const Command &command : commands) {
        names.push_back(command.name);
        if (std::ranges::find(command.synonyms, name) != command.synonyms.end())
            nearest = command.name;
    }
    if (nearest.isEmpty())
        nearest = console::nearestName(names, name);
    return wrong("unknown command '" + name + "'; " +
                 (nearest.isEmpty() ? "`dynakv --help` lists all commands"
                                    : "did you mean `dynakv " + nearest + "`?"));
}

int showHelp(const std::vector<Command> &commands, const QByteArray &name)
{
    const Command *const command = find(commands, name);
    if (!name.isEmpty() && !command)
        return failUnknown(commands, name);
    print(command ? helpOf(*command) : overviewHelp(commands));
    return static_cast<int>(ExitCode::Done);
}

int runCommand(const Command &command, std::span<const QByteArray> arguments, Target &target,
               const console::Environment &environment)
{
    // Prefer an example that shows arguments.
    const auto hasArguments = [&command](const Example &each) {
        return each.arguments.startsWith(command.name + ' ');
    };
    const auto shown = std::ranges::find_if(command.examples, hasArguments);
    const QByteArray example = shown == command.examples.end()
                                   ? QByteArray()
                                   : shown->arguments.mid(command.name.size() + 1);
    const console::Command syntax{"dynakv " + command.name, example, command.options};
    const auto line = console::readArguments(syntax, arguments);
    if (!line)
        return wrong(line.error().message);
    if (!line->question.isEmpty()) {
        print(helpOf(command));
        // `put KEY "$value"` with the value -h has not stored anything, and a script has to know.
        return static_cast<int>(arguments.size() == 1 ? ExitCode::Done : ExitCode::Usage);
    }
    std::vector<const console::Option *> decided;
    if (const auto applied = console::applySettings(line->settings, decided); !applied)
        return wrong(applied.error().message);
    const auto common = std::span<const console::Option>(syntax.options).last(kTargetOptions);
    if (const auto completed =
            completeTarget(target, common, decided, environment, savedTargetPath());
        !completed) {
        // This command can repair the saved file, but without arguments it only shows it.
        if (command.name != "use" || line->settings.empty())
            return wrong(completed.error().message);
        if (target.nodes.empty())
            target.nodes = {{"127.0.0.1", base::limits::kApiPortDefault}};
    }
    auto access = accessTo(target);
    // These commands can repair or replace a secret that cannot be read.
    if (!access && ((command.name == "use" && !target.isFileNamed) || command.name == "secret")) {
        target.accessFile.clear();
        access = accessTo(target);
    }
    if (!access)
        return wrong(access.error().message);
    Session session(*access);
    return static_cast<int>(command.run(session));
}

/// Prints what the shell can complete. Errors are of no use there.
int completeLine(const std::vector<Command> &commands, std::span<const QByteArray> words,
                 const console::Environment &environment)
{
    Target target;
    const std::vector<console::Option> options = targetOptions(target);
    const auto completed = completeTarget(target, options, {}, environment, savedTargetPath());
    const auto access = accessTo(target);
    if (!completed || !access)
        return static_cast<int>(ExitCode::Usage);
    Session session(*access);
    session.beQuick();
    print(completions(commands, words, session));
    return static_cast<int>(ExitCode::Done);
}

} // namespace

int runProgram(std::vector<QByteArray> arguments, const console::Environment &environment)
{
    Target target;
    std::vector<Command> commands = allCommands();
    const std::vector<console::Option> common = targetOptions(target);
    for (Command &command : commands)
        command.options.insert(command.options.end(), common.begin(), common.end());
    moveLeadingOptions(arguments);
    const QByteArray name = arguments.empty() ? QByteArray() : arguments.front();
    const auto rest = std::span<const QByteArray>(arguments).subspan(arguments.empty() ? 0 : 1);
    if (name.isEmpty()) {
        std::fputs(overviewHelp(commands).constData(), stderr);
        return static_cast<int>(ExitCode::Usage);
    }
    if (name == "--version" || name == "version") {
        print("dynakv " DYNAKV_VERSION " (commit " + QByteArray(base::commitId()) + ", Qt " +
              qVersion() + ")\n");
        return static_cast<int>(ExitCode::Done);
    }
    if (name == "--help" || name == "-h" || name == "help")
        return showHelp(commands, rest.empty() ? QByteArray() : rest.front());
    // These two are for programs, so the help does not have them.
    if (name == "manual") {
        print(manualPage(allCommands()));
        return static_cast<int>(ExitCode::Done);
    }
    if (name == "complete" && !rest.empty())
        return completeLine(commands, rest.subspan(1), environment); // Without the `--`.
    const Command *const command = find(commands, name);
    return command ? runCommand(*command, rest, target, environment) : failUnknown(commands, name);
}

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/options.h"

#include "shared/base/limits.h"
#include "shared/console/config_file.h"

#include <algorithm>

namespace dynakv::app {
namespace {

using base::ErrorCode;
using base::Result;
using console::always;
using console::applySettings;
using console::asPath;
using console::Command;
using console::Environment;
using console::into;
using console::Option;
using console::Settings;

Result<QByteArray> parsePrefix(const QByteArray &text)
{
    if (text.size() > base::limits::kKeyBytesMax)
        return base::Error{ErrorCode::Invalid, "no key is longer than 1024 bytes"};
    return text;
}

/// Parses the name of a data file, which is never read or written as a stream.
Result<QString> parseDataFile(const QByteArray &text)
{
    if (text == "-")
        return base::Error{ErrorCode::Invalid,
                           "this command cannot use standard input or output; name a file"};
    return asPath(text);
}

/// Returns whether \a text looks like the name of a command. A LISTEN address has a port.
bool isWord(const QByteArray &text)
{
    return !text.isEmpty() && !text.startsWith('-') && text != "localhost" &&
           std::all_of(text.begin(), text.end(),
                       [](char c) { return (c >= 'a' && c <= 'z') || c == '-'; });
}

/// Completes the options of a node from the environment, the configuration file and defaults.
Result<void> completeNode(const Command &node, const Environment &environment,
                          const QByteArray &configFile, std::vector<const Option *> &decided,
                          Options &options)
{
    const Settings variables =
        readEnvironment(node.options, environment.variables, options.remarks);
    if (auto applied = applySettings(variables, decided); !applied)
        return applied;
    if (!configFile.isEmpty()) {
        const auto text = environment.readFile(configFile);
        if (!text)
            return text.error();
        // Without the first option, `config`: a file cannot name another file.
        const auto settings =
            console::readConfig(std::span(node.options).subspan(1), configFile, *text);
        if (!settings)
            return settings.error();
        if (auto applied = applySettings(*settings, decided); !applied)
            return applied;
    }
    if (auto applied = applySettings(console::defaultsOf(node.options), decided); !applied)
        return applied;
    if (options.listen.isEmpty()) {
        options.action = Action::NoListen;
        return {};
    }
    if (options.dataDir.isEmpty())
        options.dataDir = QStringLiteral("dynakv-%1").arg(options.listen.port);
    // Others find the cluster port of a join address in the same way.
    if (options.clusterPort == 0 && options.advertise.port != 0)
        options.advertisedClusterPort = base::defaultClusterPort(options.advertise.port);
    if (options.clusterPort == 0)
        options.clusterPort = base::defaultClusterPort(options.listen.port);
    if (options.clusterPort == options.listen.port)
        return base::Error{ErrorCode::Invalid, "--cluster-port: the API already uses port " +
                                                   QByteArray::number(options.clusterPort) +
                                                   "; choose another"};
    return {};
}

} // namespace

std::vector<Task> allTasks(Options &options, QByteArray &configFile)
{
    tools::FileOptions &file = options.file;
    const auto toggle = [](const char *name, auto &field, auto value) {
        return Option{name, Option::Switch, into(field, always(value))};
    };
    const auto word = [](const char *name, QString &field) {
        return Option{name, Option::Word, into(field, parseDataFile), true};
    };
    const Option dataDir{"data-dir", Option::Value, into(file.dataDir, asPath), true};
    return {
        {Action::Run,
         {"dynakvd", "127.0.0.1:6660", nodeOptions(options, configFile), true},
         "LISTEN [JOIN...] [OPTIONS]",
         "run a node"},
        {Action::Verify,
         {"dynakvd verify",
          "/var/lib/dynakv/storage.db",
          {{"file", Option::Word, into(file.file, asPath), true},
           toggle("json", file.isJson, true),
           toggle("without-majority", file.isMajorityWaived, true)}},
         "FILE [--json] [--without-majority]",
         "check every byte of a storage.db or a backup. A backup can be compressed with gzip, and "
         "- reads it from standard input. A backup that was made without a majority fails, unless "
         "you allow that"},
        {Action::Recover,
         {"dynakvd recover",
          "--prefix storage.db recovered.db",
          {word("file", file.file), word("new", file.newFile),
           toggle("prefix", file.salvages, false), toggle("salvage", file.salvages, true)}},
         "--prefix|--salvage FILE NEW",
         "copy the intact part of a damaged file to NEW: what is before the damage, or everything "
         "that is intact"},
        {Action::SetAside,
         {"dynakvd set-aside", "--data-dir /var/lib/dynakv", {dataDir}},
         "--data-dir DIR",
         "rename the data file of a node that was forgotten or has left, so that a new node can "
         "use the directory"},
        {Action::Export,
         {"dynakvd export",
          "storage.db --output keys.ndjson",
          {{"file", Option::Words, into(file.inputs, parseDataFile), true},
           toggle("partial", file.allowsPartial, true),
           toggle("include-doubtful", file.includesDoubtful, true),
           {"output", Option::Value, into(file.output, console::parseOutput)},
           {"prefix", Option::Value, into(file.prefix, parsePrefix)}}},
         "FILE...|DIR [--prefix P] [--output NDJSON] [--partial] [--include-doubtful]",
         "write the newest value of each key in the files of stopped members as JSON lines, for "
         "dynakv import. --partial accepts files that lack a part of the keys. --include-doubtful "
         "also writes the old keys that only a retired member has"},
    };
}

Result<Options> parseOptions(const std::vector<QByteArray> &arguments,
                             const Environment &environment)
{
    Options options;
    QByteArray configFile;
    const std::vector<Task> tasks = allTasks(options, configFile);
    const QByteArray verb = arguments.empty() ? QByteArray() : arguments.front();
    if (verb == "manual")
        return Options{Action::Manual};
    const auto named = std::ranges::find_if(
        tasks, [&verb](const Task &each) { return each.command.name == "dynakvd " + verb; });
    const bool isNode = named == tasks.end();
    if (isNode && isWord(verb) && verb != "help") {
        return base::Error{
            ErrorCode::Invalid,
            "'" + verb +
                "' is neither HOST:PORT to listen on nor a command of dynakvd; to use a "
                "running cluster, write: dynakv " +
                console::quoted(arguments)};
    }
    const Task &task = isNode ? tasks.front() : *named;
    const Action action = task.action;
    const Command &command = task.command;

    const auto line = console::readArguments(command, std::span(arguments).subspan(isNode ? 0 : 1));
    if (!line)
        return line.error();
    options.action = line->question == "--version"                 ? Action::Version
                     : !line->question.isEmpty() || verb == "help" ? Action::Help
                                                                   : action;
    if (options.action != action)
        return options;
    std::vector<const Option *> decided;
    auto completed = applySettings(line->settings, decided);
    if (completed && isNode)
        completed = completeNode(command, environment, configFile, decided, options);
    if (!completed)
        return completed.error();
    if (options.action == Action::Recover && line->has("prefix") == line->has("salvage")) {
        return base::Error{
            ErrorCode::Invalid,
            "recover needs exactly one of --prefix (keeps what is before the damage) and "
            "--salvage (keeps everything that is intact)"};
    }
    return options;
}

} // namespace dynakv::app

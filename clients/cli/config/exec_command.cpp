// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"

#include <memory>

namespace dynakv::cli {
namespace {

/// Returns the variable for a key without its prefix: `db/host` becomes `DB_HOST`.
QByteArray variableOf(const QByteArray &name)
{
    QByteArray variable = name.toUpper();
    for (char &each : variable) {
        if ((each < 'A' || each > 'Z') && (each < '0' || each > '9'))
            each = '_';
    }
    return variable;
}

ExitCode runExec(Session &session, const QByteArray &prefix, const QStringList &words)
{
    std::map<QByteArray, client::Value> values;
    const Response response = session.askValues(prefix, values);
    if (!isDone(response))
        return fail(response);
    if (values.empty())
        return fail(ExitCode::NotFound, "no key begins with " + prefix + "; nothing was started");
    std::map<QByteArray, QByteArray> names;
    std::map<QByteArray, QByteArray> variables;
    for (const auto &[name, value] : values) {
        QByteArray text = plainBytes(value);
        // A file ends with a line break that is no part of its value. A shell drops it too.
        while (text.endsWith('\n'))
            text.chop(text.endsWith("\r\n") ? 2 : 1);
        const auto [known, isNew] = names.try_emplace(variableOf(name), name);
        if (!isNew)
            return fail(ExitCode::Conflict, prefix + known->second + " and " + prefix + name +
                                                " would both be " + known->first +
                                                "; nothing was started");
        if (name.isEmpty() || text.contains('\0'))
            return fail(ExitCode::BadData, prefix + name + " cannot be a variable, because " +
                                               (name.isEmpty() ? "it has no name after the prefix"
                                                               : "its value has a zero byte"));
        variables[known->first] = text;
    }
    const auto ended = becomeProgram(words, variables);
    return ended ? static_cast<ExitCode>(*ended)
                 : fail(ExitCode::CannotRun,
                        "cannot run " + words.first().toUtf8() + ": " + ended.error().message);
}

} // namespace

Command execCommand()
{
    const auto prefix = std::make_shared<QByteArray>();
    const auto words = std::make_shared<QStringList>();
    return {.name = "exec",
            .summary = "run a program with the keys of a prefix as environment variables",
            .usage = "PREFIX [OPTIONS] -- COMMAND...",
            .details =
                "The key db/host below the prefix becomes DB_HOST: letters become capitals, and "
                "all other\ncharacters except digits become _. Line breaks at the end of a value "
                "are dropped. The keys replace\nvariables with the same name, even PATH. Signals "
                "and the exit code are those of the program.",
            .options = {folderOption(*prefix), commandOption(words)},
            .examples = {{"exec config/shop/ -- ./shop", "start a program with its settings"}},
            .synonyms = {"run", "env"},
            .run = [prefix, words](Session &session) { return runExec(session, *prefix, *words); }};
}

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "shared/base/text_decoder.h"

#include <QRegularExpression>

#include <algorithm>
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

/// Whether the system, a shell or a common interpreter finds or loads code through \a variable.
bool choosesCode(const QByteArray &variable)
{
    static const QRegularExpression names(QRegularExpression::anchoredPattern(QStringLiteral(
        "PATH|PATHEXT|CDPATH|COMSPEC|SYSTEMROOT|PSMODULEPATH|HOME|USERPROFILE|APPDATA|"
        "XDG_(CONFIG|DATA)_(HOME|DIRS)|SHELL|SHELLOPTS|BASHOPTS|BASH_ENV|ZDOTDIR|IFS|PS4|"
        "_*BASH_FUNC_.*|PROMPT_COMMAND|EDITOR|VISUAL|PAGER|LESSOPEN|SSH_ASKPASS|SUDO_ASKPASS|"
        "LD_(PRELOAD|LIBRARY_PATH|AUDIT|ORIGIN_PATH|PROFILE.*|DEBUG.*)|DYLD_.*|GCONV_PATH|"
        "GLIBC_TUNABLES|LOCPATH|NLSPATH|OPENSSL_(CONF.*|MODULES|ENGINES)|"
        "QT_(QPA_PLATFORM_)?PLUGIN_PATH|GTK_(MODULES|PATH)|GIO_(EXTRA_MODULES|MODULE_DIR)|"
        "GIT_(SSH.*|EXEC_PATH|CONFIG.*|ASKPASS|PAGER|EDITOR|EXTERNAL_DIFF|PROXY_COMMAND)|"
        "PYTHON(PATH|HOME|STARTUP|USERBASE|WARNINGS|BREAKPOINT|INSPECT|PLATLIBDIR|PYCACHEPREFIX)|"
        "NODE_(OPTIONS|PATH)|NPM_CONFIG_.*|PERL(LIB|5LIB|5OPT|5DB)|RUBY(LIB|OPT)|"
        "GEM_(HOME|PATH)|BUNDLE_GEMFILE|CLASSPATH|JAVA_(HOME|OPTS|TOOL_OPTIONS)|"
        "(_|JDK_)JAVA_OPTIONS|PHPRC|PHP_INI_SCAN_DIR|LUA_(C?PATH|INIT).*|ERL_(LIBS|[AZ]?FLAGS)|"
        "DOTNET_(STARTUP_HOOKS|ROOT.*|ADDITIONAL_DEPS)|(COR|CORECLR)_PROFILER.*")));
    return names.match(QString::fromLatin1(variable)).hasMatch();
}

struct ExecOptions
{
    QByteArray lastPrefix = {};
    QByteArrayList prefixes = {};
    std::shared_ptr<QStringList> words = std::make_shared<QStringList>();
    QByteArray namePrefix = {};
    bool keepsNames = false;
    std::vector<QByteArray> allowed = {};
};

using Variables = std::map<QByteArray, QByteArray>;

/// Sets a variable for each of the \a values of \a prefix. Returns the exit code of a failure.
std::optional<ExitCode> setVariables(const ExecOptions &options, const QByteArray &prefix,
                                     const client::Values &values, Variables &variables)
{
    std::map<QByteArray, QByteArray> names;
    for (const auto &[name, value] : values) {
        if (isFolderMark(prefix + name, value))
            continue;
        const QByteArray given = options.namePrefix + name;
        const QByteArray variable = options.keepsNames ? given : variableOf(given);
        // Windows and npm ignore the case of a name, so each spelling counts.
        const QByteArray listed = variableOf(QString::fromUtf8(variable).toCaseFolded().toUtf8());
        if (choosesCode(listed) && std::ranges::count(options.allowed, listed) == 0) {
            printNote("skipped " + prefix + name + ", because " + variable +
                      " chooses which code runs; add --name-prefix APP_, or --allow " + variable);
            continue;
        }
        const bool isNull = !value.isRaw && value.bytes == "null";
        QByteArray text = isNull ? QByteArray("") : base::decodedText(plainBytes(value));
        // A file ends with a line break that is no part of its value. A shell drops it too.
        while (text.endsWith('\n'))
            text.chop(text.endsWith("\r\n") ? 2 : 1);
        const auto [known, isNew] = names.try_emplace(variable, name);
        if (!isNew)
            return fail(ExitCode::Conflict, prefix + known->second + " and " + prefix + name +
                                                " would both be " + variable +
                                                " without --keep-names; nothing was started");
        const char *fault = nullptr;
        if (name.isEmpty())
            fault = "it has no name after the prefix";
        else if (variable.contains('=') || variable.contains('\0'))
            fault = "its name has a = or a zero byte";
        else if (text.contains('\0'))
            fault = "its value has a zero byte";
        if (fault)
            return fail(ExitCode::BadData,
                        prefix + name + " cannot be a variable, because " + fault);
        variables[variable] = text;
    }
    return std::nullopt;
}

ExitCode runExec(Session &session, const ExecOptions &options)
{
    const QByteArrayList &prefixes = options.prefixes;
    const QStringList &words = *options.words;
    const auto read = session.readValues(prefixes);
    if (!read.ok())
        return fail(read);
    Variables variables;
    QByteArrayList empty;
    for (const QByteArray &prefix : prefixes) {
        const client::Values values = valuesBelow(*read.value, prefix);
        if (values.empty())
            empty += prefix;
        if (const auto failed = setVariables(options, prefix, values, variables))
            return *failed;
    }
    if (empty == prefixes)
        return fail(ExitCode::NotFound,
                    "no key begins with " + empty.join(" or ") + "; nothing was started");
    if (!empty.isEmpty())
        printNote("no key begins with " + empty.join(" or "));
    const auto ended = becomeProgram(words, variables);
    return ended ? static_cast<ExitCode>(*ended)
                 : fail(ExitCode::CannotRun,
                        "cannot run " + words.first().toUtf8() + ": " + ended.error().message);
}

} // namespace

Command execCommand()
{
    const auto options = std::make_shared<ExecOptions>();
    const auto asVariable = [](const QByteArray &text) {
        return base::Result<QByteArray>(variableOf(text));
    };
    Option prefixes = folderOption(options->lastPrefix);
    prefixes.repeatsBeforeDashes = true;
    prefixes.store = [options, storeOne = prefixes.store](const QByteArray &text) {
        const auto stored = storeOne(text);
        options->prefixes += options->lastPrefix;
        return stored;
    };
    return {
        .name = "exec",
        .summary = "run a program with the keys of a prefix as environment variables",
        .usage = "PREFIX... [OPTIONS] -- COMMAND...",
        .details =
            "The key db/host below the prefix becomes DB_HOST: letters become capitals, and "
            "all other\ncharacters except digits become _. Line breaks at the end of a value "
            "are dropped. A later prefix\nwins over an earlier one, and both over the "
            "environment. A key is skipped if its variable chooses\nwhich code runs, such as "
            "PATH or LD_PRELOAD. Signals and the exit code are those of the program.",
        .options = {prefixes,
                    option("name-prefix", "TEXT", into(options->namePrefix, console::asBytes),
                           "begin the name of each variable with TEXT, such as SHOP_"),
                    toggle("keep-names", options->keepsNames,
                           "name each variable exactly like its key, such as TF_VAR_region"),
                    {.name = "allow",
                     .form = Option::List,
                     .store = into(options->allowed, asVariable),
                     .value = "NAME",
                     .help = "let a key set this variable, although it chooses which code runs"},
                    commandOption(options->words)},
        .examples = {{"exec config/shop/ -- ./shop", "start a program with its settings"},
                     {"exec common/ shop/ --name-prefix SHOP_ -- ./shop",
                      "let shop/ override common/"}},
        .synonyms = {"run", "env"},
        .run = [options](Session &session) { return runExec(session, *options); }};
}

} // namespace dynakv::cli

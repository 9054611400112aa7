// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/console/command_line.h"

#include "shared/console/config_file.h"

#include <QFileInfo>

#include <algorithm>

namespace dynakv::console {
namespace {

using base::ErrorCode;
using base::Result;

bool isQuestion(const QByteArray &argument)
{
    return argument == "--help" || argument == "-h" || argument == "--version";
}

bool isNegativeNumber(const QByteArray &argument)
{
    return argument.size() > 1 && argument[0] == '-' &&
           (argument[1] == '.' || (argument[1] >= '0' && argument[1] <= '9'));
}

bool isList(const Option &option)
{
    return option.form == Option::List || option.form == Option::Words;
}

/// The name as the help shows it: `--data-dir` or `LISTEN`.
QByteArray shownName(const Option &option)
{
    return option.isWord() ? option.name.toUpper() : "--" + option.name;
}

QByteArray variableOf(const Option &option)
{
    return "DYNAKV_" + option.name.toUpper().replace('-', '_');
}

/// Returns how many characters have to be changed, added, removed or swapped with the next one to
/// turn \a a into \a b.
std::size_t editDistance(QByteArrayView a, QByteArrayView b)
{
    // rows[i][j] is the distance between the first i and the first j characters.
    const auto width = static_cast<std::size_t>(b.size()) + 1;
    std::vector<std::vector<std::size_t>> rows(static_cast<std::size_t>(a.size()) + 1,
                                               std::vector<std::size_t>(width));
    for (std::size_t i = 0; i < rows.size(); ++i) {
        for (std::size_t j = 0; j < width; ++j) {
            if (i == 0 || j == 0) {
                rows[i][j] = i + j;
                continue;
            }
            const auto last = [](QByteArrayView text, std::size_t end, qsizetype before = 1) {
                return text[static_cast<qsizetype>(end) - before];
            };
            const bool isSame = last(a, i) == last(b, j);
            rows[i][j] = std::min(
                {rows[i - 1][j - 1] + (isSame ? 0 : 1), rows[i - 1][j] + 1, rows[i][j - 1] + 1});
            if (i > 1 && j > 1 && last(a, i) == last(b, j, 2) && last(a, i, 2) == last(b, j))
                rows[i][j] = std::min(rows[i][j], rows[i - 2][j - 2] + 1);
        }
    }
    return rows.back().back();
}

/// Returns "; did you mean NAME?" if the unknown \a name looks like a typing error. \a show returns
/// the name of an option as it is written in that place.
QByteArray suggestion(std::span<const Option> options, QByteArrayView name,
                      QByteArray (*show)(const Option &))
{
    std::vector<QByteArray> names;
    for (const Option &option : options)
        names.push_back(option.name);
    const QByteArray nearest = nearestName(names, name);
    return nearest.isEmpty() ? nearest
                             : "; did you mean " + show(*findOption(options, nearest)) + "?";
}

/// Describes how \a command is used, for the end of an error message.
QByteArray exampleOf(const Command &command)
{
    return "; for example: " + command.name + (command.example.isEmpty() ? "" : " ") +
           command.example;
}

bool has(const Settings &settings, QByteArrayView name)
{
    return std::ranges::any_of(settings,
                               [name](const Setting &each) { return each.option->name == name; });
}

/// Assigns the arguments without `--name` to the options that they stand for. Those that were given
/// as `--name VALUE` are not free any more.
Result<void> addWords(const Command &command, const std::vector<QByteArray> &words,
                      qsizetype beforeDashes, Settings &settings)
{
    for (const QByteArray &word : words) {
        const bool isBefore = beforeDashes-- > 0;
        const auto option = std::ranges::find_if(command.options, [&](const Option &each) {
            return each.form == Option::Words || (isBefore && each.repeatsBeforeDashes) ||
                   (each.form == Option::Word && !has(settings, each.name));
        });
        if (option == command.options.end())
            return base::Error{ErrorCode::Invalid,
                               "unexpected argument '" + word + "'" + exampleOf(command)};
        settings.push_back({&*option, word, shownName(*option)});
    }
    return {};
}

/// Reads the option \a argument. If its value is the next argument, removes that from \a rest.
Result<Setting> readOption(const Command &command, const QByteArray &argument,
                           std::span<const QByteArray> &rest)
{
    const auto wrong = [](const QByteArray &message) {
        return Result<Setting>(std::unexpect, ErrorCode::Invalid, message);
    };
    const QByteArray seeHelp = " (see " + command.name + " --help)";
    const qsizetype equals = argument.indexOf('=');
    const QByteArray name = equals < 0 ? argument : argument.first(equals);
    const Option *const option =
        name.startsWith("--") ? findOption(command.options, name.sliced(2)) : nullptr;
    if (!option)
        return wrong("unknown option '" + name + "'" +
                     suggestion(command.options, name.mid(2), shownName) + seeHelp +
                     (name.startsWith("--") || command.isConfigurable
                          ? ""
                          : "; write -- before it if it is no option"));
    if (equals >= 0 && option->form == Option::Switch && !command.isConfigurable)
        return wrong(name + " takes no value" + seeHelp);
    if (equals >= 0)
        return Setting{option, argument.sliced(equals + 1), name};
    if (option->form == Option::Switch)
        return Setting{option, "true", name};
    // A value can begin with a single dash: a key, or `-` for standard output.
    if (rest.empty() || rest.front().startsWith("--") || rest.front() == "-h")
        return wrong(name + " needs a value" + seeHelp);
    const QByteArray &value = rest.front();
    rest = rest.subspan(1);
    return Setting{option, value, name};
}

} // namespace

QByteArray nearestName(const std::vector<QByteArray> &names, QByteArrayView typed)
{
    constexpr qsizetype nameBytesMax = 64; // Limits the work. No name is that long.
    if (typed.size() > nameBytesMax)
        return {};
    QByteArray nearest;
    // With more edits it is a guess. In a short name, two edits already make another word.
    std::size_t best = typed.size() < 6 ? 2 : 3;
    for (const QByteArray &name : names) {
        const std::size_t distance = editDistance(typed, name);
        if (distance < best) {
            best = distance;
            nearest = name;
        }
    }
    return nearest;
}

Result<QString> asPath(const QByteArray &text)
{
    if (!text.isValidUtf8())
        return base::Error{ErrorCode::Invalid,
                           "the name of the file is not UTF-8; use another name"};
    return QString::fromUtf8(text.startsWith(':') ? "./" + text : text); // Not a resource of Qt.
}

Result<QString> parseNewFile(const QByteArray &text)
{
    const auto path = asPath(text);
    if (!path)
        return path;
    if (text == "-")
        return base::Error{ErrorCode::Invalid,
                           "this command does not write to standard output; name a file"};
    const QFileInfo file(*path);
    if (file.exists() && !file.isFile())
        return base::Error{ErrorCode::Invalid, text + " is not a regular file"};
    if (!file.exists() && file.isSymbolicLink())
        return base::Error{ErrorCode::Invalid, text + " is a link to " +
                                                   file.symLinkTarget().toUtf8() +
                                                   ", which does not exist"};
    if (!file.exists())
        return file.absoluteFilePath();
    const QString real = file.canonicalFilePath();
    if (real.endsWith(u"/storage.db") && QFileInfo::exists(real + QLatin1String(".lock")))
        return base::Error{ErrorCode::Invalid,
                           text + " is the data file of a node; name another file"};
    return real;
}

Result<QString> parseOutput(const QByteArray &text)
{
    if (text == "-" || text == "/dev/stdout")
        return QString();
    const auto path = parseNewFile(text);
    const QString redirected = QFileInfo(QStringLiteral("/dev/stdout")).canonicalFilePath();
    return path && *path == redirected ? QString() : path;
}

QByteArray quoted(std::span<const QByteArray> arguments)
{
    QByteArray line;
    for (const QByteArray &argument : arguments) {
        const bool isPlain = !argument.isEmpty() && std::ranges::all_of(argument, [](char c) {
            return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                   QByteArrayView("-_./:=,@%+").contains(c);
        });
        if (!line.isEmpty())
            line += ' ';
        line += isPlain ? argument : "'" + QByteArray(argument).replace("'", "'\\''") + "'";
    }
    return line;
}

const Option *findOption(std::span<const Option> options, QByteArrayView name)
{
    const auto found =
        std::ranges::find_if(options, [name](const Option &each) { return each.name == name; });
    return found == options.end() ? nullptr : &*found;
}

bool CommandLine::has(QByteArrayView name) const
{
    return console::has(settings, name);
}

Result<CommandLine> readArguments(const Command &command, std::span<const QByteArray> arguments)
{
    // A command answers --help even if another option is wrong.
    const auto optionsEnd = std::find(arguments.begin(), arguments.end(), "--");
    const auto question = std::find_if(arguments.begin(), optionsEnd, isQuestion);
    if (!command.isConfigurable && question != optionsEnd)
        return CommandLine{{}, *question};

    CommandLine line;
    std::vector<QByteArray> words;
    qsizetype beforeDashes = 0;
    while (!arguments.empty()) {
        const QByteArray &argument = arguments.front();
        arguments = arguments.subspan(1);
        if (argument == "--") {
            beforeDashes = std::ssize(words);
            words.insert(words.end(), arguments.begin(), arguments.end());
            break;
        }
        if (!argument.startsWith('-') || argument == "-" || isNegativeNumber(argument)) {
            words.push_back(argument);
            continue;
        }
        if (isQuestion(argument))
            return CommandLine{{}, argument};
        auto setting = readOption(command, argument, arguments);
        if (!setting)
            return setting.error();
        const Option &option = *setting->option;
        if (!command.isConfigurable && !isList(option) && option.form != Option::Switch &&
            line.has(option.name))
            return base::Error{ErrorCode::Invalid, setting->origin + " is given twice; remove one"};
        line.settings.push_back(std::move(*setting));
    }
    if (auto added = addWords(command, words, beforeDashes, line.settings); !added)
        return added.error();
    for (const Option &option : command.options) {
        if (option.isRequired && !line.has(option.name))
            return base::Error{ErrorCode::Invalid,
                               shownName(option) + " is missing" + exampleOf(command)};
    }
    return line;
}

Settings readEnvironment(std::span<const Option> options,
                         const std::map<QByteArray, QByteArray> &environment,
                         std::vector<QByteArray> &remarks)
{
    Settings settings;
    for (const auto &[variable, value] : environment) {
        // DYNAKV_LOG is short for DYNAKV_LOG_LEVEL, which wins if both are set.
        const bool isShort = variable == "DYNAKV_LOG";
        if (value.isEmpty() || (isShort && environment.contains("DYNAKV_LOG_LEVEL")))
            continue;
        const QByteArray name =
            isShort ? "log-level" : variable.mid(sizeof("DYNAKV_") - 1).toLower().replace('_', '-');
        const Option *const option = findOption(options, name);
        if (!option || (!isShort && variable != variableOf(*option))) {
            // Variables without a similar option probably belong to scripts.
            if (const QByteArray meant = suggestion(options, name, variableOf); !meant.isEmpty())
                remarks.push_back("ignored the unknown environment variable " + variable + meant);
        } else if (isList(*option)) {
            QByteArray list = value;
            for (const QByteArray &entry : list.replace(',', ' ').simplified().split(' '))
                settings.push_back({option, entry, variable});
        } else {
            settings.push_back({option, value, variable});
        }
    }
    return settings;
}

Result<Settings> readConfig(std::span<const Option> options, const QByteArray &path,
                            QByteArrayView text)
{
    const auto entries = parseConfig(path, text);
    if (!entries)
        return entries.error();
    Settings settings;
    std::map<QByteArray, int> lines;
    for (const auto &[name, value, line] : *entries) {
        const QByteArray place = path + ":" + QByteArray::number(line) + ": ";
        const Option *const option = findOption(options, name);
        if (!option) {
            const auto show = [](const Option &each) { return each.name; };
            return base::Error{ErrorCode::Invalid, place + "unknown name '" + name + "'" +
                                                       suggestion(options, name, show)};
        }
        const auto [first, isFirst] = lines.emplace(name, line);
        if (!isFirst && !isList(*option))
            return base::Error{ErrorCode::Invalid, place + "'" + name +
                                                       "' is set already in line " +
                                                       QByteArray::number(first->second)};
        settings.push_back({option, value, place + name});
    }
    return settings;
}

Settings defaultsOf(std::span<const Option> options)
{
    Settings settings;
    for (const Option &option : options) {
        if (!option.defaultValue.isEmpty())
            settings.push_back({&option, option.defaultValue, "the default of --" + option.name});
    }
    return settings;
}

Result<void> applySettings(const Settings &settings, std::vector<const Option *> &decided)
{
    std::vector<const Option *> known = decided;
    for (const Setting &setting : settings) {
        if (std::ranges::find(decided, setting.option) != decided.end())
            continue;
        const auto stored =
            setting.value.isEmpty() && !setting.option->canBeEmpty
                ? Result<void>(std::unexpect, ErrorCode::Invalid,
                               "the value is empty; is a variable in a script not set?")
                : setting.option->store(setting.value);
        if (!stored)
            return base::Error{stored.error().code, setting.origin + ": " + stored.error().message};
        known.push_back(setting.option);
    }
    decided = std::move(known);
    return {};
}

} // namespace dynakv::console

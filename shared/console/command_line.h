// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QString>

#include <functional>
#include <map>
#include <span>
#include <vector>

namespace dynakv::console {

/// One option and the function that checks and stores its value. The same name is used everywhere:
/// `--data-dir` on the command line, `DYNAKV_DATA_DIR` in the environment, `data-dir` in a file.
struct Option
{
    enum Form : quint8 {
        Value,  ///< `--name VALUE` or `--name=VALUE`.
        List,   ///< Like `Value`, but each use adds an entry.
        Switch, ///< `--name`. Its value is "true".
        Word,   ///< An argument identified by its position. `--name VALUE` works too.
        Words,  ///< All remaining arguments without `--name`.
    };
    using Store = std::function<base::Result<void>(const QByteArray &text)>;

    QByteArray name = {};
    Form form = Value;
    Store store = {};
    bool isRequired = false;
    bool canBeEmpty = false;
    bool repeatsBeforeDashes = false; ///< A `Word` that takes all words before a `--`.
    QByteArray value = {};            ///< The name of the value in the help, for example `FILE`.
    QByteArray help = {};             ///< What the option does, for the help.
    /// The value if no source sets one, as a user would write it. See defaultsOf().
    QByteArray defaultValue = {};

    /// Returns whether the command line has the value without the name.
    [[nodiscard]] bool isWord() const { return form == Word || form == Words; }
};

const Option *findOption(std::span<const Option> options, QByteArrayView name);

/// Returns the name that \a typed was probably meant to be, or nothing if none is similar.
QByteArray nearestName(const std::vector<QByteArray> &names, QByteArrayView typed);

/// Returns \a arguments as they can be typed into a shell.
QByteArray quoted(std::span<const QByteArray> arguments);

/// Returns a function that parses a text with \a parse and stores the result in \a field.
template <typename Field, typename Parse>
Option::Store into(Field &field, Parse parse)
{
    return [&field, parse](const QByteArray &text) -> base::Result<void> {
        const auto parsed = parse(text);
        if (!parsed)
            return parsed.error();
        field = static_cast<Field>(*parsed);
        return {};
    };
}

/// Like the function above, but adds the result to \a list.
template <typename Entry, typename Parse>
Option::Store into(std::vector<Entry> &list, Parse parse)
{
    return [&list, parse](const QByteArray &text) -> base::Result<void> {
        constexpr std::size_t entriesMax = 64;
        const auto parsed = parse(text);
        if (!parsed)
            return parsed.error();
        if (list.size() >= entriesMax)
            return base::Error{base::ErrorCode::Invalid, "more than 64 values; remove some"};
        list.push_back(*parsed);
        return {};
    };
}

/// Parsers that accept every text.
inline base::Result<QByteArray> asBytes(const QByteArray &text)
{
    return text;
}
/// Refuses a name that is not UTF-8, because Qt would use another one.
base::Result<QString> asPath(const QByteArray &text);

/// Parses the name of a file to write and returns its absolute path. Refuses `-`. Also refuses
/// devices, directories, broken links and a node's data file: the new file would replace them.
base::Result<QString> parseNewFile(const QByteArray &text);
/// The same, but returns an empty path for standard output: `-`, `/dev/stdout`, or any name of
/// the file that the shell redirects it to. Others still write to that file.
base::Result<QString> parseOutput(const QByteArray &text);

/// Returns a parser that always returns \a value, for a switch.
template <typename T>
auto always(T value)
{
    return [value](const QByteArray &) { return base::Result<T>(value); };
}

/// A program or one of its commands, with the options that it knows.
struct Command
{
    QByteArray name = {};    ///< The name as a user types it: `dynakvd` or `dynakvd export`.
    QByteArray example = {}; ///< Arguments that work, for error messages.
    std::vector<Option> options = {};
    /// Whether the options can also be set in the environment and in a file. The command line can
    /// then repeat an option (the last one counts) and turn a switch off with `--name=no`.
    bool isConfigurable = false;
};

/// A value for an option. `origin` says where it was given, for error messages: `--durability`,
/// `LISTEN`, `DYNAKV_JOIN` or `/etc/dynakv/dynakv.conf:3: join`.
struct Setting
{
    const Option *option = nullptr; ///< Belongs to the command.
    QByteArray value = {};
    QByteArray origin = {};
};
using Settings = std::vector<Setting>;

/// The result of reading the arguments.
struct CommandLine
{
    Settings settings = {};
    QByteArray question = {}; ///< `--help`, `-h` or `--version`. Then there are no settings.

    [[nodiscard]] bool has(QByteArrayView name) const;
};

/// Reads the arguments after the name of \a command.
base::Result<CommandLine> readArguments(const Command &command,
                                        std::span<const QByteArray> arguments);

/// Reads the `DYNAKV_` variables. Adds a remark for an unknown one that looks like a mistake.
Settings readEnvironment(std::span<const Option> options,
                         const std::map<QByteArray, QByteArray> &environment,
                         std::vector<QByteArray> &remarks);

/// Reads a configuration file. \a path is only used in error messages.
base::Result<Settings> readConfig(std::span<const Option> options, const QByteArray &path,
                                  QByteArrayView text);

/// Returns the default values of \a options. They are the least important source.
Settings defaultsOf(std::span<const Option> options);

/// Applies the \a settings of one source. Skips the options in \a decided, which a more important
/// source has set, and adds the new ones to it. So call it for the most important source first. The
/// error begins with the origin of the value.
base::Result<void> applySettings(const Settings &settings, std::vector<const Option *> &decided);

} // namespace dynakv::console

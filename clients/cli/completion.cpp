// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/help.h"

#include "clients/cli/output.h"
#include "shared/client/result_reader.h"

#include <QFile>

#include <algorithm>
#include <memory>

namespace dynakv::cli {
namespace {

using base::Result;

/// Returns a line for \a text if it begins with \a typed. Leaves out texts that a shell would
/// interpret: a key can be a command.
QByteArray candidate(const QByteArray &text, const QByteArray &typed, const QByteArray &meaning)
{
    const bool isHarmless = console::quoted(std::span(&text, 1)) == text;
    return isHarmless && text.startsWith(typed) ? text + '\t' + meaning + '\n' : QByteArray();
}

QByteArray commandNames(const std::vector<Command> &commands, const QByteArray &typed)
{
    QByteArray lines;
    for (const Command &command : commands)
        lines += candidate(command.name, typed, command.summary);
    return lines;
}

/// Returns the keys that begin with \a typed, up to the next `/`, like files in folders.
QByteArray keys(Session &session, const QByteArray &typed)
{
    const Response response = session.ask(
        client::listRequest({.prefix = typed, .limit = 200, .delimiter = "/", .isShown = true}));
    const auto page = client::readPage(response);
    QByteArray lines;
    if (!page)
        return lines;
    for (const auto &entry : page->keys) {
        if (safe(entry.key) == entry.key)
            lines += candidate(entry.key, typed, sizeText(entry.size));
    }
    for (const auto &group : page->prefixes) {
        if (safe(group.prefix) == group.prefix)
            lines += candidate(group.prefix, typed, countText(group.count, "key"));
    }
    return lines;
}

QByteArray nodes(Session &session, const QByteArray &typed)
{
    const Response response = session.ask(client::statusRequest());
    const auto status = client::readCluster(response);
    QByteArray lines;
    if (!status)
        return lines;
    for (const auto &member : status->members)
        lines += candidate(safe(member.address), typed, safe(member.state));
    return lines;
}

/// Returns the option that the last of \a words is for: one that waits for its value, or the next
/// argument without a name. Null if there is none.
const Option *optionFor(const Command &command, std::span<const QByteArray> words)
{
    std::size_t given = 0;
    const Option *waiting = nullptr;
    for (const QByteArray &word : words.first(words.size() - 1)) {
        const bool isValue = std::exchange(waiting, nullptr) != nullptr;
        if (isValue)
            continue;
        const Option *const option =
            word.startsWith("--") ? console::findOption(command.options, word.mid(2)) : nullptr;
        if (option && option->form != Option::Switch)
            waiting = option;
        else if (!word.startsWith("--"))
            ++given;
    }
    if (waiting)
        return waiting;
    for (const Option &option : command.options) {
        if (option.form == Option::Words || (option.form == Option::Word && given-- == 0))
            return &option;
    }
    return nullptr;
}

} // namespace

QByteArray completions(const std::vector<Command> &commands, std::span<const QByteArray> words,
                       Session &session)
{
    if (words.empty())
        return {};
    const QByteArray &typed = words.back();
    if (words.size() == 1 || (words.size() == 2 && words[0] == "help"))
        return commandNames(commands, typed);
    const auto command = std::ranges::find(commands, words.front(), &Command::name);
    if (command == commands.end())
        return {};
    if (typed.startsWith('-')) {
        QByteArray lines;
        for (const Option &option : command->options) {
            if (!option.isWord())
                lines += candidate("--" + option.name, typed, option.help);
        }
        return lines;
    }
    const Option *const option = optionFor(*command, words.subspan(1));
    if (!option)
        return {};
    if (option->name == "key" || option->name == "prefix" || option->name == "from")
        return keys(session, typed);
    if (option->name == "address" || option->name == "member" || option->name == "node")
        return nodes(session, typed);
    if (option->name == "shell")
        return candidate("bash", typed, {}) + candidate("zsh", typed, {}) +
               candidate("fish", typed, {});
    return {}; // The shell completes names of files.
}

Command completionCommand()
{
    const auto shell = std::make_shared<QByteArray>();
    const auto parseShell = [](const QByteArray &text) -> Result<QByteArray> {
        if (text == "bash" || text == "zsh" || text == "fish")
            return text;
        return base::Error{base::ErrorCode::Invalid, "the shell is bash, zsh or fish"};
    };
    return {.name = "completion",
            .topic = Topic::Program,
            .summary = "print the script that completes commands and keys in your shell",
            .details = "The Debian package installs these scripts already.",
            .options = {{.name = "shell",
                         .form = Option::Word,
                         .store = console::into(*shell, parseShell),
                         .isRequired = true,
                         .help = "bash, zsh or fish"}},
            .examples = {{"completion bash > ~/.local/share/bash-completion/completions/dynakv",
                          "for bash"},
                         {"completion fish > ~/.config/fish/completions/dynakv.fish", "for fish"}},
            .run = [shell](Session &) {
                QFile script(QStringLiteral(":/completion/dynakv.") + QString::fromLatin1(*shell));
                if (!script.open(QIODevice::ReadOnly))
                    return ExitCode::Io;
                return print(script.readAll());
            }};
}

} // namespace dynakv::cli

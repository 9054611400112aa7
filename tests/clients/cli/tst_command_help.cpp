// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/help.h"
#include "clients/cli/target.h"

#include <QProcess>
#include <QTest>

#include <set>

using namespace dynakv;
using cli::Command;
using console::Option;

namespace {

/// Splits an example as a shell does. The examples use single quotes and redirections only.
std::vector<QByteArray> words(QByteArray example)
{
    const qsizetype redirection = example.indexOf(" >");
    example.truncate(redirection < 0 ? example.size() : redirection);
    std::vector<QByteArray> result;
    bool isQuoted = false;
    QByteArray word;
    for (const char c : example) {
        if (c == '\'') {
            isQuoted = !isQuoted;
        } else if (c == ' ' && !isQuoted) {
            result.push_back(std::exchange(word, {}));
        } else {
            word += c;
        }
    }
    result.push_back(word);
    return result;
}

} // namespace

class TestCommandHelp : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void everyExampleCanBeTyped();
    void everyCommandIsExplained();
    void synonymsAreUnambiguous();
    void namesAreCompleted();
};

void TestCommandHelp::everyExampleCanBeTyped()
{
    std::vector<QByteArray> names;
    for (const Command &command : cli::allCommands())
        names.push_back(command.name);
    for (const Command &owner : cli::allCommands()) {
        QVERIFY2(!owner.examples.empty(), owner.name.constData());
        for (const cli::Example &example : owner.examples) {
            const std::vector<QByteArray> arguments = words(example.arguments);
            // Use a new command for each example, because it stores the parsed values.
            std::vector<Command> commands = cli::allCommands();
            const auto command =
                std::find_if(commands.begin(), commands.end(),
                             [&](const Command &each) { return each.name == arguments.front(); });
            QVERIFY2(command != commands.end(), example.arguments.constData());
            cli::Target target;
            const std::vector<Option> common = cli::targetOptions(target);
            command->options.insert(command->options.end(), common.begin(), common.end());
            const console::Command syntax{"dynakv", "", command->options};
            const auto line = console::readArguments(syntax, std::span(arguments).subspan(1));
            QVERIFY2(line,
                     line ? "" : (example.arguments + ": " + line.error().message).constData());
            std::vector<const Option *> decided;
            const auto applied = console::applySettings(line->settings, decided);
            QVERIFY2(applied,
                     applied ? ""
                             : (example.arguments + ": " + applied.error().message).constData());
        }
    }
}

void TestCommandHelp::everyCommandIsExplained()
{
    const std::vector<Command> commands = cli::allCommands();
    const QByteArray overview = cli::overviewHelp(commands);
    const QByteArray manual = cli::manualPage(commands);
    for (const Command &command : commands) {
        QVERIFY2(overview.contains("\n  " + command.name + ' '), command.name.constData());
        const QByteArray help = cli::helpOf(command);
        for (const Option &option : command.options) {
            const bool isWord = option.form == Option::Word || option.form == Option::Words;
            const QByteArray name = isWord ? option.name.toUpper() : "--" + option.name;
            QVERIFY2(help.contains(name), (command.name + ' ' + name).constData());
            QVERIFY2(isWord || !option.help.isEmpty(), (command.name + ' ' + name).constData());
            QVERIFY2(manual.contains(QByteArray(name).replace('-', "\\-")), name.constData());
        }
        for (const QByteArray &line : help.split('\n'))
            QVERIFY2(line.size() <= 100, line.constData());
    }
}

void TestCommandHelp::synonymsAreUnambiguous()
{
    std::set<QByteArray> known;
    for (const Command &command : cli::allCommands())
        QVERIFY2(known.insert(command.name).second, command.name.constData());
    for (const Command &command : cli::allCommands()) {
        for (const QByteArray &synonym : command.synonyms)
            QVERIFY2(known.insert(synonym).second, synonym.constData());
    }
}

void TestCommandHelp::namesAreCompleted()
{
    const std::vector<Command> commands = cli::allCommands();
    cli::Session session({{{"127.0.0.1", 1}}, nullptr, {}, {}}); // No node listens there.
    const auto complete = [&](const std::vector<QByteArray> &typed) {
        return cli::completions(commands, typed, session);
    };
    QVERIFY(complete({""}).count('\n') == static_cast<qsizetype>(commands.size()));
    QCOMPARE(complete({"ge"}), QByteArray("get\tprint the value of a key\n"));
    QVERIFY(complete({"help", "wat"}).startsWith("watch\t"));
    QVERIFY(complete({"put", "k", "v", "--tt"}).startsWith("--ttl\t"));
    QCOMPARE(complete({"completion", "z"}), QByteArray("zsh\t\n"));
    for (const std::vector<QByteArray> &nothing : {std::vector<QByteArray>{},
                                                   {"nonsense", ""},
                                                   {"get", "k"},
                                                   {"get", "k", "more"},
                                                   {"import", "f"},
                                                   {"put", "--file", ""}})
        QCOMPARE(complete(nothing), QByteArray());
}

QTEST_GUILESS_MAIN(TestCommandHelp)
#include "tst_command_help.moc"

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/help.h"

#include "clients/cli/target.h"
#include "shared/console/help_text.h"

#include <array>

namespace dynakv::cli {
namespace {

using console::columns;
using console::escapedForMan;
using console::manualOf;

constexpr std::array<std::pair<Topic, const char *>, 5> kTopics{{
    {Topic::Data, "KEYS AND VALUES"},
    {Topic::Cluster, "CLUSTER"},
    {Topic::Operation, "OPERATIONS"},
    {Topic::Security, "SECURITY"},
    {Topic::Program, "THIS PROGRAM"},
}};

constexpr const char *kNodes =
    "The nodes come from the first of these that is set: --node, DYNAKV_NODE, `dynakv use` and\n"
    "DYNAKV_LISTEN. The default is 127.0.0.1:6660. If a node does not answer, the next one is "
    "asked.";

constexpr std::array<std::pair<const char *, const char *>, 11> kCodes{{
    {"0", "done"},
    {"1", "no such key or node; status and health: something needs attention; import: some "
          "records were refused"},
    {"2", "wrong arguments"},
    {"3", "conflict: a condition such as --if-version or --new is not met; nothing was changed"},
    {"4", "refused by the node, or no majority of the members answers"},
    {"5", "a write may have been stored or not; read the key to find out"},
    {"7", "no node can be reached"},
    {"10", "--dry-run of apply, import, restore and revert: there are differences"},
    {"65", "a file is damaged, was made without a majority, or belongs to another cluster"},
    {"73, 74", "a file cannot be opened, read or written"},
    {"75", "export or import stopped before the end, and --resume continues; lock: it was lost"},
}};

QByteArray usageOf(const Command &command)
{
    QByteArray usage = "dynakv " + command.name;
    if (!command.usage.isEmpty())
        return usage + ' ' + command.usage;
    for (const Option &option : command.options) {
        if (option.isWord())
            usage += ' ' + console::synopsisOf(option);
    }
    return usage + " [OPTIONS]";
}

} // namespace

QByteArray overviewHelp(const std::vector<Command> &commands)
{
    QByteArray text = "dynakv - use a DynaKV cluster\n\nEXAMPLES\n";
    text += columns({{"dynakv put greeting hello", "store a value"},
                     {"dynakv get greeting", "print it"},
                     {"dynakv status", "see how the cluster is"}});
    for (const auto &[topic, title] : kTopics) {
        text += '\n' + QByteArray(title) + '\n';
        std::vector<std::pair<QByteArray, QByteArray>> rows;
        for (const Command &command : commands) {
            if (command.topic == topic)
                rows.emplace_back(command.name.leftJustified(10), command.summary);
        }
        text += columns(rows);
    }
    text += "\n`dynakv help COMMAND` shows the options of a command, with examples.\n\n";
    text += kNodes;
    text += "\n\nEXIT CODES\n";
    return text + columns({kCodes.begin(), kCodes.end()});
}

QByteArray helpOf(const Command &command)
{
    QByteArray text = "dynakv " + command.name + " - " + command.summary + "\n\nUSAGE\n  " +
                      usageOf(command) + "\n\nEXAMPLES\n";
    std::vector<std::pair<QByteArray, QByteArray>> rows;
    for (const Example &example : command.examples)
        rows.emplace_back("dynakv " + example.arguments, example.meaning);
    text += columns(rows) + "\nOPTIONS\n" + console::helpOf(command.options);
    return command.details.isEmpty() ? text : text + '\n' + command.details + '\n';
}

QByteArray manualPage(const std::vector<Command> &commands)
{
    QByteArray text = ".TH DYNAKV 1 \"\" \"DynaKV\" \"User commands\"\n"
                      ".SH NAME\ndynakv \\- use a DynaKV cluster\n"
                      ".SH SYNOPSIS\n.B dynakv\n.I COMMAND\n[ARGUMENTS] [OPTIONS]\n"
                      ".SH DESCRIPTION\n" +
                      escapedForMan(kNodes) + "\n.SH OPTIONS OF ALL COMMANDS\n";
    Target unused;
    text += manualOf(targetOptions(unused));
    for (const auto &[topic, title] : kTopics) {
        text += ".SH " + QByteArray(title) + '\n';
        for (const Command &command : commands) {
            if (command.topic != topic)
                continue;
            text += ".SS " + escapedForMan(usageOf(command)) + '\n' +
                    escapedForMan(command.summary.left(1).toUpper() + command.summary.mid(1)) +
                    ".\n" + escapedForMan(command.details) +
                    (command.details.isEmpty() ? "" : "\n");
            text += manualOf(command.options);
            for (const Example &example : command.examples)
                text += ".TP\n.I \"" +
                        escapedForMan("dynakv " + example.arguments).replace("\"", "\\(dq") +
                        "\"\n" + escapedForMan(example.meaning) + '\n';
        }
    }
    text += ".SH EXIT STATUS\n" + console::manualList({kCodes.begin(), kCodes.end()});
    return text + ".SH SEE ALSO\n.BR dynakvd (8)\n";
}

} // namespace dynakv::cli

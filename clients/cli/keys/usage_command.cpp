// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/transfer_pace.h"
#include "shared/base/api/json_writer.h"

#include <QElapsedTimer>
#include <QRegularExpression>

#include <algorithm>
#include <memory>
#include <utility>

namespace dynakv::cli {
namespace {

using base::api::KeyUsage;

struct UsageOptions
{
    QByteArray prefix = {};
    QByteArray delimiter = {};
    qint64 limit = 20;
    bool isJson = false;
};

/// Redis clients separate the parts of a key with a colon.
QByteArray usualDelimiterOf(const QByteArray &prefix)
{
    static const QRegularExpression database(QStringLiteral("^redis/\\d+/"));
    return database.match(QString::fromLatin1(prefix)).hasMatch() ? ":" : "/";
}

QByteArray usageLine(qint64 bytes, const QByteArray &keys, const QByteArray &name)
{
    return sizeText(bytes).rightJustified(10) + keys.rightJustified(11) + "  " + name + '\n';
}

QByteArray usageText(KeyUsage usage, std::size_t limit)
{
    std::ranges::stable_sort(usage.folders, std::greater(), &KeyUsage::Folder::bytes);
    QByteArray text = "      SIZE       KEYS  FOLDER\n";
    const auto add = [&text](const KeyUsage::Folder &row, const QByteArray &name) {
        if (row.keys > 0)
            text += usageLine(row.bytes, QByteArray::number(row.keys), name);
    };
    KeyUsage::Folder others;
    KeyUsage::Folder loose{{}, usage.keys, usage.bytes};
    for (std::size_t i = 0; const KeyUsage::Folder &folder : usage.folders) {
        loose = {{}, loose.keys - folder.keys, loose.bytes - folder.bytes};
        if (i++ < limit)
            add(folder, safe(folder.prefix));
        else
            others = {{}, others.keys + folder.keys, others.bytes + folder.bytes};
    }
    const auto hidden = static_cast<qint64>(usage.folders.size()) - static_cast<qint64>(limit);
    add(others, '(' + countText(hidden, "more folder") + ')');
    add(loose, "(in no folder)");
    add({{}, usage.keys, usage.bytes}, "(total)");
    text += "\n      SIZE  LARGEST KEYS\n";
    usage.largest.resize(std::min(usage.largest.size(), (limit + 1) / 2));
    for (const KeyUsage::LargeKey &large : usage.largest)
        text += sizeText(large.bytes).rightJustified(10) + "  " + safe(large.key) + '\n';
    return text;
}

ExitCode runUsage(Session &session, const UsageOptions &options)
{
    const QByteArray prefix = session.prefixToRead(options.prefix);
    const QByteArray delimiter =
        options.delimiter.isEmpty() ? usualDelimiterOf(prefix) : options.delimiter;
    KeyUsage usage;
    ProgressMeter meter("counted", true);
    QElapsedTimer elapsed;
    elapsed.start();
    do {
        const Response response = session.ask(client::usageRequest(prefix, delimiter, usage.next));
        const ExitCode code = withResult(response, client::readUsage, [&](const KeyUsage &page) {
            usage.addPage(page);
            return ExitCode::Done;
        });
        if (code != ExitCode::Done)
            return code;
        const auto line = meter.update(usage.keys, usage.totalEstimate, elapsed.elapsed());
        if (line && console::isTerminal(stderr))
            std::fputs(line->constData(), stderr);
    } while (!usage.next.isEmpty());
    if (console::isTerminal(stderr))
        std::fputs(meter.end().constData(), stderr);
    if (const auto refused = usage.keys == 0 ? session.failIfStale() : std::nullopt)
        return *refused;
    if (options.isJson)
        return print(base::api::toJsonObject([&](auto &json) { writeMembers(json, usage); }) +
                     '\n');
    if (usage.keys == 0)
        return print(prefix.isEmpty() ? "There are no keys.\n"
                                      : "No key begins with " + safe(prefix) + '\n');
    return print(usageText(std::move(usage), static_cast<std::size_t>(options.limit)));
}

} // namespace

Command usageCommand()
{
    const auto options = std::make_shared<UsageOptions>();
    return {.name = "usage",
            .topic = Topic::Cluster,
            .summary = "show the size of each folder, and the largest keys",
            .details = "Counts all keys that begin with PREFIX. A size is that of the keys and "
                       "their values, for one\ncopy. History, deleted keys and about 100 bytes for "
                       "each key need memory too.",
            .options = {prefixOption(options->prefix),
                        option("delimiter", "TEXT", into(options->delimiter, console::asBytes),
                               "what ends a folder (default: /, and : in a Redis database)"),
                        option("limit", "N", into(options->limit, parseCount),
                               "show N folders, and half as many keys (default: 20)"),
                        toggle("json", options->isJson, "print all folders as a JSON object")},
            .examples = {{"usage", "the folders of the top level"},
                         {"usage redis/0/", "the keys of Redis clients, such as session:"}},
            .synonyms = {"du", "size", "memory", "bigkeys"},
            .run = [options](Session &session) { return runUsage(session, *options); }};
}

} // namespace dynakv::cli

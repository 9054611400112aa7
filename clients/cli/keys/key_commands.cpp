// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"
#include "clients/cli/keys/key_history.h"
#include "clients/cli/keys/key_options.h"
#include "clients/cli/keys/value_text.h"
#include "clients/cli/output.h"
#include "clients/cli/without_glib.h"
#include "shared/base/api/problem.h"
#include "shared/base/file_system.h"
#include "shared/base/limits.h"
#include "shared/base/text_decoder.h"
#include "shared/bulk/file_value.h"
#include "shared/client/result_reader.h"

#include <QProcess>
#include <QTemporaryFile>

#include <csignal>
#include <memory>

namespace dynakv::cli {
namespace {

using console::asBytes;
using console::asPath;

struct GetOptions
{
    QByteArray key = {};
    QString output = {};
    QByteArray replicas = {};
    std::optional<Moment> at = {};
    bool isJson = false;
};

ExitCode writeOut(const Session &session, QByteArray text, const GetOptions &options)
{
    if (!options.output.isEmpty()) {
        if (const auto refused = session.failIfStale())
            return *refused;
        const auto saved = base::writeFile(base::realFileSystem(), options.output, text);
        if (saved)
            return ExitCode::Done;
        return fail(saved.error());
    }
    // Scripts get exactly the value. A person's next prompt shall begin on a line of its own.
    if (console::isTerminal(stdout) && !text.endsWith('\n'))
        text += '\n';
    return print(text);
}

ExitCode getEarlier(Session &session, const GetOptions &options)
{
    const auto found = entryAt(session, options.key, *options.at);
    if (const auto *const code = std::get_if<ExitCode>(&found))
        return *code;
    const auto &entry = std::get<client::HistoryEntry>(found);
    return writeOut(session, options.isJson ? entry.json + '\n' : plainBytes(*entry.value),
                    options);
}

ExitCode runGet(Session &session, const GetOptions &options)
{
    client::Request read = client::getRequest(options.key, options.replicas);
    read.isShown = true;
    const Response response = session.ask(read);
    if (options.at && (response.status == 404 || response.isStale) && !isDone(response))
        return getEarlier(session, options);
    if (!isDone(response))
        return fail(response);
    const auto value = client::readValue(response);
    if (!value)
        return failToRead(response, value.error());
    // A value that has not changed since needs no history.
    if (const auto &at = options.at; at && (at->version.isEmpty() ? value->updatedAtMs > at->unixMs
                                                                  : value->version != at->version))
        return getEarlier(session, options);
    if (isCollection(*value) && !options.isJson && console::isTerminal(stderr))
        printNote(options.key + " is " + kindOf(*value));
    return writeOut(session, options.isJson ? response.body + '\n' : plainBytes(*value), options);
}

struct PutOptions
{
    QByteArray key = {};
    std::optional<QByteArray> value = {};
    QString file = {};
    QByteArray type = {};
    WriteOptions write = {};
    qint64 ttlSeconds = 0;
    int timeoutMs = 0;
    bool isNew = false;
    bool isJson = false;
};

base::Result<client::Value> valueOf(const PutOptions &options)
{
    const bool isFile = !options.file.isEmpty();
    if (isFile == options.value.has_value()) {
        return base::Error{base::ErrorCode::Invalid,
                           isFile ? "write either a VALUE or --file, not both"
                                  : "VALUE is missing; use - to read it from standard input"};
    }
    if (!isFile && *options.value != "-")
        return valueFrom(*options.value, options.type);
    const auto bytes = readWhole(isFile ? options.file : QStringLiteral("-"));
    if (!bytes)
        return bytes.error();
    auto value = valueFrom(*bytes, options.type);
    if (!isFile || !options.type.isEmpty() || !value || plainBytes(*value) == *bytes)
        return value;
    const client::Value exact = bulk::exactValueOf(*bytes);
    printNote("storing the file as " + kindOf(exact) +
              ", to keep all its bytes; --type json stores it as JSON, without the white space "
              "around it");
    return exact;
}

base::Result<int> parseTimeoutMs(const QByteArray &text)
{
    const auto seconds = parseDuration(text);
    if (!seconds || *seconds * 1000 > base::limits::kRequestTimeoutMsMax)
        return base::Error{base::ErrorCode::Invalid, "'" + text + "' is not a time from 1s to 60s"};
    return static_cast<int>(*seconds * 1000);
}

ExitCode runPut(Session &session, const PutOptions &options)
{
    if (options.isNew && !options.write.version.isEmpty())
        return fail(ExitCode::Usage, "write either --new or --if-version, not both");
    auto value = valueOf(options);
    if (!value) {
        printNote(value.error().message);
        return value.error().code == base::ErrorCode::Invalid
                   ? ExitCode::Usage
                   : console::fileExitCode(value.error().code);
    }
    value->ttlSeconds = options.ttlSeconds;
    client::Request put = client::putRequest(options.key, *value, options.timeoutMs);
    applyTo(put, options.write);
    if (options.isNew)
        put.ifNoneMatch = "*";
    const Response response = session.ask(put);
    if (options.isNew && response.status == 412 && !response.failure.outcomeUnknown)
        return fail(ExitCode::Conflict, options.key + " exists already; nothing was changed");
    if (response.status == 413 && value->bytes.startsWith('"') && value->contentType.isEmpty())
        printNote("as JSON, this text has " + countText(value->bytes.size(), "byte") +
                  "; --type text/plain stores it unchanged");
    if (!isDone(response))
        return fail(response);
    if (options.isJson)
        return print(response.body + '\n');
    const auto receipt = client::readReceipt(response);
    if (!receipt)
        return failToRead(response, receipt.error());
    return print("stored " + safe(options.key) + " as " + safe(kindOf(*value)) + ", version " +
                 safe(receipt->version) + '\n');
}

/// Opens \a file in the user's editor and waits for it. Returns whether it succeeded.
bool runEditor(const QString &file)
{
    restoreEnvironment();
    QString editor = qEnvironmentVariable("VISUAL");
    if (editor.isEmpty())
        editor = qEnvironmentVariable("EDITOR");
#ifdef Q_OS_WIN
    QStringList command =
        QProcess::splitCommand(editor.isEmpty() ? QStringLiteral("notepad") : editor);
    const QString program = command.takeFirst();
    return QProcess::execute(program, command << file) == 0;
#else
    // The variable holds shell text, with arguments and quotes.
    if (editor.isEmpty())
        editor = QStringLiteral("vi");
    // Ctrl-C is meant for the editor. Unlike SIG_IGN, a handler is not inherited.
    const auto previous = std::signal(SIGINT, [](int) {});
    const QString script = QStringLiteral("trap : INT; ") + editor + QStringLiteral(" \"$@\"");
    const int code =
        QProcess::execute(QStringLiteral("/bin/sh"), {QStringLiteral("-c"), script, editor, file});
    std::signal(SIGINT, previous);
    return code == 0;
#endif
}

/// Lets the user edit \a text in \a file. Returns the new text.
base::Result<QByteArray> edited(QTemporaryFile &file, const QByteArray &text)
{
    if (!file.open() || file.write(text) != text.size() || !file.flush())
        return base::Error{base::ErrorCode::Io,
                           "cannot write a temporary file: " + file.errorString().toUtf8()};
    file.close();
    if (!runEditor(file.fileName()))
        return base::Error{base::ErrorCode::Io,
                           "the editor failed; set VISUAL or EDITOR to another program"};
    return readWhole(file.fileName());
}

ExitCode runEdit(Session &session, const QByteArray &key)
{
    // An edit of an old value could not be stored.
    const auto read = session.readSettled(key);
    const bool isNew = read.hasStatus(404);
    if (!read.ok() && !isNew)
        return fail(read);
    const client::Value old = read.value.value_or(client::Value());
    const QByteArray before = plainBytes(old);
    QTemporaryFile file;
    auto after = edited(file, before);
    if (after && !old.isRaw)
        after = base::decodedText(*after);
    // Editors end the last line. The value had no line end, so it shall not get one.
    if (after && after->endsWith('\n') && !before.endsWith('\n'))
        after->chop(1);
    if (after && *after == before)
        return print("nothing was changed\n");
    const bool isJson = !old.isRaw && !isNew && !old.bytes.startsWith('"');
    const QByteArray type = isNew || old.isRaw ? old.contentType : isJson ? "json" : "text";
    auto value = after ? valueFrom(*after, type) : after.error();
    // The work of the user must not be lost.
    const auto keepText = [&file] {
        file.setAutoRemove(false);
        printNote("your text is in " + file.fileName().toUtf8());
    };
    if (!value) {
        printNote((after && isJson ? "the text is not valid JSON" : value.error().message) +
                  "; nothing was changed");
        if (const auto saved = readWhole(file.fileName()); after || (saved && *saved != before))
            keepText();
        return ExitCode::Usage;
    }
    if (const auto written = session.replace(key, read.value, *value); !written.ok()) {
        keepText();
        return fail(written);
    }
    return print("stored " + safe(key) + " as " + safe(kindOf(*value)) + '\n');
}

} // namespace

Command getCommand()
{
    const auto options = std::make_shared<GetOptions>();
    return {
        .name = "get",
        .summary = "print the value of a key",
        .details = "The exit code is 1 if the key does not exist. Without a majority, a value "
                   "comes with a "
                   "warning,\nand a key that is not found is an error.",
        .options = {keyOption(options->key),
                    option("output", "FILE", into(options->output, console::parseOutput),
                           "write the value to FILE"),
                    option(
                        "at", "TIME", into(options->at, parseMoment),
                        "print an earlier value from the history: that of 15m, 1h or 7d ago, of a "
                        "date such as '2027-01-31 14:30', or of a version"),
                    option("read-replicas", "N", into(options->replicas, asBytes),
                           "ask N nodes and print the newest value: quorum, all or a number "
                           "(default: --read-replicas of the node). With quorum, the value is "
                           "never older than one that was written or read with quorum"),
                    toggle("json", options->isJson, "print the value with its version and times")},
        .examples = {{"get greeting", "print the value"},
                     {"get photos/1 --output 1.jpg", "save it to a file"},
                     {"get config/shop --at 1h", "print the value of an hour ago"},
                     {"get greeting --json", "print version, size and times too"}},
        .synonyms = {"read", "show", "cat", "fetch"},
        .run = [options](Session &session) { return runGet(session, *options); }};
}

Command putCommand()
{
    const auto options = std::make_shared<PutOptions>();
    return {.name = "put",
            .summary = "store a value under a key",
            .details =
                "true, false, null, numbers, JSON objects and arrays are stored as such, and "
                "everything else as\n"
                "text. A number that some programs would change, such as 1.10 or 1e5, is text "
                "too. --type decides\n"
                "it yourself. If VALUE begins with -, put -- before it: dynakv put KEY -- -x",
            .options = {keyOption(options->key),
                        {.name = "value",
                         .form = Option::Word,
                         .store = [options](const QByteArray &text) -> base::Result<void> {
                             options->value = text;
                             return {};
                         },
                         .canBeEmpty = true,
                         .help = "the value, or - to read it from standard input"},
                        option("file", "FILE", into(options->file, asPath),
                               "store the content of FILE; `get` returns the same bytes"),
                        option("type", "TYPE", into(options->type, asBytes),
                               "what the value is: text, json, or a media type such as image/png"),
                        option("ttl", "TIME", into(options->ttlSeconds, parseDuration),
                               "delete the value after this time, for example 90s, 15m, 12h or 7d"),
                        toggle("new", options->isNew, "only if the key does not exist"),
                        ifVersionOption(options->write),
                        writeReplicasOption(options->write),
                        option("timeout", "TIME", into(options->timeoutMs, parseTimeoutMs),
                               "how long the node waits for other members, up to 60s "
                               "(default: 3s, and more for values above 1 MiB)"),
                        toggle("json", options->isJson, "print the new version as JSON")},
            .examples = {{"put greeting 'hello world'", "store a text"},
                         {"put flags/beta false", "store a boolean"},
                         {"put zip 12345 --type text", "store a text that looks like a number"},
                         {"put user/1 '{\"name\":\"Ada\"}'", "store a JSON object"},
                         {"put photos/1 --file 1.jpg --type image/jpeg", "store a file"},
                         {"put session/7 open --ttl 15m", "store a value that expires"},
                         {"put greeting bye --if-version VERSION",
                          "replace a value that nobody has changed"},
                         {"put leader node1 --new", "create a key, but never overwrite it"}},
            .synonyms = {"set", "write", "store", "create", "update"},
            .run = [options](Session &session) { return runPut(session, *options); }};
}

Command editCommand()
{
    const auto key = std::make_shared<QByteArray>();
    return {.name = "edit",
            .summary = "change a value in your editor",
            .details = "Uses the program in VISUAL or EDITOR. If another client changes the key "
                       "first, your change\nis refused.",
            .options = {keyOption(*key)},
            .examples = {{"edit user/1", "open a value in the editor"}},
            .synonyms = {"modify", "change", "vi"},
            .run = [key](Session &session) { return runEdit(session, *key); }};
}

} // namespace dynakv::cli

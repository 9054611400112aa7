// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cli/command.h"

#include "daemon/cli/key_options.h"
#include "daemon/cli/output.h"
#include "daemon/cli/transfer_pace.h"
#include "shared/base/file_system.h"
#include "shared/client/answer_reader.h"
#include "shared/console/stop_signals.h"

#include <QCoreApplication>
#include <QElapsedTimer>
#include <QThread>

#include <cstdlib>
#include <memory>

namespace dynakv::cli {
namespace {

/// A node writes the whole backup before it begins to send it.
constexpr int kBackupPatienceMs = 3'600'000;

using Sink = std::function<bool(const QByteArray &)>;

Exchange downloadFrom(Session &session, const base::Endpoint &node, const Sink &sink)
{
    const auto status =
        client::readCluster(session.askOnly(node, request(Method::Get, "/v1/cluster")));
    client::Request wanted = request(Method::Post, "/v1/backup");
    bool hasBegun = false;
    wanted.sink = [&](const QByteArray &piece) {
        hasBegun = true;
        return sink(piece);
    };
    Exchange exchange = session.askOnly(node, wanted, kBackupPatienceMs);
    exchange.failure.outcomeUnknown = false; // A backup changes nothing.
    if (exchange.status == 0) {
        exchange.failure.kind = client::FailureKind::Refused; // The node has just answered.
        exchange.failure.message +=
            hasBegun ? "; a node also ends a backup that is not read for 30 seconds"
                     : "; if the node could not write the backup, its log says why";
    }
    if (isDone(exchange) && status)
        warnIfCutOff(*status);
    return exchange;
}

/// Downloads a backup into \a sink, from a node that has all data and room for a copy of it. Waits
/// while that node compacts its data file.
Exchange download(Access access, const Sink &sink)
{
    QElapsedTimer waited;
    waited.start();
    while (true) {
        Session session(access);
        // This finds a node that has all data. A dead one would be waited for too long.
        const Exchange found = session.ask(request(Method::Get, "/readyz?reads&current"));
        if (!isDone(found))
            return found;
        Exchange exchange = downloadFrom(session, found.node, sink);
        const QByteArray &code = exchange.failure.problem.code;
        if (code == "full" || code == "memory_mode") {
            exchange.failure.message.prepend(found.node.toString() + ": ");
            if (std::erase(access.nodes, found.node) == 0 || access.nodes.empty())
                return exchange;
            printNote(exchange.failure.message + "; asking another node");
            continue;
        }
        const int patienceMs = code == "conflict" ? 600'000 : code == "catching_up" ? 15'000 : 0;
        if (waited.elapsed() >= patienceMs)
            return exchange;
        QThread::sleep(1);
    }
}

QByteArray summaryOf(qint64 size, const Exchange &exchange, const QByteArray &place)
{
    return "wrote " + sizeText(size) + " from " + exchange.node.toString() + " to " + place +
           "; `dynakvd verify` checks it, `dynakvd restore` makes a new cluster of it";
}

ExitCode printBackup(Session &session)
{
    if (console::isTerminal(stdout))
        return fail(ExitCode::Usage, "a backup is not text; write it to a file or into a pipe");
    qint64 size = 0;
    const Exchange exchange = download(session.access(), [&size](const QByteArray &piece) {
        size += piece.size();
        return print(piece) == ExitCode::Done;
    });
    if (!isDone(exchange))
        return fail(fail(exchange), "the backup is incomplete");
    printNote(summaryOf(size, exchange, "standard output"));
    return ExitCode::Done;
}

ExitCode saveBackup(Session &session, const QString &path)
{
    base::FileSystem &files = base::realFileSystem();
    // Another backup to the same file must not disturb this one.
    const QString partial =
        path + QStringLiteral(".partial-%1").arg(QCoreApplication::applicationPid());
    const console::StopSignals signals;
    QObject::connect(&signals, &console::StopSignals::stopRequested, &signals, [&] {
        (void)files.remove(partial).ok(); // An incomplete backup is useless.
        console::StopSignals::passOnInterrupt();
        std::_Exit(static_cast<int>(ExitCode::Interrupted));
    });
    auto file = files.open(partial, base::FileSystem::OpenMode::New);
    if (!file)
        return fail(file.error());
    qint64 size = 0;
    std::optional<base::Error> error;
    const Exchange exchange = download(session.access(), [&](const QByteArray &piece) {
        auto written = (*file)->writeAt(size, piece);
        size += written.written;
        error = std::move(written.error);
        return !error;
    });
    if (!error && isDone(exchange)) {
        if (const auto done = base::publish(files, std::move(*file), partial, path); !done)
            error = done.error();
    }
    if (error || !isDone(exchange)) {
        file->reset();
        (void)files.remove(partial).ok(); // It is useless, but harmless too.
        return error ? fail(*error) : fail(exchange);
    }
    return print(summaryOf(size, exchange, path.toUtf8()) + '\n');
}

} // namespace

Command backupCommand()
{
    const auto file = std::make_shared<QString>();
    return {
        .name = "backup",
        .topic = Topic::Operation,
        .summary = "save all data of one moment to a file, to restore a lost cluster",
        .details = "To restore: `dynakvd restore FILE --data-dir DIR` on a machine without a node, "
                   "then start a\n"
                   "node there. To copy keys into a cluster that runs, use `export` and `import`.",
        .options = {{.name = "file",
                     .form = Option::Word,
                     .store = into(*file, console::parseOutput),
                     .isRequired = true,
                     .help =
                         "the file to write, and to replace if it exists; - is standard output"}},
        .examples = {{"backup monday.db", "back up the cluster"}},
        .synonyms = {"snapshot"},
        .run = [file](Session &session) {
            return file->isEmpty() ? printBackup(session) : saveBackup(session, *file);
        }};
}

} // namespace dynakv::cli

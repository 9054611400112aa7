// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/transfer_command.h"
#include "shared/client/exporter.h"

namespace dynakv::cli {
namespace {

/// Runs `dynakv export` and `dynakv backup`.
class ExportCommand final : public TransferCommand
{
public:
    ExportCommand(const Session &session, const TransferOptions &options);

private:
    void finish(const transfer::ExportTrailer &trailer);
    void failRequest(const client::Failure &failure);
    void stop(ExitCode code, QByteArray why, const char *wayOut = "");

    client::Exporter m_exporter;
    bool m_isStopped = false;
};

ExportCommand::ExportCommand(const Session &session, const TransferOptions &options)
    : TransferCommand(options, options.isBackup ? "saved" : "exported")
    , m_exporter(session.client(), {.path = options.file,
                                    .prefix = options.prefix,
                                    .resumes = options.resumes,
                                    .isBackup = options.isBackup,
                                    .wantsSnapshot = !options.skipsSnapshot})
{
    using client::Exporter;
    connect(&m_exporter, &Exporter::progressed, this, &ExportCommand::showProgress);
    connect(&m_exporter, &Exporter::finished, this, &ExportCommand::finish);
    connect(&m_exporter, &Exporter::beganAgain, this,
            [this] { print("no snapshot is open for the keys so far; beginning again"); });
    connect(&m_exporter, &Exporter::warned, this,
            [this](const QByteArray &text) { print("warning: " + text); });
    connect(&m_exporter, &Exporter::fileFailed, this, [this](const base::Error &error) {
        stop(console::fileExitCode(error.code), error.message);
    });
    connect(&m_exporter, &Exporter::requestFailed, this, &ExportCommand::failRequest);
    // No handler for standard output: it could not run while a write to a full pipe blocks.
    if (!options.file.isEmpty())
        onSignal([this] {
            m_isStopped = true;
            m_exporter.stop("stopped");
        });
    m_exporter.start();
}

void ExportCommand::finish(const transfer::ExportTrailer &trailer)
{
    const qint64 entries = m_exporter.entries();
    const QByteArray history =
        entries > 0 ? " and " + countText(entries, "version") + " of their history" : QByteArray();
    const QByteArray amount = countText(m_exporter.records(), "key") + history + " in " +
                              QByteArray::number(static_cast<double>(elapsedMs()) / 1000, 'f', 1) +
                              " s";
    QByteArray line = options().isBackup ? "saved " + amount
                                         : "exported " + amount + ", sha256 " + trailer.sha256;
    // The prefix was perhaps meant as the name of a file.
    if (trailer.count == 0 && !options().prefix.isEmpty())
        line += "; no key begins with " + options().prefix + ". --output FILE names a file";
    const QByteArray lack = toText(trailer.coverage);
    if (options().isBackup && !options().file.isEmpty())
        line += " to " + options().file.toUtf8();
    print(line);
    if (const QByteArray &why = m_exporter.whyNoSnapshot(); !why.isEmpty())
        print("the file is no snapshot, because " + why);
    end(trailer.coverage.unread > 0 ? ExitCode::KeysMissing : ExitCode::Done,
        lack.isEmpty() ? lack : "warning: " + lack + "; see `dynakv status`");
}

void ExportCommand::failRequest(const client::Failure &failure)
{
    using client::FailureKind;
    const bool isRefused =
        !m_isStopped && (!m_exporter.hasBegun() || failure.kind == FailureKind::NoMajority);
    stop(isRefused ? ExitCode::Refused : ExitCode::Stopped, failure.message,
         failure.kind == FailureKind::NoSnapshot
             ? "; to accept a file that can have a part of a transaction, add --no-snapshot"
             : "");
}

void ExportCommand::stop(ExitCode code, QByteArray why, const char *wayOut)
{
    if (why.endsWith('.')) // A node answers with whole sentences.
        why.chop(1);
    if (options().isBackup) {
        why += options().file.isEmpty() ? "; the backup is incomplete" : "; no backup was written";
    } else if (m_exporter.hasBegun()) {
        why +=
            "; exported " + countText(m_exporter.records(), "key") + "; the export is incomplete";
        why += m_exporter.isResumable() ? "; continue with --resume" : "";
    }
    end(code, why + wayOut);
}

Option noSnapshotOption(TransferOptions &options)
{
    return toggle("no-snapshot", options.skipsSnapshot,
                  "read page after page without a snapshot, so that the file can have a part of a "
                  "transaction. --without-majority implies it");
}

ExitCode runExport(Session &session, const TransferOptions &options)
{
    if (options.file.endsWith(u'/'))
        return fail(ExitCode::Usage, "name a file, not a directory");
    const Response found = session.askCluster();
    return isDone(found) ? ExportCommand(session, options).run() : fail(found);
}

} // namespace

Command backupCommand()
{
    const auto options = std::make_shared<TransferOptions>(TransferOptions{.isBackup = true});
    return {
        .name = "backup",
        .topic = Topic::Operation,
        .summary = "save the whole cluster to one file",
        .details =
            "The file is a snapshot: it shows one moment, and has every write that a majority\n"
            "acknowledged before. It also has the number of copies, the caches, the revoked "
            "tokens and the\nhistory. `dynakvd verify` checks it, `dynakv restore` loads it. If "
            "the backup fails, an older\nFILE stays as it is.",
        .options = {{.name = "file",
                     .form = Option::Word,
                     .store = into(options->file, console::parseOutput),
                     .isRequired = true,
                     .help = "the file to write or replace; - is standard output"},
                    noSnapshotOption(*options),
                    progressOption(options->showsProgress)},
        .examples = {{"backup monday.backup", "back up a cluster of any size"}},
        .synonyms = {"snapshot"},
        .run = [options](Session &session) { return runExport(session, *options); }};
}

Command exportCommand()
{
    const auto options = std::make_shared<TransferOptions>();
    return {
        .name = "export",
        .summary = "write all keys and values to a file",
        .details =
            "The file is a snapshot. It has a header, one line of JSON for each key, and a "
            "checksum. It is\ncalled FILE.partial until it is complete. `backup` writes the same "
            "format, and adds the settings\nof the cluster.",
        .options = {prefixOption(options->prefix),
                    option("output", "FILE", into(options->file, console::parseOutput),
                           "write to FILE, and replace it if it exists (default: standard output)"),
                    toggle("resume", options->resumes,
                           "continue an interrupted export to FILE, or begin again if its snapshot "
                           "has ended"),
                    noSnapshotOption(*options), progressOption(options->showsProgress)},
        .examples = {{"export --output keys.ndjson", "everything"},
                     {"export user/ --output users.ndjson", "only keys that begin with user/"}},
        .synonyms = {"dump", "save", "download"},
        .run = [options](Session &session) {
            if (options->resumes && options->file.isEmpty())
                return fail(ExitCode::Usage,
                            "--resume continues a file; name it with --output FILE");
            if (options->resumes && session.client().policy().isWaived)
                return fail(ExitCode::Usage, "an export with --without-majority starts from the "
                                             "beginning; remove --resume");
            if (options->prefix == "-") // As for `import` and `backup`: standard output.
                options->prefix.clear();
            options->prefix = session.prefixToRead(options->prefix);
            return runExport(session, *options);
        }};
}

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/import_writer.h"
#include "clients/cli/transfer/transfer_command.h"
#include "shared/base/api/hidden_keys.h"
#include "shared/client/result_reader.h"
#include "shared/client/exporter.h"
#include "shared/console/terminal.h"
#include "shared/transfer/future_entries.h"
#include "shared/transfer/import_source.h"
#include "shared/transfer/spool.h"

#include <QDateTime>
#include <QFileInfo>
#include <QTimer>

#include <cerrno>

namespace dynakv::cli {
namespace {

using base::ErrorCode;
using base::Result;

constexpr qint64 kSaveMs = 1000;
/// Records to read in one step: two batches, so that the writer can send more than one request
/// at a time.
constexpr int kRecordsPerRead = 2000;
constexpr qint64 kRefusalsLogged = 20;

/// Reads \a bytesMax bytes, or fewer if the input ends or is slow. Unavailable if a signal asks the
/// program to stop.
Result<QByteArray> readStandardInput(qint64 bytesMax, bool &hasEnded)
{
    constexpr qint64 kCollectMs = 200; // Large pieces make large batches.
    QByteArray piece(bytesMax, Qt::Uninitialized);
    qint64 length = 0;
    QDeadlineTimer deadline(QDeadlineTimer::Forever);
    // After the end, a terminal would wait for another Ctrl-D.
    while (!hasEnded && length < bytesMax && console::StopSignals::waitForInput(deadline)) {
        const qint64 count =
            console::readInput(piece.data() + length, static_cast<unsigned>(bytesMax - length));
        if (count < 0)
            return {ErrorCode::Io, "cannot read it: " + qt_error_string(errno).toUtf8()};
        if (length == 0)
            deadline.setRemainingTime(kCollectMs);
        length += count;
        hasEnded = count == 0;
    }
    if (length == 0 && !hasEnded)
        return {ErrorCode::Unavailable, "stopped"};
    return piece.left(length);
}

transfer::JsonObjects::Source standardInput()
{
    return [hasEnded = false](qint64 bytesMax) mutable {
        return readStandardInput(bytesMax, hasEnded);
    };
}

Result<transfer::ImportFormat> parseImportFormat(const QByteArray &text)
{
    if (text == "object" || text == "consul")
        return text == "object" ? transfer::ImportFormat::Object : transfer::ImportFormat::Consul;
    return {ErrorCode::Invalid, "the format is object or consul; other files need no --format"};
}

/// Replaces /dev/stdin with `-` in \a options. Returns why the input cannot be used, if it cannot.
QByteArray chooseInput(TransferOptions &options)
{
    if (options.file == QLatin1String("/dev/stdin"))
        options.file = QStringLiteral("-");
    if (options.file == QLatin1String("-") && (options.resumes || options.isForced))
        return QByteArray(options.isBackup ? "--resume needs" : "--resume and --force need") +
               " a FILE; standard input can be read only once";
    if (const QFileInfo file(options.file); file.exists() && !file.isFile() && !file.isDir())
        return options.file.toUtf8() + " is not a regular file; to read a pipe, run: COMMAND | " +
               (options.isBackup ? "dynakv restore -" : "dynakv import -");
    return {};
}

/// Runs `dynakv import` and `restore`: checks the whole file, then writes its records as new
/// versions. Saves its progress in a file next to it, for --resume. `import` checks standard input
/// while it writes. `restore` checks it first, and then writes from a temporary copy.
class Importer final : public TransferCommand
{
public:
    Importer(Session &session, const TransferOptions &options);

    void start();

private:
    [[nodiscard]] bool isStandardInput() const { return options().file == QLatin1String("-"); }
    /// Returns whether the records are written while they arrive.
    [[nodiscard]] bool isStream() const { return isStandardInput() && !options().isBackup; }
    /// Returns \a text with the name of the file in front.
    [[nodiscard]] QByteArray withFileName(const QByteArray &text) const;
    [[nodiscard]] QByteArray verb() const { return options().isBackup ? "restored" : "imported"; }
    [[nodiscard]] bool writesHistory() const;
    [[nodiscard]] bool isWanted(const QByteArray &key) const;
    /// Opens the input from its start. Only a restore can open standard input a second time.
    Result<std::unique_ptr<transfer::ImportSource>> openSource();
    bool check();
    bool mayRestore();
    bool restoreSettings(const base::api::ClusterStatus &status);
    bool succeeded(const Response &response);
    void begin(const base::api::ClusterStatus &status);
    /// Returns the progress to start from. Conflict if the saved progress is of another import.
    base::Result<ImportProgress> startingPoint(const QByteArray &clusterId);
    base::Result<void> openAfter(qint64 records);

    void pump();
    void readSome();
    void saveProgress();
    void finish();
    void finishStopped();

    Session &m_session;
    std::optional<transfer::ImportPlan> m_plan; ///< Nothing for a stream.
    std::optional<transfer::Spool> m_spool;     ///< The copy of standard input, for a restore.
    std::unique_ptr<transfer::ImportSource> m_source;
    transfer::FutureEntries m_futureEntries;
    std::unique_ptr<ImportWriter> m_writer;
    std::unique_ptr<ImportProgressFile> m_progressFile; ///< Null if it cannot be written.
    ImportProgress m_progress = {};                     ///< The progress that was saved last.
    qint64 m_savedAtMs = 0;
    ExitCode m_stopCode = ExitCode::Stopped;
    bool m_isRead = false; ///< The writer has all records.
    qint64 m_refusals = 0;
};

} // namespace

Importer::Importer(Session &session, const TransferOptions &options)
    : TransferCommand(options, options.isBackup ? "restored" : "imported")
    , m_session(session)
{
}

QByteArray Importer::withFileName(const QByteArray &text) const
{
    return (isStandardInput() ? QByteArray("standard input") : options().file.toUtf8()) + ": " +
           text;
}

bool Importer::writesHistory() const
{
    const auto &credentials = m_session.access().credentials;
    return options().isBackup && (!credentials || credentials->rights->isUnlimited);
}

bool Importer::isWanted(const QByteArray &key) const
{
    if (!base::api::isHidden(key))
        return key.startsWith(options().prefix);
    return writesHistory() &&
           key.sliced(base::api::kHiddenPrefix.size()).startsWith(options().prefix);
}

void Importer::start()
{
    if (!isStream() && !check())
        return;
    const Response found = m_session.askCluster(true);
    if (!succeeded(found))
        return;
    const auto status = client::readCluster(found);
    if (!status)
        return end(failToRead(found, status.error()), {});
    if (status->clusterId.isEmpty())
        return end(ExitCode::Stopped,
                   found.node.toString() + " has not joined a cluster yet; try again later");
    m_session.client().setDeadlineMs(client::kTransferDeadlineMs);
    if (!options().isBackup || (mayRestore() && restoreSettings(*status)))
        begin(*status);
}

/// Returns whether \a response is a success. If not, ends the command.
bool Importer::succeeded(const Response &response)
{
    if (!isDone(response))
        end(fail(response), {});
    return isDone(response);
}

/// Refuses a restore among existing keys, unless the user has said what happens to them.
bool Importer::mayRestore()
{
    if (const QByteArray lack = toText(m_plan->coverage); !lack.isEmpty())
        print(withFileName("warning: when it was written, " + lack));
    if (options().isModeNamed || options().resumes)
        return true;
    client::Request request = client::listRequest({.prefix = options().prefix, .limit = 1});
    request.isPoor = client::isStaleResponse;
    const Response listed = m_session.ask(request);
    if (!succeeded(listed))
        return false;
    if (const auto page = client::readPage(listed); page && page->keys.empty())
        return true;
    end(ExitCode::Conflict,
        "the cluster has keys" +
            (options().prefix.isEmpty() ? "" : " that begin with " + options().prefix) +
            ", so nothing was written; add --overwrite (they get the values of the file) or "
            "--only-missing (they keep their values)");
    return false;
}

/// Prints the settings that this restore applies, and then applies them. So the tokens are revoked
/// before any key can be read with them.
bool Importer::restoreSettings(const base::api::ClusterStatus &status)
{
    if (!options().prefix.isEmpty())
        return true;
    transfer::ExportHeader header = m_plan->header;
    std::erase_if(header.revokedTokens,
                  [&status](const auto &token) { return token.second <= status.timeMs / 1000; });
    if (options().isModeNamed && options().mode == ImportMode::OnlyMissing) {
        header.history.clear();
        header.copies = 0;
    }
    for (const transfer::SettingText &setting : describeSettings(header))
        print("setting from the backup: " + QByteArray(setting.name) + ": " + setting.text);

    for (const auto &[id, untilSeconds] : header.revokedTokens) {
        if (!succeeded(m_session.ask(client::revokeRequest(id, untilSeconds))))
            return false;
    }
    for (const auto &[prefix, keep] : header.history) {
        if (!succeeded(m_session.ask(client::keepRequest(prefix, keep))))
            return false;
    }
    return header.copies == 0 || header.copies == status.placement.copies ||
           succeeded(m_session.ask(client::copiesRequest(header.copies)));
}

Result<std::unique_ptr<transfer::ImportSource>> Importer::openSource()
{
    using transfer::ImportSource;
    if (!isStandardInput())
        return ImportSource::open(base::realFileSystem(), options().file, options().format);
    if (isStream())
        return std::make_unique<ImportSource>(standardInput(), options().format);
    if (m_spool)
        return std::make_unique<ImportSource>(m_spool->replay(), options().format);
    if (const auto opened = m_spool.emplace().open(); !opened)
        return opened.error();
    return std::make_unique<ImportSource>(m_spool->recording(standardInput()), options().format);
}

bool Importer::check()
{
    auto source = openSource();
    if (!source) {
        end(source.error());
        return false;
    }
    const auto plan = transfer::planImport(**source);
    if (!plan) {
        const bool isOtherFile = options().isBackup && plan.error().code == ErrorCode::Invalid &&
                                 !(*source)->exportSoFar().hasHeader();
        end(console::fileExitCode(plan.error().code),
            withFileName(plan.error().message + "; nothing was written" +
                         (isOtherFile ? "; `dynakv import` reads other files" : "")));
        return false;
    }
    m_plan = *plan;
    if (!plan->damage)
        return true;
    const auto &[code, why] = *plan->damage;
    const QByteArray before = countText(plan->records, "record") + " before it";
    if (code != ErrorCode::Invalid) {
        end(console::fileExitCode(code), withFileName(why + "; nothing was written"));
        return false;
    }
    if (options().isBackup) {
        end(ExitCode::BadData,
            withFileName(
                why +
                "; nothing was written; `dynakv import --force` loads the part before the damage"));
        return false;
    }
    if (!options().isForced) {
        end(ExitCode::BadData,
            withFileName(why + "; nothing was written; --force imports the " + before));
        return false;
    }
    print(withFileName(why + "; importing the " + before + " and skipping the rest"));
    return true;
}

Result<ImportProgress> Importer::startingPoint(const QByteArray &clusterId)
{
    ImportProgress fresh{clusterId, options().mode, {}, 0, {}};
    if (isStandardInput())
        return fresh;
    // Progress with another prefix must not fit.
    fresh.sha256 = options().prefix.isEmpty()
                       ? m_plan->sha256
                       : QCryptographicHash::hash(m_plan->sha256 + options().prefix,
                                                  QCryptographicHash::Sha256)
                             .toHex();
    const auto kept = m_progressFile->load();
    if (!options().resumes) {
        if (kept)
            print(withFileName("an earlier import stopped after " +
                               countText(kept->records, "record") +
                               "; starting again, because --resume is not set"));
        return fresh;
    }
    if (!kept && kept.error().code == ErrorCode::NotFound)
        return {ErrorCode::Conflict,
                withFileName("there is no import to continue; remove --resume")};
    if (!kept)
        return kept.error();
    const auto differs = [&](const QByteArray &how) {
        return base::Error{ErrorCode::Conflict, m_progressFile->path().toUtf8() + " belongs to " +
                                                    how + "; start again without --resume"};
    };
    if (kept->clusterId != clusterId)
        return differs("an import into cluster " + kept->clusterId + ", but the node belongs to " +
                       clusterId);
    if (kept->mode != options().mode)
        return {ErrorCode::Conflict,
                withFileName("the run that stopped had --" + toText(kept->mode) +
                             "; use that option again, or start again without --resume")};
    if (kept->sha256 != fresh.sha256 || kept->records > m_plan->records)
        return differs("another version of the file, or another prefix");
    return kept;
}

Result<void> Importer::openAfter(qint64 records)
{
    auto source = openSource();
    if (!source)
        return source.error();
    m_source = std::move(*source);
    while (m_source->records() < records) {
        const auto skipped = m_source->next();
        if (!skipped)
            return {skipped.error().code, withFileName(skipped.error().message)};
        if (!*skipped)
            return {ErrorCode::Invalid, withFileName("it became shorter during the import")};
        if (isWanted((*skipped)->key)) // The new version of an entry depends on the one before it.
            m_futureEntries.rewrite((*skipped)->key);
    }
    return {};
}

void Importer::begin(const base::api::ClusterStatus &status)
{
    // Values expire by the node's clock. The clock of this machine may differ, or be set meanwhile.
    const qint64 nowMs = status.timeMs != 0 ? status.timeMs : QDateTime::currentMSecsSinceEpoch();
    const qint64 bootMs = nowMs - sinceBootMs();
    if (isClockInDoubt(status))
        return end(ExitCode::Refused,
                   m_session.client().nodeInUse().toString() +
                       " is not ready or is cut off, and its clock differs from this machine's. "
                       "Values could expire at the wrong time; name another node with --node");
    if (!isStandardInput())
        m_progressFile =
            std::make_unique<ImportProgressFile>(base::realFileSystem(), options().file);
    const auto progress = startingPoint(status.clusterId);
    if (!progress)
        return end(progress.error());
    m_progress = *progress;
    m_futureEntries = transfer::FutureEntries(nowMs);
    if (const auto opened = openAfter(m_progress.records); !opened)
        return end(opened.error());
    const auto nodeTime = [bootMs] { return bootMs + sinceBootMs(); };
    m_writer =
        std::make_unique<ImportWriter>(m_session.client(), options().mode, m_progress, nodeTime);
    // Save now, so that --resume works even if the import stops immediately.
    saveProgress();
    connect(m_writer.get(), &ImportWriter::progressed, this, &Importer::pump);
    connect(m_writer.get(), &ImportWriter::recordRefused, this,
            [this](qint64 line, const QByteArray &key, const QByteArray &why) {
                if (++m_refusals > kRefusalsLogged)
                    return;
                print(withFileName("line " + QByteArray::number(line) + ", key " +
                                   key.left(64).toPercentEncoding(":/") + ": refused: " + why));
            });
    connect(
        m_writer.get(), &ImportWriter::paused, this,
        [this](const QByteArray &why) { print("trying again for up to a minute: " + safe(why)); },
        Qt::SingleShotConnection);
    onSignal([this] {
        m_writer->stop("stopped");
        pump();
    });
    pump();
}

void Importer::readSome()
{
    for (int i = 0; i < kRecordsPerRead && !m_isRead && m_writer->hasSpace(); ++i) {
        // Reading standard input can block the event loop, so wait for all responses first.
        if (isStream() && m_source->mayBlock() && !m_writer->isIdle())
            return;
        const bool isBeforeDamage =
            m_plan && m_plan->damage && m_source->records() == m_plan->records;
        if (isBeforeDamage) {
            m_isRead = true;
            return;
        }
        auto record = m_source->next();
        if (!record) {
            if (record.error().code != ErrorCode::Unavailable)
                m_stopCode = console::fileExitCode(record.error().code);
            m_writer->stop(withFileName(record.error().message));
        } else if (!*record) {
            m_isRead = true;
        } else if (!isWanted((*record)->key)) {
            m_writer->skip();
        } else {
            (*record)->key = m_futureEntries.rewrite(std::move((*record)->key));
            m_writer->add(*std::move(*record), m_source->line());
        }
    }
}

void Importer::pump()
{
    if (isOver())
        return;
    readSome();
    showProgress(m_writer->done(), m_plan ? m_plan->records : 0);
    if (elapsedMs() - m_savedAtMs >= kSaveMs)
        saveProgress();
    if (!m_writer->isIdle())
        return;
    const bool isStopped = !m_writer->stopReason().isEmpty();
    if (!isStopped && !m_isRead)
        return QTimer::singleShot(0, this, &Importer::pump);
    if (const qint64 count = m_writer->onMinority(); count > 0)
        print("warning: no majority of the replicas has confirmed the batches with " +
              countText(count, "record") +
              ". Members are down, slow or cut off, or --write-replicas is low. Keep the source "
              "until `dynakv status` shows all copies");
    if (isStopped)
        finishStopped();
    else
        finish();
}

void Importer::saveProgress()
{
    m_savedAtMs = elapsedMs();
    if (!m_progressFile)
        return;
    m_progress.records = m_writer->done();
    m_progress.counts = m_writer->counts();
    if (const auto saved = m_progressFile->save(m_progress); !saved) {
        print(saved.error().message + "; --resume will not work for this import");
        m_progressFile.reset();
    }
}

void Importer::finish()
{
    if (m_progressFile) {
        if (const auto removed = m_progressFile->remove(); !removed)
            print(removed.error().message);
    }
    if (m_source->leases() > 0)
        print(withFileName(countText(m_source->leases(), "key") +
                           " had a lease in etcd and will not expire here"));
    const ImportCounts &counts = m_writer->counts();
    if (counts.entries > 0)
        print(withFileName("restored " + countText(counts.entries, "version") + " of the history"));
    else if (m_plan && m_plan->entries > 0 && !writesHistory())
        print(withFileName("its history was left out; `dynakv restore` with an unlimited token "
                           "writes it"));
    if (const qint64 count = m_futureEntries.count(); count > 0)
        print(withFileName("its history has versions from the future; renumbered " +
                           countText(count, "version") + " in the same order"));
    const auto number = [](qint64 count) { return QByteArray::number(count); };
    const double seconds = static_cast<double>(elapsedMs()) / 1000;
    end(counts.failed > 0 ? ExitCode::SomeRefused : ExitCode::Done,
        withFileName(verb() + ": " + number(counts.written) + " written, " +
                     number(counts.existing) + " skipped existing, " + number(counts.expired) +
                     " skipped expired, " + number(counts.failed) + " failed, in " +
                     QByteArray::number(seconds, 'f', 1) + " s"));
}

void Importer::finishStopped()
{
    saveProgress();
    QByteArray line = m_writer->stopReason() + "; " + verb() + " the first " +
                      QByteArray::number(m_writer->done());
    if (m_plan)
        line += " of " + QByteArray::number(m_plan->records);
    line += " records";
    if (m_writer->isOutcomeUnknown())
        line += ", and perhaps some later ones";
    if (m_progressFile)
        line += "; to continue, add --resume to the same command";
    end(m_writer->isOutcomeUnknown() ? ExitCode::OutcomeUnknown : m_stopCode, line);
}

Command restoreCommand()
{
    struct Options
    {
        TransferOptions transfer = {.format = transfer::ImportFormat::Export, .isBackup = true};
        bool isOnlyMissing = false;
        bool isOverwrite = false;
    };
    const auto options = std::make_shared<Options>();
    TransferOptions &transfer = options->transfer;
    return {
        .name = "restore",
        .topic = Topic::Operation,
        .summary = "fill a running cluster from a backup",
        .details =
            "The file is checked completely before anything is written. If keys exist, choose\n"
            "--overwrite or --only-missing. Keys that are not in the backup stay. The file can be\n"
            "compressed with gzip. Standard input is copied to a temporary file.",
        .options = {{.name = "file",
                     .form = Option::Word,
                     .store = into(transfer.file, console::asPath),
                     .isRequired = true,
                     .help = "a file from `dynakv backup`, or - for standard input"},
                    option("prefix", "PREFIX", into(transfer.prefix, console::asBytes),
                           "restore only keys that begin with it, and no settings"),
                    toggle("only-missing", options->isOnlyMissing,
                           "keep the values of existing keys"),
                    toggle("overwrite", options->isOverwrite,
                           "replace the values of existing keys"),
                    toggle("resume", transfer.resumes, "continue the restore of FILE that stopped"),
                    progressOption(transfer.showsProgress)},
        .examples = {{"restore monday.backup", "fill a new cluster"},
                     {"restore monday.backup --prefix config/ --overwrite", "take some keys back"}},
        .synonyms = {"recover"},
        .run = [options](Session &session) {
            TransferOptions chosen = options->transfer;
            if (options->isOnlyMissing && options->isOverwrite)
                return fail(ExitCode::Usage, "choose either --only-missing or --overwrite");
            if (const QByteArray fault = chooseInput(chosen); !fault.isEmpty())
                return fail(ExitCode::Usage, fault);
            chosen.mode = options->isOverwrite ? ImportMode::Overwrite : ImportMode::OnlyMissing;
            chosen.isModeNamed = options->isOnlyMissing || options->isOverwrite;
            Importer importer(session, chosen);
            importer.start();
            return importer.run();
        }};
}

Command importCommand()
{
    struct Options
    {
        TransferOptions transfer = {};
        bool isOnlyMissing = false;
        bool isOverwrite = false;
    };
    const auto options = std::make_shared<Options>();
    TransferOptions &transfer = options->transfer;
    return {
        .name = "import",
        .summary = "write the keys and values of a file to the cluster",
        .usage = "FILE --only-missing|--overwrite [OPTIONS]",
        .details =
            "The file comes from `export`, `consul kv export` or `etcdctl get --prefix -w json`, "
            "or has lines\n"
            "such as {\"key\": \"a\", \"value\": 1}. It is checked completely before anything is "
            "written. Standard\n"
            "input is checked while it is imported. Both can be compressed with gzip.",
        .options = {{.name = "file",
                     .form = Option::Word,
                     .store = into(transfer.file, console::asPath),
                     .isRequired = true,
                     .help = "the file to read, or - for standard input"},
                    toggle("only-missing", options->isOnlyMissing,
                           "keep the values of existing keys"),
                    toggle("overwrite", options->isOverwrite,
                           "replace the values of existing keys"),
                    option("format", "FORMAT", into(transfer.format, parseImportFormat),
                           "`object` for a JSON object of keys and values, `consul` for an export "
                           "of Consul without flags"),
                    toggle("resume", transfer.resumes, "continue the import of FILE that stopped"),
                    toggle("force", transfer.isForced,
                           "import the records before the first error or the missing end"),
                    progressOption(transfer.showsProgress)},
        .examples = {{"import keys.ndjson --only-missing", "add keys that do not exist"},
                     {"import keys.ndjson --overwrite", "replace existing values too"}},
        .synonyms = {"load", "upload"},
        .run = [options](Session &session) {
            TransferOptions chosen = options->transfer;
            if (options->isOnlyMissing == options->isOverwrite)
                return fail(ExitCode::Usage,
                            "import needs exactly one of --only-missing (existing keys keep their "
                            "values) and --overwrite (they get the values of the file)");
            if (const QByteArray fault = chooseInput(chosen); !fault.isEmpty())
                return fail(ExitCode::Usage, fault);
            chosen.mode = options->isOverwrite ? ImportMode::Overwrite : ImportMode::OnlyMissing;
            Importer importer(session, chosen);
            importer.start();
            return importer.run();
        }};
}

} // namespace dynakv::cli

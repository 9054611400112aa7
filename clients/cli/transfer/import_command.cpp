// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/import_writer.h"
#include "clients/cli/transfer/transfer_command.h"
#include "shared/console/terminal.h"
#include "shared/transfer/import_source.h"

#include <QDateTime>
#include <QFileInfo>
#include <QTimer>

#include <cerrno>

namespace dynakv::cli {
namespace {

using base::ErrorCode;
using base::Result;

constexpr qint64 kSaveMs = 1000;
/// Records to read at once: two batches, so that the writer can send more than one request at a
/// time.
constexpr int kRecordsAtOnce = 2000;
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

Result<transfer::ImportFormat> parseImportFormat(const QByteArray &text)
{
    if (text == "object" || text == "consul")
        return text == "object" ? transfer::ImportFormat::Object : transfer::ImportFormat::Consul;
    return {ErrorCode::Invalid, "the format is object or consul; other files need no --format"};
}

/// Runs `dynakv import`: checks the whole file, then writes its records as new versions. Saves its
/// progress in a file next to it, for --resume. Standard input is checked while it is written.
class Importer final : public TransferCommand
{
public:
    Importer(const Session &session, const TransferOptions &options);

    void start();

private:
    [[nodiscard]] bool isStream() const { return options().file == QLatin1String("-"); }
    /// Returns \a text with the name of the file in front.
    [[nodiscard]] QByteArray withFileName(const QByteArray &text) const;
    bool check();
    void begin(const base::api::ClusterStatus &status);
    /// Returns the progress to start from. Conflict if the saved progress is of another import.
    base::Result<ImportProgress> startingPoint(const QByteArray &clusterId);
    base::Result<void> openAfter(qint64 records);

    void pump();
    void readSome();
    void saveProgress();
    void finish();
    void finishStopped();

    Access m_access;
    std::optional<transfer::ImportPlan> m_plan; ///< Only if the source is a file.
    std::unique_ptr<transfer::ImportSource> m_source;
    std::unique_ptr<ImportWriter> m_writer;
    std::unique_ptr<ImportProgressFile> m_progressFile; ///< Null if it cannot be written.
    ImportProgress m_progress = {};                     ///< As saved last.
    qint64 m_savedAtMs = 0;
    ExitCode m_stopCode = ExitCode::Stopped;
    bool m_isRead = false; ///< The writer has all records.
    qint64 m_refusals = 0;
};

} // namespace

Importer::Importer(const Session &session, const TransferOptions &options)
    : TransferCommand(session, options, "imported")
    , m_access(session.access())
{
}

QByteArray Importer::withFileName(const QByteArray &text) const
{
    return (isStream() ? QByteArray("standard input") : options().file.toUtf8()) + ": " + text;
}

void Importer::start()
{
    if (isStream() || check())
        askCluster([this](const base::api::ClusterStatus &status) { begin(status); });
}

bool Importer::check()
{
    auto source =
        transfer::ImportSource::open(base::realFileSystem(), options().file, options().format);
    if (!source) {
        end(source.error());
        return false;
    }
    const auto plan = transfer::planImport(**source);
    if (!plan) {
        end(console::fileExitCode(plan.error().code),
            withFileName(plan.error().message + "; nothing was written"));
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
    if (!m_plan)
        return fresh;
    fresh.sha256 = m_plan->sha256;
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
        return differs("an import with --" + toText(kept->mode));
    if (kept->sha256 != fresh.sha256 || kept->records > m_plan->records)
        return differs("another version of the file");
    return kept;
}

Result<void> Importer::openAfter(qint64 records)
{
    if (isStream()) {
        m_source = std::make_unique<transfer::ImportSource>(
            [hasEnded = false](qint64 bytesMax) mutable {
                return readStandardInput(bytesMax, hasEnded);
            },
            options().format);
        return {};
    }
    auto source =
        transfer::ImportSource::open(base::realFileSystem(), options().file, options().format);
    if (!source)
        return source.error();
    m_source = std::move(*source);
    while (m_source->records() < records) {
        const auto skipped = m_source->next();
        if (!skipped)
            return {skipped.error().code, withFileName(skipped.error().message)};
        if (!*skipped)
            return {ErrorCode::Invalid, withFileName("it became shorter during the import")};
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
                   node().nodeInUse().toString() +
                       " is not ready or is cut off, and its clock differs from this machine's. "
                       "Values could expire at the wrong time; name another node with --node");
    if (m_plan)
        m_progressFile =
            std::make_unique<ImportProgressFile>(base::realFileSystem(), options().file);
    const auto progress = startingPoint(status.clusterId);
    if (!progress)
        return end(progress.error());
    m_progress = *progress;
    if (const auto opened = openAfter(m_progress.records); !opened)
        return end(opened.error());
    const auto nodeTime = [bootMs] { return bootMs + sinceBootMs(); };
    m_access.cluster = status.clusterId;
    m_access.nodes = node().nodes().candidates(client::NodeList::Time::clock::now());
    m_writer = std::make_unique<ImportWriter>(m_access, options().mode, m_progress, nodeTime);
    // Save now, so that --resume works even if the import stops at once.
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
    for (int i = 0; i < kRecordsAtOnce && !m_isRead && m_writer->hasRoom(); ++i) {
        // Reading standard input can block the event loop, so wait for all answers first.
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
        } else {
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
    isStopped ? finishStopped() : finish();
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
    const auto number = [](qint64 count) { return QByteArray::number(count); };
    const double seconds = static_cast<double>(elapsedMs()) / 1000;
    const QByteArray unclear =
        counts.unclear > 0 ? number(counts.unclear) + " written or existing, " : QByteArray();
    end(counts.failed > 0 ? ExitCode::SomeRefused : ExitCode::Done,
        withFileName("imported: " + number(counts.written) + " written, " + unclear +
                     number(counts.existing) + " skipped existing, " + number(counts.expired) +
                     " skipped expired, " + number(counts.failed) + " failed, in " +
                     QByteArray::number(seconds, 'f', 1) + " s"));
}

void Importer::finishStopped()
{
    saveProgress();
    QByteArray line =
        m_writer->stopReason() + "; imported the first " + QByteArray::number(m_writer->done());
    if (m_plan)
        line += " of " + QByteArray::number(m_plan->records);
    line += " records";
    if (m_progressFile)
        line += "; continue with --resume";
    end(m_stopCode, line);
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
            "input is checked while it is imported.",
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
            if (chosen.file == QLatin1String("/dev/stdin"))
                chosen.file = QStringLiteral("-");
            if (const QFileInfo file(chosen.file); file.exists() && !file.isFile() && !file.isDir())
                return fail(ExitCode::Usage, chosen.file.toUtf8() +
                                                 " is not a regular file; to read a pipe, run: "
                                                 "COMMAND | dynakv import -");
            if (chosen.file == QLatin1String("-") && (chosen.resumes || chosen.isForced))
                return fail(ExitCode::Usage,
                            "--resume and --force need a FILE; standard input can be read only "
                            "once");
            chosen.mode = options->isOverwrite ? ImportMode::Overwrite : ImportMode::OnlyMissing;
            Importer importer(session, chosen);
            importer.start();
            return importer.run();
        }};
}

} // namespace dynakv::cli

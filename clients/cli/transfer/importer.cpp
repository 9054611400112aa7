// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/importer.h"

#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "shared/base/api/hidden_keys.h"
#include "shared/client/exporter.h"
#include "shared/client/result_reader.h"
#include "shared/console/terminal.h"

#include <QCryptographicHash>
#include <QDateTime>

#include <algorithm>
#include <cerrno>

namespace dynakv::cli {
namespace {

using base::ErrorCode;
using base::Result;

constexpr qint64 kSaveMs = 1000;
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

} // namespace

Importer::Importer(Session &session, const TransferOptions &options)
    : TransferCommand(options, options.isBackup ? "restored" : "imported")
    , m_session(session)
    , m_input(standardInput())
    , m_checksFirst(options.isBackup)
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
    if (!mayPrune() || !mayWrite())
        return;
    m_session.client().setDeadlineMs(client::kTransferDeadlineMs);
    if (!options().isBackup || restoreSettings(*status))
        begin(*status);
}

/// Returns whether \a response is a success. If not, ends the command.
bool Importer::succeeded(const Response &response)
{
    if (!isDone(response))
        end(fail(response), {});
    return isDone(response);
}

/// Refuses to begin without a majority. Refuses a restore among existing keys, unless the user has
/// said what happens to them.
bool Importer::mayWrite()
{
    const Response listed = m_session.ask(
        client::listRequest({.prefix = m_session.prefixToRead(options().prefix), .limit = 1}));
    const bool needsEmpty =
        options().isBackup && !options().isModeNamed && !options().resumes && !options().isDryRun;
    if (!needsEmpty && listed.failure.kind != client::FailureKind::NoMajority)
        return true;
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

/// A file that may lack keys of the prefix must not delete them.
bool Importer::mayPrune()
{
    if (!options().prunes)
        return true;
    if (m_plan->damage || m_plan->coverage.withoutMajority > 0)
        end(ExitCode::BadData, withFileName("it may lack keys, so --prune is refused"));
    else if (!options().prefix.startsWith(m_plan->header.prefix))
        end(ExitCode::Usage,
            withFileName("it has only keys that begin with " + m_plan->header.prefix +
                         ", so --prune needs that prefix or a longer one"));
    return !isOver();
}

/// Prints the settings that this restore applies, and then applies them. So the tokens are revoked
/// before any key can be read with them, and a cache cannot take the space of other keys.
bool Importer::restoreSettings(const base::api::ClusterStatus &status)
{
    if (!options().prefix.isEmpty())
        return true;
    transfer::ExportHeader header = m_plan->header;
    std::erase_if(header.revokedTokens,
                  [&status](const auto &token) { return token.second <= status.timeMs / 1000; });
    if (options().isModeNamed && options().mode == WriteMode::OnlyMissing) {
        header.history.clear();
        header.caches.clear();
        header.copies = 0;
    }
    for (const transfer::SettingText &setting : describeSettings(header))
        print("setting from the backup: " + QByteArray(setting.name) + ": " + setting.text);
    if (options().isDryRun)
        return true;
    for (const auto &[id, untilSeconds] : header.revokedTokens) {
        if (!succeeded(m_session.ask(client::revokeRequest(id, untilSeconds))))
            return false;
    }
    for (const QByteArray &prefix : header.caches) {
        if (!succeeded(m_session.ask(client::cacheRequest(prefix, true))))
            return false;
    }
    m_historyRules = header.history;
    return header.copies == 0 || header.copies == status.placement.copies ||
           succeeded(m_session.ask(client::copiesRequest(header.copies)));
}

/// History is turned on after the keys are written. Otherwise each of them would get another
/// version, and the backup would not fit into a cluster of the old size.
bool Importer::restoreHistoryRules()
{
    return std::ranges::all_of(m_historyRules, [this](const auto &rule) {
        return succeeded(m_session.ask(client::keepRequest(rule.first, rule.second)));
    });
}

Result<std::unique_ptr<transfer::ImportSource>> Importer::openSource()
{
    using transfer::ImportSource;
    if (!isStandardInput())
        return ImportSource::open(base::realFileSystem(), options().file, options().format);
    const auto input = [this](qint64 bytesMax) { return m_input(bytesMax); };
    if (isStream())
        return std::make_unique<ImportSource>(input, options().format);
    if (m_spool)
        return std::make_unique<ImportSource>(m_spool->replay(), options().format);
    if (const auto opened = m_spool.emplace().open(); !opened)
        return opened.error();
    return std::make_unique<ImportSource>(m_spool->recording(input), options().format);
}

bool Importer::isStreamJudgedByEnd()
{
    QByteArray start;
    transfer::ImportSource source(
        [&](qint64 bytesMax) {
            auto piece = m_input(bytesMax);
            if (piece)
                start += *piece;
            return piece;
        },
        options().format);
    (void)source.next(); // The next reader reports an error.
    m_input = [start, rest = m_input](qint64 bytesMax) mutable -> Result<QByteArray> {
        const QByteArray piece = start.left(bytesMax);
        start.remove(0, piece.size());
        return piece.isEmpty() ? rest(bytesMax) : piece;
    };
    return source.isJudgedByEnd();
}

bool Importer::leavesOut(const QByteArray &key)
{
    const QByteArray &why = m_source->whyLeftOut();
    if (why.isEmpty())
        return false;
    m_planner->spare(key);
    if (++m_leftOut <= kRefusalsLogged || options().isDryRun)
        print(withFileName(key.left(200) + " is left out, because " + why));
    return true;
}

/// Returns why a file with \a coverage is refused. If it is not, warns of what it may lack.
QByteArray Importer::checkCoverage(const transfer::Coverage &coverage)
{
    if (const QByteArray why = m_session.client().policy().objectionTo(coverage); !why.isEmpty())
        return withFileName(why);
    if (const QByteArray lack = toText(coverage); !lack.isEmpty())
        print(withFileName("warning: when it was written, " + lack));
    return {};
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
    if (const QByteArray objection = checkCoverage(plan->coverage); !objection.isEmpty()) {
        end(ExitCode::BadData, objection + "; nothing was written");
        return false;
    }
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
            withFileName(why + "; nothing was written; --force" +
                         (isStandardInput() ? " with a FILE" : "") + " imports the " + before));
        return false;
    }
    print(withFileName(why + "; importing the " + before + " and skipping the rest"));
    return true;
}

Result<ImportProgress> Importer::startingPoint(const QByteArray &clusterId)
{
    ImportProgress fresh{clusterId, options().mode, {}, 0, {}};
    if (!m_progressFile)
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
        if (!isWanted((*skipped)->key) || leavesOut((*skipped)->key))
            continue;
        m_planner->spare((*skipped)->key);
        // The new version of an entry depends on the one before it.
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
    if (!isStandardInput() && !options().isDryRun)
        m_progressFile =
            std::make_unique<ImportProgressFile>(base::realFileSystem(), options().file);
    const auto progress = startingPoint(status.clusterId);
    if (!progress)
        return end(progress.error());
    m_progress = *progress;
    m_futureEntries = transfer::FutureEntries(nowMs);
    m_planner = std::make_unique<bulk::Planner>(
        m_session.client(), bulk::Planner::Options{options().prefix, options().prunes},
        [this](const auto &done) { supplyPage(done); });
    if (const auto opened = openAfter(m_progress.records); !opened)
        return end(opened.error());
    m_nodeTime = [bootMs] { return bootMs + sinceBootMs(); };
    m_writer = std::make_unique<bulk::ChangeWriter>(m_session.client(), options().mode, m_nodeTime,
                                                    m_progress.records, m_progress.counts);
    // Save now, so that --resume works even if the import stops immediately.
    saveProgress();
    connect(m_writer.get(), &bulk::ChangeWriter::progressed, this, &Importer::pump);
    connect(m_writer.get(), &bulk::ChangeWriter::recordRefused, this,
            [this](qint64 line, const QByteArray &key, const QByteArray &why) {
                if (++m_refusals > kRefusalsLogged)
                    return;
                print(withFileName("line " + QByteArray::number(line) + ", key " +
                                   key.left(64).toPercentEncoding(":/") + ": refused: " + why));
            });
    connect(
        m_writer.get(), &bulk::ChangeWriter::paused, this,
        [this](const QByteArray &why) { print("trying again for up to a minute: " + safe(why)); },
        Qt::SingleShotConnection);
    connect(m_writer.get(), &bulk::ChangeWriter::conflicted, this,
            [this](const QByteArray &key) { print(conflictText(key)); });
    onSignal([this] {
        m_writer->stop("stopped");
        pump();
    });
    if (isStream() && isStreamJudgedByEnd()) {
        m_checksFirst = true;
        if (!check())
            return;
        if (const auto opened = openAfter(0); !opened)
            return end(opened.error());
    }
    pump();
}

client::Result<bulk::Page> Importer::readPage()
{
    bulk::Page page;
    while (m_readError.isEmpty() && !page.isLast && !page.isFull()) {
        if (isStream() && m_source->mayBlock() && !page.changes.empty())
            break;
        const bool isBeforeDamage =
            m_plan && m_plan->damage && m_source->records() == m_plan->records;
        auto record = isBeforeDamage ? std::optional<transfer::ExportRecord>() : m_source->next();
        if (!record) {
            if (record.error().code != ErrorCode::Unavailable)
                m_stopCode = console::fileExitCode(record.error().code);
            m_readError = withFileName(record.error().message);
        } else if (!*record) {
            page.isLast = true;
        } else if (isWanted((*record)->key) && !leavesOut((*record)->key)) {
            (*record)->key = m_futureEntries.rewrite(std::move((*record)->key));
            page.add(bulk::changeOf(**std::move(record), m_source->line()));
        } else {
            page.add({}); // It stands for the record, so that the progress counts it.
        }
    }
    if (page.changes.empty() && !m_readError.isEmpty())
        return bulk::failedPage(m_readError);
    return {std::move(page)};
}

/// Reads the next page of a file while the cluster is asked for the keys of this one.
void Importer::supplyPage(const client::Callback<bulk::Page> &done)
{
    const auto page = m_nextPage ? *std::exchange(m_nextPage, std::nullopt) : readPage();
    done(page);
    if (!isStream() && page.ok() && !page.value->isLast)
        m_nextPage = readPage();
}

/// Compares the next page while the writer sends the last one.
void Importer::planMore()
{
    // Reading standard input can block the event loop, so wait for all responses first. The same
    // holds for an error: the records before it are written.
    const bool mustWait = !m_readError.isEmpty() || (isStream() && m_source->mayBlock());
    if (m_isPlanning || m_isRead || !m_planned.empty() || (mustWait && !m_writer->isIdle()))
        return;
    m_isPlanning = true;
    m_planner->next([this](const client::Result<bulk::Page> &page) {
        m_isPlanning = false;
        if (page.ok()) {
            m_planned.assign(page.value->changes.begin(), page.value->changes.end());
            m_isRead = page.value->isLast;
        } else {
            m_writer->stop(page.failure.message);
        }
        pump();
    });
}

/// Prints what the writer would do with \a change.
void Importer::show(const bulk::Change &change)
{
    const bool isKept = options().mode == WriteMode::OnlyMissing && change.after && change.before;
    if (base::api::isHidden(change.key) || change.hasExpired(m_nodeTime()))
        return;
    if (change.kind == bulk::Change::Kind::Unread)
        return m_writer->stop("cannot read " + change.key.left(128) + ": " + change.fault);
    m_shown.add(isKept ? bulk::Change::Kind::Same : change.kind);
    if (!isKept && change.kind != bulk::Change::Kind::Same)
        cli::print(changeText(change));
}

void Importer::finishDryRun()
{
    if (!m_writer->stopReason().isEmpty())
        return end(m_stopCode, m_writer->stopReason() + "; nothing was written");
    cli::print(m_shown.text());
    end(m_leftOut > 0       ? ExitCode::SomeRefused
        : m_shown.isEmpty() ? ExitCode::Done
                            : ExitCode::Differs,
        {});
}

void Importer::pump()
{
    if (isOver())
        return;
    for (; !m_planned.empty() && m_writer->hasSpace(); m_planned.pop_front()) {
        if (m_planned.front().kind == bulk::Change::Kind::Unread && !m_planned.front().after)
            m_writer->skip();
        else if (options().isDryRun)
            show(m_planned.front());
        else
            m_writer->add(std::move(m_planned.front()));
    }
    const bool isStopped = !m_writer->stopReason().isEmpty();
    if (!isStopped)
        planMore();
    if (!options().isDryRun)
        showProgress(recordsDone(), m_plan ? m_plan->records : 0);
    if (elapsedMs() - m_savedAtMs >= kSaveMs)
        saveProgress();
    if (!m_writer->isIdle() || (!isStopped && !m_isRead))
        return;
    if (options().isDryRun)
        return finishDryRun();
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
    m_progress.records = recordsDone();
    m_progress.counts = m_writer->counts();
    if (const auto saved = m_progressFile->save(m_progress); !saved) {
        print(saved.error().message + "; --resume will not work for this import");
        m_progressFile.reset();
    }
}

/// Tells the caches of the clients that no more keys will come.
void Importer::noteEndOfRestore()
{
    const auto prefix = restoredPrefix(m_plan->header, m_plan->coverage, options().prefix);
    if (!prefix || m_writer->counts().failed > 0)
        return;
    const Response noted = m_session.ask(client::restoredRequest(*prefix));
    if (const QByteArray warning = client::restoredWarning(noted); !warning.isEmpty())
        print("warning: " + warning);
}

void Importer::finish()
{
    saveProgress();
    if (!restoreHistoryRules())
        return;
    if (options().isBackup)
        noteEndOfRestore();
    if (m_progressFile) {
        if (const auto removed = m_progressFile->remove(); !removed)
            print(removed.error().message);
    }
    if (m_source->flagged() > 0)
        print(withFileName("the flags of " + countText(m_source->flagged(), "key") +
                           " were left out, because DynaKV stores only values"));
    const WriteCounts &counts = m_writer->counts();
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
    const auto ifAny = [&](qint64 count, const char *what) {
        return count > 0 ? number(count) + what : QByteArray();
    };
    end(m_leftOut > 0 ? ExitCode::SomeRefused : exitCodeOf(counts),
        withFileName(verb() + ": " + number(counts.written) + " written, " +
                     ifAny(counts.deleted, " deleted, ") + ifAny(counts.same, " unchanged, ") +
                     number(counts.existing) + " skipped existing, " + number(counts.expired) +
                     " skipped expired, " + ifAny(m_leftOut, " left out, ") +
                     number(counts.failed) + " failed, in " + QByteArray::number(seconds, 'f', 1) +
                     " s"));
}

void Importer::finishStopped()
{
    saveProgress();
    QByteArray line =
        m_writer->stopReason() + "; " + verb() + " the first " + QByteArray::number(recordsDone());
    if (m_plan)
        line += " of " + QByteArray::number(m_plan->records);
    line += " records";
    if (m_writer->isOutcomeUnknown())
        line += ", and perhaps some later ones";
    if (m_progressFile)
        line += "; to continue, add --resume to the same command";
    end(m_writer->isOutcomeUnknown() ? ExitCode::OutcomeUnknown : m_stopCode, line);
}

} // namespace dynakv::cli

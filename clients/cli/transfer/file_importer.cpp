// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/file_importer.h"

#include "clients/cli/output.h"
#include "shared/base/api/hidden_keys.h"

#include <QCryptographicHash>

namespace dynakv::cli {
namespace {

using base::ErrorCode;
using base::Result;

constexpr qint64 kSaveMs = 1000;
constexpr qint64 kRefusalsLogged = 20;

} // namespace

FileImporter::FileImporter(Session &session, const TransferOptions &options, QByteArray verb)
    : Importer(session, options, verb)
    , m_verb(std::move(verb))
    , m_input(options.file, options.format)
{
}

QByteArray FileImporter::withFileName(const QByteArray &text) const
{
    return m_input.name() + ": " + text;
}

bool FileImporter::isWanted(const QByteArray &key) const
{
    if (!base::api::isHidden(key))
        return key.startsWith(options().prefix);
    return writesHistory() &&
           key.sliced(base::api::kHiddenPrefix.size()).startsWith(options().prefix);
}

void FileImporter::start()
{
    if ((!m_input.isStream() && !check()) || !askCluster() || !mayPrune())
        return;
    const QByteArray readable = session().prefixToRead(options().prefix);
    if (beforeWrites(session().ask(client::listRequest({.prefix = readable, .limit = 1}))))
        begin();
}

/// Refuses to begin without a majority.
bool FileImporter::beforeWrites(const Response &listed)
{
    return listed.failure.kind != client::FailureKind::NoMajority || succeeded(listed);
}

QByteArray FileImporter::adviceOnDamage(qint64 intact, bool) const
{
    if (intact == 0)
        return {};
    return QByteArray("; --force") + (m_input.isStandardInput() ? " with a FILE" : "") +
           " imports the " + countText(intact, "record") + " before it";
}

/// A file that may lack keys of the prefix must not delete them.
bool FileImporter::mayPrune()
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

bool FileImporter::leavesOut(const QByteArray &key)
{
    const QByteArray &why = m_source->whyLeftOut();
    if (why.isEmpty())
        return false;
    planner().spare(key);
    if (++m_leftOut <= kRefusalsLogged || options().isDryRun)
        print(withFileName(key.left(200) + " is left out, because " + why));
    return true;
}

/// Returns why a file with \a coverage is refused. If it is not, warns of what it may lack.
QByteArray FileImporter::checkCoverage(const transfer::Coverage &coverage)
{
    if (const QByteArray why = session().client().policy().objectionTo(coverage); !why.isEmpty())
        return withFileName(why);
    if (const QByteArray lack = toText(coverage); !lack.isEmpty())
        print(withFileName("warning: when it was written, " + lack));
    return {};
}

bool FileImporter::check()
{
    auto source = m_input.open();
    if (!source) {
        end(source.error());
        return false;
    }
    const auto plan = transfer::planImport(**source);
    if (!plan) {
        const bool isExport = (*source)->exportSoFar().hasHeader();
        end(console::fileExitCode(plan.error().code),
            withFileName(
                plan.error().message + "; nothing was written" +
                (plan.error().code == ErrorCode::Invalid ? adviceOnDamage(0, isExport) : "")));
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
    if (!options().isForced) {
        end(ExitCode::BadData,
            withFileName(why + "; nothing was written" +
                         adviceOnDamage(plan->records, (*source)->exportSoFar().hasHeader())));
        return false;
    }
    print(withFileName(why + "; importing the " + before + " and skipping the rest"));
    return true;
}

Result<ImportProgress> FileImporter::startingPoint(const QByteArray &clusterId)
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
        return base::Error{ErrorCode::Conflict,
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
        return base::Error{
            ErrorCode::Conflict,
            withFileName("the run that stopped had --" + toText(kept->mode) +
                         "; use that option again, or start again without --resume")};
    if (kept->sha256 != fresh.sha256 || kept->records > m_plan->records)
        return differs("another version of the file, or another prefix");
    return kept;
}

Result<void> FileImporter::openAfter(qint64 records)
{
    auto source = m_input.open();
    if (!source)
        return source.error();
    m_source = std::move(*source);
    while (m_source->records() < records) {
        const auto skipped = m_source->next();
        if (!skipped)
            return base::Error{skipped.error().code, withFileName(skipped.error().message)};
        if (!*skipped)
            return base::Error{ErrorCode::Invalid,
                               withFileName("it became shorter during the import")};
        if (!isWanted((*skipped)->key) || leavesOut((*skipped)->key))
            continue;
        planner().spare((*skipped)->key);
        // The new version of an entry depends on the one before it.
        m_futureEntries.rewrite((*skipped)->key);
    }
    return {};
}

void FileImporter::begin()
{
    if (!m_input.isStandardInput() && !options().isDryRun)
        m_progressFile =
            std::make_unique<ImportProgressFile>(base::realFileSystem(), options().file);
    const auto progress = startingPoint(status().clusterId);
    if (!progress)
        return end(progress.error());
    m_progress = *progress;
    m_futureEntries = transfer::FutureEntries(clusterTimeMs());
    prepare(
        options().prefix, [this](const auto &done) { supplyPage(done); }, m_progress.records,
        m_progress.counts);
    if (m_input.isStream() && m_input.isJudgedByEnd()) {
        m_input.keepCopy();
        if (!check())
            return;
    }
    if (const auto opened = openAfter(m_progress.records); !opened)
        return end(opened.error());
    // Save now, so that --resume works even if the import stops immediately.
    saveProgress();
    startLoop();
}

client::Result<bulk::Page> FileImporter::readPage()
{
    bulk::Page page;
    while (m_readError.isEmpty() && !page.isLast && !page.isFull()) {
        if (m_input.isStream() && m_source->mayBlock() && !page.changes.empty())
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
void FileImporter::supplyPage(const client::Callback<bulk::Page> &done)
{
    const auto page = m_nextPage ? *std::exchange(m_nextPage, std::nullopt) : readPage();
    done(page);
    if (!m_input.isStream() && page.ok() && !page.value->isLast)
        m_nextPage = readPage();
}

bool FileImporter::skips(const bulk::Change &change) const
{
    return change.kind == bulk::Change::Kind::Unread && !change.after;
}

/// Reading standard input can block the event loop, so all responses must come first. The same
/// holds for an error: the records before it are written.
bool FileImporter::mustWait() const
{
    return !m_readError.isEmpty() || (m_input.isStream() && m_source->mayBlock());
}

void FileImporter::show(const bulk::Change &change)
{
    cli::print(changeText(change, options().wantsValues));
}

void FileImporter::noteRefusal(qint64 line, const QByteArray &key, const QByteArray &why)
{
    if (++m_refusals <= kRefusalsLogged)
        print(withFileName("line " + QByteArray::number(line) + ", key " +
                           key.left(64).toPercentEncoding(":/") + ": refused: " + why));
}

void FileImporter::noteProgress()
{
    if (!options().isDryRun)
        showProgress(recordsDone(), m_plan ? m_plan->records : 0);
    if (elapsedMs() - m_savedAtMs >= kSaveMs)
        saveProgress();
}

void FileImporter::finishDryRun()
{
    if (!writer().stopReason().isEmpty())
        return end(m_stopCode, writer().stopReason() + "; nothing was written");
    cli::print(previewed().text());
    const bool fits = obstacles().fitsIntoMemory();
    end(m_leftOut + m_refusals > 0 || !fits ? ExitCode::SomeRefused
        : previewed().isEmpty()             ? ExitCode::Done
                                            : ExitCode::Differs,
        fits ? QByteArray() : lackOfMemoryText(obstacles()));
}

void FileImporter::saveProgress()
{
    m_savedAtMs = elapsedMs();
    if (!m_progressFile)
        return;
    m_progress.records = recordsDone();
    m_progress.counts = writer().counts();
    if (const auto saved = m_progressFile->save(m_progress); !saved) {
        print(saved.error().message + "; --resume will not work for this import");
        m_progressFile.reset();
    }
}

void FileImporter::finish()
{
    if (!writer().stopReason().isEmpty())
        return finishStopped();
    saveProgress();
    if (!afterWrites())
        return;
    if (m_progressFile) {
        if (const auto removed = m_progressFile->remove(); !removed)
            print(removed.error().message);
    }
    if (m_source->flagged() > 0)
        print(withFileName("the flags of " + countText(m_source->flagged(), "key") +
                           " were left out, because DynaKV stores only values"));
    const WriteCounts &counts = writer().counts();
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
        withFileName(m_verb + ": " + number(counts.written) + " written, " +
                     ifAny(counts.deleted, " deleted, ") + ifAny(counts.same, " unchanged, ") +
                     number(counts.existing) + " skipped existing, " + number(counts.expired) +
                     " skipped expired, " + ifAny(m_leftOut, " left out, ") +
                     number(counts.failed) + " failed, in " + QByteArray::number(seconds, 'f', 1) +
                     " s"));
}

void FileImporter::finishStopped()
{
    saveProgress();
    QByteArray line =
        writer().stopReason() + "; " + m_verb + " the first " + QByteArray::number(recordsDone());
    if (m_plan)
        line += " of " + QByteArray::number(m_plan->records);
    line += " records";
    if (writer().isOutcomeUnknown())
        line += ", and perhaps some later ones";
    if (m_progressFile)
        line += "; to continue, add --resume to the same command";
    end(writer().isOutcomeUnknown() ? ExitCode::OutcomeUnknown : m_stopCode, line);
}

} // namespace dynakv::cli

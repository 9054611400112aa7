// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/command.h"

#include "clients/cli/keys/key_options.h"
#include "clients/cli/output.h"
#include "clients/cli/transfer/transfer_command.h"
#include "clients/cli/transfer/transfer_pace.h"
#include "shared/transfer/export_file.h"

#include <QDateTime>
#include <QTimer>

#include <algorithm>
#include <utility>

namespace dynakv::cli {
namespace {

transfer::ExportRecord recordOf(const client::ListedValue &listed)
{
    return {listed.entry.key,     listed.value.bytes,       listed.value.contentType,
            listed.entry.version, listed.entry.updatedAtMs, listed.entry.expiresAtMs};
}

/// Runs `dynakv export`: reads all keys page by page, in byte order, and writes them.
/// Requests the next page while it writes the current one. Keys can change between pages.
class Exporter final : public TransferCommand
{
public:
    Exporter(const Session &session, const TransferOptions &options);

    void start();

private:
    void begin(const base::api::ClusterStatus &status);
    void requestPage();
    void onPage(const client::Answer<client::ValuePage> &answer);
    void onFailure(const client::Failure &failure);
    bool write(const client::ValuePage &page);
    void finish();
    void stop(ExitCode code, const QByteArray &why);
    /// Returns whether \a done succeeded. If not, stops the export.
    bool succeeded(const base::Result<void> &done);

    transfer::ExportFile m_file;
    client::ListQuery m_query = {};
    bool m_hasWarned = false; ///< Of a node that is cut off.
    RetryPause m_pause;
    QTimer m_patience;  ///< Runs while the export waits for a page.
    qint64 m_total = 0; ///< Estimated number of keys.
};

} // namespace

Exporter::Exporter(const Session &session, const TransferOptions &options)
    : TransferCommand(session, options, "exported")
    , m_file(base::realFileSystem(), options.file)
{
    m_query.prefix = session.prefixToRead(options.prefix);
    m_query.limit = base::limits::kPageKeysMax;
    m_patience.setSingleShot(true);
    m_patience.setInterval(5000);
    connect(&m_patience, &QTimer::timeout, this,
            [this] { print("the node has sent no keys for 5 s; still trying"); });
}

void Exporter::start()
{
    askCluster([this](const base::api::ClusterStatus &status) { begin(status); });
}

void Exporter::begin(const base::api::ClusterStatus &status)
{
    const transfer::ExportHeader header{status.clusterId, status.nodeId, m_query.prefix,
                                        QDateTime::currentMSecsSinceEpoch()};
    if (const auto opened = options().resumes ? m_file.resume(header) : m_file.create(header);
        !opened)
        return end(opened.error());
    m_hasWarned = isCutOff(status);
    if (m_hasWarned)
        warnOfCutOffNode();
    warnIfClockIsWrong(status);
    // No handler for standard output: it could not run while a write to a full pipe blocks.
    if (m_file.isFile())
        onSignal([this] { stop(ExitCode::Stopped, "stopped"); });
    m_query.from = m_file.lastKey();
    node().setSilenceTimeoutMs(kTransferSilenceMs); // Only now, to pass over a stopped node soon.
    requestPage();
    m_patience.start();
}

void Exporter::requestPage()
{
    node().values(m_query, this,
                  [this](const client::Answer<client::ValuePage> &answer) { onPage(answer); });
}

void Exporter::onPage(const client::Answer<client::ValuePage> &answer)
{
    if (isOver())
        return;
    if (!answer.ok())
        return onFailure(answer.failure);
    if (answer.isCutOff && !std::exchange(m_hasWarned, true))
        warnOfCutOffNode();
    m_pause.succeeded();
    const client::ValuePage &page = *answer.value;
    m_total = std::max(m_total, page.totalEstimate);
    m_query.after = page.next;
    if (!page.next.isEmpty())
        requestPage();
    if (!write(page))
        return;
    showProgress(m_file.records(), m_total);
    m_patience.start();
    if (page.next.isEmpty())
        finish();
}

void Exporter::onFailure(const client::Failure &failure)
{
    const auto pauseMs = failure.problem.status == client::kUnavailable
                             ? m_pause.refused(failure.retryAfterSeconds, elapsedMs())
                             : std::nullopt;
    if (pauseMs)
        QTimer::singleShot(*pauseMs, this, [this] {
            if (!isOver())
                requestPage();
        });
    else
        stop(ExitCode::Stopped, failure.message);
}

bool Exporter::write(const client::ValuePage &page)
{
    for (const client::ListedValue &listed : page.keys) {
        // After --resume, `from` is the last key of the file. Do not write it again.
        const bool isWritten = listed.entry.key <= m_query.from && !m_query.from.isEmpty();
        if (!isWritten && !succeeded(m_file.add(recordOf(listed))))
            return false;
    }
    return succeeded(m_file.flush());
}

void Exporter::finish()
{
    const auto trailer = m_file.finish();
    if (!trailer)
        return stop(console::fileExitCode(trailer.error().code), trailer.error().message);
    QByteArray line = "exported " + countText(trailer->count, "key") + " in " +
                      QByteArray::number(static_cast<double>(elapsedMs()) / 1000, 'f', 1) +
                      " s, sha256 " + trailer->sha256;
    // The prefix was perhaps meant as the name of a file.
    if (trailer->count == 0 && !options().prefix.isEmpty())
        line += "; no key begins with " + options().prefix + ". --output FILE names a file";
    end(ExitCode::Done, line);
}

void Exporter::stop(ExitCode code, const QByteArray &why)
{
    QByteArray line =
        why + "; exported " + countText(m_file.records(), "key") + "; the export is incomplete";
    if (m_file.isFile())
        line += "; continue with --resume";
    end(code, line);
}

bool Exporter::succeeded(const base::Result<void> &done)
{
    if (!done)
        stop(console::fileExitCode(done.error().code), done.error().message);
    return done.ok();
}

Command exportCommand()
{
    const auto options = std::make_shared<TransferOptions>();
    return {
        .name = "export",
        .summary = "write all keys and values to a file",
        .details =
            "The file has a header, one line of JSON for each key, and a checksum. The file is\n"
            "called FILE.partial until it is complete. Keys can change during an export; "
            "for all data of one\n"
            "moment, use `backup`.",
        .options = {prefixOption(options->prefix),
                    option("output", "FILE", into(options->file, console::parseOutput),
                           "write to FILE, and replace it if it exists (default: standard output)"),
                    toggle("resume", options->resumes, "continue an interrupted export to FILE"),
                    progressOption(options->showsProgress)},
        .examples = {{"export --output keys.ndjson", "everything"},
                     {"export user/ --output users.ndjson", "only keys that begin with user/"}},
        .synonyms = {"dump", "save", "download"},
        .run = [options](Session &session) {
            if (options->resumes && options->file.isEmpty())
                return fail(ExitCode::Usage,
                            "--resume continues a file; name it with --output FILE");
            if (options->prefix == "-") // As for `import` and `backup`: standard output.
                options->prefix.clear();
            Exporter exporter(session, *options);
            exporter.start();
            return exporter.run();
        }};
}

} // namespace dynakv::cli

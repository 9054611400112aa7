// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/exporter.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/client/collection_parts.h"
#include "shared/client/result_reader.h"
#include "shared/client/api.h"

#include <QDateTime>
#include <QPointer>

#include <algorithm>
#include <utility>

namespace dynakv::client {
namespace {

transfer::ExportRecord recordOf(const ListedValue &row)
{
    const auto &[entry, value] = row;
    return {entry.key,     value.bytes,       value.contentType,
            entry.version, entry.updatedAtMs, entry.expiresAtMs};
}

} // namespace

Exporter::Exporter(RestClient &client, Options options)
    : m_client(client)
    , m_options(std::move(options))
    , m_mayBeStale(client.policy().isWaived)
    , m_file(base::realFileSystem(), m_options.path, !m_mayBeStale)
    , m_snapshot(client, m_options.prefix)
{
}

Exporter::~Exporter()
{
    if (!isResumable())
        m_file.discard(); // A finished file has another name by now.
}

bool Exporter::isResumable() const
{
    return !m_options.isBackup && m_options.selection.ranges.empty() && !m_mayBeStale &&
           m_file.isFile() && (m_options.resumes || m_file.records() > 0);
}

void Exporter::start()
{
    const auto then = [this](const Result<base::api::ClusterStatus> &answer) {
        if (answer.ok())
            begin(*answer.value);
        else
            fail(answer.failure);
    };
    m_client.cluster(m_running.get(), then, true);
}

void Exporter::stop(const QByteArray &why)
{
    fail(Failure{FailureKind::Refused, why});
}

void Exporter::begin(const base::api::ClusterStatus &status)
{
    if (status.clusterId.isEmpty())
        return stop("the node has not joined a cluster yet");
    if (status.self().has("clock_wrong"))
        Q_EMIT warned("the node's clock may be wrong, so values with an expiry may be missing");
    m_client.setDeadlineMs(kTransferDeadlineMs); // Only now, to pass over a frozen node soon.
    m_header = {status.clusterId, status.nodeId, m_options.prefix,
                QDateTime::currentMSecsSinceEpoch()};
    if (!m_options.isBackup)
        return openFile();
    m_header.copies = status.placement.copies;
    m_header.caches.assign(status.caches.begin(), status.caches.end());
    addRevokedTokens();
}

void Exporter::addRevokedTokens()
{
    const auto done = [this](const auto &tokens) {
        if (!tokens.ok())
            return fail(tokens.failure);
        m_header.revokedTokens = *tokens.value;
        addHistoryRules();
    };
    m_client.send(revokedTokensRequest(), readRevokedTokens, m_running.get(), done);
}

void Exporter::addHistoryRules()
{
    const auto done = [this](const auto &rules) {
        if (!rules.ok())
            return fail(rules.failure);
        m_header.history = *rules.value;
        openFile();
    };
    m_client.send(historyRulesRequest(), readHistoryRules, m_running.get(), done);
}

void Exporter::openFile()
{
    if (!m_options.resumes)
        return openSnapshot();
    if (const auto opened = m_file.resume(m_header); !opened)
        return fail(opened.error());
    m_hasBegun = true;
    if (m_file.header().snapshot.isEmpty())
        return openSnapshot();
    m_snapshot.adopt(m_file.header().snapshot);
    readPages();
}

void Exporter::openSnapshot()
{
    if (!m_options.wantsSnapshot || m_mayBeStale)
        return beginFile({});
    m_snapshot.open(m_running.get(), [this](const Result<OpenedSnapshot> &opened) {
        if (opened.ok())
            beginFile(*opened.value);
        else
            fail(opened.failure);
    });
}

void Exporter::beginFile(const OpenedSnapshot &snapshot)
{
    m_whyNoSnapshot =
        snapshot.reason.isEmpty() ? QByteArray() : client::whyNoSnapshot(snapshot.reason);
    if (m_hasBegun && m_file.header().snapshot.isEmpty() && snapshot.id.isEmpty())
        return readPages(); // A resumed file that is no snapshot goes on as such.
    transfer::ExportHeader header = m_header;
    header.snapshot = snapshot.id;
    header.snapshotAtMs = snapshot.atMs;
    if (const auto created = m_file.create(header); !created)
        return fail(created.error());
    m_entries = 0;
    if (std::exchange(m_hasBegun, true))
        Q_EMIT beganAgain();
    readPages();
}

void Exporter::readPages()
{
    m_resumedKey = m_file.lastKey();
    Selection selection = m_options.selection;
    if (selection.ranges.empty())
        selection.ranges.push_back({m_options.prefix});
    m_pages.emplace(m_client, std::move(selection),
                    ListQuery{.from = m_resumedKey,
                              .limit = base::limits::kPageKeysMax,
                              .hasHistory = m_options.isBackup,
                              .hasValues = true,
                              .isOfMajority = true,
                              .snapshot = m_file.header().snapshot,
                              .leavesParts = true});
    requestPage();
}

void Exporter::requestPage()
{
    m_pages->read([this](const Result<SelectionReader::Page> &answer) {
        if (!m_running)
            return;
        if (!answer.ok())
            return failPage(answer.failure);
        const SelectionReader::Page &page = *answer.value;
        m_coverage.add(page.coverage);
        m_total = std::max(m_total, page.totalEstimate);
        write(std::make_shared<const SelectionReader::Page>(page), 0);
    });
}

void Exporter::failPage(Failure failure)
{
    if (m_file.canBeginAgain() && m_snapshot.beginsAgainAfter(failure))
        return openSnapshot();
    if (failure.kind == FailureKind::NoSnapshot && !m_file.canBeginAgain())
        failure.message = failure.message.chopped(failure.message.endsWith('.') ? 1 : 0) +
                          "; standard output cannot be rewritten, so repeat the command";
    fail(failure);
}

/// Writes the keys of \a page from the index \a first on, and goes on with the next page.
void Exporter::write(const std::shared_ptr<const SelectionReader::Page> &page, std::size_t first)
{
    for (std::size_t i = first; i < page->keys.size(); ++i) {
        const auto &[entry, value] = page->keys[i];
        if (entry.key == m_resumedKey || base::api::isRestoreMark(entry.key))
            continue;
        if (value.largeCount > 0)
            return writeLarge(page, i);
        if (const auto added = m_file.add(recordOf(page->keys[i])); !added)
            return fail(added.error());
        m_entries += base::api::isHidden(entry.key) ? 1 : 0;
    }
    if (const auto flushed = m_file.flush(); !flushed)
        return fail(flushed.error());
    const QPointer<QObject> isRunning(m_running.get());
    Q_EMIT progressed(records(), std::max(m_total, records()));
    if (isRunning && page->isLast)
        finish();
    else if (isRunning)
        requestPage();
}

void Exporter::writeLarge(const std::shared_ptr<const SelectionReader::Page> &page,
                          std::size_t index)
{
    const auto take = [=, this](const Result<Part> &part) {
        if (!part.ok()) {
            failPage(part.failure);
            return false;
        }
        transfer::ExportRecord record = recordOf(page->keys[index]);
        record.value = part.value->json;
        record.hasMore = part.value->next != 0;
        const auto written = m_file.add(record).and_then([this] { return m_file.flush(); });
        if (!written)
            fail(written.error());
        else if (!record.hasMore)
            write(page, index + 1);
        return written.has_value();
    };
    readParts(m_client, page->keys[index].entry, m_file.header().snapshot, m_running.get(), take);
}

void Exporter::finish()
{
    const auto trailer = m_file.finish(m_coverage);
    if (!trailer)
        return fail(trailer.error());
    end(true, [this, trailer = *trailer] { Q_EMIT finished(trailer); });
}

void Exporter::fail(const Failure &failure)
{
    end(false, [this, failure] { Q_EMIT requestFailed(failure); });
}

void Exporter::fail(const base::Error &error)
{
    end(false, [this, error] { Q_EMIT fileFailed(error); });
}

void Exporter::end(bool isComplete, std::function<void()> report)
{
    if (!std::exchange(m_running, nullptr))
        return;
    if (!isResumable())
        m_file.discard();
    else if (!isComplete && m_hasBegun)
        m_snapshot.leaveOpen();
    m_snapshot.release(std::move(report));
}

} // namespace dynakv::client

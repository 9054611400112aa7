// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/exporter.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/client/result_reader.h"
#include "shared/client/api.h"

#include <QDateTime>
#include <QPointer>

#include <algorithm>
#include <utility>

namespace dynakv::client {

Exporter::Exporter(RestClient &client, Options options)
    : m_client(client)
    , m_options(std::move(options))
    , m_mayBeStale(client.policy().isWaived)
    , m_file(base::realFileSystem(), m_options.path, !m_mayBeStale)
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
            Q_EMIT requestFailed(answer.failure);
    };
    m_client.cluster(this, then, true);
}

void Exporter::begin(const base::api::ClusterStatus &status)
{
    if (status.clusterId.isEmpty()) {
        Q_EMIT requestFailed({FailureKind::Refused, "the node has not joined a cluster yet"});
        return;
    }
    if (status.self().has("clock_wrong"))
        Q_EMIT warned("the node's clock may be wrong, so values with an expiry may be missing");
    m_client.setDeadlineMs(kTransferDeadlineMs); // Only now, to pass over a frozen node soon.
    transfer::ExportHeader header{status.clusterId, status.nodeId, m_options.prefix,
                                  QDateTime::currentMSecsSinceEpoch()};
    if (!m_options.isBackup)
        return open(header);
    header.copies = status.placement.copies;
    header.caches.assign(status.caches.begin(), status.caches.end());
    addRevokedTokens(std::move(header));
}

void Exporter::addRevokedTokens(transfer::ExportHeader header)
{
    const auto done = [this, header](const auto &tokens) mutable {
        if (!tokens.ok())
            return Q_EMIT requestFailed(tokens.failure);
        header.revokedTokens = *tokens.value;
        addHistoryRules(header);
    };
    m_client.send(revokedTokensRequest(), readRevokedTokens, this, done);
}

void Exporter::addHistoryRules(transfer::ExportHeader header)
{
    const auto done = [this, header](const auto &rules) mutable {
        if (!rules.ok())
            return Q_EMIT requestFailed(rules.failure);
        header.history = *rules.value;
        open(header);
    };
    m_client.send(historyRulesRequest(), readHistoryRules, this, done);
}

void Exporter::open(const transfer::ExportHeader &header)
{
    const auto opened = m_options.resumes ? m_file.resume(header) : m_file.create(header);
    if (!opened) {
        Q_EMIT fileFailed(opened.error());
        return;
    }
    m_hasBegun = true;
    m_resumedKey = m_file.lastKey();
    Selection selection = m_options.selection;
    if (selection.ranges.empty())
        selection.ranges.push_back({m_options.prefix});
    m_pages.emplace(m_client, std::move(selection),
                    ListQuery{.from = m_resumedKey,
                              .limit = base::limits::kPageKeysMax,
                              .hasHistory = m_options.isBackup,
                              .hasValues = true,
                              .isOfMajority = true});
    requestPage();
}

void Exporter::requestPage()
{
    m_pages->read([this](const Result<SelectionReader::Page> &answer) {
        if (!answer.ok()) {
            Q_EMIT requestFailed(answer.failure);
            return;
        }
        const SelectionReader::Page &page = *answer.value;
        m_coverage.add(page.coverage);
        m_total = std::max(m_total, page.totalEstimate);
        const QPointer<Exporter> alive(this);
        if (const auto written = write(page); !written)
            Q_EMIT fileFailed(written.error());
        else if (alive && !page.isLast)
            requestPage();
    });
}

base::Result<void> Exporter::write(const SelectionReader::Page &page)
{
    for (const auto &[entry, value] : page.keys) {
        if (entry.key == m_resumedKey || base::api::isRestoreMark(entry.key))
            continue;
        if (auto added = m_file.add({entry.key, value.bytes, value.contentType, entry.version,
                                     entry.updatedAtMs, entry.expiresAtMs});
            !added)
            return added;
        m_entries += base::api::isHidden(entry.key) ? 1 : 0;
    }
    if (auto flushed = m_file.flush(); !flushed)
        return flushed;
    Q_EMIT progressed(records(), std::max(m_total, records()));
    if (!page.isLast)
        return {};
    const auto trailer = m_file.finish(m_coverage);
    if (!trailer)
        return trailer.error();
    Q_EMIT finished(*trailer);
    return {};
}

} // namespace dynakv::client

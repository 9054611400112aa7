// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/importer.h"

#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "shared/base/api/hidden_keys.h"
#include "shared/client/exporter.h"
#include "shared/client/result_reader.h"

namespace dynakv::cli {

Importer::Importer(Session &session, const TransferOptions &options, QByteArray verb)
    : TransferCommand(options, std::move(verb))
    , m_session(session)
{
}

bool Importer::succeeded(const Response &response)
{
    if (!isDone(response))
        end(fail(response), {});
    return isDone(response);
}

qint64 Importer::clusterTimeMs() const
{
    // The clock of this machine may differ, or be set meanwhile.
    return m_clusterBootMs + sinceBootMs();
}

bool Importer::askCluster()
{
    const Response found = m_session.askCluster(true);
    if (!succeeded(found))
        return false;
    const auto answer = client::readCluster(found);
    if (!answer)
        end(failToRead(found, answer.error()), {});
    else if (answer->clusterId.isEmpty())
        end(ExitCode::Stopped,
            found.node.toString() + " has not joined a cluster yet; try again later");
    else if (isClockInDoubt(*answer))
        end(ExitCode::Refused,
            found.node.toString() +
                " is not ready or is cut off, and its clock differs from this machine's. "
                "Values could expire at the wrong time; name another node with --node");
    if (isOver())
        return false;
    m_status = *answer;
    m_clusterBootMs = m_status.timeMs - sinceBootMs();
    m_obstacles.emplace(m_status, *m_session.rights());
    return true;
}

void Importer::prepare(const QByteArray &prefix, bulk::Source source, qint64 done,
                       const WriteCounts &counts)
{
    using bulk::ChangeWriter;
    m_session.client().setDeadlineMs(client::kTransferDeadlineMs);
    m_planner = std::make_unique<bulk::Planner>(
        m_session.client(), bulk::Planner::Options{prefix, options().prunes}, std::move(source));
    m_writer = std::make_unique<ChangeWriter>(
        m_session.client(), options().mode, [this] { return clusterTimeMs(); }, done, counts);
    connect(m_writer.get(), &ChangeWriter::progressed, this, &Importer::pump);
    connect(m_writer.get(), &ChangeWriter::recordRefused, this, &Importer::noteRefusal);
    connect(
        m_writer.get(), &ChangeWriter::paused, this,
        [this](const QByteArray &why) { print("trying again for up to a minute: " + why); },
        Qt::SingleShotConnection);
    connect(m_writer.get(), &ChangeWriter::conflicted, this,
            [this](const QByteArray &key) { print(conflictText(key)); });
    onSignal([this] {
        m_writer->stop("stopped");
        pump();
    });
}

void Importer::pump()
{
    if (isOver())
        return;
    for (; !m_planned.empty() && m_writer->hasSpace(); m_planned.pop_front()) {
        if (skips(m_planned.front()))
            m_writer->skip();
        else if (options().isDryRun)
            preview(m_planned.front());
        else
            m_writer->add(std::move(m_planned.front()));
    }
    const bool isStopped = !m_writer->stopReason().isEmpty();
    if (!isStopped)
        planMore();
    noteProgress();
    const bool isComplete = m_isRead && m_planned.empty();
    if (m_isPlanning || !m_writer->isIdle() || (!isStopped && !isComplete))
        return;
    if (options().isDryRun)
        finishDryRun();
    else
        finish();
}

void Importer::planMore()
{
    if (m_isPlanning || m_isRead || !m_planned.empty() || (mustWait() && !m_writer->isIdle()))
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

/// Counts what the writer would do with \a change.
void Importer::preview(const bulk::Change &change)
{
    using Kind = bulk::Change::Kind;
    if (base::api::isHidden(change.key) || change.hasExpired(clusterTimeMs()))
        return;
    if (change.kind == Kind::Unread)
        return m_writer->stop("cannot read " + change.key.left(128) + ": " + change.fault);
    const bool isKept = options().mode == WriteMode::OnlyMissing && change.after && change.before;
    if (isKept || change.kind == Kind::Same)
        return m_previewed.add(Kind::Same);
    if (const QByteArray why = m_obstacles->add(change); !why.isEmpty())
        return noteRefusal(change.line, change.key, why);
    m_previewed.add(change.kind);
    show(change);
}

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/bulk/bulk_job.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/progress_dialog.h"
#include "admin-gui/widgets/question_dialog.h"
#include "shared/bulk/cluster_source.h"
#include "shared/bulk/file_source.h"
#include "shared/bulk/revert_plan.h"
#include "shared/client/api.h"
#include "shared/client/history.h"
#include "shared/client/result_reader.h"

#include <QFileInfo>

namespace dynakv::admin {

static QString keysText(const QByteArray &prefix)
{
    return prefix.isEmpty() ? BulkJob::tr("all keys") : displayKey(prefix);
}

BulkJob::BulkJob(QWidget *page, Session &session, QString clusterName)
    : QObject(page)
    , m_page(page)
    , m_session(session)
    , m_target(&session)
    , m_targetName(std::move(clusterName))
    , m_source(&session)
{
    connect(&session, &Session::stateChanged, this, [this](Session::State state) {
        if (state == Session::State::Idle) // The job must not outlive the client.
            end();
    });
}

BulkJob::~BulkJob()
{
    delete m_progress;
}

void BulkJob::importFile(const QString &path)
{
    m_preview = {tr("Import into %1").arg(m_targetName),
                 tr("These keys in %1 differ from the cluster.").arg(QFileInfo(path).fileName())};
    compareFile(path, transfer::ImportFormat::Records, {});
}

void BulkJob::restore(const QString &path, const QByteArray &prefix)
{
    m_preview = {tr("Restore %1 into %2").arg(keysText(prefix), m_targetName),
                 tr("Keys that are not in %1 are deleted only if you tick them. To restore the "
                    "history and the settings too, use “dynakv restore”.")
                     .arg(QFileInfo(path).fileName())};
    m_isRestore = true;
    compareFile(path, transfer::ImportFormat::Export, {prefix, true});
}

void BulkJob::revert(const QByteArray &prefix, qint64 unixMs)
{
    m_preview = {tr("Revert %1 in %2").arg(keysText(prefix), m_targetName),
                 tr("The keys get the values that they had at %1. Keys that were created later are "
                    "deleted.")
                     .arg(displayTime(unixMs)),
                 true};
    m_preview.prefix = prefix;
    openProgress(tr("Reading the history…"));
    const auto plan = [=, this] {
        bulk::planRevert(
            *m_session.client(), prefix, unixMs, this,
            [this](const auto &found) { showPlan(found); },
            [this](qint64 keys) { showCompared(keys); });
    };
    const auto check = [=, this](const client::Result<client::HistoryPage> &page) {
        if (page.ok() && page.value->keep == 0 && page.value->entries.empty() &&
            page.value->next.isEmpty())
            return fail(tr("History is off for %1, so its earlier values are not known. Restore a "
                           "backup instead. To be able to revert it later, turn History on.")
                            .arg(displayKey(prefix)));
        estimateKeys(prefix, plan);
    };
    m_session.client()->send(client::historyRequest({.name = prefix, .isPrefix = true}),
                             client::readHistoryPage, this, check);
}

void BulkJob::copy(const QByteArray &prefix, const Connection &target)
{
    m_copiedPrefix = prefix;
    m_preview.title = tr("Copy into %1").arg(target.title());
    const auto node = parseNodeAddress(target.address);
    const auto access = target.accessFile.isEmpty()
                            ? base::Result<client::AccessFile>(client::AccessFile())
                            : client::readAccessFile(target.accessFile);
    if (!node || !access)
        return fail(displaySentence(node ? access.error().message : node.error().message));
    openProgress(tr("Connecting to %1…").arg(target.title()));
    m_target = new Session(this);
    connect(m_target, &Session::connectFailed, this, &BulkJob::fail);
    connect(
        m_target, &Session::clusterUpdated, this, [=, this] { recogniseTarget(target); },
        Qt::SingleShotConnection);
    m_target->connectTo(*node, access->credentials);
    m_target->setMajorityWaived(m_session.client()->policy().isWaived);
    m_target->setFallback(target.members, target.clusterId);
}

void BulkJob::recogniseTarget(Connection target)
{
    // The name and the read-only mode belong to the cluster that has answered.
    target =
        connections::recognise({target.address, target.accessFile, m_target->status().clusterId});
    if (m_target->status().clusterId == m_session.status().clusterId)
        return fail(tr("%1 is the cluster that this window shows.").arg(target.address));
    m_target->setReadOnly(target.isReadOnly);
    m_sourceName = std::exchange(m_targetName, target.title());
    compareClusters();
}

void BulkJob::compareClusters()
{
    m_preview = {
        .title =
            tr("Copy %1 from %2 into %3").arg(keysText(m_copiedPrefix), m_sourceName, m_targetName),
        .text = tr("Keys that only %1 has are deleted only if you tick them.").arg(m_targetName),
        .canSwap = true};
    estimateKeys(m_copiedPrefix, [this] {
        const auto showRead = [this](qint64 keys) {
            if (m_progress)
                m_progress->showProgress(tr("Read %1 of %2"), keys, m_total, m_isTotalEstimated);
        };
        compare(bulk::clusterSource(*m_source->client(), m_copiedPrefix, this, showRead),
                {m_copiedPrefix, true});
    });
}

void BulkJob::swapDirection()
{
    std::swap(m_source, m_target);
    std::swap(m_sourceName, m_targetName);
    m_preview.title = tr("Copy into %1").arg(m_targetName);
    openProgress(tr("Comparing…"));
    compareClusters();
}

void BulkJob::openProgress(const QString &text)
{
    m_progress = new ProgressDialog(m_preview.title, text, m_page);
    connect(m_progress, &ProgressDialog::stopRequested, this, &BulkJob::end);
}

void BulkJob::closeProgress()
{
    if (m_progress)
        std::exchange(m_progress, nullptr)->finish();
}

void BulkJob::end()
{
    closeProgress();
    deleteLater();
}

void BulkJob::fail(const QString &why)
{
    end();
    showText(m_page, tr("Nothing was changed"), why);
}

/// Reads the file once to count its keys, a page at a time, so that the window stays responsive.
void BulkJob::countFile(const bulk::Source &source, qint64 count, const std::function<void()> &then)
{
    source([=, this](const client::Result<bulk::Page> &page) {
        if (!page.ok())
            return fail(displaySentence(page.failure.message));
        m_total = count + std::ssize(page.value->changes);
        if (m_isRestore)
            m_restoredPrefix = page.value->restoredPrefix;
        if (page.value->isLast)
            return then();
        QTimer::singleShot(0, this, [=, this] { countFile(source, m_total, then); });
    });
}

void BulkJob::estimateKeys(const QByteArray &prefix, const std::function<void()> &then)
{
    m_isTotalEstimated = true;
    m_source->client()->keys({.prefix = prefix, .limit = 1}, this, [=, this](const auto &page) {
        if (!page.ok())
            return fail(displaySentence(page.failure.message));
        m_total = page.value->totalEstimate;
        then();
    });
}

void BulkJob::compareFile(const QString &path, transfer::ImportFormat format,
                          const bulk::Planner::Options &options)
{
    openProgress(tr("Checking the file…"));
    const auto open = [=, policy = m_session.client()->policy()] {
        return bulk::fileSource(path, options.prefix, format, policy);
    };
    countFile(open(), 0, [=, this] { compare(open(), options); });
}

void BulkJob::compare(bulk::Source source, const bulk::Planner::Options &options)
{
    m_preview.prefix = options.prefix;
    auto *const planner = new bulk::Planner(*m_target->client(), options, std::move(source), this);
    planner->spare({}); // The keys that only the target has are listed also if the source is empty.
    planner->planAll(
        m_target->status().timeMs, [this](const auto &plan) { showPlan(plan); },
        [this](qint64 keys) { showCompared(keys); });
}

void BulkJob::showCompared(qint64 keys)
{
    if (m_progress)
        m_progress->showProgress(tr("Compared %1 of %2"), keys, m_total, m_isTotalEstimated);
}

void BulkJob::showPlan(const client::Result<bulk::Plan> &plan)
{
    if (!m_progress) // The user has stopped the job.
        return;
    if (!plan.ok())
        return fail(displaySentence(plan.failure.message));
    if (plan.value->changes.empty() && plan.value->leftAlone.empty()) {
        noteEndOfRestore();
        end();
        return showText(m_page, tr("No differences"),
                        tr("%1: there is nothing to change. %2 compared.")
                            .arg(m_preview.title, displayCount(plan.value->same, tr("1 key was"),
                                                               tr("%1 keys were"))),
                        Tone::Good);
    }
    closeProgress();
    static constexpr auto kCreate = bulk::Change::Kind::Create;
    m_preview.isReadOnly = !m_target->mayWrite();
    m_preview.whyInSteps = [status = m_target->status(),
                            policy = m_target->client()->policy()](const auto &changes) {
        return bulk::whyInSteps(changes, status, policy);
    };
    m_premise = plan.value->premise;
    auto *const dialog = new PreviewDialog(m_preview, *plan.value, m_page);
    dialog->setAttribute(Qt::WA_DeleteOnClose);
    connect(dialog, &QDialog::rejected, this, &BulkJob::end);
    connect(dialog, &PreviewDialog::swapRequested, this, &BulkJob::swapDirection);
    connect(dialog, &QDialog::accepted, this, [this, dialog, missing = plan.value->count(kCreate)] {
        std::vector<bulk::Change> chosen = dialog->chosen();
        if (std::ranges::count(chosen, kCreate, &bulk::Change::kind) < missing)
            m_restoredPrefix.reset();
        // A user who deletes none of the other keys does not mind new ones.
        if (!m_preview.choosesDeletes &&
            std::ranges::count(chosen, bulk::Change::Kind::Delete, &bulk::Change::kind) == 0)
            m_premise.isUnforeseen = {};
        write(std::move(chosen));
    });
    dialog->open();
}

void BulkJob::write(std::vector<bulk::Change> changes)
{
    constexpr qsizetype kFaultsShown = 5;
    using bulk::ChangeWriter;
    m_total = std::ssize(changes);
    openProgress(tr("Writing…"));
    auto *const writer = new ChangeWriter(*m_target->client(), bulk::WriteMode::AsPlanned,
                                          [this] { return m_target->status().timeMs; });
    writer->setParent(this);
    const auto addFault = [this](const QByteArray &key, const QString &why) {
        if (m_faults.size() < kFaultsShown)
            m_faults += tr("“%1”: %2").arg(displayKey(key), why);
    };
    connect(writer, &ChangeWriter::conflicted, this, [=](const QByteArray &key) {
        addFault(key, tr("Another client has changed it since the comparison."));
    });
    connect(writer, &ChangeWriter::recordRefused, this,
            [=](qint64, const QByteArray &key, const QByteArray &why) {
                addFault(key, displaySentence(why));
            });
    connect(writer, &ChangeWriter::progressed, this,
            [this, writer, ticket = m_session.writes().begin()] { showWritten(*writer); });
    // A stop waits for the open requests, so that the user learns how many keys have changed.
    disconnect(m_progress, &ProgressDialog::stopRequested, this, &BulkJob::end);
    connect(m_progress, &ProgressDialog::stopRequested, writer, [this, writer] {
        writer->stop("you stopped it");
        showWritten(*writer);
    });
    writer->addTogether(std::move(changes), std::move(m_premise), m_target->status().featureLevel);
}

/// Tells the caches of the clients that all keys of the prefix are back.
void BulkJob::noteEndOfRestore()
{
    if (!m_restoredPrefix)
        return;
    m_session.client()->ask(
        client::restoredRequest(*m_restoredPrefix), m_page, [page = m_page](const auto &response) {
            if (const QByteArray warning = client::restoredWarning(response); !warning.isEmpty())
                showText(page, tr("Caches may keep their old values"), displaySentence(warning),
                         Tone::Warning);
        });
}

void BulkJob::showWritten(bulk::ChangeWriter &writer)
{
    if (!m_progress)
        return;
    m_progress->showProgress(tr("Changed %1 of %2"), writer.done(), m_total);
    if (!writer.isIdle())
        return;
    if (writer.stopReason().isEmpty() && writer.counts().failed == 0 && writer.done() == m_total)
        noteEndOfRestore();
    end();
    const qint64 changed = writer.counts().written + writer.counts().deleted;
    if (!writer.stopReason().isEmpty() && !(writer.isTogether() && changed > 0))
        m_faults += displaySentence(writer.stopReason()) +
                    (writer.isTogether() ? QString()
                                         : u' ' + tr("Some other keys may have been changed too."));
    if (!m_faults.isEmpty() && writer.isTogether())
        showText(m_page,
                 writer.isOutcomeUnknown() ? tr("Either all keys were changed or none")
                                           : tr("Nothing was changed"),
                 m_faults.join(u'\n'));
    else if (!m_faults.isEmpty())
        showText(m_page,
                 tr("Changed only %1 of %2").arg(displayCount(changed), displayKeyCount(m_total)),
                 m_faults.join(u'\n'));
    else if (!writer.overtakenAt().isEmpty())
        showText(m_page, tr("The keys may be a mixture of two changes"),
                 tr("Another client has changed “%1” at the same time. Compare them again.")
                     .arg(displayKey(writer.overtakenAt())),
                 Tone::Warning);
    Q_EMIT wrote(tr("Changed %1 in %2").arg(displayKeyCount(changed), m_targetName));
}

} // namespace dynakv::admin

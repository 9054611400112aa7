// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_importer.h"

#include "clients/cli/locks/process_group.h"
#include "clients/cli/output.h"
#include "shared/client/exporter.h"
#include "shared/client/result_reader.h"

#include <QDateTime>

namespace dynakv::cli {
namespace {

/// Estimates the memory that a node needs for \a key with \a value.
qint64 estimateMemory(const QByteArray &key, const std::optional<client::Value> &value)
{
    constexpr qint64 kBytesPerKey = 100;
    return value ? key.size() + value->bytes.size() + value->contentType.size() + kBytesPerKey : 0;
}

} // namespace

RedisImporter::RedisImporter(Session &session, const TransferOptions &options, RedisUrl url,
                             const RedisImportOptions &redisOptions)
    : TransferCommand(options, options.isDryRun ? "compared" : "imported")
    , m_session(session)
    , m_url(std::move(url))
    , m_tlsFiles(redisOptions.tlsFiles)
    , m_source([this](const auto &commands,
                      qint64 bytesMax) { return m_connection.ask(commands, bytesMax); },
               {m_url.database, options.prefix,
                redisOptions.valueBytesMax.value_or(base::limits::kValueBytesDefault)},
               [this](const QByteArray &key, const QByteArray &why) { leaveBehind(key, why); })
    , m_planner(session.client(),
                {options.prefix.isEmpty() ? QByteArray("redis/") : options.prefix, options.prunes},
                // The source runs an event loop, which must not happen inside a response handler.
                [this](const client::Callback<bulk::Page> &done) {
                    QTimer::singleShot(0, this, [this, done] { readPage(done); });
                })
    , m_writer(session.client(), options.mode, [this] { return m_clusterBootMs + sinceBootMs(); })
{
}

QByteArray RedisImporter::withServer(const QByteArray &text) const
{
    return "Redis at " + m_url.server.toString() + ": " + text;
}

void RedisImporter::start()
{
    if (!askCluster() || !openSource())
        return;
    if (options().isDryRun)
        m_commandsText = compareCommands();
    m_session.client().setDeadlineMs(client::kTransferDeadlineMs);
    connect(&m_writer, &bulk::ChangeWriter::progressed, this, &RedisImporter::pump);
    connect(&m_writer, &bulk::ChangeWriter::recordRefused, this,
            [this](qint64, const QByteArray &key, const QByteArray &why) {
                leaveBehind(key, "the node refused it: " + why);
            });
    connect(
        &m_writer, &bulk::ChangeWriter::paused, this,
        [this](const QByteArray &why) { print("trying again for up to a minute: " + why); },
        Qt::SingleShotConnection);
    connect(&m_writer, &bulk::ChangeWriter::conflicted, this,
            [this](const QByteArray &key) { print(conflictText(key)); });
    onSignal([this] {
        m_writer.stop("stopped");
        pump();
    });
    pump();
}

bool RedisImporter::askCluster()
{
    const Response found = m_session.askCluster(true);
    const ExitCode code = withResult(found, client::readCluster, [&](const auto &status) {
        if (status.clusterId.isEmpty() || isClockInDoubt(status))
            return fail(ExitCode::Refused,
                        found.node.toString() +
                            " is not ready; try again later, or name another node with --node");
        m_clusterBootMs =
            (status.timeMs != 0 ? status.timeMs : QDateTime::currentMSecsSinceEpoch()) -
            sinceBootMs();
        if (const auto &capacity = status.placement.capacity)
            m_freeBytes = qMax<qint64>(capacity->maxBytes - capacity->usedBytes, 0);
        return ExitCode::Done;
    });
    if (code != ExitCode::Done)
        end(code, {});
    return !isOver();
}

bool RedisImporter::openSource()
{
    auto opened = m_connection.open(m_url, m_tlsFiles);
    if (opened)
        opened = m_source.open([this] { return m_clusterBootMs + sinceBootMs(); });
    if (!opened) {
        const auto &[code, why] = opened.error();
        end(code == base::ErrorCode::Invalid       ? ExitCode::Usage
            : code == base::ErrorCode::Unavailable ? ExitCode::NoConnection
                                                   : ExitCode::Refused,
            withServer(why));
    } else if (const qint64 shiftMs = m_source.clockShiftMs(); shiftMs != 0) {
        print(withServer("its clock differs from the cluster's by " + durationText(qAbs(shiftMs)) +
                         "; each key keeps the time that it has left"));
    }
    return !isOver();
}

void RedisImporter::pump()
{
    if (isOver())
        return;
    for (; !m_planned.empty() && m_writer.hasSpace(); m_planned.pop_front()) {
        bulk::Change &change = m_planned.front();
        // The prefix can also have loaded scripts, and databases that the URL does not name.
        if (!change.after && !m_source.covers(change.key))
            continue;
        m_keysRead += change.after ? 1 : 0;
        if (options().isDryRun)
            preview(change);
        else
            m_writer.add(std::move(change));
    }
    const bool isStopped = !m_writer.stopReason().isEmpty();
    if (!isStopped)
        planMore();
    showProgress(m_keysRead, 0);
    const bool isComplete = m_isRead && m_planned.empty();
    if (m_isPlanning || !m_writer.isIdle() || (!isStopped && !isComplete))
        return;
    if (options().isDryRun)
        finishDryRun();
    else
        finish();
}

/// Reads and compares the next page while the writer sends the last one.
void RedisImporter::planMore()
{
    if (m_isPlanning || m_isRead || !m_planned.empty())
        return;
    m_isPlanning = true;
    m_planner.next([this](const client::Result<bulk::Page> &page) {
        m_isPlanning = false;
        if (page.ok()) {
            m_planned.assign(page.value->changes.begin(), page.value->changes.end());
            m_isRead = page.value->isLast;
        } else {
            m_writer.stop(page.failure.message);
        }
        pump();
    });
}

void RedisImporter::readPage(const client::Callback<bulk::Page> &done)
{
    auto page = m_source.next();
    if (page)
        done({*std::move(page)});
    else
        done(bulk::failedPage(withServer(page.error().message)));
}

void RedisImporter::preview(const bulk::Change &change)
{
    using Kind = bulk::Change::Kind;
    if (change.kind == Kind::Unread)
        return m_writer.stop("cannot read " + change.key.left(128) + ": " + change.fault);
    const bool isKept = options().mode == WriteMode::OnlyMissing && change.after && change.before;
    m_previewed.add(isKept ? Kind::Same : change.kind);
    // Keys are pruned last, so their memory does not help the import.
    if (change.kind == Kind::Delete)
        cli::print("delete " + safe(change.key) + '\n');
    else if (!isKept && change.kind != Kind::Same)
        m_neededBytes +=
            estimateMemory(change.key, change.after) - estimateMemory(change.key, change.before);
}

void RedisImporter::leaveBehind(const QByteArray &key, const QByteArray &why)
{
    constexpr qint64 kKeysNamedMax = 20;
    constexpr std::size_t kReasonsMax = 20;
    constexpr qsizetype kShownKeyBytes = 200;
    m_planner.spare(key);
    ++m_leftBehind;
    const bool isListed = m_leftByReason.size() < kReasonsMax || m_leftByReason.contains(why);
    ++m_leftByReason[isListed ? why : QByteArray("other reasons")];
    const QByteArray line = "cannot copy " + key.left(kShownKeyBytes) +
                            (key.size() > kShownKeyBytes ? "...: " : ": ") + why;
    if (options().isDryRun)
        cli::print(oneLine(line) + '\n');
    else if (m_leftBehind <= kKeysNamedMax)
        print(line);
}

QByteArrayList RedisImporter::leftBehindLines() const
{
    QByteArrayList lines;
    for (const auto &[why, count] : m_leftByReason)
        lines.append(countText(count, "key") + " cannot be copied: " + why);
    return lines;
}

QByteArray RedisImporter::compareCommands()
{
    const auto used = m_source.usedCommands();
    if (!used)
        return "The commands were not checked: " + used.error().message;
    const auto supported = client::readRedisCommands(m_session.ask(client::redisCommandsRequest()));
    if (!supported)
        return "The commands were not checked: the node does not list its own; upgrade it";
    QByteArrayList missing;
    for (const auto &[name, calls] : *used) {
        if (!supported->has(name))
            missing.append(name.toUpper().replace('|', ' ') + " (" + countText(calls, "call") +
                           ')');
    }
    return missing.isEmpty()
               ? QByteArray("DynaKV has all commands in the statistics of this Redis")
               : "DynaKV lacks these commands, which this Redis has run: " + missing.join(", ");
}

void RedisImporter::finishDryRun()
{
    if (!m_writer.stopReason().isEmpty())
        return end(ExitCode::Stopped, m_writer.stopReason() + "; nothing was written");
    const qint64 neededBytes = qMax<qint64>(m_neededBytes, 0);
    const bool fits = !m_freeBytes || neededBytes <= *m_freeBytes;
    cli::print(m_previewed.text());
    cli::print("The import needs about " + sizeText(neededBytes) + " of memory. " +
               (m_freeBytes ? "The cluster has " + sizeText(*m_freeBytes) + " free"
                            : QByteArray("The free memory of the cluster is not known")) +
               (fits ? ".\n" : ", which is not enough.\n"));
    for (const QByteArray &line : leftBehindLines())
        cli::print(oneLine(line) + ".\n");
    if (m_leftBehind == 0)
        cli::print("DynaKV supports all these keys.\n");
    cli::print(oneLine(m_commandsText) + ".\n");
    end(m_leftBehind > 0 || !fits ? ExitCode::SomeRefused
        : m_previewed.isEmpty()   ? ExitCode::Done
                                  : ExitCode::Differs,
        {});
}

void RedisImporter::finish()
{
    for (const QByteArray &line : leftBehindLines())
        print(line);
    const WriteCounts &counts = m_writer.counts();
    QByteArray summary = QByteArray::number(counts.written) + " written, ";
    for (const auto &[count, what] :
         {std::pair(counts.deleted, " deleted, "), std::pair(counts.same, " unchanged, "),
          std::pair(counts.existing, " skipped existing, "),
          std::pair(counts.expired, " skipped expired, ")}) {
        if (count > 0)
            summary += QByteArray::number(count) + what;
    }
    summary += QByteArray::number(m_leftBehind) + " left behind, in " +
               QByteArray::number(static_cast<double>(elapsedMs()) / 1000, 'f', 1) + " s";
    if (m_writer.stopReason().isEmpty())
        return end(m_leftBehind > 0 ? ExitCode::SomeRefused : exitCodeOf(counts),
                   "imported from " + withServer(summary));
    print(m_writer.stopReason());
    end(m_writer.isOutcomeUnknown() ? ExitCode::OutcomeUnknown : ExitCode::Stopped,
        "the import is incomplete: " + summary + "; run the command again to copy the rest");
}

} // namespace dynakv::cli

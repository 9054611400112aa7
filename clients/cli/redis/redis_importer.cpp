// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/redis/redis_importer.h"

#include "clients/cli/output.h"
#include "clients/cli/redis/redis_settings.h"

namespace dynakv::cli {

RedisImporter::RedisImporter(Session &session, const TransferOptions &options, RedisUrl url,
                             const RedisImportOptions &redisOptions)
    : Importer(session, options, options.isDryRun ? "compared" : "imported")
    , m_url(std::move(url))
    , m_redisOptions(redisOptions)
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
    // The source runs an event loop, which must not happen inside a response handler.
    prepare(options().prefix.isEmpty() ? QByteArray("redis/") : options().prefix,
            [this](const auto &done) {
                QTimer::singleShot(0, this, [this, done] { readPage(done); });
            });
    startLoop();
}

RedisSource::Ask RedisImporter::asker()
{
    return [this](const auto &commands, qint64 bytesMax) {
        return m_connection.ask(commands, bytesMax);
    };
}

bool RedisImporter::openSource()
{
    const qint64 valueBytesMax = m_redisOptions.valueBytesMax.value_or(status().valueBytesMax);
    m_source.emplace(
        asker(),
        RedisSource::Options{m_url.database, options().prefix, valueBytesMax,
                             status().hasLargeCollections()},
        [this](const QByteArray &key, const QByteArray &why) { leaveBehind(key, why); });
    auto opened = m_connection.open(m_url, m_redisOptions.tlsFiles);
    if (opened)
        opened = m_source->open([this] { return clusterTimeMs(); });
    if (!opened) {
        const auto &[code, why] = opened.error();
        end(code == base::ErrorCode::Invalid       ? ExitCode::Usage
            : code == base::ErrorCode::Unavailable ? ExitCode::NoConnection
                                                   : ExitCode::Refused,
            withServer(why));
    } else if (const qint64 shiftMs = m_source->clockShiftMs(); shiftMs != 0) {
        print(withServer("its clock differs from the cluster's by " + durationText(qAbs(shiftMs)) +
                         "; each key keeps the time that it has left"));
    }
    return !isOver();
}

void RedisImporter::findSettings()
{
    m_settings = settingsNotCopied(asker(), m_source->databases());
    if (!m_url.password.isEmpty())
        m_settings += "its users and passwords are not copied. In a protected cluster, the "
                      "password is a token from `dynakv token`";
}

void RedisImporter::readPage(const client::Callback<bulk::Page> &done)
{
    auto page = m_source->next();
    if (!page)
        return done(bulk::failedPage(withServer(page.error().message)));
    m_keysRead += std::ssize(page->changes);
    if (page->isLast)
        findSettings();
    done({*std::move(page)});
}

/// The prefix can also have loaded scripts, and databases that the URL does not name.
bool RedisImporter::skips(const bulk::Change &change) const
{
    return !change.after && !m_source->covers(change.key);
}

void RedisImporter::show(const bulk::Change &change)
{
    if (change.kind == bulk::Change::Kind::Delete)
        cli::print("delete " + safe(change.key) + '\n');
}

void RedisImporter::noteRefusal(qint64, const QByteArray &key, const QByteArray &why)
{
    leaveBehind(key, "the node refused it: " + why);
}

void RedisImporter::leaveBehind(const QByteArray &key, const QByteArray &why)
{
    constexpr qint64 kKeysNamedMax = 20;
    constexpr std::size_t kReasonsMax = 20;
    constexpr qsizetype kShownKeyBytes = 200;
    planner().spare(key);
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
    const auto used = m_source->usedCommands();
    if (!used)
        return "The commands were not checked: " + used.error().message;
    const auto supported = client::readRedisCommands(session().ask(client::redisCommandsRequest()));
    if (!supported)
        return "The commands were not checked: " + supported.error().message;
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
    if (!writer().stopReason().isEmpty())
        return end(ExitCode::Stopped, writer().stopReason() + "; nothing was written");
    const auto freeBytes = obstacles().freeBytes();
    const bool fits = obstacles().fitsIntoMemory();
    cli::print(previewed().text());
    cli::print("The import needs about " + sizeText(obstacles().neededBytes()) + " of memory. " +
               (freeBytes ? "The cluster has " + sizeText(*freeBytes) + " free"
                          : QByteArray("The free memory of the cluster is not known")) +
               (fits ? ".\n" : ", which is not enough.\n"));
    for (const QByteArray &line : leftBehindLines())
        cli::print(oneLine(line) + ".\n");
    if (m_leftBehind == 0)
        cli::print("DynaKV supports all these keys.\n");
    cli::print(oneLine(m_commandsText) + ".\n");
    for (const QByteArray &clause : std::as_const(m_settings))
        cli::print(oneLine(withServer(clause)) + ".\n");
    end(m_leftBehind > 0 || !fits ? ExitCode::SomeRefused
        : previewed().isEmpty()   ? ExitCode::Done
                                  : ExitCode::Differs,
        {});
}

void RedisImporter::finish()
{
    for (const QByteArray &line : leftBehindLines())
        print(line);
    for (const QByteArray &clause : std::as_const(m_settings))
        print(withServer(clause));
    const WriteCounts &counts = writer().counts();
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
    if (writer().stopReason().isEmpty())
        return end(m_leftBehind > 0 ? ExitCode::SomeRefused : exitCodeOf(counts),
                   "imported from " + withServer(summary));
    print(writer().stopReason());
    end(writer().isOutcomeUnknown() ? ExitCode::OutcomeUnknown : ExitCode::Stopped,
        "the import is incomplete: " + summary + "; run the command again to copy the rest");
}

} // namespace dynakv::cli

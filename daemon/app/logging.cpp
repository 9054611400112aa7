// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/app/logging.h"

#include "daemon/app/log_writer.h"
#include "daemon/app/service.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/api/timestamp.h"
#include "shared/base/request_scope.h"
#include "shared/console/terminal.h"

#include <QDateTime>
#include <QElapsedTimer>
#include <QLoggingCategory>

#include <array>
#include <limits>
#include <mutex>

namespace dynakv::app {
namespace {

constexpr const char *kLogCategory = "dynakv.app.log";

QByteArray describeLoss(qint64 lines);

/// The log of the process. It is global, because Qt's message handler is a plain function.
struct Log
{
    LogWriter writer{describeLoss};
    std::mutex mutex;
    std::mutex rulesMutex; ///< Separate, because Qt may log while it takes new rules.
    LogRules rules;
    LogFormat format = LogFormat::Text;
    bool isJournal = false;
    QElapsedTimer clock;
    RepeatLimiter repeats;
};

Log &theLog()
{
    static Log &log = *new Log; // Never deleted, see LogWriter.
    return log;
}

QByteArray lineOf(const LogEntry &entry)
{
    return formatLogLine(entry, theLog().format, theLog().isJournal);
}

QByteArray describeLoss(qint64 lines)
{
    return lineOf(
        {QDateTime::currentMSecsSinceEpoch(), LogLevel::Warning, kLogCategory,
         QStringLiteral("%1 log lines are missing, because nobody read the log or it could "
                        "not be written")
             .arg(lines)});
}

void write(const LogEntry &entry)
{
    theLog().writer.add(lineOf(entry));
}

void writeHeld(const std::vector<RepeatLimiter::Held> &held)
{
    for (const RepeatLimiter::Held &each : held) {
        write({QDateTime::currentMSecsSinceEpoch(), LogLevel::Info, kLogCategory,
               QStringLiteral("%1 more times: %2")
                   .arg(each.count)
                   .arg(QString::fromUtf8(each.message))});
    }
}

void handleMessage(QtMsgType type, const QMessageLogContext &context, const QString &text)
{
    Log &log = theLog();
    const LogLevel level = logLevelOf(type);
    const QByteArray category = context.category ? context.category : "default";
    // Check again, because Qt does not call the filter for plain qDebug() and similar calls.
    // Qt's HTTP server logs all request headers at this level, including secrets.
    if (level == LogLevel::Debug && category.startsWith("qt.httpserver"))
        return;
    const std::lock_guard lock(log.mutex);
    const qint64 monoMs = log.clock.elapsed();
    writeHeld(log.repeats.takeExpired(monoMs));
    if (log.repeats.passes(category + ": " + text.toUtf8(), monoMs))
        write({QDateTime::currentMSecsSinceEpoch(), level, category, text,
               base::RequestScope::current()});
    if (type == QtFatalMsg)
        log.writer.flush(); // Qt ends the process now.
}

} // namespace

void startLogging(const LogRules &rules, LogFormat format)
{
    Log &log = theLog();
    {
        const std::scoped_lock lock(log.mutex, log.rulesMutex);
        log.rules = rules;
        log.format = format;
        log.isJournal = isStderrJournal();
        log.clock.start();
    }
    rules.apply();
    qInstallMessageHandler(handleMessage);
}

base::Result<rest::LogRulesChange> changeLogRules(const QByteArray &text)
{
    Log &log = theLog();
    rest::LogRulesChange change;
    {
        const std::lock_guard lock(log.rulesMutex);
        change.before = change.now = log.rules.toText();
    }
    if (text.isEmpty())
        return change;
    auto rules = LogRules::parse(text);
    if (!rules)
        return rules.error();
    {
        const std::lock_guard lock(log.rulesMutex);
        // A client must not be able to switch the audit log off.
        const QLoggingCategory audit("dynakv.http.audit");
        const bool wasAudited = audit.isInfoEnabled();
        rules->apply();
        if (wasAudited && !audit.isInfoEnabled()) {
            rules = *LogRules::parse(rules->toText() + ",http.audit=info");
            rules->apply();
        }
        log.rules = *rules;
    }
    change.now = rules->toText();
    // Logged at any level, because it explains why other lines start or stop here.
    const std::lock_guard lock(log.mutex);
    write({QDateTime::currentMSecsSinceEpoch(), LogLevel::Info, kLogCategory,
           QStringLiteral("the log rules are now %1; they were %2")
               .arg(QString::fromUtf8(change.now), QString::fromUtf8(change.before)),
           base::RequestScope::current()});
    return change;
}

void finishLogging()
{
    Log &log = theLog();
    const std::lock_guard lock(log.mutex);
    writeHeld(log.repeats.takeAll());
    log.writer.flush();
}

int reportFailure(const StartFailure &failure)
{
    Log &log = theLog();
    const std::lock_guard lock(log.mutex);
    const QString text = QString::fromUtf8(failure.message);
    if (log.format == LogFormat::Json || log.isJournal) {
        write({QDateTime::currentMSecsSinceEpoch(), LogLevel::Error, "dynakv.app", text});
    } else {
        log.writer.add("dynakvd: " + console::escapedLine(text) + '\n');
    }
    log.writer.flush();
    return static_cast<int>(failure.code);
}

QByteArray formatLogLine(const LogEntry &entry, LogFormat format, bool forJournal)
{
    const QByteArray time = base::api::toTimestamp(entry.wallMs);
    QByteArray line;
    if (forJournal) // The priorities of syslog.
        line = std::array{"<7>", "<6>", "<4>", "<3>"}.at(static_cast<std::size_t>(entry.level));
    switch (format) {
    case LogFormat::Text:
        line += time + ' ' + toText(entry.level).leftJustified(7) + ' ' + entry.category + ": " +
                console::escapedLine(entry.text);
        if (!entry.requestId.isEmpty())
            line += " [" + console::escapedLine(QString::fromLatin1(entry.requestId)) + ']';
        break;
    case LogFormat::Json:
        line += base::api::toJsonObject([&](base::api::JsonWriter &json) {
            json.text("time", time).text("level", toText(entry.level));
            // These strings are also safe for a terminal, and have a limited length.
            json.raw("category", console::escapedJson(QString::fromUtf8(entry.category)));
            json.raw("message", console::escapedJson(entry.text));
            if (!entry.requestId.isEmpty())
                json.raw("request_id", console::escapedJson(QString::fromLatin1(entry.requestId)));
        });
        break;
    }
    return line + '\n';
}

bool RepeatLimiter::passes(const QByteArray &message, qint64 monoMs)
{
    const auto found = m_seen.find(message);
    if (found != m_seen.end() && monoMs - found->second.sinceMs < kWindowMs) {
        ++found->second.held;
        return false;
    }
    if (found != m_seen.end())
        found->second = {monoMs, 0};
    else if (m_seen.size() < kMessagesMax)
        m_seen.emplace(message, Seen{monoMs, 0});
    return true;
}

std::vector<RepeatLimiter::Held> RepeatLimiter::takeExpired(qint64 monoMs)
{
    std::vector<Held> held;
    std::erase_if(m_seen, [&](const auto &entry) {
        const auto &[message, seen] = entry;
        const bool isExpired = monoMs - seen.sinceMs >= kWindowMs;
        if (isExpired && seen.held > 0)
            held.push_back({message, seen.held});
        return isExpired;
    });
    return held;
}

std::vector<RepeatLimiter::Held> RepeatLimiter::takeAll()
{
    return takeExpired(std::numeric_limits<qint64>::max());
}

} // namespace dynakv::app

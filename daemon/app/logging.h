// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/app/log_rules.h"
#include "daemon/app/options.h"
#include "daemon/app/start_failure.h"
#include "daemon/rest/process_hooks.h"

#include <QByteArray>
#include <QString>

#include <map>
#include <vector>

namespace dynakv::app {

/// Writes all Qt messages to standard error from now on, one line each.
/// Repeated messages are limited (see RepeatLimiter). Call it once, before other threads start.
void startLogging(const LogRules &rules, LogFormat format);
/// Changes the log rules until the process ends. \a text has the format of `--log-level`; if it is
/// empty, nothing changes. Can be called from any thread.
base::Result<rest::LogRulesChange> changeLogRules(const QByteArray &text);
/// Logs how often messages were repeated, and writes what still waits. Call it before the process
/// ends.
void finishLogging();

/// Prints why the process ends and returns its exit code. The line is `dynakvd: MESSAGE`, or a log
/// line if the log is in JSON or goes to the journal.
int reportFailure(const StartFailure &failure);

struct LogEntry
{
    qint64 wallMs = 0; ///< Unix ms.
    LogLevel level = LogLevel::Info;
    QByteArray category = {};
    QString text = {};
    QByteArray requestId = {}; ///< The request that the thread was handling, if any.
};

/// Returns a log line as text, for example `2025-11-22T20:15:04.123Z info    dynakv.app: stopped`,
/// or as JSON. \a forJournal puts the priority in front (`<6>`), which journald removes again.
QByteArray formatLogLine(const LogEntry &entry, LogFormat format, bool forJournal);

/// Keeps a repeated message from filling the log. The first one is logged, repeats within 10 s are
/// only counted, and then the count is logged. Remembers 128 messages and lets all others through.
class RepeatLimiter
{
public:
    struct Held
    {
        QByteArray message = {};
        int count = 0;
        bool operator==(const Held &) const = default;
    };

    bool passes(const QByteArray &message, qint64 monoMs);
    /// Forgets messages older than 10 s and returns those that were repeated.
    std::vector<Held> takeExpired(qint64 monoMs);
    /// Like takeExpired(), but for all messages.
    std::vector<Held> takeAll();

    static constexpr qint64 kWindowMs = 10'000;
    static constexpr std::size_t kMessagesMax = 128;

private:
    struct Seen
    {
        qint64 sinceMs = 0;
        int held = 0;
    };
    std::map<QByteArray, Seen> m_seen;
};

} // namespace dynakv::app

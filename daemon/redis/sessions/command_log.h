// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/access_log.h"
#include "daemon/server/activity.h"
#include "daemon/redis/sessions/context.h"

namespace dynakv::redis {

/// A command that has no reply yet.
struct CommandTrace
{
    const Command *command = nullptr; ///< Null for an unknown command.
    /// When it began to wait, by base::monotonicUs(). 0: it has not waited. Reading the clock for
    /// each command would be a tenth of a GET.
    qint64 waitsSinceUs = 0;
    server::AccessLog::Keys keys = {};
    bool isWrite = false; ///< For EXEC: one of its commands is.
    bool isAdmitted = false;
    // These are for the slow log.
    bool hasMetLocks = false;
    qint64 runsSinceUs = 0;
    QByteArray name = {};   ///< That of its first key.
    QByteArray script = {}; ///< Its SHA-1.

    void beginWaiting();
    void beginRun(qint64 nowUs) { runsSinceUs = runsSinceUs == 0 ? nowUs : runsSinceUs; }
};

/// Reports the commands of one connection to the metrics and to the access log.
///
/// Thread: the connection's.
class CommandLog
{
public:
    /// The references outlive this object. \a caller changes when the client sends another token.
    CommandLog(Context &context, server::Activity &activity, server::AccessLog &accessLog,
               const server::CallerPtr &caller);

    /// Counts a command and its keys. \a keyed are its words if its keys are valid, and otherwise
    /// null. \a prefix is that of the selected database.
    void arrived(const Command *command, const Args *keyed, const QByteArray &prefix,
                 CommandTrace &trace);
    /// Gets the whole \a reply of each command, with its \a notes.
    void answered(const CommandTrace &trace, QByteArrayView reply,
                  std::span<const ErrorNote> notes);
    /// Returns the note of the last reply that was an error.
    [[nodiscard]] const ErrorNote &lastError() const { return m_lastError; }

    /// Fills in the time and the client.
    std::function<void(SlowLog::Entry &)> describeClient = {};

private:
    [[nodiscard]] Context::Calls &callsOf(const Command *command) const;
    void countError(std::span<const ErrorNote> notes);

    Context &m_context;
    server::Activity &m_activity;
    server::AccessLog &m_accessLog;
    const server::CallerPtr &m_caller;
    ErrorNote m_lastError = {};
};

} // namespace dynakv::redis

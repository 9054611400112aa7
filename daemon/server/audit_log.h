// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/load_report.h"
#include "shared/security/access_token.h"

#include <QHash>
#include <QHostAddress>

namespace dynakv::server {

/// \a token is null if the client has sent no valid one.
base::api::Caller callerOf(const QHostAddress &client, const security::Rights *token);

/// Logs who operates the cluster and who is refused. Never contains tokens, keys or values.
///
/// Thread: one HTTP thread.
class AuditLog
{
public:
    AuditLog() = default;
    /// Logs the sums of the unfinished minute.
    ~AuditLog();
    Q_DISABLE_COPY_MOVE(AuditLog)

    /// Returns the line for an operation, without its result. \a command: as it may be logged.
    static QByteArray lineFor(const QByteArray &command, const security::Rights *token,
                              const QHostAddress &client);
    static void operated(const QByteArray &line, const QByteArray &result);
    static void operated(const QByteArray &line, int status);
    /// Logs an operation that had no result yet when the node stopped.
    static void interrupted(const QByteArray &line);

    /// Logs that a client had no valid token, or that its token does not allow the request. Logs
    /// the first time in a minute immediately, and the others as a sum.
    void refused(const QHostAddress &client, const security::Rights *token, int status,
                 qint64 nowMs);
    void refused(const QHostAddress &client, const security::Rights *token, const QByteArray &why,
                 qint64 nowMs);
    /// Logs the sums when the minute is over.
    void tick(qint64 nowMs);

private:
    QHash<QHostAddress, int> m_refused = {}; ///< How often, since the minute began.
    int m_refusedOthers = 0;                 ///< Refusals of addresses above the limit.
    qint64 m_minuteEndMs = 0;
};

} // namespace dynakv::server

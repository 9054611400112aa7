// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/server/access_log.h"
#include "daemon/server/audit_log.h"
#include "daemon/rest/metrics/http_metrics.h"
#include "daemon/rest/router.h"

#include <span>

namespace dynakv::rest {

/// A request that has not been answered yet.
struct RequestTrace
{
    const Route *route = nullptr; ///< Null if no route fits.
    Method method = Method::Get;
    server::CallerPtr caller = {};
    QByteArray requestId = {};
    qint64 startUs = 0;
    server::AccessLog::Keys keys = {};
    QByteArray audit = {}; ///< The line for server::AuditLog::operated(). Empty: not an operation.
    quint64 token = 0;     ///< The id of the token that pays for the memory of the request.
    QByteArray path = {};  ///< These two name the key of a slow request.
    QByteArray query = {};
};

/// Reports the requests of the REST API to the metrics and to the access log.
///
/// Thread: one HTTP thread.
class RequestLog
{
public:
    /// The references outlive this object.
    RequestLog(HttpMetrics &metrics, server::AccessLog &accessLog);

    /// Counts the keys of \a request, and adds them to \a trace if the access log wants them.
    /// \a batchKeys: see HandlerResult.
    void arrived(const HttpRequest &request, std::span<const QByteArray> batchKeys,
                 RequestTrace &trace);
    void answered(const RequestTrace &trace, int status, qint64 nowUs);

private:
    HttpMetrics &m_metrics;
    server::AccessLog &m_accessLog;
};

/// Adds a request to the slow log, if it has taken long enough.
void noteIfSlow(const RequestTrace &trace, qint64 nowUs, redis::Context &redis);

/// Returns the line of the audit log for \a request. \a path: as it may be logged.
QByteArray auditLineFor(const QByteArray &path, const http::HttpRequest &request,
                        const QHostAddress &client);

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/http_names.h"
#include "daemon/rest/metrics/http_metrics.h"
#include "daemon/rest/router.h"
#include "shared/base/log_throttle.h"

namespace dynakv::rest {

/// A request that has not been answered yet.
struct RequestTrace
{
    std::size_t endpoint = 0; ///< See endpointIndexOf().
    Method method = Method::Get;
    QByteArray path = {};
    QByteArray requestId = {};
    qint64 startUs = 0;
    QByteArray audit = {}; ///< The line for http::AuditLog::operated(). Empty: not an operation.
};

/// Counts answered requests, and logs slow ones (at most one line a second). With the log level
/// `http.access=debug` it logs all of them.
///
/// Thread: one HTTP thread.
class RequestLog
{
public:
    /// \a metrics outlives the log. With \a slowMs 0 no request is slow.
    RequestLog(HttpMetrics &metrics, int slowMs);

    void answered(const RequestTrace &trace, int status, qint64 nowUs);

private:
    HttpMetrics &m_metrics;
    qint64 m_slowUs;
    base::LogThrottle m_slowLines{1000};
};

} // namespace dynakv::rest

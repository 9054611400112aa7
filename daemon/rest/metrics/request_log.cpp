// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/metrics/request_log.h"

#include "shared/base/request_scope.h"

#include <QLoggingCategory>

#include <limits>
#include <utility>

namespace dynakv::rest {
namespace {

Q_LOGGING_CATEGORY(lcAccess, "dynakv.http.access", QtInfoMsg)

constexpr qsizetype kLoggedPathBytes = 256;

/// Paths stay percent-encoded, so that no key can add a line to the log.
QByteArray textOf(const RequestTrace &trace, int status, qint64 tookUs)
{
    const bool isCut = trace.path.size() > kLoggedPathBytes;
    return toText(trace.method).toByteArray() + ' ' +
           trace.path.first(qMin(trace.path.size(), kLoggedPathBytes)) + (isCut ? "..." : "") +
           ' ' + QByteArray::number(status) + " in " +
           QByteArray::number(static_cast<double>(tookUs) / 1000, 'f', 1) + " ms";
}

} // namespace

RequestLog::RequestLog(HttpMetrics &metrics, int slowMs)
    : m_metrics(metrics)
    , m_slowUs(slowMs > 0 ? qint64{slowMs} * 1000 : std::numeric_limits<qint64>::max())
{
}

void RequestLog::answered(const RequestTrace &trace, int status, qint64 nowUs)
{
    const qint64 tookUs = nowUs - trace.startUs;
    m_metrics.endpoints[trace.endpoint].add(status, tookUs);
    const bool isSlow = tookUs > m_slowUs;
    if (!isSlow && !lcAccess().isDebugEnabled())
        return;
    const base::RequestScope scope(trace.requestId);
    qCDebug(lcAccess, "%s", textOf(trace, status, tookUs).constData());
    if (!isSlow)
        return;
    m_metrics.slowRequests.add();
    if (const auto keptBack = m_slowLines.admit(nowUs / 1000)) {
        // The path of the route, because keys can be personal data.
        RequestTrace shown = trace;
        shown.path = trace.endpoint == kNoEndpoint ? "..." : routes()[trace.endpoint - 1].path;
        qCInfo(lcAccess, "slow request: %s%s", textOf(shown, status, tookUs).constData(),
               *keptBack == 0
                   ? ""
                   : (" (" + QByteArray::number(*keptBack) + " more like it)").constData());
    }
}

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/metrics/request_log.h"

#include "daemon/redis/sessions/context.h"
#include "daemon/rest/handlers.h"
#include "shared/base/request_scope.h"
#include "shared/base/writes_beyond_limit.h"

namespace dynakv::rest {
namespace {

/// Returns the key of a request for one key. Empty for any other request.
QByteArray singleKeyOf(const HttpRequest &request, const Route *route)
{
    if (!route ||
        (route->permission != Permission::ReadKey && route->permission != Permission::WriteKey))
        return {};
    const auto query = Query::parse(request.query);
    const auto key = query ? keyOf(request, *query) : query.error();
    return key ? *key : QByteArray();
}

/// A missing key, a condition that does not hold, and a collection that is too large for one GET
/// are normal results.
bool isErrorStatus(int status, Method method)
{
    return status >= 400 && (status != 413 || method != Method::Get) && status != 404 &&
           status != 409 && status != 412;
}

} // namespace

RequestLog::RequestLog(HttpMetrics &metrics, server::AccessLog &accessLog)
    : m_metrics(metrics)
    , m_accessLog(accessLog)
{
}

void RequestLog::arrived(const HttpRequest &request, std::span<const QByteArray> batchKeys,
                         RequestTrace &trace)
{
    trace.path = request.path;
    trace.query = request.query;
    server::Activity &activity = m_metrics.connections.activity;
    for (const QByteArray &key : batchKeys) {
        if (activity.isSampled())
            activity.addSample(trace.caller, key);
    }
    if (batchKeys.empty() && activity.isSampled())
        activity.addSample(trace.caller, singleKeyOf(request, trace.route));
    if (!m_accessLog.isDetailed())
        return;
    if (!batchKeys.empty())
        trace.keys = {batchKeys.front(), std::ssize(batchKeys)};
    else if (const QByteArray key = singleKeyOf(request, trace.route); !key.isEmpty())
        trace.keys = {key, 1};
}

void RequestLog::answered(const RequestTrace &trace, int status, qint64 nowUs)
{
    const qint64 tookUs = nowUs - trace.startUs;
    m_metrics.endpoints[endpointIndexOf(trace.route)].add(status, tookUs);
    m_metrics.connections.activity.addResponse(server::Port::Http, tookUs,
                                               isErrorStatus(status, trace.method));
    if (status == 413 && trace.route && trace.route->permission == Permission::WriteKey)
        base::WritesBeyondLimit::ofProcess().add(
            "a REST request, because the value would exceed --max-value-bytes");
    if (!m_accessLog.wants(tookUs))
        return;
    const base::RequestScope scope(trace.requestId);
    // An unknown path can contain a key.
    const QByteArray request =
        toText(trace.method).toByteArray() + ' ' + (trace.route ? trace.route->path : "...");
    m_accessLog.add(*trace.caller, request, trace.keys, QByteArray::number(status), tookUs,
                    nowUs / 1000);
}

void noteIfSlow(const RequestTrace &trace, qint64 nowUs, redis::Context &redis)
{
    // Redis commands have their own entries, and those who ask for the log would fill it.
    const qint64 tookUs = nowUs - trace.startUs;
    if (!redis.channels.slowLog.wants(tookUs) || trace.route == nullptr ||
        std::ranges::contains(std::array{postRedis, getSlow, getClients}, trace.route->handler))
        return;
    redis.channels.slowLog.add(
        {.wallMs = redis.wallMs(),
         .tookUs = tookUs,
         .command = toText(trace.method).toByteArray() + ' ' + trace.route->path,
         .key = singleKeyOf({.path = trace.path, .query = trace.query}, trace.route),
         .cause = "the disks, other nodes, or its own work",
         .address = trace.caller->address,
         .clientName = trace.caller->name,
         .token = trace.token});
}

QByteArray auditLineFor(const QByteArray &path, const http::HttpRequest &request,
                        const QHostAddress &client)
{
    constexpr qsizetype kLoggedQueryBytesMax = 256;
    QByteArray query;
    for (const QByteArray &part : request.query.split('&')) { // Without empty parts.
        const QByteArray name = part.left(part.indexOf('=') + 1);
        const bool isKey = name == "k64=" || name == "key=" || name == "after=";
        if (!part.isEmpty())
            query += (query.isEmpty() ? "?" : "&") + (isKey ? name + "{key}" : part);
    }
    // A client may have sent the token itself instead of its id.
    const bool isSafe =
        query.size() <= kLoggedQueryBytesMax && !query.contains("dkt1") && !query.contains("dks1");
    const QByteArray command =
        toText(request.method).toByteArray() + ' ' + path + (isSafe ? query : "?...");
    return server::AuditLog::lineFor(command, request.rights.get(), client);
}

} // namespace dynakv::rest

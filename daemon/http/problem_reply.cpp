// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/problem_reply.h"

#include "daemon/http/head_parser.h"
#include "shared/base/api/problem.h"
#include "shared/base/api/timestamp.h"
#include "shared/base/request_scope.h"

#include <QJsonDocument>

namespace dynakv::http {

HttpReply problemReply(int status, const QByteArray &code, const QByteArray &detail,
                       const QJsonObject &extra)
{
    const base::api::Problem problem{
        status, code, reasonPhrase(status).toByteArray(), detail, base::RequestScope::current(),
        extra};
    return {status,
            "application/problem+json",
            base::api::toJsonBytes(problem),
            {{"Cache-Control", "no-store"}}};
}

HttpReply unavailableReply(const QByteArray &code, const QByteArray &detail,
                           const QJsonObject &extra)
{
    HttpReply reply = problemReply(503, code, detail, extra);
    reply.headers.emplace_back("Retry-After", "1");
    return reply;
}

HttpReply unknownOutcomeReply(const QByteArray &code, const QByteArray &detail)
{
    return unavailableReply(code, detail, {{QLatin1String("outcome"), QLatin1String("unknown")}});
}

HttpReply refusalReply(const Refusal &refusal)
{
    if (refusal.status == 503)
        return unavailableReply(refusal.code, refusal.detail);
    HttpReply reply =
        problemReply(refusal.status, refusal.code, refusal.subject.toByteArray() + refusal.detail);
    if (refusal.status == 401)
        reply.headers.emplace_back("WWW-Authenticate", "Bearer");
    return reply;
}

HttpReply jsonReply(const QByteArray &body)
{
    return {200, "application/json", body, {{"Cache-Control", "no-cache"}}};
}

HttpReply jsonReply(const QJsonObject &body)
{
    return jsonReply(QJsonDocument(body).toJson(QJsonDocument::Compact));
}

QString timeOf(qint64 unixMs)
{
    return QString::fromLatin1(base::api::toTimestamp(unixMs));
}

} // namespace dynakv::http

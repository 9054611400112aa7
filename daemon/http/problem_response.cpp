// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/problem_response.h"

#include "daemon/http/head_parser.h"
#include "shared/base/request_scope.h"

namespace dynakv::http {

HttpResponse problemResponse(int status, const QByteArray &code, const QByteArray &detail,
                             const JsonMembers &extra)
{
    JsonWriter json;
    json.beginObject().text("type", QByteArray("urn:dynakv:problem:" + code));
    json.text("title", reasonPhrase(status)).integer("status", status).text("code", code);
    if (!detail.isEmpty())
        json.text("detail", detail);
    if (const QByteArray &id = base::RequestScope::current(); !id.isEmpty())
        json.text("request_id", id);
    if (extra)
        extra(json);
    return {status,
            "application/problem+json",
            json.endObject().take(),
            {{"Cache-Control", "no-store"}}};
}

HttpResponse unavailableResponse(const QByteArray &code, const QByteArray &detail,
                                 const JsonMembers &extra)
{
    HttpResponse response = problemResponse(503, code, detail, extra);
    response.headers.emplace_back("Retry-After", "1");
    return response;
}

HttpResponse unknownOutcomeResponse(const QByteArray &code, const QByteArray &detail)
{
    return unavailableResponse(code, detail,
                               [](JsonWriter &json) { json.text("outcome", "unknown"); });
}

HttpResponse refusalResponse(const Refusal &refusal)
{
    if (refusal.status == 503)
        return unavailableResponse(refusal.code, refusal.detail);
    HttpResponse response = problemResponse(refusal.status, refusal.code,
                                            refusal.subject.toByteArray() + refusal.detail);
    if (refusal.status == 401)
        response.headers.emplace_back("WWW-Authenticate", "Bearer");
    return response;
}

HttpResponse reconnectResponse(const HttpResponse &unavailable)
{
    return {200, kEventsType, "retry: 1000\n: " + unavailable.body + "\n\n", unavailable.headers};
}

HttpResponse jsonResponse(const QByteArray &body)
{
    return {200, "application/json", body, {{"Cache-Control", "no-cache"}}};
}

HttpResponse jsonResponse(const JsonMembers &members)
{
    return jsonResponse(base::api::toJsonObject(members));
}

} // namespace dynakv::http

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/http/problem_reply.h"

#include "daemon/http/head_parser.h"
#include "shared/base/request_scope.h"

namespace dynakv::http {

HttpReply problemReply(int status, const QByteArray &code, const QByteArray &detail,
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

HttpReply unavailableReply(const QByteArray &code, const QByteArray &detail,
                           const JsonMembers &extra)
{
    HttpReply reply = problemReply(503, code, detail, extra);
    reply.headers.emplace_back("Retry-After", "1");
    return reply;
}

HttpReply unknownOutcomeReply(const QByteArray &code, const QByteArray &detail)
{
    return unavailableReply(code, detail,
                            [](JsonWriter &json) { json.text("outcome", "unknown"); });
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

HttpReply jsonReply(const JsonMembers &members)
{
    return jsonReply(base::api::toJsonObject(members));
}

} // namespace dynakv::http

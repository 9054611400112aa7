// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/redis/sessions/context.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/key_search.h"

#include <map>

namespace dynakv::rest {
namespace {

using NodeTexts = std::set<QByteArray>;

HandlerResult askAllNodes(const ApiContext &context, QuestionToAll question,
                          std::function<void(JsonWriter &, const NodeTexts &)> write)
{
    if (context.settings.redis == nullptr)
        return unavailableResponse("unavailable", "This server runs no Redis commands.");
    return Pending<QuestionToAll>{
        std::move(question), [write = std::move(write)](const QuestionToAll::Outcome &texts) {
            return texts ? jsonResponse([&](JsonWriter &json) { write(json, *texts); })
                         : unavailableResponse("overload", "The nodes have too much to report.");
        }};
}

/// \a line is one of CLIENT LIST.
void writeClient(JsonWriter &json, const QByteArray &line)
{
    std::map<QByteArray, QByteArray> fields;
    for (const QByteArray &field : line.trimmed().split(' '))
        fields.emplace(field.left(field.indexOf('=')), field.mid(field.indexOf('=') + 1));
    const std::map<QByteArray, QByteArray> states{
        {"P", "subscribed"}, {"b", "waiting"}, {"x", "in_transaction"}};
    json.beginObject().integer("id", fields["id"].toLongLong());
    json.text("address", fields["addr"]).text("node", fields["laddr"]);
    json.text("name", fields["name"]).text("user", fields["user"]);
    json.text("library", QByteArray(fields["lib-name"] + ' ' + fields["lib-ver"]).trimmed());
    json.text("command", fields["cmd"]);
    json.text("state", states.contains(fields["flags"]) ? states.at(fields["flags"]) : "normal");
    json.integer("age_seconds", fields["age"].toLongLong());
    json.integer("idle_seconds", fields["idle"].toLongLong()).endObject();
}

} // namespace

HandlerResult getLoad(const HttpRequest &, const Query &, const ApiContext &context)
{
    return jsonResponse([&context](JsonWriter &json) {
        json.beginArray("samples");
        for (const base::api::LoadSample &sample : context.load->samples()) {
            json.beginObject().timestamp("at", sample.atMs);
            json.number("requests_per_second", sample.requestsPerSecond);
            json.number("errors_per_second", sample.errorsPerSecond);
            json.integer("p50_us", sample.p50Us).integer("p99_us", sample.p99Us);
            json.integer("memory_bytes", sample.memoryBytes).endObject();
        }
        json.endArray();
    });
}

HandlerResult getSlow(const HttpRequest &request, const Query &, const ApiContext &context)
{
    const auto ask = [](redis::Context &redis, auto done) {
        redis.channels.askSlowLogs({"get"}, std::move(done));
    };
    return askAllNodes(
        context, {ask}, [rights = request.rights](JsonWriter &json, const NodeTexts &texts) {
            json.beginArray("requests");
            for (const redis::SlowLog::Entry &entry : redis::SlowLog::entriesFor(*rights, texts)) {
                json.beginObject().timestamp("at", entry.wallMs).integer("took_us", entry.tookUs);
                json.text("command", entry.command)
                    .text("script", entry.script)
                    .bytes("key", entry.key);
                json.text("waited_for", entry.cause).text("client", entry.address);
                json.text("client_name", entry.clientName).text("node", entry.node).endObject();
            }
            json.endArray();
        });
}

HandlerResult getClients(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto limit = query.number("limit", 1000, 1, 10'000);
    if (!limit)
        return problemResponse(400, "bad_parameter", limit.error().message);
    redis::Args filters;
    if (!request.rights->isUnlimited)
        filters = {"token", QByteArray::number(request.rights->id)};
    const auto ask = [filters](redis::Context &redis, auto done) {
        redis.channels.selectClients(filters, false, std::move(done));
    };
    return askAllNodes(context, {ask},
                       [most = *limit, search = query.value("search").value_or("")](
                           JsonWriter &json, const NodeTexts &lines) {
                           const SearchPattern pattern(search);
                           qint64 count = 0;
                           json.beginArray("clients");
                           for (const QByteArray &line : lines) {
                               if (!pattern.isIn(line))
                                   continue;
                               if (count < most)
                                   writeClient(json, line);
                               ++count;
                           }
                           json.endArray().integer("count", count);
                       });
}

} // namespace dynakv::rest

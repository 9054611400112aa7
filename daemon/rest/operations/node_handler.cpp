// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/router.h"
#include "daemon/storage/file_keeper.h"
#include "daemon/table/table.h"
#include "shared/base/api/data_safety.h"

#include <QResource>

namespace dynakv::rest {
namespace {

HttpResponse okResponse()
{
    return {200, "text/plain; charset=utf-8", "ok\n", {{"Cache-Control", "no-store"}}};
}

void writeChecks(JsonWriter &json, const core::ClusterView &view)
{
    using core::Readiness;
    const auto check = [&json](const char *name, bool isOk) {
        json.beginObject().text("name", name).flag("ok", isOk).endObject();
    };
    const bool hasJoined =
        view.readiness != Readiness::Joining && view.readiness != Readiness::Left;
    json.beginArray("checks");
    check("joined", hasJoined);
    check("caught_up",
          hasJoined && view.readiness != Readiness::CatchingUp && view.readRefusal() == nullptr);
    check("not_leaving", view.readiness != Readiness::Leaving);
    check("not_stopping", view.readiness != Readiness::Stopping);
    check("writable", view.writeRefusal() == nullptr);
    json.endArray();
}

void writeLatency(JsonWriter &json, const base::HistogramCounts &us)
{
    json.integer("count", us.count).integer("p50_us", us.percentile(500));
    json.integer("p99_us", us.percentile(990)).integer("p999_us", us.percentile(999));
}

/// Writes the sum of the requests that \a handler has answered.
void writeOperation(JsonWriter &json, const char *name, const AllMetrics &metrics, Handler *handler)
{
    base::HistogramCounts us;
    qint64 failed = 0;
    for (const Route &route : routes()) {
        if (route.handler != handler)
            continue;
        const std::size_t endpoint = endpointIndexOf(&route);
        us += metrics.tookUs(endpoint);
        for (const int status : EndpointMetrics::kStatuses)
            failed += status >= 500 || status == 0 ? metrics.answers(endpoint, status) : 0;
    }
    writeLatency(json.beginObject(name), us);
    json.integer("failed", failed).endObject();
}

void writeOperations(JsonWriter &json, const AllMetrics &metrics)
{
    json.beginObject("operations");
    writeOperation(json, "get", metrics, getKey);
    writeOperation(json, "put", metrics, putKey);
    writeOperation(json, "delete", metrics, deleteKey);
    writeOperation(json, "list", metrics, getKeys);
    json.endObject();
}

void writeConnections(JsonWriter &json, const AllMetrics &metrics)
{
    qint64 refused = 0;
    for (const auto &thread : metrics.threads) {
        for (const base::Counter &each : thread->connections.refusals)
            refused += each.value();
    }
    json.beginObject("connections").integer("open", metrics.of(&server::ConnectionMetrics::open));
    json.integer("accepted", metrics.of(&server::ConnectionMetrics::accepted));
    json.integer("requests_refused", refused).endObject();
}

void writeCommits(JsonWriter &json, const storage::StorageMetrics &metrics)
{
    json.beginObject("commits").integer("count", metrics.commits.value());
    json.integer("failed", metrics.commitsFailed.value() + metrics.commitsNoSpace.value());
    writeLatency(json.beginObject("sync"), metrics.syncUs.counts());
    json.endObject().endObject();
}

void writeFileStatus(JsonWriter &json, const storage::FileStatus &file)
{
    json.beginObject("file").integer("bytes", file.fileBytes);
    json.integer("base_bytes", file.baseBytes).integer("dead_bytes", file.deadBytes);
    json.integer("generation", static_cast<qint64>(file.generation));
    json.flag("writable", file.broken.isEmpty());
    if (!file.broken.isEmpty())
        json.text("detail", file.broken);
    json.endObject();
}

/// Returns the page for a browser. Without a token it shows no more than `/readyz` does.
HttpResponse startPage(const HttpRequest &request, const ApiContext &context)
{
    const auto view = context.coordinator.clusterView();
    const bool isReady = view->readiness == core::Readiness::Ready && view->takesWrites() &&
                         view->readRefusal() == nullptr;
    QByteArray page =
        "<!doctype html><html lang=en><title>DynaKV</title>"
        "<meta name=viewport content='width=device-width'>"
        "<style>:root{color-scheme:light dark;font:16px/1.6 system-ui,sans-serif}"
        "body{max-width:44em;margin:3em auto;padding:0 1em}"
        "pre{background:#8882;padding:1em;overflow:auto}</style><h1>DynaKV</h1><p>This node is ";
    page += isReady ? "<b>ready</b>." : "<b>not ready</b>.";
    if (request.rights) {
        page += " It runs version " +
                QString::fromUtf8(context.settings.programVersion).toHtmlEscaped().toUtf8() +
                ".<ul><li><a href='readyz?verbose'>Health checks</a>"
                "<li><a href='v1/cluster'>Members</a><li><a href='v1/keys'>Keys</a>"
                "<li><a href='metrics'>Metrics</a><li><a href='openapi.json'>The REST API</a></ul>"
                "<h2>Next steps</h2><pre>dynakv use HOST:PORT\n"
                "dynakv put greeting hello\ndynakv get greeting\n";
    } else {
        page += " Its cluster is protected.<h2>Next steps</h2><p>Ask the operator for an access "
                "file. <code>dynakv token my.access --write PREFIX</code> makes one."
                "<pre>dynakv use HOST:PORT --access-file my.access\n";
    }
    page += "dynakv status</pre><p>HOST:PORT is the address of this page. To browse and edit "
            "keys, enter it in the desktop application DynaKV Admin.</html>\n";
    return {200,
            "text/html; charset=utf-8",
            page,
            {{"Cache-Control", "no-store"},
             {"Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'"}}};
}

HttpResponse readinessResponse(const core::ClusterView &view, bool isVerbose, bool isForReads,
                               bool isUnauthenticated)
{
    const core::Problem *const noReads = view.readRefusal();
    const core::Problem *const refusal = noReads || isForReads ? noReads : view.writeRefusal();
    const auto checks = [&view](JsonWriter &json) { writeChecks(json, view); };
    if (isUnauthenticated) { // The details name other nodes.
        return view.readiness == core::Readiness::Ready && refusal == nullptr
                   ? okResponse()
                   : unavailableResponse("not_ready", "This node is not ready.");
    }
    if (view.readiness != core::Readiness::Ready)
        return notReadyResponse(view, checks);
    if (refusal != nullptr)
        return unavailableResponse(noReads ? "not_ready" : "read_only", refusal->text, checks);
    if (!isVerbose)
        return okResponse();
    HttpResponse response =
        jsonResponse([&](JsonWriter &json) { checks(json.text("status", "ready")); });
    response.headers = {{"Cache-Control", "no-store"}};
    return response;
}

} // namespace

HandlerResult getLiveness(const HttpRequest &, const Query &, const ApiContext &)
{
    return okResponse();
}

HandlerResult getReadiness(const HttpRequest &request, const Query &query,
                           const ApiContext &context)
{
    const auto isVerbose = query.flag("verbose");
    if (!isVerbose)
        return problemResponse(400, "bad_parameter", isVerbose.error().message);
    const auto isForReads = query.flag("reads");
    if (!isForReads)
        return problemResponse(400, "bad_parameter", isForReads.error().message);
    const auto isCurrent = query.flag("current");
    if (!isCurrent)
        return problemResponse(400, "bad_parameter", isCurrent.error().message);
    const auto response = [&context, isVerbose = *isVerbose, isForReads = *isForReads,
                           isUnauthenticated = !request.rights] {
        return readinessResponse(*context.coordinator.clusterView(), isVerbose, isForReads,
                                 isUnauthenticated);
    };
    const auto needsCopies = query.flag("copies");
    if (!needsCopies)
        return problemResponse(400, "bad_parameter", needsCopies.error().message);
    if (const QByteArray why = *needsCopies ? base::api::whyCopiesAreMissing(statusOf(
                                                  *context.coordinator.clusterView(), context))
                                            : QByteArray();
        !why.isEmpty())
        return unavailableResponse("not_ready", request.rights ? why : "Some copies are missing.");
    if (!*isCurrent)
        return response();
    // A node that is cut off cannot know which writes it lacks.
    const auto refusedIfCutOff = [&context, isForReads = *isForReads,
                                  isUnauthenticated =
                                      !request.rights]() -> std::optional<HttpResponse> {
        const auto view = context.coordinator.clusterView();
        const core::Problem *const cut =
            isForReads ? nullptr : view->ownProblem(core::ProblemKind::NoMajority);
        if (cut == nullptr)
            return std::nullopt;
        return unavailableResponse("not_ready",
                                   isUnauthenticated ? "This node is not ready." : cut->text);
    };
    if (auto refused = refusedIfCutOff())
        return *std::move(refused);
    // A client without a token must not cause messages between the nodes.
    if (!request.rights)
        return rest::isCurrent(context) ? response() : behindResponse();
    return whenCurrent(context, [=] { return refusedIfCutOff().value_or(response()); });
}

HandlerResult getVersion(const HttpRequest &, const Query &query, const ApiContext &context)
{
    const auto hasCommands = query.flag("redis");
    if (!hasCommands)
        return problemResponse(400, "bad_parameter", hasCommands.error().message);
    return jsonResponse([&](JsonWriter &json) {
        json.text("name", "dynakvd").text("version", context.settings.programVersion);
        json.text("qt", qVersion());
        if (*hasCommands) {
            const ProcessHooks &process = context.settings.process;
            json.texts("redis_commands", process.redisCommands);
            json.texts("missing_redis_subcommands", process.missingRedisSubcommands);
        }
    });
}

HandlerResult getIndex(const HttpRequest &request, const Query &, const ApiContext &context)
{
    if (request.accept.startsWith("text/html"))
        return startPage(request, context);
    if (!request.rights)
        return problemResponse(403, "forbidden", "The list of paths needs a token.");
    return jsonResponse([&context](JsonWriter &json) {
        json.text("name", "DynaKV").text("version", context.settings.programVersion);
        json.beginArray("endpoints");
        for (const Route &each : routes())
            json.text(QByteArray(toText(each.method).toByteArray() + ' ' + each.path));
        json.endArray();
    });
}

HandlerResult getDocument(const HttpRequest &, const Query &, const ApiContext &)
{
    return jsonResponse(QResource(QStringLiteral(":/api/openapi.json")).uncompressedData());
}

HandlerResult getStats(const HttpRequest &, const Query &, const ApiContext &context)
{
    const table::TableStats stats = context.table.stats();
    JsonWriter json;
    json.beginObject().integer("keys", context.table.liveCount());
    json.integer("tombstones", stats.tombstones).integer("bytes", stats.bytes);
    json.integer("memory_bytes", stats.memoryBytes);
    if (context.settings.process.memoryBytesMax > 0)
        json.integer("memory_limit_bytes", context.settings.process.memoryBytesMax);
    if (const auto resident = context.settings.process.stats().residentBytes)
        json.integer("resident_bytes", *resident);
    json.texts("options", context.settings.process.sharedArguments);
    writeOperations(json, context.allMetrics);
    writeConnections(json, context.allMetrics);
    writeCommits(json, context.file.metrics());
    if (const storage::FileStatus file = context.file.status(); file.generation != 0)
        writeFileStatus(json, file);
    return jsonResponse(json.endObject().take());
}

} // namespace dynakv::rest

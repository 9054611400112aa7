// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/router.h"
#include "daemon/storage/file_keeper.h"
#include "daemon/table/table.h"
#include "shared/base/api/data_safety.h"

#include <QJsonArray>
#include <QJsonObject>
#include <QResource>

namespace dynakv::rest {
namespace {

HttpReply okReply()
{
    return {200, "text/plain; charset=utf-8", "ok\n", {{"Cache-Control", "no-store"}}};
}

QJsonArray checksOf(const core::ClusterView &view)
{
    using core::Readiness;
    const auto check = [](const char *name, bool isOk) {
        return QJsonObject{{QLatin1String("name"), QLatin1String(name)},
                           {QLatin1String("ok"), isOk}};
    };
    const bool hasJoined =
        view.readiness != Readiness::Joining && view.readiness != Readiness::Left;
    return {check("joined", hasJoined),
            check("caught_up", hasJoined && view.readiness != Readiness::CatchingUp &&
                                   view.readRefusal() == nullptr),
            check("not_leaving", view.readiness != Readiness::Leaving),
            check("not_stopping", view.readiness != Readiness::Stopping),
            check("writable", view.writeRefusal() == nullptr)};
}

QJsonObject latency(const base::HistogramCounts &us)
{
    return {{QStringLiteral("p50_us"), us.percentile(500)},
            {QStringLiteral("p99_us"), us.percentile(990)},
            {QStringLiteral("p999_us"), us.percentile(999)}};
}

/// Adds up the requests that \a handler has answered.
QJsonObject operation(const AllMetrics &metrics, Handler *handler)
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
    QJsonObject object = latency(us);
    object.insert(QStringLiteral("count"), us.count);
    object.insert(QStringLiteral("failed"), failed);
    return object;
}

QJsonObject operations(const AllMetrics &metrics)
{
    return {{QStringLiteral("get"), operation(metrics, getKey)},
            {QStringLiteral("put"), operation(metrics, putKey)},
            {QStringLiteral("delete"), operation(metrics, deleteKey)},
            {QStringLiteral("list"), operation(metrics, getKeys)}};
}

QJsonObject connections(const AllMetrics &metrics)
{
    qint64 refused = 0;
    for (const auto &thread : metrics.threads) {
        for (const base::Counter &each : thread->connections.refusals)
            refused += each.value();
    }
    return {{QStringLiteral("open"), metrics.of(&http::ConnectionMetrics::open)},
            {QStringLiteral("accepted"), metrics.of(&http::ConnectionMetrics::accepted)},
            {QStringLiteral("requests_refused"), refused}};
}

QJsonObject commits(const storage::StorageMetrics &metrics)
{
    const base::HistogramCounts syncs = metrics.syncUs.counts();
    QJsonObject sync = latency(syncs);
    sync.insert(QStringLiteral("count"), syncs.count);
    return {
        {QStringLiteral("count"), metrics.commits.value()},
        {QStringLiteral("failed"), metrics.commitsFailed.value() + metrics.commitsNoSpace.value()},
        {QStringLiteral("sync"), sync}};
}

QJsonObject about(const storage::FileStatus &file)
{
    QJsonObject object{{QStringLiteral("bytes"), file.fileBytes},
                       {QStringLiteral("base_bytes"), file.baseBytes},
                       {QStringLiteral("dead_bytes"), file.deadBytes},
                       {QStringLiteral("generation"), static_cast<qint64>(file.generation)},
                       {QStringLiteral("writable"), file.broken.isEmpty()}};
    if (!file.broken.isEmpty())
        object.insert(QStringLiteral("detail"), QString::fromUtf8(file.broken));
    return object;
}

/// Returns the page for a browser. Without a token it shows no more than `/readyz` does.
HttpReply startPage(const HttpRequest &request, const ApiContext &context)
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
                "file. <code>dynakv token my.access</code> makes one."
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

HttpReply readinessReply(const core::ClusterView &view, bool isVerbose, bool isForReads,
                         bool isUnauthenticated)
{
    const core::Problem *const noReads = view.readRefusal();
    const core::Problem *const refusal = noReads || isForReads ? noReads : view.writeRefusal();
    const QJsonArray checks = checksOf(view);
    if (isUnauthenticated) { // The details name other nodes.
        return view.readiness == core::Readiness::Ready && refusal == nullptr
                   ? okReply()
                   : unavailableReply("not_ready", "This node is not ready.");
    }
    if (view.readiness != core::Readiness::Ready) {
        return notReadyReply(view, {{QLatin1String("checks"), checks}});
    }
    if (refusal != nullptr)
        return unavailableReply(noReads ? "not_ready" : "read_only", refusal->text,
                                {{QLatin1String("checks"), checks}});
    if (!isVerbose)
        return okReply();
    HttpReply reply = jsonReply(
        {{QLatin1String("status"), QLatin1String("ready")}, {QLatin1String("checks"), checks}});
    reply.headers = {{"Cache-Control", "no-store"}};
    return reply;
}

} // namespace

Answer getLiveness(const HttpRequest &, const Query &, const ApiContext &)
{
    return okReply();
}

Answer getReadiness(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto isVerbose = query.flag("verbose");
    if (!isVerbose)
        return problemReply(400, "bad_parameter", isVerbose.error().message);
    const auto isForReads = query.flag("reads");
    if (!isForReads)
        return problemReply(400, "bad_parameter", isForReads.error().message);
    const auto isCurrent = query.flag("current");
    if (!isCurrent)
        return problemReply(400, "bad_parameter", isCurrent.error().message);
    const auto reply = [&context, isVerbose = *isVerbose, isForReads = *isForReads,
                        isUnauthenticated = !request.rights] {
        return readinessReply(*context.coordinator.clusterView(), isVerbose, isForReads,
                              isUnauthenticated);
    };
    const auto needsCopies = query.flag("copies");
    if (!needsCopies)
        return problemReply(400, "bad_parameter", needsCopies.error().message);
    if (const QByteArray why = *needsCopies ? base::api::whyCopiesAreMissing(statusOf(
                                                  *context.coordinator.clusterView(), context))
                                            : QByteArray();
        !why.isEmpty())
        return unavailableReply("not_ready", request.rights ? why : "Some copies are missing.");
    if (!*isCurrent)
        return reply();
    // A node that is cut off cannot know which writes it lacks.
    const auto refusedIfCutOff = [&context, isForReads = *isForReads,
                                  isUnauthenticated =
                                      !request.rights]() -> std::optional<HttpReply> {
        const auto view = context.coordinator.clusterView();
        const core::Problem *const cut =
            isForReads ? nullptr : view->ownProblem(core::ProblemKind::NoMajority);
        if (cut == nullptr)
            return std::nullopt;
        return unavailableReply("not_ready",
                                isUnauthenticated ? "This node is not ready." : cut->text);
    };
    if (auto refused = refusedIfCutOff())
        return *std::move(refused);
    // A client without a token must not cause messages between the nodes.
    if (!request.rights)
        return rest::isCurrent(context) ? reply() : behindReply();
    return whenCurrent(context, [=] { return refusedIfCutOff().value_or(reply()); });
}

Answer getVersion(const HttpRequest &, const Query &, const ApiContext &context)
{
    return jsonReply(
        {{QLatin1String("name"), QLatin1String("dynakvd")},
         {QLatin1String("version"), QString::fromUtf8(context.settings.programVersion)},
         {QLatin1String("qt"), QLatin1String(qVersion())}});
}

Answer getIndex(const HttpRequest &request, const Query &, const ApiContext &context)
{
    if (request.accept.startsWith("text/html"))
        return startPage(request, context);
    if (!request.rights)
        return problemReply(403, "forbidden", "The list of paths needs a token.");
    QJsonArray paths;
    for (const Route &each : routes())
        paths.append(QString::fromLatin1(toText(each.method).toByteArray() + ' ' + each.path));
    return jsonReply(
        {{QLatin1String("name"), QLatin1String("DynaKV")},
         {QLatin1String("version"), QString::fromUtf8(context.settings.programVersion)},
         {QLatin1String("endpoints"), paths}});
}

Answer getDocument(const HttpRequest &, const Query &, const ApiContext &)
{
    return jsonReply(QResource(QStringLiteral(":/api/openapi.json")).uncompressedData());
}

Answer getStats(const HttpRequest &, const Query &, const ApiContext &context)
{
    const table::TableStats stats = context.table.stats();
    QJsonObject object{{QStringLiteral("keys"), context.table.liveCount()},
                       {QStringLiteral("tombstones"), stats.tombstones},
                       {QStringLiteral("bytes"), stats.bytes},
                       {QStringLiteral("memory_bytes"), stats.memoryBytes},
                       {QStringLiteral("operations"), operations(context.allMetrics)},
                       {QStringLiteral("connections"), connections(context.allMetrics)},
                       {QStringLiteral("commits"), commits(context.file.metrics())}};
    if (context.settings.process.memoryBytesMax > 0)
        object.insert(QStringLiteral("memory_limit_bytes"),
                      context.settings.process.memoryBytesMax);
    if (const auto resident = context.settings.process.stats().residentBytes)
        object.insert(QStringLiteral("resident_bytes"), *resident);
    const storage::FileStatus file = context.file.status();
    if (file.generation != 0)
        object.insert(QStringLiteral("file"), about(file));
    return jsonReply(object);
}

} // namespace dynakv::rest

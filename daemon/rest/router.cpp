// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/router.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "shared/base/request_scope.h"

#include <algorithm>
#include <array>
#include <cstring>

namespace dynakv::rest {
namespace {

constexpr ParameterNames kReadNames{"k64", "raw", "meta", "timeout", "r", "node"};
constexpr ParameterNames kPutNames{"k64", "raw",        "ttl",     "expires_at",
                                   "w",   "durability", "timeout", "node"};
constexpr ParameterNames kPatchNames{"k64", "w", "durability", "timeout", "ttl", "node"};
constexpr ParameterNames kPostNames{"k64", "add",        "min",     "max", "ttl",
                                    "w",   "durability", "timeout", "node"};
constexpr ParameterNames kDeleteNames{"k64", "w", "durability", "timeout", "node"};
constexpr ParameterNames kUploadNames{"upload",     "part",    "last", "ttl",
                                      "expires_at", "timeout", "node"};
constexpr ParameterNames kListNames{
    "prefix",   "delimiter", "from", "after",        "limit",   "reverse", "values",       "search",
    "majority", "history",   "node", "value_search", "partial", "kind",    "changed_since"};
constexpr ParameterNames kHistoryNames{"key", "prefix", "values", "limit", "after", "node"};
constexpr ParameterNames kEraseNames{"key", "prefix", "after", "timeout", "node"};
constexpr ParameterNames kDeleteAllNames{"prefix",     "all",     "dry_run", "w",
                                         "durability", "timeout", "node",    "without_majority"};

constexpr std::array kRoutes{
    Route{Method::Get, "/key/{key}", getKey, Permission::ReadKey, kReadNames},
    Route{Method::Put, "/key/{key}", putKey, Permission::WriteKey, kPutNames},
    Route{Method::Patch, "/key/{key}", patchKey, Permission::WriteKey, kPatchNames},
    Route{Method::Post, "/key/{key}", postKey, Permission::WriteKey, kPostNames},
    Route{Method::Delete, "/key/{key}", deleteKey, Permission::WriteKey, kDeleteNames},
    Route{Method::Get, "/key", getKey, Permission::ReadKey, kReadNames},
    Route{Method::Put, "/key", putKey, Permission::WriteKey, kPutNames},
    Route{Method::Patch, "/key", patchKey, Permission::WriteKey, kPatchNames},
    Route{Method::Post, "/key", postKey, Permission::WriteKey, kPostNames},
    Route{Method::Delete, "/key", deleteKey, Permission::WriteKey, kDeleteNames},
    Route{Method::Get, "/membership", getMembership, Permission::AnyToken},
    Route{Method::Get, "/v1/keys", getKeys, Permission::ReadPrefix, kListNames},
    Route{Method::Delete, "/v1/keys", deleteKeys, Permission::WritePrefix, kDeleteAllNames},
    Route{Method::Post, "/v1/snapshots", postSnapshot, Permission::AnyToken, {"prefix", "node"}},
    Route{Method::Delete, "/v1/snapshots/{id}", deleteSnapshot, Permission::AnyToken, {"node"}},
    Route{Method::Get, "/v1/cluster", getCluster, Permission::AnyToken, {"placement", "node"}},
    Route{Method::Get, "/livez", getLiveness, Permission::Nothing},
    Route{Method::Get,
          "/readyz",
          getReadiness,
          Permission::Nothing,
          {"verbose", "reads", "current", "copies", "node"}},
    Route{Method::Get, "/version", getVersion, Permission::AnyToken, {"redis"}},
    Route{Method::Get, "/", getIndex, Permission::Nothing},
    Route{Method::Post,
          "/v1/batch",
          postBatch,
          Permission::AnyToken,
          {"r", "w", "durability", "timeout", "meta", "atomic", "node"}},
    Route{Method::Post, "/v1/redis", postRedis, Permission::AnyToken, {"read_only", "node"}},
    Route{Method::Get,
          "/v1/watch",
          getWatch,
          Permission::ReadPrefix,
          {"prefix", "values", "after", "since", "heartbeat", "node"}},
    Route{Method::Get, "/v1/channels", getChannels, Permission::AnyToken, {"patterns", "node"}},
    Route{Method::Get, "/v1/restored", getRestored, Permission::ReadPrefix, {"prefix"}},
    Route{Method::Post, "/v1/restored", postRestored, Permission::WritePrefix, {"prefix"}},
    Route{Method::Get, "/v1/history", getHistory, Permission::AnyToken, kHistoryNames},
    Route{Method::Delete, "/v1/history", deleteHistory, Permission::Everything, kEraseNames},
    Route{Method::Get, "/v1/admin/history", getHistoryRules, Permission::Backup, {"node"}},
    Route{Method::Post,
          "/v1/admin/history",
          postHistoryRule,
          Permission::Everything,
          {"prefix", "keep"}},
    Route{Method::Post,
          "/v1/admin/cache",
          postCache,
          Permission::Everything,
          {"prefix", "only_expiring"}},
    Route{Method::Delete, "/v1/admin/cache", deleteCache, Permission::Everything, {"prefix"}},
    Route{Method::Get, "/v1/stats", getStats, Permission::Monitoring},
    Route{Method::Get, "/v1/top", getTop, Permission::Monitoring, {"node"}},
    Route{Method::Get, "/v1/load", getLoad, Permission::Monitoring, {"node"}},
    Route{Method::Get, "/v1/slow", getSlow, Permission::AnyToken},
    Route{Method::Get, "/v1/clients", getClients, Permission::AnyToken, {"limit", "search"}},
    Route{Method::Get,
          "/v1/usage",
          getUsage,
          Permission::ReadPrefix,
          {"prefix", "delimiter", "after", "groups", "node"}},
    Route{Method::Get, "/v1/key-replicas/{key}", getKeyReplicas, Permission::ReadKey, {"timeout"}},
    Route{Method::Get, "/v1/key-replicas", getKeyReplicas, Permission::ReadKey, {"k64", "timeout"}},
    Route{Method::Get, "/v1/parts/{key}", getPart, Permission::ReadKey, {"from", "node"}},
    Route{Method::Get,
          "/v1/rows/{key}",
          getRows,
          Permission::ReadKey,
          {"from", "limit", "search", "mark"}},
    Route{Method::Get,
          "/v1/rows",
          getRows,
          Permission::ReadKey,
          {"k64", "from", "limit", "search", "mark"}},
    Route{Method::Post, "/v1/parts/{key}", postPart, Permission::WriteKey, kUploadNames},
    Route{Method::Post, "/v1/admin/compact", postCompact, Permission::Everything, {"node"}},
    Route{Method::Post,
          "/v1/admin/log-level",
          postLogLevel,
          Permission::Everything,
          {"level", "node"}},
    Route{Method::Post, "/v1/admin/copies", postCopies, Permission::Everything, {"count"}},
    Route{Method::Post,
          "/v1/admin/forget",
          postForget,
          Permission::Everything,
          {"member", "force", "node"}},
    Route{Method::Post, "/v1/admin/repair", postRepair, Permission::Everything, {"node"}},
    Route{Method::Post,
          "/v1/admin/revoke",
          postRevoke,
          Permission::Everything,
          {"token", "until", "node"}},
    Route{Method::Get, "/v1/revoked-tokens", getRevokedTokens, Permission::Backup},
    Route{Method::Post, "/v1/admin/leave", postLeave, Permission::Everything, {"node"}},
    Route{Method::Get, "/v1/jobs", getJobs, Permission::Monitoring},
    Route{Method::Get, "/v1/jobs/{id}", getJob, Permission::AnyToken, {"node"}},
    Route{Method::Delete, "/v1/jobs/{id}", deleteJob, Permission::AnyToken, {"node"}},
    Route{Method::Get, "/metrics", getMetrics, Permission::Monitoring, {"node"}},
    Route{Method::Get, "/openapi.json", getDocument, Permission::AnyToken},
};

/// Returns why the client may not do what the request asks for. Nothing if it may.
std::optional<QByteArray> whyForbidden(const Route &route, const HttpRequest &request,
                                       const Query &query)
{
    if (route.permission == Permission::Nothing)
        return std::nullopt;
    if (!request.rights)
        return "This needs a token.";
    const security::Rights &rights = *request.rights;
    if (rights.isUnlimited || route.permission == Permission::AnyToken ||
        (route.permission == Permission::Monitoring && rights.canMonitor) ||
        (route.permission == Permission::Backup && rights.mayRead({})))
        return std::nullopt;
    if (route.permission == Permission::Everything)
        return "The token lacks the right to operate the cluster. That needs the secret, or a "
               "token that was made with --unlimited.";
    if (route.permission == Permission::Monitoring)
        return "The token lacks the right to monitor the cluster (--monitor).";
    if (route.permission == Permission::Backup)
        return kLacksReadAll;

    const bool isOneKey =
        route.permission == Permission::ReadKey || route.permission == Permission::WriteKey;
    const bool isWrite =
        route.permission == Permission::WriteKey || route.permission == Permission::WritePrefix;
    const auto keys =
        isOneKey ? keyOf(request, query) : query.value("prefix").value_or(QByteArray());
    // The handler refuses a request without a valid key.
    if (!keys || (isWrite ? rights.mayWrite(*keys) : rights.mayRead(*keys)))
        return std::nullopt;
    return allowedKeysText(rights, isWrite);
}

/// Returns 409 if the request names another node than this one. All nodes have the same secret, so
/// somebody on the network path can send a request to any of them.
std::optional<HttpResponse> refusedForOtherNode(const HttpRequest &request, const Query &query,
                                                const ApiContext &context)
{
    const auto named = query.value("node");
    if (!named)
        return std::nullopt;
    const QByteArray self = core::toHex16(context.coordinator.clusterView()->self);
    if (*named == self)
        return std::nullopt;
    if (!request.rights)
        return problemResponse(409, "other_node", "The request is for another node.");
    return problemResponse(409, "other_node",
                           "This is node " + self +
                               ", and the request is for another one. Nothing was changed.");
}

/// Returns 421 if the request is for another cluster: the address of a node can get a new owner.
std::optional<HttpResponse> refusedForOtherCluster(const HttpRequest &request,
                                                   const ApiContext &context)
{
    if (request.cluster.isEmpty())
        return std::nullopt;
    const quint64 own = context.coordinator.clusterView()->clusterId;
    if (request.cluster == core::toHex16(own))
        return std::nullopt;
    if (!request.rights) // Only a client with a token may learn the id.
        return problemResponse(421, "other_cluster", "The request is for another cluster.");
    const QByteArray why = own == 0 ? QByteArray("This node has not joined a cluster yet")
                                    : "This node belongs to cluster " + core::toHex16(own) +
                                          ", and the request is for another one";
    return problemResponse(421, "other_cluster", why + ". Nothing was changed.");
}

/// Returns the methods of \a path as a value for the Allow header. Empty for an unknown path.
QByteArray allowedOn(QByteArrayView path)
{
    QByteArray allowed;
    for (const Route &each : kRoutes) {
        if (each.fitsPath(path))
            allowed.append(toText(each.method))
                .append(each.method == Method::Get ? ", HEAD, " : ", ");
    }
    return allowed.isEmpty() ? allowed : allowed + "OPTIONS";
}

HttpResponse responseWithoutRoute(const HttpRequest &request)
{
    const QByteArray allowed = request.path == "*" ? "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS"
                                                   : allowedOn(request.path);
    if (allowed.isEmpty()) {
        return problemResponse(404, "no_such_path",
                               "There is nothing at this path; '/' lists all paths.");
    }
    if (request.method == Method::Options)
        return {204, {}, {}, {{"Allow", allowed}}};
    HttpResponse response =
        problemResponse(405, "method_not_allowed", "This path allows only: " + allowed + ".");
    response.headers.emplace_back("Allow", allowed);
    return response;
}

} // namespace

bool Route::fitsPath(QByteArrayView requested) const
{
    const char *const parameter = std::strchr(path, '{');
    return parameter ? requested.startsWith(QByteArrayView(path, parameter)) : requested == path;
}

std::span<const Route> routes()
{
    return kRoutes;
}

bool isAudited(const Route &route, const HandlerResult &result)
{
    if (route.handler == deleteJob) { // Any token may try, and must not fill the log that way.
        const auto *const response = std::get_if<HttpResponse>(&result);
        return response != nullptr && response->status == 200;
    }
    return route.permission == Permission::Everything || route.permission == Permission::Backup ||
           route.permission == Permission::WritePrefix;
}

HandlerResult answerBy(const Route *route, const HttpRequest &request, const ApiContext &context)
{
    if (!route)
        return responseWithoutRoute(request);
    if (auto refused = refusedForOtherCluster(request, context))
        return *std::move(refused);
    const auto query = Query::parse(request.query);
    if (!query)
        return problemResponse(400, "bad_parameter", query.error().message);
    if (const auto name = query->unknown(route->parameters)) {
        const QByteArray shown = name->left(64).toPercentEncoding();
        return problemResponse(400, "bad_parameter",
                               "The parameter '" + shown + "' is not known here.");
    }
    if (const auto why = whyForbidden(*route, request, *query))
        return problemResponse(403, "forbidden", *why);
    if (auto refused = refusedForOtherNode(request, *query, context))
        return *std::move(refused);
    if (route->permission == Permission::Everything || route->permission == Permission::Backup) {
        // A node that has left is no longer told which tokens are revoked.
        const auto view = context.coordinator.clusterView();
        if (view->readiness == core::Readiness::Left)
            return notReadyResponse(*view);
    }
    if (route->permission == Permission::Everything && route->method == Method::Post) {
        if (auto refused = refusedBody(request))
            return *std::move(refused);
    }
    return route->handler(request, *query, context);
}

HandlerResult route(const HttpRequest &request, const ApiContext &context)
{
    const base::RequestScope scope(request.requestId);
    const auto found = std::ranges::find_if(kRoutes, [&request](const Route &each) {
        return each.method == request.method && each.fitsPath(request.path);
    });
    return answerBy(found == kRoutes.end() ? nullptr : &*found, request, context);
}

std::size_t endpointIndexOf(const Route *route)
{
    return route ? static_cast<std::size_t>(route - kRoutes.data()) + 1 : kNoEndpoint;
}

} // namespace dynakv::rest

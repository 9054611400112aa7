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
constexpr ParameterNames kListNames{"prefix",   "delimiter", "from",   "after",
                                    "limit",    "reverse",   "values", "search",
                                    "majority", "history",   "node"};
constexpr ParameterNames kHistoryNames{"key", "prefix", "values", "limit", "after", "node"};
constexpr ParameterNames kEraseNames{"key", "prefix", "after", "timeout", "node"};
constexpr ParameterNames kDeleteAllNames{"prefix",     "all",     "dry_run", "w",
                                         "durability", "timeout", "node"};

constexpr std::array kRoutes{
    Route{Method::Get, "/key/{key}", getKey, Need::ReadKey, kReadNames},
    Route{Method::Put, "/key/{key}", putKey, Need::WriteKey, kPutNames},
    Route{Method::Patch, "/key/{key}", patchKey, Need::WriteKey, kPatchNames},
    Route{Method::Post, "/key/{key}", postKey, Need::WriteKey, kPostNames},
    Route{Method::Delete, "/key/{key}", deleteKey, Need::WriteKey, kDeleteNames},
    Route{Method::Get, "/key", getKey, Need::ReadKey, kReadNames},
    Route{Method::Put, "/key", putKey, Need::WriteKey, kPutNames},
    Route{Method::Patch, "/key", patchKey, Need::WriteKey, kPatchNames},
    Route{Method::Post, "/key", postKey, Need::WriteKey, kPostNames},
    Route{Method::Delete, "/key", deleteKey, Need::WriteKey, kDeleteNames},
    Route{Method::Get, "/membership", getMembership, Need::AnyToken},
    Route{Method::Get, "/v1/keys", getKeys, Need::ReadPrefix, kListNames},
    Route{Method::Delete, "/v1/keys", deleteKeys, Need::WritePrefix, kDeleteAllNames},
    Route{Method::Get, "/v1/cluster", getCluster, Need::AnyToken, {"placement", "node"}},
    Route{Method::Get, "/livez", getLiveness, Need::Nothing},
    Route{Method::Get,
          "/readyz",
          getReadiness,
          Need::Nothing,
          {"verbose", "reads", "current", "copies", "node"}},
    Route{Method::Get, "/version", getVersion, Need::AnyToken},
    Route{Method::Get, "/", getIndex, Need::Nothing},
    Route{Method::Post,
          "/v1/batch",
          postBatch,
          Need::AnyToken,
          {"r", "w", "durability", "timeout", "node"}},
    Route{Method::Get,
          "/v1/watch",
          getWatch,
          Need::ReadPrefix,
          {"prefix", "values", "after", "since", "heartbeat", "node"}},
    Route{Method::Get, "/v1/history", getHistory, Need::AnyToken, kHistoryNames},
    Route{Method::Delete, "/v1/history", deleteHistory, Need::Everything, kEraseNames},
    Route{Method::Get, "/v1/admin/history", getHistoryRules, Need::Everything, {"node"}},
    Route{Method::Post, "/v1/admin/history", postHistoryRule, Need::Everything, {"prefix", "keep"}},
    Route{Method::Get, "/v1/stats", getStats, Need::Monitoring},
    Route{Method::Get, "/v1/key-replicas/{key}", getKeyReplicas, Need::ReadKey, {"timeout"}},
    Route{Method::Get, "/v1/key-replicas", getKeyReplicas, Need::ReadKey, {"k64", "timeout"}},
    Route{Method::Post, "/v1/admin/compact", postCompact, Need::Everything, {"node"}},
    Route{Method::Post, "/v1/admin/log-level", postLogLevel, Need::Everything, {"level", "node"}},
    Route{Method::Post, "/v1/admin/copies", postCopies, Need::Everything, {"count"}},
    Route{Method::Post,
          "/v1/admin/forget",
          postForget,
          Need::Everything,
          {"member", "force", "node"}},
    Route{Method::Post, "/v1/admin/repair", postRepair, Need::Everything, {"node"}},
    Route{
        Method::Post, "/v1/admin/revoke", postRevoke, Need::Everything, {"token", "until", "node"}},
    Route{Method::Get, "/v1/revoked-tokens", getRevokedTokens},
    Route{Method::Post, "/v1/admin/leave", postLeave, Need::Everything, {"node"}},
    Route{Method::Get, "/v1/jobs", getJobs, Need::Monitoring},
    Route{Method::Get, "/v1/jobs/{id}", getJob, Need::AnyToken, {"node"}},
    Route{Method::Delete, "/v1/jobs/{id}", deleteJob, Need::AnyToken, {"node"}},
    Route{Method::Get, "/metrics", getMetrics, Need::Monitoring, {"node"}},
    Route{Method::Get, "/openapi.json", getDocument, Need::AnyToken},
};

/// Returns why the client may not do what the request asks for. Nothing if it may.
std::optional<QByteArray> whyForbidden(const Route &route, const HttpRequest &request,
                                       const Query &query)
{
    const QByteArray other = "The token does not allow this.";
    if (route.need == Need::Nothing)
        return std::nullopt;
    if (!request.rights)
        return other;
    const security::Rights &rights = *request.rights;
    if (rights.isUnlimited || route.need == Need::AnyToken ||
        (route.need == Need::Monitoring && rights.canMonitor))
        return std::nullopt;
    if (route.need == Need::Everything || route.need == Need::Monitoring)
        return other;

    const bool isOneKey = route.need == Need::ReadKey || route.need == Need::WriteKey;
    const bool isWrite = route.need == Need::WriteKey || route.need == Need::WritePrefix;
    const auto keys =
        isOneKey ? keyOf(request, query) : query.value("prefix").value_or(QByteArray());
    // The handler refuses a request without a valid key.
    if (!keys || (isWrite ? rights.mayWrite(*keys) : rights.mayRead(*keys)))
        return std::nullopt;
    return allowedKeysText(rights, isWrite);
}

/// Returns 409 if the request names another node than this one. All nodes have the same secret, so
/// somebody on the network path can send a request to any of them.
std::optional<HttpReply> refusedForOtherNode(const HttpRequest &request, const Query &query,
                                             const ApiContext &context)
{
    const auto wanted = query.value("node");
    if (!wanted)
        return std::nullopt;
    const QByteArray self = core::toHex16(context.coordinator.clusterView()->self);
    if (*wanted == self)
        return std::nullopt;
    if (!request.rights)
        return problemReply(409, "other_node", "The request is for another node.");
    return problemReply(409, "other_node",
                        "This is node " + self +
                            ", and the request is for another one. Nothing was changed.");
}

/// Returns 421 if the request is for another cluster: the address of a node can get a new owner.
std::optional<HttpReply> refusedForOtherCluster(const HttpRequest &request,
                                                const ApiContext &context)
{
    if (request.cluster.isEmpty())
        return std::nullopt;
    const quint64 own = context.coordinator.clusterView()->clusterId;
    if (request.cluster == core::toHex16(own))
        return std::nullopt;
    if (!request.rights) // Only a client with a token may learn the id.
        return problemReply(421, "other_cluster", "The request is for another cluster.");
    const QByteArray why = own == 0 ? QByteArray("This node has not joined a cluster yet")
                                    : "This node belongs to cluster " + core::toHex16(own) +
                                          ", and the request is for another one";
    return problemReply(421, "other_cluster", why + ". Nothing was changed.");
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

HttpReply replyWithoutRoute(const HttpRequest &request)
{
    const QByteArray allowed = request.path == "*" ? "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS"
                                                   : allowedOn(request.path);
    if (allowed.isEmpty()) {
        return problemReply(404, "no_such_path",
                            "There is nothing at this path; '/' lists all paths.");
    }
    if (request.method == Method::Options)
        return {204, {}, {}, {{"Allow", allowed}}};
    HttpReply reply =
        problemReply(405, "method_not_allowed", "This path allows only: " + allowed + ".");
    reply.headers.emplace_back("Allow", allowed);
    return reply;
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

bool isAudited(const Route &route, const Answer &answer)
{
    if (route.handler == deleteJob) { // Any token may try, and must not fill the log that way.
        const auto *const reply = std::get_if<HttpReply>(&answer);
        return reply != nullptr && reply->status == 200;
    }
    return route.need == Need::Everything || route.need == Need::WritePrefix;
}

Answer answerBy(const Route *route, const HttpRequest &request, const ApiContext &context)
{
    if (!route)
        return replyWithoutRoute(request);
    if (auto refused = refusedForOtherCluster(request, context))
        return *std::move(refused);
    const auto query = Query::parse(request.query);
    if (!query)
        return problemReply(400, "bad_parameter", query.error().message);
    if (const auto name = query->unknown(route->parameters)) {
        const QByteArray shown = name->left(64).toPercentEncoding();
        return problemReply(400, "bad_parameter",
                            "The parameter '" + shown + "' is not known here.");
    }
    if (const auto why = whyForbidden(*route, request, *query))
        return problemReply(403, "forbidden", *why);
    if (auto refused = refusedForOtherNode(request, *query, context))
        return *std::move(refused);
    if (route->need == Need::Everything) {
        // A node that has left is no longer told which tokens are revoked.
        const auto view = context.coordinator.clusterView();
        if (view->readiness == core::Readiness::Left)
            return notReadyReply(*view);
    }
    if (route->need == Need::Everything && route->method == Method::Post) {
        if (auto refused = refusedBody(request))
            return *std::move(refused);
    }
    return route->handler(request, *query, context);
}

Answer route(const HttpRequest &request, const ApiContext &context)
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

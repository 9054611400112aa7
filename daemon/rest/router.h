// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/handlers.h"

#include <span>

/// The routing table, and the responses to requests without a route.
namespace dynakv::rest {

/// The right that a client needs for a request.
enum class Permission : quint8 {
    Everything, ///< An unlimited token. The default, so that a new route is protected.
    Monitoring,
    Backup,   ///< A token that may read all keys.
    WriteKey, ///< The key of the path.
    ReadKey,
    WritePrefix, ///< All keys with the parameter `prefix`.
    ReadPrefix,
    AnyToken, ///< Any valid token. Some handlers check further rights.
    Nothing,
};

/// One method of one path, with the handler that answers it.
struct Route
{
    Method method = Method::Get; ///< Get serves HEAD too.
    const char *path = "";       ///< A parameter in braces takes the rest: `/key/{key}`.
    Handler *handler = nullptr;
    Permission permission = Permission::Everything;
    ParameterNames parameters = {}; ///< Any other is refused, so that none is silently ignored.

    /// Compares bytes: \a requested is as sent, still percent-encoded.
    [[nodiscard]] bool fitsPath(QByteArrayView requested) const;
    /// Returns \a requested, or `path` if it contains a key. Keys can be personal data.
    [[nodiscard]] QByteArray loggedPath(const QByteArray &requested) const
    {
        return QByteArrayView(path).endsWith("{key}") ? path : requested;
    }
};

/// The whole table, the most used routes first.
std::span<const Route> routes();

/// Calls the handler of \a route. Without a route it answers 404, 405 with Allow, or OPTIONS.
HandlerResult answerBy(const Route *route, const HttpRequest &request, const ApiContext &context);
/// Whether a request for \a route that got \a result belongs into the audit log.
bool isAudited(const Route &route, const HandlerResult &result);
/// Finds the route as QHttpServer does for a client, and answers by it. For tests.
HandlerResult route(const HttpRequest &request, const ApiContext &context);

/// Returns the index of the counters of \a route, see HttpMetrics::endpoints. It may be null.
std::size_t endpointIndexOf(const Route *route);
/// The index of all requests without a route: unknown paths, methods not allowed, OPTIONS.
inline constexpr std::size_t kNoEndpoint = 0;

} // namespace dynakv::rest

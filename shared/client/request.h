// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/result.h"

#include <QByteArray>

#include <functional>
#include <utility>
#include <vector>

namespace dynakv::client {

/// The status of a node that cannot answer a request now.
inline constexpr int kUnavailable = 503;
inline constexpr int kOtherCluster = 421;

struct Response;

enum class Method : quint8 { Get, Put, Post, Patch, Delete };

/// An HTTP request, independent of the node that it is sent to.
struct Request
{
    Method method = Method::Get;
    QByteArray target = {}; ///< Path and query, percent-encoded.
    QByteArray body = {};
    QByteArray contentType = {};
    QByteArray ifMatch = {};     ///< The `If-Match` header; empty for none.
    QByteArray ifNoneMatch = {}; ///< The `If-None-Match` header; empty for none.
    QByteArray cluster = {};     ///< Nodes of another cluster refuse it. Empty: any may answer.
    QByteArray snapshot = {};    ///< The id of the snapshot that must answer. Empty: none.
    /// The addresses to ask. Empty: those that the client knows.
    std::vector<base::Endpoint> nodes = {};
    /// The id of the member that must answer, sent as `node=`. Other members refuse. Empty: any.
    QByteArray member = {};
    qsizetype responseBytesMax = qsizetype{1} << 20;
    int extraWaitMs = 0;       ///< A node that has the request may be silent for so much longer.
    bool isOneRound = false;   ///< The request ends when each node has failed once.
    bool isRepeatable = false; ///< A write that does no harm twice: a renewal or a release.
    bool isDryRun = false;     ///< It changes nothing, whatever its method.
    /// The result is only shown, with its stale mark. See SafetyPolicy.
    bool isShown = false;
    /// The request needs a majority, but its command has a way without one. See SafetyPolicy.
    bool isWaivable = false;
    bool namesReplicas = false; ///< The user has chosen how many copies this write needs.
    /// Optional. If it returns true for a successful or stale response, the other nodes are asked
    /// for a better one.
    std::function<bool(const Response &)> isPoor = {};
    /// Optional. Is asked before each further attempt. If it returns true, the request ends.
    std::function<bool()> isAbandoned = {};
    /// Gets the body of a successful response piece by piece, without a limit for its size. Returns
    /// false to end the request. As soon as it has got a piece, no other node is asked.
    std::function<bool(const QByteArray &piece)> sink = {};
    int streamSilenceMs = 40'000; ///< Limit for a pause within a response for the sink.

    [[nodiscard]] bool isWrite() const { return method != Method::Get && !isDryRun; }
};

/// The result of a Call: an HTTP response, or a failure.
struct Response
{
    int status = 0; ///< HTTP status; 0 without a usable response, then `failure` says why.
    QByteArray body = {};
    QByteArray etag = {};
    qint64 ttlSeconds = 0;      ///< The `DynaKV-TTL` header; 0 if there is none.
    QByteArray requestId = {};  ///< The `X-Request-Id` header, which every node sends.
    QByteArray durability = {}; ///< The `DynaKV-Durability` header.
    bool isStale = false;       ///< The `DynaKV-Stale` header: acknowledged writes may be missing.
    QByteArray link = {};       ///< The `Link` header, which names the next page of a listing.
    QByteArray snapshot = {};   ///< The `DynaKV-Snapshot` header: the page is from this snapshot.
    Failure failure = {};
    base::Endpoint node = {};
    int latencyMs = 0;
    /// The nodes that failed, in the order they were asked, each with the reason.
    std::vector<std::pair<base::Endpoint, QByteArray>> failed = {};
};

/// Returns the value that \a read makes of a successful \a response, or else the failure.
template <typename Read>
auto resultOf(const Response &response, Read read)
{
    using Type = std::remove_cvref_t<decltype(*read(response))>;
    Result<Type> answer{{}, response.failure, response.node, response.latencyMs};
    if (response.status / 100 != 2)
        return answer;
    if (auto value = read(response)) {
        answer.value = *std::move(value);
    } else {
        answer.failure.kind = FailureKind::BadResponse;
        answer.failure.message = response.node.toString() +
                                 " did not answer like a DynaKV node: " + value.error().message;
    }
    return answer;
}

inline constexpr qsizetype kSmallResponseMax = qsizetype{64} << 10;

/// Adds `name=value` to the query of \a target, unless \a value is empty.
void addParameter(QByteArray &target, QByteArrayView name, const QByteArray &value);
/// Returns the target of \a key below \a path: `/key/...`, or `/key?k64=...` for the keys `.` and
/// `..`, which URL classes would remove from a path.
QByteArray keyTarget(const QByteArray &key, const QByteArray &path = "/key");
/// The node waits \a timeoutMs for other members. 0: the default, which is longer for large values.
Request putRequest(const QByteArray &key, const Value &value, int timeoutMs = 0);

/// Returns the line of `POST /v1/batch` that stores \a value under \a key, with the line break at
/// its end. With \a isCreate, the write fails if the key exists. With \a ifVersion, it fails unless
/// that version is stored. Returns nullopt if \a value does not fit into a line: its JSON text
/// contains a line break, which must not be changed, or is not exactly one value.
std::optional<QByteArray> batchLine(const QByteArray &key, const Value &value, bool isCreate,
                                    const QByteArray &ifVersion = {});
/// The same for any value, and with Value::keepsExpiry.
QByteArray putLine(const QByteArray &key, const Value &value, bool isCreate,
                   const QByteArray &ifVersion);
/// Returns the line that deletes \a key if it has \a version, or in any case if that is empty.
QByteArray deleteLine(const QByteArray &key, const QByteArray &version);

} // namespace dynakv::client

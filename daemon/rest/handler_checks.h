// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/rest/api_context.h"
#include "daemon/rest/http_names.h"
#include "shared/base/api/cluster_status.h"

#include <optional>

/// Checks that several handlers share, and the responses that refuse a request.
namespace dynakv::rest {

/// Returns 400 for a request with a body that the handler does not use.
std::optional<HttpResponse> refusedBody(const HttpRequest &request);
/// Returns the reason for refusing other keys: a text that says which keys the client may read, or
/// change if \a isWrite.
QByteArray allowedKeysText(const security::Rights &rights, bool isWrite);
inline constexpr char kLacksReadAll[] = "The token lacks the right to read all keys (--read-all).";

/// What a request does with its key.
enum class KeyUse : quint8 {
    Read,
    Put,    ///< Stores a value without an expiry.
    Change, ///< Any other write that can store a value.
    Delete,
};
/// Returns why the history forbids this \a use of \a key, if it does. The only use of a hidden key
/// is to put an entry with an unlimited token, as a restore does.
std::optional<Failure> historyFaultOf(const QByteArray &key, KeyUse use,
                                      const security::Rights &rights, const ApiContext &context);

/// Whether this node has the lease of each partition that it can read alone.
bool isCurrent(const ApiContext &context);
/// Tells the client if \a response may lack acknowledged writes.
void markStale(HttpResponse &response, bool isStale);
/// Whether this node lacks writes of others and cannot store them. Its watches would stay silent.
bool missesChanges(const core::ClusterView &view);
/// Returns what `GET /v1/cluster` answers.
base::api::ClusterStatus statusOf(const core::ClusterView &view, const ApiContext &context);

/// Returns 503 while this node has not caught up with the others.
std::optional<HttpResponse> refusedUntilCaughtUp(const ApiContext &context);
/// Calls \a then. A node without a lease first compares with a majority. Answers 503 if that fails,
/// or if this node has not caught up.
HandlerResult whenCurrent(const ApiContext &context, std::function<HandlerResult()> then);
/// Returns \a deletes with their memory reserved until they are answered, or 503 if there is none.
HandlerResult withMemory(Pending<core::WriteGroup> deletes, const ApiContext &context);
/// Returns 503 for a listing without a page.
HttpResponse notListedResponse(const core::ListingOutcome &outcome,
                               const core::ClusterView &cluster);
/// Returns 503 for a node that lacks recent writes.
HttpResponse behindResponse();
/// Returns 503 with the readiness of this node.
HttpResponse notReadyResponse(const core::ClusterView &view, const JsonMembers &extra = {});
/// Returns code and text for a readiness other than Ready.
QByteArray readinessCode(core::Readiness readiness);
QByteArray readinessDetail(const core::ClusterView &view);
/// Returns 503 if this node serves too many event streams.
std::optional<HttpResponse> refusedStream(const ApiContext &context);

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/handlers.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/prefix_deletions.h"
#include "daemon/rest/operations/job_view.h"
#include "daemon/rest/request_options.h"
#include "daemon/table/table.h"
#include "shared/base/limits.h"

#include <algorithm>

namespace dynakv::rest {
namespace {

base::Result<QByteArray> prefixFrom(const Query &query)
{
    const QByteArray prefix = query.value("prefix").value_or(QByteArray());
    const auto isAll = query.flag("all");
    if (!isAll)
        return isAll.error();
    if (prefix.size() > base::limits::kKeyBytesMax)
        return base::Error{base::ErrorCode::Invalid, "No key is longer than 1024 bytes."};
    if (prefix.isEmpty() && !*isAll)
        return base::Error{base::ErrorCode::Invalid,
                           "Without a prefix this deletes every key: nothing was "
                           "changed. Name one, or say so with ?all=true."};
    if (!prefix.isEmpty() && *isAll)
        return base::Error{base::ErrorCode::Invalid,
                           "'all' goes without a prefix only: nothing was changed."};
    return prefix;
}

HttpResponse countResponse(const table::Listing &listing, bool isStale)
{
    const auto listed = static_cast<qint64>(listing.keys.size());
    HttpResponse response = jsonResponse([&](JsonWriter &json) {
        json.integer("count",
                     listing.hasMore ? std::max(listed + 1, listing.totalEstimate) : listed);
        if (listing.hasMore || isStale)
            json.flag("estimated", true);
    });
    markStale(response, isStale);
    return response;
}

HttpResponse deletedResponse(qint64 deleted)
{
    return jsonResponse([deleted](JsonWriter &json) { json.integer("deleted", deleted); });
}

/// Answers for the first keys, which the request itself has deleted. Leaves the rest to a job.
HttpResponse firstStepResponse(const std::vector<core::WriteOutcome> &outcomes,
                               PrefixDeletions::Order rest, bool hasMore, const ApiContext &context)
{
    const auto failed = std::ranges::find_if(
        outcomes, [](const auto &each) { return each.status != core::WriteOutcome::Status::Done; });
    const auto held = weakest(outcomes);
    if (failed != outcomes.end()) {
        // Keys of different members can have different outcomes.
        const core::Readiness readiness = context.coordinator.clusterView()->readiness;
        if (isUnknown(*failed) || !(held || std::ranges::any_of(outcomes, isUnknown)))
            return failureResponse(*failed, readiness);
        const Failure failure = failureOf(*failed, readiness);
        return http::unknownOutcomeResponse(
            failure.code, "Only some keys were deleted. For the others: " + failure.detail);
    }
    rest.deleted = std::ssize(outcomes); // A node that is behind may not know that they existed.
    if (!hasMore) {
        HttpResponse response = deletedResponse(rest.deleted);
        addDurability(response, *held);
        return response;
    }
    if (const auto job = context.deletions.begin(rest))
        return acceptedResponse(viewOf(*job), context);
    return http::unknownOutcomeResponse(
        "overload", "The node runs too many deletion jobs, or cannot start a thread: " +
                        QByteArray::number(rest.deleted) +
                        " keys were deleted, the others were not. Repeat the request.");
}

/// Returns why the disk of this node would not store its part of a deletion, or null.
const core::Problem *diskFaultFor(const core::WriteRequest &options, const core::ClusterView &view)
{
    const core::Problem *const slow = view.ownProblem(core::ProblemKind::DiskSlow);
    const bool isTooSlow = slow && slow->stopsWrites && !view.placement.hasAllKeys() &&
                           options.timeoutMs <= base::limits::kRequestTimeoutMsDefault;
    return isTooSlow ? slow : view.ownProblem(core::ProblemKind::FileBroken);
}

/// Deletes the keys of \a listing, which is the first page of the prefix.
HandlerResult firstStep(const table::Listing &listing, PrefixDeletions::Order order,
                        const ApiContext &context)
{
    if (listing.keys.empty())
        return deletedResponse(0);
    Pending<core::WriteGroup> group;
    group.request.writes.reserve(listing.keys.size());
    for (const table::ListedKey &listed : listing.keys)
        group.request.writes.emplace_back(order.options).key = listed.key;
    order.after = listing.keys.back().key;
    order.expected = listing.totalEstimate;
    group.toResponse = [&context, order, hasMore = listing.hasMore](const auto &outcomes) {
        return firstStepResponse(outcomes, order, hasMore, context);
    };
    return withMemory(std::move(group), context);
}

HttpResponse keysUnknownResponse()
{
    return unavailableResponse("too_few_replicas",
                               kKeysUnknown + QByteArray("; nothing was changed"));
}

/// Passes the first page of \a query to \a then, and whether it is stale.
HandlerResult withFirstPage(table::ListQuery query, int timeoutMs, const ApiContext &context,
                            std::function<HandlerResult(const table::Listing &, bool)> then)
{
    query.limit = base::limits::kPageKeysMax;
    query.wallMs = context.wallMs();
    if (context.coordinator.clusterView()->listsAlone(context.coordinator.monoMs()))
        return then(context.table.list(query), false);
    return Pending<core::ListingRequest>{
        {query, false, timeoutMs},
        [&context, then = std::move(then)](const core::ListingOutcome &outcome) {
            return outcome.page ? then(outcome.page->listing, outcome.isStale)
                                : notListedResponse(outcome, *context.coordinator.clusterView());
        }};
}

HandlerResult beginDeletion(PrefixDeletions::Order order, const core::CutOutcome &cut,
                            const ApiContext &context)
{
    if (cut.clock == 0)
        return unavailableResponse("overload", cut.detail + "; nothing was changed");
    if (!cut.hasMajority && !order.acceptsStale)
        return keysUnknownResponse();
    order.options.purpose = core::PrefixDeletion{cut.clock};
    return withFirstPage(
        {.prefix = order.prefix, .hasLocked = true}, order.options.timeoutMs, context,
        [&context, order](const table::Listing &listing, bool isStale) -> HandlerResult {
            if (isStale && !order.acceptsStale)
                return keysUnknownResponse();
            return firstStep(listing, order, context);
        });
}

} // namespace

HandlerResult deleteKeys(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    if (auto refused = refusedBody(request))
        return *std::move(refused);
    if (request.ifMatch || request.ifNoneMatch || !request.atLeast.isEmpty())
        return problemResponse(400, "bad_condition", "A prefix has no version to compare with.");
    const auto prefix = prefixFrom(query);
    if (!prefix)
        return problemResponse(400, "bad_parameter", prefix.error().message);
    const auto isDryRun = query.flag("dry_run");
    if (!isDryRun)
        return problemResponse(400, "bad_parameter", isDryRun.error().message);
    const auto acceptsStale = query.flag("without_majority");
    if (!acceptsStale)
        return problemResponse(400, "bad_parameter", acceptsStale.error().message);
    core::WriteRequest options;
    options.kind = core::RecordKind::Tombstone;
    if (auto refused = readWriteOptions(request, query, context, options))
        return *std::move(refused);
    if (auto refused = refusedUntilCaughtUp(context))
        return *std::move(refused);

    const auto view = context.coordinator.clusterView();
    // Refuse before other members delete their keys, so that the client can try another node.
    if (const auto *fault = diskFaultFor(options, *view); fault && !*isDryRun)
        return unavailableResponse("not_ready", fault->text + "; nothing was changed");
    if (*isDryRun)
        return withFirstPage({.prefix = *prefix}, options.timeoutMs, context, countResponse);
    const PrefixDeletions::Order order{.prefix = *prefix,
                                       .options = options,
                                       .token = request.rights->id,
                                       .acceptsStale = *acceptsStale};
    return Pending<core::CutRequest>{{options.timeoutMs}, [&context, order](const auto &cut) {
                                         return beginDeletion(order, cut, context);
                                     }};
}

} // namespace dynakv::rest

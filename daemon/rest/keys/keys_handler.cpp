// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/key_search.h"
#include "daemon/rest/keys/list_page.h"
#include "daemon/rest/keys/prefix_deletions.h"
#include "daemon/rest/operations/job_view.h"
#include "daemon/rest/request_options.h"
#include "daemon/rest/watch/watch_event.h"
#include "daemon/table/table.h"
#include "shared/base/api/key_text.h"
#include "shared/base/limits.h"

#include <QSet>

#include <algorithm>

namespace dynakv::rest {
namespace {

/// Returns everything that must be the same on each page, without ambiguity between the parts.
QByteArray identityOf(const table::ListQuery &list)
{
    return QByteArray::number(list.prefix.size()) + ':' + list.prefix +
           QByteArray::number(list.delimiter.size()) + ':' + list.delimiter +
           (list.order == table::Order::Ascending ? '+' : '-') + list.from;
}

struct ListRequest
{
    table::ListQuery list = {};
    bool hasValues = false;
    QByteArray search = {};
    QByteArray valueSearch = {};
    QByteArray kind = {};
    bool mayBePartial = false;
    bool isStale = false;       ///< The page may lack acknowledged writes.
    qint64 withoutMajority = 0; ///< With `majority`: the partitions that had no majority.
    qint64 unread = 0;          ///< The partitions that no member has listed.
    qint64 differing = 0;       ///< With `majority`: the keys on which its members differ.

    [[nodiscard]] bool looksAtValues() const { return !valueSearch.isEmpty() || !kind.isEmpty(); }
    [[nodiscard]] bool isSearch() const { return !search.isEmpty() || looksAtValues(); }
};

/// Reads the parameters of a listing, except `after`.
base::Result<ListRequest> readListRequest(const Query &query)
{
    const auto limit =
        query.number("limit", base::limits::kPageKeysDefault, 1, base::limits::kPageKeysMax);
    if (!limit)
        return limit.error();
    const auto hasValues = query.flag("values");
    if (!hasValues)
        return hasValues.error();
    const auto isReversed = query.flag("reverse");
    if (!isReversed)
        return isReversed.error();
    const auto isMajority = query.flag("majority");
    if (!isMajority)
        return isMajority.error();
    const auto hasHistory = query.flag("history");
    if (!hasHistory)
        return hasHistory.error();
    if (*hasHistory && !*isMajority)
        return {base::ErrorCode::Invalid, "'history' is for backups, and needs 'majority'."};
    const auto mayBePartial = query.flag("partial");
    if (!mayBePartial)
        return mayBePartial.error();
    ListRequest request;
    request.mayBePartial = *mayBePartial;
    request.list.hasHidden = *hasHistory;
    request.hasValues = *hasValues;
    request.list.hasDead = *isMajority;
    request.list.limit = static_cast<int>(*limit);
    request.list.order = *isReversed ? table::Order::Descending : table::Order::Ascending;
    for (const auto &[name, text] :
         {std::pair{"prefix", &request.list.prefix}, std::pair{"from", &request.list.from},
          std::pair{"delimiter", &request.list.delimiter}, std::pair{"search", &request.search},
          std::pair{"value_search", &request.valueSearch}}) {
        *text = query.value(name).value_or(QByteArray());
        if (text->size() > base::limits::kKeyBytesMax)
            return {base::ErrorCode::Invalid, QByteArray("The parameter '") + name +
                                                  "' is too long: it may have 1024 bytes."};
    }
    request.kind = query.value("kind").value_or(QByteArray());
    if (!request.kind.isEmpty() && !KeySearch::isKind(request.kind))
        return {base::ErrorCode::Invalid,
                "'kind' must be json, raw, string, hash, list, set or zset."};
    if (request.isSearch() && !request.list.delimiter.isEmpty())
        return {base::ErrorCode::Invalid, "A search cannot be used with 'delimiter'."};
    if (*isMajority && (*isReversed || request.isSearch() || !request.list.delimiter.isEmpty()))
        return {base::ErrorCode::Invalid,
                "'majority' cannot be used with a search, 'delimiter' or 'reverse'."};
    return request;
}

QByteArray linkToNext(const ListRequest &request, const QByteArray &next)
{
    QByteArray link = "</v1/keys?";
    const auto add = [&link](const char *name, const QByteArray &value) {
        if (!value.isEmpty())
            link += name + ('=' + base::api::toTargetSegment(value)) + '&';
    };
    add("prefix", request.list.prefix);
    add("delimiter", request.list.delimiter);
    add("from", request.list.from);
    add("search", request.search);
    add("value_search", request.valueSearch);
    add("kind", request.kind);
    if (request.mayBePartial)
        link += "partial=true&";
    if (request.list.order == table::Order::Descending)
        link += "reverse=true&";
    if (request.hasValues)
        link += "values=true&";
    if (request.list.hasDead)
        link += "majority=true&";
    if (request.list.hasHidden)
        link += "history=true&";
    return link + "limit=" + QByteArray::number(request.list.limit) + "&after=" + next +
           ">; rel=\"next\"";
}

HttpResponse pageResponse(const ListRequest &request, const table::Listing &listing,
                          const ReadLive &readLive, const EventId &eventId, qint64 searched = 0)
{
    const ListPage page = makeListPage(listing, request.list.order, readLive);
    JsonWriter json(page.keys.size() + page.prefixes.size() + 200);
    json.beginObject().raw("keys", page.keys).raw("prefixes", page.prefixes);
    QByteArray next;
    if (page.hasMore && !page.lastRow.isEmpty()) {
        next = PageCursor{page.lastRow}.toText(identityOf(request.list));
        json.text("next", next);
    }
    if (request.isSearch())
        json.integer("searched", searched);
    if (request.list.hasDead)
        json.integer("partitions_without_majority", request.withoutMajority);
    if (request.list.hasDead || request.mayBePartial)
        json.integer("partitions_unread", request.unread);
    if (request.list.hasDead)
        json.integer("keys_differing", request.differing);
    json.integer("total_estimate", listing.totalEstimate);
    HttpResponse response = jsonResponse(json.endObject().take());
    response.headers.emplace_back("DynaKV-Event-Id", eventId.toText());
    markStale(response, request.isStale);
    if (!next.isEmpty())
        response.headers.emplace_back("Link", linkToNext(request, next));
    return response;
}

/// Returns a function that finds keys in \a values. Keys must be asked for in order.
ReadLive readFrom(const std::vector<core::Record> &values)
{
    return [next = values.begin(),
            end = values.end()](const QByteArray &key) mutable -> std::optional<core::Record> {
        if (next == end || next->key != key)
            return std::nullopt;
        return *next++;
    };
}

/// Returns the page that other members listed.
HttpResponse listedResponse(const ListRequest &request, const core::ListedPage &page,
                            const EventId &eventId)
{
    if (!request.isSearch())
        return pageResponse(request, page.listing,
                            request.hasValues ? readFrom(page.values) : ReadLive(), eventId);
    KeySearch search(request.search, request.valueSearch, request.kind, request.list.limit);
    search.add(page.listing, readFrom(page.values));
    QSet<QByteArray> found;
    for (const table::ListedKey &row : search.found().keys)
        found.insert(row.key);
    std::vector<core::Record> values = page.values;
    std::erase_if(values, [&](const auto &each) { return !found.contains(each.key); });
    return pageResponse(request, search.found(), request.hasValues ? readFrom(values) : ReadLive(),
                        eventId, search.searched());
}

/// Lists \a list from this node's table.
HttpResponse listAlone(const ListRequest &request, table::ListQuery list, const EventId &eventId,
                       const ApiContext &context)
{
    const ReadLive readLive = [&context, wallMs = context.wallMs()](const QByteArray &key) {
        auto record = context.table.find(key);
        return record && record->isLive(wallMs) ? std::move(record) : std::nullopt;
    };
    const ReadLive shownValues = request.hasValues ? readLive : ReadLive();
    if (!request.isSearch())
        return pageResponse(request, context.table.list(list), shownValues, eventId);
    KeySearch search(request.search, request.valueSearch, request.kind, request.list.limit);
    while (search.add(context.table.list(list), readLive))
        list.after = search.found().lastRow;
    return pageResponse(request, search.found(), shownValues, eventId, search.searched());
}

/// Lists \a list from a majority of each partition.
HandlerResult listFromMajority(const ListRequest &request, const table::ListQuery &list,
                               const EventId &eventId, const ApiContext &context)
{
    if (auto refused = refusedUntilCaughtUp(context))
        return *std::move(refused);
    const auto toResponse = [request, eventId](const core::ListingOutcome &outcome) {
        if (!outcome.page)
            return unavailableResponse("overload", outcome.detail);
        ListRequest listed = request;
        listed.isStale = outcome.withoutMajority > 0;
        listed.withoutMajority = outcome.withoutMajority;
        listed.differing = outcome.keysDiffering;
        listed.unread = outcome.unread;
        return listedResponse(listed, *outcome.page, eventId);
    };
    return Pending<core::ListingRequest>{{list, true, base::limits::kMajorityPageMs}, toResponse};
}

base::Result<QByteArray> prefixFrom(const Query &query)
{
    const QByteArray prefix = query.value("prefix").value_or(QByteArray());
    const auto isAll = query.flag("all");
    if (!isAll)
        return isAll.error();
    if (prefix.size() > base::limits::kKeyBytesMax)
        return {base::ErrorCode::Invalid, "No key is longer than 1024 bytes."};
    if (prefix.isEmpty() && !*isAll)
        return {base::ErrorCode::Invalid, "Without a prefix this deletes every key: nothing was "
                                          "changed. Name one, or say so with ?all=true."};
    if (!prefix.isEmpty() && *isAll)
        return {base::ErrorCode::Invalid, "'all' goes without a prefix only: nothing was changed."};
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
    // Several members may have made the versions. Each knows the clocks of its own keys.
    const auto newest = context.coordinator.clusterView()->placement.hasAllKeys()
                            ? outcomes.begin()
                            : std::ranges::max_element(outcomes, {}, &core::WriteOutcome::version);
    rest.options.purpose = core::PrefixDeletion{newest->version.clock};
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

} // namespace

HandlerResult getKeys(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    auto parameters = readListRequest(query);
    if (!parameters)
        return problemResponse(400, "bad_parameter", parameters.error().message);
    if (parameters->list.hasHidden && !request.rights->mayRead({}))
        return problemResponse(403, "forbidden", kLacksReadAll);
    table::ListQuery list = parameters->list;
    if (parameters->isSearch())
        list.limit = base::limits::kPageKeysMax;
    // Taken before the clock and the listing, so that every later change has a later event id.
    const auto view = context.coordinator.clusterView();
    const bool hasAllKeys = view->placement.hasAllKeys();
    const EventId eventId = idBeforeListing(context.table, *view);
    list.wallMs = context.wallMs();
    if (const auto after = query.value("after")) {
        const auto cursor = PageCursor::fromText(*after, identityOf(list));
        if (!cursor || !cursor->lastKey.startsWith(list.prefix)) {
            return problemResponse(
                400, "bad_cursor",
                "'after' takes only the 'next' of a page of the same listing; use "
                "'from' to start at a key.");
        }
        list.after = cursor->lastKey;
    }
    if (list.hasDead)
        return listFromMajority(*parameters, list, eventId, context);
    if (!request.snapshot.isEmpty() && request.snapshot != "true")
        return problemResponse(400, "bad_parameter", "DynaKV-Snapshot can only be true.");
    const bool isSnapshot = !request.snapshot.isEmpty() && !list.after;
    const auto listsAlone = [&] { return view->listsAlone(context.coordinator.monoMs()); };
    // A transaction that shows in the page has had a lock here, before the walk or during it.
    const quint64 lockChanges = context.table.lockChanges();
    if (listsAlone() && (!isSnapshot || context.table.lockedKeys(list).empty())) {
        HttpResponse page = listAlone(*parameters, list, eventId, context);
        if (!isSnapshot || (context.table.lockChanges() == lockChanges && listsAlone()))
            return page;
    }
    using Locks = core::ListingRequest::Locks;
    return Pending<core::ListingRequest>{
        {list, parameters->hasValues || parameters->looksAtValues(),
         base::limits::kRequestTimeoutMsDefault, parameters->mayBePartial,
         isSnapshot ? Locks::Snapshot : Locks::Ignore},
        [parameters = *parameters, hasAllKeys, eventId,
         &context](const core::ListingOutcome &outcome) {
            if (!outcome.page)
                return notListedResponse(outcome, *context.coordinator.clusterView());
            // If this node has all keys, the id is that of the one member that has listed. A
            // watch on this node starts with a `reset` then.
            const EventId theirs = {outcome.page->boot, outcome.page->seq};
            ListRequest listed = parameters;
            listed.isStale = outcome.isStale;
            listed.unread = outcome.unread;
            return listedResponse(listed, *outcome.page, hasAllKeys ? theirs : eventId);
        }};
}

HandlerResult getWatch(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto hasValues = query.flag("values");
    if (!hasValues)
        return problemResponse(400, "bad_parameter", hasValues.error().message);
    const auto heartbeatSeconds = query.number("heartbeat", 0, 1, 15);
    if (!heartbeatSeconds)
        return problemResponse(400, "bad_parameter", heartbeatSeconds.error().message);
    const auto sinceMs = query.number("since", 0, 0, std::numeric_limits<qint64>::max());
    if (!sinceMs)
        return problemResponse(400, "bad_parameter", sinceMs.error().message);
    const QByteArray prefix = query.value("prefix").value_or(QByteArray());
    if (prefix.size() > base::limits::kKeyBytesMax) {
        return problemResponse(
            400, "bad_parameter",
            "The parameter 'prefix' is too long: no key has more than 1024 bytes.");
    }
    // While a node catches up, the changes it fetches are old.
    if (auto refused = refusedUntilCaughtUp(context))
        return *std::move(refused);
    const auto view = context.coordinator.clusterView();
    if (missesChanges(*view))
        return unavailableResponse("catching_up",
                                   "This node cannot store changes; ask another node.");
    if (context.allMetrics.of(&HttpMetrics::watchers) >= context.settings.watchesMax) {
        return unavailableResponse(
            "overload", "This node serves " + QByteArray::number(context.settings.watchesMax) +
                            " watches already. Ask another node, or raise "
                            "--max-connections and the limit on open files.");
    }
    // After a reconnect Last-Event-ID is newer than the `after` of the address.
    std::optional<QByteArray> after =
        request.lastEventId ? request.lastEventId : query.value("after");
    if (after && *after == "list") { // The client lists next.
        after.reset();
        if (!view->placement.hasAllKeys())
            after = idBeforeListing(context.table, *view).toText();
    }
    return PendingWatch{prefix, *hasValues, after, static_cast<int>(*heartbeatSeconds) * 1000,
                        std::min(*sinceMs, context.wallMs())};
}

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
    const PrefixDeletions::Order order{.prefix = *prefix,
                                       .options = options,
                                       .token = request.rights->id,
                                       .acceptsStale = *acceptsStale};
    const auto then = [&context, order, isDryRun = *isDryRun](const table::Listing &listing,
                                                              bool isStale) -> HandlerResult {
        if (isDryRun)
            return countResponse(listing, isStale);
        if (isStale && !order.acceptsStale)
            return unavailableResponse("too_few_replicas",
                                       kKeysUnknown + QByteArray("; nothing was changed"));
        return firstStep(listing, order, context);
    };
    const table::ListQuery list{
        .prefix = *prefix, .limit = base::limits::kPageKeysMax, .wallMs = context.wallMs()};
    // The new keys of a transaction that is under way are not listed yet.
    if (view->listsAlone(context.coordinator.monoMs()) && context.table.lockedKeys(list).empty())
        return then(context.table.list(list), false);
    return Pending<core::ListingRequest>{
        {list, false, options.timeoutMs, false, core::ListingRequest::Locks::Wait},
        [&context, then](const core::ListingOutcome &outcome) {
            return outcome.page ? then(outcome.page->listing, outcome.isStale)
                                : notListedResponse(outcome, *context.coordinator.clusterView());
        }};
}

} // namespace dynakv::rest

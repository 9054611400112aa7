// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/key_search.h"
#include "daemon/rest/keys/list_page.h"
#include "daemon/rest/keys/snapshot_handle.h"
#include "daemon/rest/keys/whole_values.h"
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
    std::optional<SnapshotHandle> snapshot = {}; ///< The page is from this one.
    std::optional<SnapshotHandle> changedSince = {};
    quint64 token = 0;
    qint64 differing = 0; ///< With `majority`: the keys on which its members differ.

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
        return base::Error{base::ErrorCode::Invalid,
                           "'history' is for backups, and needs 'majority'."};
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
            return base::Error{base::ErrorCode::Invalid,
                               QByteArray("The parameter '") + name +
                                   "' is too long: it may have 1024 bytes."};
    }
    request.kind = query.value("kind").value_or(QByteArray());
    if (!request.kind.isEmpty() && !KeySearch::isKind(request.kind))
        return base::Error{base::ErrorCode::Invalid,
                           "'kind' must be json, raw, string, hash, list, set or zset."};
    if (request.isSearch() && !request.list.delimiter.isEmpty())
        return base::Error{base::ErrorCode::Invalid, "A search cannot be used with 'delimiter'."};
    if (*isMajority && (*isReversed || request.isSearch() || !request.list.delimiter.isEmpty()))
        return base::Error{base::ErrorCode::Invalid,
                           "'majority' cannot be used with a search, 'delimiter' or 'reverse'."};
    if (const auto since = query.value("changed_since")) {
        request.changedSince = SnapshotHandle::fromText(*since);
        if (!request.changedSince || !*hasValues || *isMajority || *isReversed ||
            request.isSearch() || !request.list.delimiter.isEmpty() || !request.list.from.isEmpty())
            return base::Error{
                base::ErrorCode::Invalid,
                "'changed_since' takes the id of a snapshot. It needs 'values', and goes only "
                "with 'prefix' and 'limit'."};
    }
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
        if (request.snapshot)
            next += '.' + request.snapshot->toText();
        json.text("next", next);
    }
    if (request.isSearch())
        json.integer("searched", searched);
    if (request.list.hasDead)
        json.integer("partitions_without_majority", request.withoutMajority);
    if (request.list.hasDead || request.mayBePartial)
        json.integer("partitions_unread", request.unread);
    if (request.list.hasDead && !request.snapshot)
        json.integer("keys_differing", request.differing);
    json.integer("total_estimate", listing.totalEstimate);
    HttpResponse response = jsonResponse(json.endObject().take());
    response.headers.emplace_back("DynaKV-Event-Id", eventId.toText());
    markStale(response, request.isStale);
    if (request.snapshot)
        response.headers.emplace_back("DynaKV-Snapshot", request.snapshot->toText());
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
        listed.isStale |= outcome.withoutMajority > 0;
        listed.withoutMajority = outcome.withoutMajority;
        listed.differing = outcome.keysDiffering;
        listed.unread = outcome.unread;
        return listedResponse(listed, *outcome.page, eventId);
    };
    return listWholeValues({list, true, base::limits::kMajorityPageMs}, context, toResponse);
}

/// Lists \a list as it is now, from this node's table if that is enough.
HandlerResult listPlainly(const ListRequest &request, const table::ListQuery &list,
                          const EventId &eventId, const ApiContext &context)
{
    if (list.hasDead)
        return listFromMajority(request, list, eventId, context);
    const auto view = context.coordinator.clusterView();
    // Putting collections together is no work for this thread.
    const bool readsValues = request.hasValues || !request.valueSearch.isEmpty();
    const bool needsPages =
        readsValues && context.table.hasPages() && core::mayHavePages(list.prefix);
    if (!needsPages && view->listsAlone(context.coordinator.monoMs()))
        return listAlone(request, list, eventId, context);
    const auto then = [request, view, eventId, &context](const core::ListingOutcome &outcome) {
        if (!outcome.page)
            return notListedResponse(outcome, *context.coordinator.clusterView());
        // If this node has all keys, the id is that of the one member that has listed. A watch on
        // this node starts with a `reset` then.
        const EventId theirs = {outcome.page->boot, outcome.page->seq};
        ListRequest listed = request;
        listed.isStale |= outcome.isStale;
        listed.unread = outcome.unread;
        return listedResponse(listed, *outcome.page,
                              view->placement.hasAllKeys() ? theirs : eventId);
    };
    core::ListingRequest asked{list, request.hasValues || request.looksAtValues(),
                               base::limits::kRequestTimeoutMsDefault, request.mayBePartial};
    if (!readsValues)
        return Pending<core::ListingRequest>{std::move(asked), then};
    return listWholeValues(std::move(asked), context, then);
}

/// Returns the answer to `changed_since`, or nothing if \a page is not all of it.
std::optional<HttpResponse> changesResponse(const ListRequest &request,
                                            const core::ListedPage &page, const EventId &eventId)
{
    JsonWriter deleted;
    deleted.beginArray();
    const ReadLive findValue = readFrom(page.values);
    const ListPage rows = makeListPage(page.listing, table::Order::Ascending, [&](const auto &key) {
        auto record = findValue(key);
        if (!record)
            deleted.beginObject().bytes("key", key).endObject();
        return record;
    });
    if (rows.hasMore)
        return std::nullopt;
    HttpResponse response = jsonResponse([&](JsonWriter &json) {
        json.raw("keys", rows.keys).raw("prefixes", rows.prefixes);
        json.raw("deleted", deleted.endArray().take()).flag("changes_only", true);
        json.integer("total_estimate", std::ssize(page.values));
    });
    response.headers.emplace_back("DynaKV-Event-Id", eventId.toText());
    response.headers.emplace_back("DynaKV-Snapshot", request.snapshot.value().toText());
    return response;
}

/// Lists \a list from the snapshot of \a request.
HandlerResult listFromSnapshot(const ListRequest &request, const table::ListQuery &list,
                               const EventId &eventId, const ApiContext &context)
{
    const SnapshotHandle &snapshot = request.snapshot.value();
    core::ListingRequest asked{.query = list,
                               .hasValues = request.hasValues || request.looksAtValues(),
                               .timeoutMs = list.hasDead ? base::limits::kMajorityPageMs
                                                         : base::limits::kRequestTimeoutMsDefault,
                               .snapshot = snapshot.id,
                               .token = request.token};
    asked.query.hasDead = false;
    if (request.changedSince && !list.after && snapshot.id.follows(request.changedSince->id))
        asked.changedSince = request.changedSince->id;
    const auto answerTo = [=, &context, asksForChanges = asked.changedSince.has_value()](
                              const core::ListingOutcome &outcome) -> std::optional<HttpResponse> {
        if (outcome.hasSnapshotEnded)
            return problemResponse(410, "snapshot_ended", outcome.detail);
        if (asksForChanges)
            return outcome.page ? changesResponse(request, *outcome.page, eventId) : std::nullopt;
        return outcome.page ? listedResponse(request, *outcome.page, eventId)
                            : notListedResponse(outcome, *context.coordinator.clusterView());
    };
    const auto then = [=, &context](const core::ListingOutcome &outcome) -> HandlerResult {
        auto response = answerTo(outcome);
        if (!response) {
            ListRequest whole = request;
            whole.changedSince.reset();
            return listFromSnapshot(whole, list, eventId, context);
        }
        // The client can repeat a later page that has failed. It never gets the id of a first one.
        const bool goesOn =
            outcome.page
                ? std::ranges::any_of(response->headers,
                                      [](const auto &each) { return each.first == "Link"; })
                : list.after.has_value();
        if (outcome.hasSnapshotEnded || (snapshot.endsWithList && !goesOn))
            context.coordinator.submit(core::EndSnapshot{snapshot.id, request.token}, [](auto) {});
        return *std::move(response);
    };
    return listWholeValues(std::move(asked), context, then);
}

/// Lists the first page from a new snapshot. If the cluster can have none, it lists plainly.
HandlerResult listFromNewSnapshot(const ListRequest &request, const table::ListQuery &list,
                                  const EventId &eventId, const ApiContext &context)
{
    const auto then = [=, &context](const core::SnapshotOutcome &outcome) -> HandlerResult {
        using enum core::SnapshotOutcome::Status;
        const auto view = context.coordinator.clusterView();
        if (outcome.status == Refused)
            return notListedResponse({.detail = outcome.detail}, *view);
        ListRequest listed = request;
        listed.isStale = outcome.status == NoMajority;
        if (outcome.status != Open)
            return listPlainly(listed, list, eventId, context);
        listed.snapshot = SnapshotHandle::of(outcome.id, list.prefix, true);
        return listFromSnapshot(listed, list, eventIdOf(outcome.id, eventId, *view), context);
    };
    return Pending<core::SnapshotRequest>{{list.prefix, request.token}, then};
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
    const EventId eventId = idBeforeListing(context.table, *context.coordinator.clusterView());
    list.wallMs = context.wallMs();
    parameters->token = request.rights->id;
    QByteArray snapshot = request.snapshot == "true" ? QByteArray() : request.snapshot;
    if (const auto after = query.value("after")) {
        // The cursor of a snapshot has its id after a dot.
        const qsizetype dot = after->indexOf('.');
        const auto cursor =
            PageCursor::fromText(dot < 0 ? *after : after->first(dot), identityOf(list));
        if (!cursor || !cursor->lastKey.startsWith(list.prefix)) {
            return problemResponse(
                400, "bad_cursor",
                "'after' takes only the 'next' of a page of the same listing; use "
                "'from' to start at a key.");
        }
        list.after = cursor->lastKey;
        snapshot = dot < 0 ? snapshot : after->sliced(dot + 1);
    }
    if (snapshot.isEmpty()) {
        return request.snapshot.isEmpty() || list.after
                   ? listPlainly(*parameters, list, eventId, context)
                   : listFromNewSnapshot(*parameters, list, eventId, context);
    }
    parameters->snapshot = SnapshotHandle::fromText(snapshot);
    if (!parameters->snapshot || !parameters->snapshot->covers(list.prefix))
        return problemResponse(400, "bad_parameter",
                               "DynaKV-Snapshot takes true, or the id of a snapshot whose prefix "
                               "covers that of the list.");
    if (auto refused = refusedUntilCaughtUp(context))
        return *std::move(refused);
    // The snapshot is older than this node's place, so a watch has to start with a `reset`.
    return listFromSnapshot(*parameters, list, EventId(), context);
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
    if (auto refused = refusedStream(context))
        return *std::move(refused);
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

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/key_search.h"
#include "daemon/rest/keys/list_page.h"
#include "daemon/table/table.h"
#include "shared/base/api/key_usage.h"

namespace dynakv::rest {
namespace {

/// One request counts about so many keys, so that it takes only milliseconds of its thread.
constexpr qint64 kUsageKeysMax = 10'000;
constexpr std::size_t kUsageFoldersMax = 1000;
/// Other nodes tell the kind of a key only with its value.
constexpr qint64 kUsageFetchedBytesMax = qint64{16} << 20;

/// The count for one request, which reads several pages of the listing.
struct UsageWalk
{
    /// The listing of the keys. Its delimiter is not passed on, because a group has no size.
    core::ListQuery list = {.limit = base::limits::kPageKeysMax};
    base::api::KeyUsage usage = {};
    bool isStale = false;
    bool hasGroups = false;
    qint64 fetchedBytes = 0;

    [[nodiscard]] QByteArray identity() const { return "usage:" + list.prefix; }
};

HandlerResult listForUsage(const std::shared_ptr<UsageWalk> &walk, const ApiContext &context);

void countInGroups(base::api::KeyUsage &usage, const core::ListedKey &row,
                   const QByteArray &contentType, qint64 wallMs)
{
    constexpr qint64 kHourMs = 3'600'000;
    const qint64 leftMs = row.expiresAtMs - wallMs;
    const base::api::KeyUsage::Amount amount{1, row.key.size() + row.valueBytes};
    usage.kinds[kindNameOf(contentType)].add(amount);
    usage
        .expiries[row.expiresAtMs == 0     ? "never"
                  : leftMs <= kHourMs      ? "hour"
                  : leftMs <= 24 * kHourMs ? "day"
                                           : "later"]
        .add(amount);
}

HandlerResult countUsage(const std::shared_ptr<UsageWalk> &walk, const core::Listing &page,
                         const ApiContext &context)
{
    base::api::KeyUsage &usage = walk->usage;
    for (const core::ListedKey &row : page.keys)
        usage.addKey(row.key, walk->list.groupBytesOf(row.key), row.valueBytes);
    usage.totalEstimate = page.totalEstimate;
    if (page.hasMore && !page.keys.empty()) {
        walk->list.after = page.keys.back().key;
        if (usage.keys < kUsageKeysMax && usage.folders.size() < kUsageFoldersMax &&
            walk->fetchedBytes < kUsageFetchedBytesMax)
            return listForUsage(walk, context);
        usage.next = PageCursor{*walk->list.after}.toText(walk->identity());
    }
    HttpResponse response = jsonResponse([&](JsonWriter &json) { writeMembers(json, usage); });
    markStale(response, walk->isStale);
    return response;
}

HandlerResult listForUsage(const std::shared_ptr<UsageWalk> &walk, const ApiContext &context)
{
    core::ListQuery list = walk->list;
    list.delimiter.clear();
    list.wallMs = context.wallMs();
    if (context.coordinator.clusterView()->listsAlone(context.coordinator.monoMs())) {
        const core::Listing page = context.table.list(list);
        for (const core::ListedKey &row : page.keys) {
            if (const auto record = walk->hasGroups ? context.table.find(row.key) : std::nullopt)
                countInGroups(walk->usage, row, record->contentType, list.wallMs);
        }
        return countUsage(walk, page, context);
    }
    return Pending<core::ListingRequest>{
        {list, walk->hasGroups, base::limits::kRequestTimeoutMsDefault},
        [walk, &context](const core::ListingOutcome &outcome) -> HandlerResult {
            if (!outcome.page)
                return notListedResponse(outcome, *context.coordinator.clusterView());
            walk->isStale |= outcome.isStale;
            for (const core::Record &record : outcome.page->values) {
                countInGroups(walk->usage, core::rowOf(record), record.contentType,
                              context.wallMs());
                walk->fetchedBytes += record.value.size();
            }
            return countUsage(walk, outcome.page->listing, context);
        }};
}

} // namespace

HandlerResult getUsage(const HttpRequest &, const Query &query, const ApiContext &context)
{
    const auto walk = std::make_shared<UsageWalk>();
    const auto hasGroups = query.flag("groups");
    if (!hasGroups)
        return problemResponse(400, "bad_parameter", hasGroups.error().message);
    walk->hasGroups = *hasGroups;
    core::ListQuery &list = walk->list;
    list.prefix = query.value("prefix").value_or(QByteArray());
    list.delimiter = query.value("delimiter").value_or("/");
    if (std::max(list.prefix.size(), list.delimiter.size()) > base::limits::kKeyBytesMax)
        return problemResponse(400, "bad_parameter", "No key is longer than 1024 bytes.");
    if (const auto after = query.value("after")) {
        const auto cursor = PageCursor::fromText(*after, walk->identity());
        if (!cursor || !cursor->lastKey.startsWith(list.prefix))
            return problemResponse(400, "bad_cursor",
                                   "'after' takes only the 'next' of a page of the same prefix.");
        list.after = cursor->lastKey;
    }
    return listForUsage(walk, context);
}

} // namespace dynakv::rest

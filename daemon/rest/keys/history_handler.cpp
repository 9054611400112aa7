// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/list_page.h"
#include "daemon/rest/request_options.h"
#include "shared/base/api/data_safety.h"

#include <algorithm>
#include <map>

/// Reads and erases the history of keys. Both list the hidden records of its entries.
namespace dynakv::rest {
namespace {

using core::HistoryEntry;

/// The key or the prefix that a request names.
struct HistoryRange
{
    QByteArray name = {};
    bool isOneKey = false;
    core::ListQuery list = {};

    /// Returns the entry in \a recordKey if it is in this range. The listing can have others,
    /// because a key can contain the bytes that follow a shorter key in its entries.
    [[nodiscard]] std::optional<HistoryEntry> entryOf(const QByteArray &recordKey) const
    {
        auto entry = HistoryEntry::fromRecordKey(recordKey);
        const bool isInside =
            entry && (isOneKey ? entry->key == name : entry->key.startsWith(name));
        return isInside ? entry : std::nullopt;
    }
    /// Adds the cursor of the page behind \a recordKey.
    void writeNext(JsonWriter &json, const QByteArray &recordKey) const
    {
        json.text("next", PageCursor{recordKey}.toText(list.prefix));
    }
};

base::Result<HistoryRange> historyRangeOf(const Query &query)
{
    const auto key = query.value("key");
    const auto prefix = query.value("prefix");
    if (key && (prefix || key->isEmpty()))
        return {base::ErrorCode::Invalid, "Name either a 'key' or a 'prefix'."};
    HistoryRange range{
        key ? *key : prefix.value_or(QByteArray()), key.has_value(), {.hasHidden = true}};
    if (range.name.size() > base::limits::kHistoryKeyBytesMax)
        return {base::ErrorCode::Invalid,
                "Where history is on, the name of a key has at most 950 bytes."};
    range.list.prefix = core::entryPrefixOf(range.name).chopped(key ? 0 : 1);
    if (key)
        range.list.partitions.reset().set(core::slotOf(*key).partition);
    if (const auto after = query.value("after")) {
        const auto cursor = PageCursor::fromText(*after, range.list.prefix);
        if (!cursor)
            return {base::ErrorCode::Invalid,
                    "'after' takes only the 'next' of an answer to the same request."};
        range.list.after = cursor->lastKey;
    }
    return range;
}

/// \a record is null if the client wants no values.
void writeEntry(JsonWriter &json, const HistoryEntry &entry, qint64 valueBytes,
                const core::Record *record)
{
    const bool isDelete = entry.kind == HistoryEntry::Kind::Delete;
    json.beginObject().bytes("key", entry.key).text("version", entry.version.toString());
    json.timestamp("updated_at", entry.updatedAtMs).flag("deleted", isDelete);
    json.integer("size", isDelete ? 0 : valueBytes);
    if (entry.author.token != 0)
        json.text("token", security::tokenIdText(entry.author.token));
    if (security::isTokenName(entry.author.name))
        json.text("name", entry.author.name);
    if (record != nullptr && !isDelete)
        writeValue(json, *record);
    json.endObject();
}

void writeHistoryPage(JsonWriter &json, const HistoryRange &range, const core::ListedPage &page,
                      bool hasValues)
{
    json.beginArray("entries");
    QByteArray previous = range.list.after.value_or(QByteArray());
    auto value = page.values.begin();
    for (const core::ListedKey &row : page.listing.keys) {
        const bool hasValue = value != page.values.end() && value->key == row.key;
        const core::Record *const record = hasValue ? &*value++ : nullptr;
        const auto entry = range.entryOf(row.key);
        if (!entry || hasValues != hasValue) // An entry without its value was just removed.
            continue;
        if (!previous.startsWith(core::versionPartOf(row.key)))
            writeEntry(json, *entry, row.valueBytes, record);
        previous = row.key;
    }
    json.endArray();
    if (page.listing.hasMore)
        range.writeNext(json, page.listing.keys.back().key);
}

/// Erases the entries of one listed page.
struct Erasure
{
    HistoryRange range = {};
    core::WriteRequest options = {};
    core::Listing listing = {};

    /// Reads the current values of the keys, whose entries stay.
    [[nodiscard]] HandlerResult readKeys(const ApiContext &context) const;
    [[nodiscard]] HandlerResult erase(const std::vector<QByteArray> &keys,
                                      const core::ReadGroup::Outcome &found,
                                      const ApiContext &context) const;
};

HandlerResult Erasure::readKeys(const ApiContext &context) const
{
    core::ReadGroup reads{.timeoutMs = options.timeoutMs};
    for (const core::ListedKey &row : listing.keys) {
        const auto entry = range.entryOf(row.key);
        if (entry && (reads.keys.empty() || reads.keys.back() != entry->key))
            reads.keys.push_back(entry->key);
    }
    if (reads.keys.empty())
        return erase({}, {}, context);
    reads.memory = std::make_shared<base::Reservation>(context.memory, options.author.token);
    return Pending<core::ReadGroup>{
        reads, [self = *this, reads, &context](const core::ReadGroup::Outcome &found) {
            return self.erase(reads.keys, found, context);
        }};
}

HandlerResult Erasure::erase(const std::vector<QByteArray> &keys,
                             const core::ReadGroup::Outcome &found, const ApiContext &context) const
{
    std::map<QByteArray, core::Version> current;
    for (std::size_t i = 0; i < keys.size(); ++i) {
        if (found[i].status != core::ReadOutcome::Status::Done || found[i].isStale)
            break; // For example, a group of reads ends at 16 MiB. The next page goes on here.
        const auto &record = found[i].record;
        // Where history is off, no later write would remove the entry of the current value.
        const bool stays = record && record->isLive(context.wallMs()) &&
                           core::keepOf(context.coordinator.clusterView()->history, keys[i]) > 0;
        current[keys[i]] = stays ? tagOf(*record) : core::Version{};
    }
    if (current.empty() && !keys.empty())
        return unavailableResponse("too_few_replicas",
                                   "The current value cannot be read; nothing was changed.");
    Pending<core::WriteGroup> group;
    QByteArray last;
    bool hasMore = listing.hasMore;
    for (const core::ListedKey &row : listing.keys) {
        const auto entry = range.entryOf(row.key);
        if (entry && !current.contains(entry->key)) {
            hasMore = true;
            break;
        }
        if (entry && entry->version != current[entry->key])
            group.request.writes.emplace_back(options).key = row.key;
        last = row.key;
    }
    const QByteArray body = base::api::toJsonObject([&](JsonWriter &json) {
        json.integer("erased", std::ssize(group.request.writes));
        if (hasMore)
            range.writeNext(json, last);
    });
    if (group.request.writes.empty())
        return jsonResponse(body);
    group.toResponse = [body, &context](const core::WriteGroup::Outcome &outcomes) {
        const auto isDone = [](const auto &each) {
            return each.status == core::WriteOutcome::Status::Done;
        };
        const auto failed = std::ranges::find_if_not(outcomes, isDone);
        if (failed == outcomes.end())
            return jsonResponse(body);
        if (std::ranges::any_of(outcomes, isDone))
            return http::unknownOutcomeResponse(
                "too_few_replicas", "Only some entries were erased. Repeat the request.");
        return failureResponse(*failed, context.coordinator.clusterView()->readiness);
    };
    return group;
}

} // namespace

HandlerResult getHistory(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    auto range = historyRangeOf(query);
    if (!range)
        return problemResponse(400, "bad_parameter", range.error().message);
    if (!request.rights->mayRead(range->name))
        return problemResponse(403, "forbidden", allowedKeysText(*request.rights, false));
    const auto hasValues = query.flag("values");
    const auto limit =
        query.number("limit", base::limits::kPageKeysDefault, 1, base::limits::kPageKeysMax);
    if (!hasValues || !limit)
        return problemResponse(400, "bad_parameter",
                               (hasValues ? limit.error() : hasValues.error()).message);
    range->list.limit = static_cast<int>(*limit);
    const auto toResponse = [range = *range, hasValues = *hasValues,
                             &context](const core::ListingOutcome &outcome) {
        const auto view = context.coordinator.clusterView();
        if (!outcome.page)
            return notListedResponse(outcome, *view);
        HttpResponse response = jsonResponse([&](JsonWriter &json) {
            json.integer("keep", core::keepOf(view->history, range.name));
            writeHistoryPage(json, range, *outcome.page, hasValues);
        });
        markStale(response, outcome.isStale);
        return response;
    };
    return Pending<core::ListingRequest>{
        {range->list, *hasValues, base::limits::kRequestTimeoutMsDefault}, toResponse};
}

HandlerResult deleteHistory(const HttpRequest &request, const Query &query,
                            const ApiContext &context)
{
    if (auto refused = refusedBody(request))
        return *std::move(refused);
    if (!query.has("key") && !query.has("prefix"))
        return problemResponse(400, "bad_parameter",
                               "Name a 'key' or a 'prefix'; nothing was changed.");
    auto range = historyRangeOf(query);
    if (!range)
        return problemResponse(400, "bad_parameter", range.error().message);
    core::WriteRequest options{.kind = core::RecordKind::Tombstone};
    if (auto refused = readWriteOptions(request, query, context, options))
        return *std::move(refused);
    // A member that misses the erasure would keep the value, and could give it an entry again. This
    // check also covers a repeated request, which finds nothing to delete.
    const QByteArray missing =
        base::api::whyCopiesAreMissing(statusOf(*context.coordinator.clusterView(), context));
    if (!missing.isEmpty())
        return unavailableResponse("too_few_replicas",
                                   "Erasing needs all copies, so nothing was changed. " + missing);
    options.concern = {core::WriteConcern::Kind::All};
    range->list.limit = base::limits::kPageKeysMax;
    const auto then = [range = *range, options,
                       &context](const core::ListingOutcome &outcome) -> HandlerResult {
        if (!outcome.page)
            return notListedResponse(outcome, *context.coordinator.clusterView());
        if (outcome.isStale)
            return unavailableResponse(
                "too_few_replicas", "No member is sure to know all entries; nothing was changed.");
        return Erasure{range, options, outcome.page->listing}.readKeys(context);
    };
    return Pending<core::ListingRequest>{{range->list, false, options.timeoutMs}, then};
}

} // namespace dynakv::rest

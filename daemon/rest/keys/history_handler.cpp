// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/list_page.h"
#include "daemon/rest/request_options.h"
#include "shared/base/api/data_safety.h"

#include <QRandomGenerator>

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
        return base::Error{base::ErrorCode::Invalid, "Name either a 'key' or a 'prefix'."};
    HistoryRange range{
        key ? *key : prefix.value_or(QByteArray()), key.has_value(), {.hasHidden = true}};
    if (range.name.size() > base::limits::kHistoryKeyBytesMax)
        return base::Error{base::ErrorCode::Invalid,
                           "Where history is on, the name of a key has at most 950 bytes."};
    range.list.prefix = core::entryPrefixOf(range.name).chopped(key ? 0 : 1);
    if (key)
        range.list.partitions.reset().set(core::slotOf(*key).partition);
    if (const auto after = query.value("after")) {
        const auto cursor = PageCursor::fromText(*after, range.list.prefix);
        if (!cursor)
            return base::Error{base::ErrorCode::Invalid,
                               "'after' takes only the 'next' of an answer to the same request."};
        range.list.after = cursor->lastKey;
    }
    return range;
}

/// \a record is null if the client wants no values. \a gap is the last gap before it in the page.
void writeEntry(JsonWriter &json, const HistoryEntry &entry, qint64 valueBytes,
                const core::Record *record, const std::optional<HistoryEntry> &gap,
                const core::HistoryRules &rules)
{
    const bool isDelete = entry.kind == HistoryEntry::Kind::Delete;
    json.beginObject().bytes("key", entry.key).text("version", entry.version.toString());
    json.timestamp("updated_at", entry.updatedAtMs).flag("deleted", isDelete);
    json.integer("size", isDelete ? 0 : valueBytes);
    if (gap && gap->key == entry.key)
        json.timestamp("until", gap->updatedAtMs);
    if (entry.kind == HistoryEntry::Kind::First) {
        const qint64 sinceMs = core::historySinceMs(rules, entry.key).value_or(entry.updatedAtMs);
        json.flag("created", true).timestamp("absent_since", std::min(sinceMs, entry.updatedAtMs));
    }
    if (entry.kind == HistoryEntry::Kind::Found)
        json.flag("found", true);
    if (entry.author.token != 0)
        json.text("token", security::tokenIdText(entry.author.token));
    if (security::isTokenName(entry.author.name))
        json.text("name", entry.author.name);
    if (record != nullptr && !isDelete)
        writeValue(json, *record);
    json.endObject();
}

/// Says since when history is on for all of \a range, also where a longer prefix has its own rule.
void writeSince(JsonWriter &json, const HistoryRange &range, const core::HistoryRules &rules)
{
    auto sinceMs = core::historySinceMs(rules, range.name);
    if (!sinceMs)
        return;
    bool isPartlyOff = false;
    for (const core::HistoryRule &rule : rules) {
        if (range.isOneKey || !rule.prefix.startsWith(range.name))
            continue;
        isPartlyOff = isPartlyOff || rule.keep == 0;
        sinceMs = std::max(sinceMs, core::historySinceMs(rules, rule.prefix));
    }
    json.timestamp("since", *sinceMs);
    if (isPartlyOff)
        json.flag("partly_off", true);
}

void writeHistoryPage(JsonWriter &json, const HistoryRange &range, const core::ListedPage &page,
                      bool hasValues, const core::HistoryRules &rules)
{
    json.beginArray("entries");
    QByteArray previous = range.list.after.value_or(QByteArray());
    auto gap = range.entryOf(previous);
    if (gap && gap->kind != HistoryEntry::Kind::Gap)
        gap.reset();
    auto value = page.values.begin();
    for (const core::ListedKey &row : page.listing.keys) {
        const bool hasValue = value != page.values.end() && value->key == row.key;
        const core::Record *const record = hasValue ? &*value++ : nullptr;
        const auto entry =
            base::api::isRestoreMark(row.key) ? std::nullopt : range.entryOf(row.key);
        if (!entry || hasValues != hasValue) // An entry without its value was just removed.
            continue;
        if (entry->kind == HistoryEntry::Kind::Gap) {
            // If two nodes have marked the same gap, the earlier time comes first.
            if (!gap || gap->key != entry->key)
                gap = entry;
        } else if (!previous.startsWith(core::versionPartOf(row.key))) {
            writeEntry(json, *entry, row.valueBytes, record, std::exchange(gap, {}), rules);
        }
        previous = row.key;
    }
    json.endArray();
    if (page.listing.hasMore)
        range.writeNext(json, page.listing.keys.back().key);
}

/// Returns the 503 for a listing that an erasure cannot rely on.
std::optional<HttpResponse> refusedListing(const core::ListingOutcome &outcome,
                                           const ApiContext &context)
{
    if (!outcome.page)
        return notListedResponse(outcome, *context.coordinator.clusterView());
    if (outcome.isStale)
        return unavailableResponse("too_few_replicas",
                                   "No member is sure to know all entries; nothing was changed.");
    return std::nullopt;
}

/// Erases one page of entries. The last of those pages also erases the expired values among the
/// first page of keys, and further requests go on with the other keys. So the cursor of an erasure
/// is first the key of an entry, and then an ordinary key. At the end all members compact their
/// files. While they do, the cursor is the hidden prefix with the number of the erasure.
struct Erasure
{
    HistoryRange range = {};
    core::WriteRequest options = {};
    core::Listing listing = {}; ///< The entries.
    core::Listing values = {};  ///< The keys that have a value, which may have expired.

    [[nodiscard]] bool isPastEntries() const
    {
        return range.list.after && !core::isHidden(*range.list.after);
    }
    [[nodiscard]] HandlerResult listEntries(const ApiContext &context) const;
    [[nodiscard]] HandlerResult listValues(const ApiContext &context) const;
    /// Reads the current values of the keys, whose entries stay.
    [[nodiscard]] HandlerResult readKeys(const ApiContext &context) const;
    [[nodiscard]] HandlerResult erase(const std::vector<QByteArray> &keys,
                                      const core::ReadGroup::Outcome &found,
                                      const ApiContext &context) const;
    /// Appends a delete to \a writes for each listed value that has expired at \a wallMs.
    void deleteExpired(std::vector<core::WriteRequest> &writes, qint64 wallMs) const;
};

HandlerResult Erasure::listEntries(const ApiContext &context) const
{
    const auto then = [self = *this,
                       &context](const core::ListingOutcome &outcome) -> HandlerResult {
        if (auto refused = refusedListing(outcome, context))
            return *std::move(refused);
        const Erasure next{self.range, self.options, outcome.page->listing};
        return next.listing.hasMore ? next.readKeys(context) : next.listValues(context);
    };
    return Pending<core::ListingRequest>{{range.list, false, options.timeoutMs}, then};
}

HandlerResult Erasure::listValues(const ApiContext &context) const
{
    const core::ListQuery query{.prefix = range.name,
                                .after = isPastEntries() ? range.list.after : std::nullopt,
                                .limit = range.isOneKey ? 1 : range.list.limit,
                                .partitions = range.list.partitions,
                                .hasExpired = true};
    const auto then = [self = *this,
                       &context](const core::ListingOutcome &outcome) -> HandlerResult {
        if (auto refused = refusedListing(outcome, context))
            return *std::move(refused);
        return Erasure{self.range, self.options, self.listing, outcome.page->listing}.readKeys(
            context);
    };
    return Pending<core::ListingRequest>{{query, false, options.timeoutMs}, then};
}

void Erasure::deleteExpired(std::vector<core::WriteRequest> &writes, qint64 wallMs) const
{
    for (const core::ListedKey &row : values.keys) {
        if (row.expiresAtMs == 0 || row.expiresAtMs > wallMs ||
            (range.isOneKey && row.key != range.name))
            continue;
        core::WriteRequest &write = writes.emplace_back(options);
        write.key = row.key;
        // A client may write or renew the key at the same time. Its value must stay.
        write.condition.ifNoneMatch = core::VersionSet{true};
    }
}

/// What one request of an erasure has done.
struct Erased
{
    HistoryRange range = {};
    int timeoutMs = 0;
    qsizetype versions = 0;
    qsizetype expired = 0;

    /// \a last is the key after which the next request goes on, or empty.
    [[nodiscard]] HttpResponse response(const QByteArray &last) const
    {
        return jsonResponse([&](JsonWriter &json) {
            json.integer("erased", versions);
            if (expired > 0)
                json.integer("expired", expired);
            if (!last.isEmpty())
                range.writeNext(json, last);
        });
    }
};

/// Returns the number of the erasure in the cursor of a compaction. The key of an entry is longer.
std::optional<quint64> erasureIn(QByteArrayView cursor)
{
    return core::isHidden(cursor) ? core::parseHex16(cursor.sliced(base::api::kHiddenPrefix.size()))
                                  : std::nullopt;
}

HandlerResult compactAll(const Erased &erased, quint64 erasure)
{
    using Ended = core::OperatorOutcome::Status;
    const auto toResponse = [erased, erasure](const core::OperatorOutcome &outcome) {
        if (outcome.status == Ended::Done)
            return erased.response({});
        if (outcome.status == Ended::NotInTime)
            return erased.response(base::api::kHiddenPrefix.toByteArray() + core::toHex16(erasure));
        return http::unknownOutcomeResponse(
            "too_few_replicas",
            "The versions are erased, but a data file can still have their bytes: " +
                outcome.detail + ". Repeat the erasure when all members are well.");
    };
    return Pending<core::OperatorRequest>{{.kind = core::OperatorRequest::Kind::Compact,
                                           .erasure = erasure,
                                           .timeoutMs = erased.timeoutMs,
                                           .erased = {erased.range.name, !erased.range.isOneKey}},
                                          toResponse};
}

/// Ends a request whose first \a entries writes delete entries. The others delete expired values.
/// \a last is the key after which the next request goes on, or empty.
HandlerResult endErasing(Erased erased, qsizetype entries, const QByteArray &last,
                         const core::WriteGroup::Outcome &outcomes, const ApiContext &context)
{
    using Outcome = core::WriteOutcome;
    const auto done = std::ranges::count(outcomes, Outcome::Status::Done, &Outcome::status);
    const auto failed = std::ranges::find_if(outcomes, [](const Outcome &each) {
        return each.status != Outcome::Status::Done &&
               each.status != Outcome::Status::ConditionFailed;
    });
    if (failed != outcomes.end() && done > 0)
        return http::unknownOutcomeResponse("too_few_replicas",
                                            "Only some entries were erased. Repeat the request.");
    if (failed != outcomes.end())
        return failureResponse(*failed, context.coordinator.clusterView()->readiness);
    erased.expired = done - entries;
    if (!last.isEmpty())
        return erased.response(last);
    // Also if nothing was erased now: an earlier erasure may have ended before its compaction.
    return compactAll(erased, QRandomGenerator::system()->generate64());
}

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
    qsizetype versions = 0;
    bool hasMore = listing.hasMore;
    for (const core::ListedKey &row : listing.keys) {
        const auto entry = range.entryOf(row.key);
        if (entry && !current.contains(entry->key)) {
            hasMore = true;
            break;
        }
        if (entry && entry->version != current[entry->key]) {
            group.request.writes.emplace_back(options).key = row.key;
            versions += entry->kind == HistoryEntry::Kind::Gap ? 0 : 1;
        }
        last = row.key;
    }
    const qsizetype entries = std::ssize(group.request.writes);
    if (!hasMore) {
        deleteExpired(group.request.writes, context.wallMs());
        last = values.hasMore && !range.isOneKey ? values.keys.back().key : QByteArray();
    }
    const Erased erased{range, options.timeoutMs, versions};
    if (group.request.writes.empty())
        return endErasing(erased, 0, last, {}, context);
    group.toResponse = [erased, entries, last,
                        &context](const core::WriteGroup::Outcome &outcomes) {
        return endErasing(erased, entries, last, outcomes, context);
    };
    return withMemory(std::move(group), context);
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
            writeSince(json, range, view->history);
            writeHistoryPage(json, range, *outcome.page, hasValues, view->history);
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
    if (const auto erasure = erasureIn(range->list.after.value_or(QByteArray())))
        return compactAll({*range, options.timeoutMs}, *erasure);
    // A member that misses the erasure would keep the value, and could give it an entry again. This
    // check also covers a repeated request, which finds nothing to delete.
    const QByteArray missing =
        base::api::whyCopiesAreMissing(statusOf(*context.coordinator.clusterView(), context));
    if (!missing.isEmpty())
        return unavailableResponse("too_few_replicas",
                                   "Erasing needs all copies, so nothing was changed. " + missing);
    options.concern = {core::WriteConcern::Kind::All};
    range->list.limit = base::limits::kPageKeysMax;
    const Erasure erasure{*range, options};
    return erasure.isPastEntries() ? erasure.listValues(context) : erasure.listEntries(context);
}

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/pages/parts.h"
#include "daemon/pages/upload.h"
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/handlers.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/snapshot_handle.h"
#include "daemon/rest/keys/whole_values.h"
#include "daemon/rest/request_options.h"
#include "shared/base/api/redis_databases.h"

#include <algorithm>
#include <limits>
#include <utility>

/// `/v1/parts`: reads and writes a collection of any size, one part after the other.
namespace dynakv::rest {
namespace {

/// A GET that is under way.
struct PartRead
{
    core::WriteCondition condition = {};
    PageSource source = {};
    qint64 from = 0;
    QByteArray snapshot = {}; ///< Its id, as the client has sent it.
    bool isStale = false;
};

HttpResponse partResponse(const core::Record &record, const QByteArray &part, const PartRead &read)
{
    const auto kind = text::collectionKindOf(record.contentType).value_or(pages::Kind::List);
    const auto countOf = [kind](const QByteArray &json) {
        const text::CollectionText entries(kind, json);
        return entries.count(entries.all());
    };
    const qint64 count =
        core::isRoot(record) ? core::RootHead::of(record.value).count : countOf(record.value);
    const QByteArray version = tagOf(record).toString();
    JsonWriter json(part.size() + 256);
    json.beginObject().raw("value", part).text("kind", text::redisTypeOf(kind));
    json.text("content_type", text::contentTypeOf(kind)).text("version", version);
    json.integer("count", count);
    if (const qint64 next = read.from + countOf(part); next < count)
        json.integer("next", next);
    HttpResponse response = jsonResponse(json.endObject().take());
    response.headers.emplace_back("ETag", '"' + version + '"');
    if (read.source.snapshot)
        response.headers.emplace_back("DynaKV-Snapshot", read.snapshot);
    markStale(response, read.isStale);
    return response;
}

HandlerResult readPartOf(const core::Record &record, const PartRead &read,
                         const ApiContext &context)
{
    if (!text::collectionKindOf(record.contentType))
        return problemResponse(409, "not_a_collection", "Only a collection of Redis has parts.");
    if (read.from >= (core::isRoot(record) ? core::RootHead::of(record.value).count : 1))
        return problemResponse(400, "bad_parameter", "'from' takes the 'next' of the part before.");
    if (!core::isRoot(record))
        return partResponse(record, record.value, read);
    core::ListingRequest request = pages::partRequest(record, read.from);
    request.snapshot = read.source.snapshot;
    request.token = read.source.token;
    const auto then = [record, read, &context](const core::ListingOutcome &outcome) {
        if (!outcome.page)
            return notListedOrEnded(outcome, context);
        if (!outcome.page->values.empty())
            return partResponse(record, outcome.page->values.front().value, read);
        return read.source.snapshot
                   ? lostPageResponse()
                   : conditionFailedResponse(tagOf(record),
                                             "The collection has changed while it was read. A "
                                             "snapshot keeps it as it is.");
    };
    return Pending<core::ListingRequest>{std::move(request), then};
}

/// Reads the parameters of a POST into \a upload.
base::Result<void> readUpload(const Query &query, pages::Upload &upload)
{
    const auto isLast = query.flag("last");
    if (!isLast)
        return isLast.error();
    const auto part = query.number("part", 0, 0, std::numeric_limits<qint32>::max());
    if (!part)
        return part.error();
    const auto id = query.value("upload");
    upload.tree = id ? core::parseHex16(*id).value_or(0) : 0;
    upload.part = *part;
    upload.isLast = *isLast;
    if (id.has_value() != (*part > 0) || (id && upload.tree == 0))
        return base::Error{base::ErrorCode::Invalid,
                           "Each part but the first needs 'upload' from the answer to the first, "
                           "and its number in 'part'."};
    return {};
}

HttpResponse unsupportedPartResponse()
{
    using enum text::Collection::Kind;
    QByteArrayList types;
    for (const auto kind : {Hash, Set, SortedSet, List, Stream})
        types += text::contentTypeOf(kind);
    HttpResponse response =
        problemResponse(415, "unsupported_type", "A part has the type of a collection.");
    response.headers.emplace_back("Accept", types.join(", "));
    return response;
}

HttpResponse uploadResponse(const QByteArray &key, bool isLast,
                            const core::TransactionOutcome &outcome, core::Readiness readiness)
{
    using enum pages::Upload::Outcome::Status;
    if (outcome.isBeyondLimit)
        return problemResponse(413, "too_large", "Send smaller parts: " + outcome.written.detail);
    if (outcome.written.status != core::WriteOutcome::Status::Done)
        return failureResponse(outcome.written, readiness);
    const auto added = std::any_cast<pages::Upload::Outcome>(outcome.reply);
    switch (added.status) {
    case Unknown:
        return problemResponse(409, "unknown_upload",
                               "This upload has ended, has waited for two minutes, or expects "
                               "another key, type or part. Begin again.");
    case ConditionFailed:
        return conditionFailedResponse(
            added.existing.transform([&](const auto &tag) { return outcome.finalTag(tag); }),
            "The current value does not match the condition; nothing was changed.");
    case LacksPage:
        return lostPageResponse();
    case Done:
        break;
    }
    if (isLast)
        return putResponse(key, outcome.written, readiness);
    return jsonResponse([&](JsonWriter &json) { json.text("upload", core::toHex16(added.tree)); });
}

} // namespace

HandlerResult getPart(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto key = keyOf(request, query);
    if (!key || core::isHidden(*key))
        return problemResponse(400, "bad_key", key ? "This key is hidden." : key.error().message);
    const auto from = query.number("from", 0, 0, std::numeric_limits<qint64>::max() / 2);
    if (!from)
        return problemResponse(400, "bad_parameter", from.error().message);
    const auto condition = conditionOf(request);
    if (!condition)
        return problemResponse(400, "bad_condition", condition.error().message);
    PartRead read{*condition, {.token = request.rights->id}, *from, request.snapshot};
    if (!request.snapshot.isEmpty()) {
        const auto snapshot = SnapshotHandle::fromText(request.snapshot);
        if (!snapshot || !snapshot->covers(*key))
            return problemResponse(400, "bad_parameter",
                                   "DynaKV-Snapshot takes the id of a snapshot that has the key.");
        read.source.snapshot = snapshot->id;
    }
    if (auto refused = refusedUntilCaughtUp(context))
        return *std::move(refused);
    // A key comes before all others that begin with it.
    core::ListingRequest listing{.query = {.prefix = *key, .limit = 1},
                                 .hasValues = true,
                                 .snapshot = read.source.snapshot,
                                 .token = read.source.token};
    listing.query.partitions.reset().set(core::slotOf(*key).partition);
    const auto then = [key = *key, read,
                       &context](const core::ListingOutcome &outcome) mutable -> HandlerResult {
        if (!outcome.page)
            return notListedOrEnded(outcome, context);
        const auto &values = outcome.page->values;
        const bool exists = !values.empty() && values.front().key == key;
        const auto tag = exists ? std::optional(tagOf(values.front())) : std::nullopt;
        if (read.condition.ifMatch && !read.condition.ifMatch->contains(tag))
            return conditionFailedResponse(tag, "The collection has changed since its first part. "
                                                "A snapshot keeps it as it is.");
        if (!exists)
            return problemResponse(404, "not_found", "There is no value under this key.");
        read.isStale = outcome.isStale;
        return readPartOf(values.front(), read, context);
    };
    return Pending<core::ListingRequest>{std::move(listing), then};
}

HandlerResult postPart(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto key = keyOf(request, query);
    if (!key)
        return problemResponse(400, "bad_key", key.error().message);
    if (auto fault = historyFaultOf(*key, KeyUse::Change, *request.rights, context))
        return problemResponse(fault->status, fault->code, fault->detail);
    const auto view = context.coordinator.clusterView();
    if (!base::api::redisDatabaseOf(*key) || view->featureLevel < core::kPageLevel)
        return problemResponse(413, "too_large",
                               valueTooLargeText(context.settings.valueBytesMax) +
                                   " A collection can be larger under a key of a Redis database, "
                                   "when all members are upgraded.");
    const auto condition = conditionOf(request);
    if (!condition)
        return problemResponse(400, "bad_condition", condition.error().message);
    const auto kind = text::collectionKindOf(bareType(request.contentType));
    if (!kind)
        return unsupportedPartResponse();
    core::WriteRequest write;
    if (auto refused = readWriteOptions(request, query, context, write))
        return *std::move(refused);
    if (auto refused = readPutBody(request, query, base::limits::kCommitBytesMax, write))
        return *std::move(refused);
    pages::Upload upload{.key = *key,
                         .kind = *kind,
                         .json = write.value,
                         .shape = {context.settings.valueBytesMax, context.settings.pageBytes,
                                   core::keepOf(view->history, *key) > 0},
                         .condition = *condition,
                         .expiresAtMs = write.expiryAt(context.wallMs())};
    if (const auto checked = readUpload(query, upload); !checked)
        return problemResponse(400, "bad_parameter", checked.error().message);
    if (!std::ranges::all_of(pages::entriesOf(*kind, upload.json),
                             std::bind_front(&pages::Shape::allows, upload.shape)))
        return problemResponse(413, "too_large",
                               "An entry is too large. " +
                                   valueTooLargeText(upload.shape.valueBytesMax));
    core::TransactionRequest transaction = upload.toRequest();
    transaction.timeoutMs = write.timeoutMs;
    transaction.author = write.author;
    transaction.memory = std::make_shared<base::Reservation>(context.memory, request.rights->id);
    return Pending<core::TransactionRequest>{
        std::move(transaction),
        [key = *key, isLast = upload.isLast, &context](const core::TransactionOutcome &outcome) {
            return uploadResponse(key, isLast, outcome,
                                  context.coordinator.clusterView()->readiness);
        }};
}

} // namespace dynakv::rest

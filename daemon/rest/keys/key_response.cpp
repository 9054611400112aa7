// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/key_response.h"

#include "daemon/core/data/pages.h"
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/request_options.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/api/key_page.h"
#include "shared/text/collection.h"
#include "shared/text/field_text.h"

#include <algorithm>
#include <ctime>

namespace dynakv::rest {
namespace {

using Status = core::WriteOutcome::Status;

QByteArray safeType(const core::Record &record)
{
    if (record.contentType.isEmpty())
        return "application/json";
    return text::isMediaType(record.contentType) ? record.contentType
                                                 : QByteArray(http::kBytesType);
}

/// Returns the value as raw bytes. The headers prevent a stored web page from running scripts in
/// the origin of this API.
HttpResponse bytesResponse(const core::Record &record)
{
    return {200,
            safeType(record),
            record.value,
            {{"X-Content-Type-Options", "nosniff"},
             {"Content-Security-Policy", "sandbox; default-src 'none'"},
             {"Content-Disposition", "attachment"}}};
}

HttpResponse jsonViewResponse(const core::Record &record, bool withMeta)
{
    JsonWriter json(record.value.size() + (withMeta ? 256 : 64));
    writeValue(json.beginObject(), record);
    if (withMeta) {
        base::api::writeMembers(
            json, base::api::KeyEntry{record.key, tagOf(record).toString(), record.value.size(),
                                      core::updatedAtMsOf(record),
                                      record.expiresAtMs == 0 ? std::nullopt
                                                              : std::optional(record.expiresAtMs)});
    }
    return {200, QByteArrayLiteral("application/json"), json.endObject().take(), {}};
}

HttpResponse largeCollectionResponse(const core::Record &root)
{
    const Failure failure = largeCollection(root);
    return problemResponse(failure.status, failure.code, failure.detail,
                           [&root](JsonWriter &json) { writeLargeCollection(json, root); });
}

std::optional<HttpResponse> conditionResponse(const HttpRequest &request,
                                              const core::Record *record)
{
    const auto condition = conditionOf(request);
    if (!condition)
        return problemResponse(400, "bad_condition", condition.error().message);
    const auto live = record ? std::optional(tagOf(*record)) : std::nullopt;
    if (condition->ifMatch && !condition->ifMatch->contains(live)) {
        if (live && hasWeakMatch(request))
            return conditionFailedResponse(live, kWeakMatch);
        return conditionFailedResponse(live, live ? "The value has another version."
                                                  : "There is no value under this key.");
    }
    if (condition->ifNoneMatch && condition->ifNoneMatch->contains(live))
        return HttpResponse{304, {}, {}, {}};
    return std::nullopt;
}

HttpResponse doneResponse(QByteArray body, const core::WriteOutcome &outcome)
{
    HttpResponse response{200, QByteArrayLiteral("application/json"), std::move(body), {}};
    response.headers.reserve(2);
    addDurability(response, outcome);
    return response;
}

} // namespace

HttpResponse conditionFailedResponse(const std::optional<core::Version> &version,
                                     const QByteArray &detail)
{
    const QByteArray text = version ? version->toString() : QByteArray();
    HttpResponse response =
        problemResponse(412, "precondition_failed", detail, [&](JsonWriter &json) {
            if (version)
                json.text("version", text);
            else
                json.null("version");
        });
    if (version)
        response.headers.emplace_back("ETag", '"' + text + '"');
    return response;
}

HttpResponse keyResponse(const HttpRequest &request, const core::Record *record,
                         KeyViewOptions options, qint64 wallMs)
{
    auto response = conditionResponse(request, record);
    if (response && response->status != 304)
        return *std::move(response);
    if (!record)
        return problemResponse(404, "not_found", "There is no value under this key.");
    // With Accept, bytes have the URL and the ETag of the JSON form. A cache would mix the two up,
    // so it must not store the bytes, and gets no 304 for them.
    const bool isByAccept = !options.isRaw && prefersBytes(request.accept);
    if (core::isRoot(*record) && (isByAccept || !response))
        response = largeCollectionResponse(*record);
    else if (isByAccept)
        response = bytesResponse(*record);
    else if (!response)
        response =
            options.isRaw ? bytesResponse(*record) : jsonViewResponse(*record, options.withMeta);
    response->headers.reserve(response->headers.size() + 4);
    response->headers.emplace_back(QByteArrayLiteral("ETag"),
                                   '"' + tagOf(*record).toString() + '"');
    // It must not be after Date, which comes from the same clock (RFC 9110, 8.8.2.1).
    const qint64 modified =
        std::min<qint64>(core::updatedAtMsOf(*record) / 1000, std::time(nullptr));
    response->headers.emplace_back(QByteArrayLiteral("Last-Modified"), http::toHttpDate(modified));
    response->headers.emplace_back(QByteArrayLiteral("Cache-Control"),
                                   isByAccept ? QByteArrayLiteral("no-store")
                                              : QByteArrayLiteral("no-cache"));
    response->headers.emplace_back(QByteArrayLiteral("Vary"), QByteArrayLiteral("Accept"));
    if (record->expiresAtMs != 0) {
        const qint64 leftMs = std::max<qint64>(record->expiresAtMs - wallMs, 1);
        response->headers.emplace_back("DynaKV-TTL", QByteArray::number((leftMs - 1) / 1000 + 1));
    }
    return *std::move(response);
}

void writeValue(JsonWriter &json, const core::Record &record)
{
    if (record.contentType.isEmpty()) {
        json.raw("value", record.value);
        return;
    }
    if (const auto kind = text::collectionKindOf(record.contentType)) {
        if (core::isRoot(record))
            json.integer("count", core::RootHead::of(record.value).count);
        else
            json.raw("value", record.value);
        json.text("kind", text::redisTypeOf(*kind))
            .text("content_type", text::contentTypeOf(*kind));
        return;
    }
    json.base64("value", record.value).text("encoding", "base64");
    json.text("content_type", safeType(record));
}

Failure largeCollection(const core::Record &root)
{
    const auto kind =
        text::collectionKindOf(root.contentType).value_or(text::Collection::Kind::List);
    const core::RootHead head = core::RootHead::of(root.value);
    return {413, "large_collection",
            "This " + text::toText(kind).toByteArray() + " has " + QByteArray::number(head.count) +
                (head.count == 1 ? " entry and " : " entries and ") +
                base::api::sizeText(head.bytes) +
                ", which is more than a value may have. Read it in parts, with Redis commands or "
                "with GET /v1/parts/KEY."};
}

void writeLargeCollection(JsonWriter &json, const core::Record &root)
{
    writeValue(json, root);
    json.integer("size", core::shownBytesOf(root)).text("version", tagOf(root).toString());
    json.timestamp("updated_at", core::updatedAtMsOf(root));
    if (root.expiresAtMs != 0)
        json.timestamp("expires_at", root.expiresAtMs);
}

bool prefersBytes(QByteArrayView accept)
{
    double bytesQuality = 0;
    double jsonQuality = 0;
    while (!accept.isEmpty()) {
        const qsizetype comma = accept.indexOf(',');
        const QByteArrayView part =
            text::trimmedWhiteSpace(comma < 0 ? accept : accept.first(comma));
        accept = comma < 0 ? QByteArrayView() : accept.sliced(comma + 1);
        const qsizetype semicolon = part.indexOf(';');
        const QByteArrayView type =
            text::trimmedWhiteSpace(semicolon < 0 ? part : part.first(semicolon));
        const qsizetype q = part.indexOf("q=");
        bool isNumber = true;
        const double quality = q < 0 ? 1.0 : part.sliced(q + 2).toDouble(&isNumber);
        if (!isNumber)
            continue;
        if (text::equalsIgnoringCase(type, http::kBytesType))
            bytesQuality = quality;
        else if (text::equalsIgnoringCase(type, "application/json") || type == "*/*" ||
                 text::equalsIgnoringCase(type, "application/*"))
            jsonQuality = qMax(jsonQuality, quality);
    }
    return bytesQuality > 0 && bytesQuality >= jsonQuality;
}

Failure failureOf(const core::WriteOutcome &outcome, core::Readiness readiness)
{
    const auto failure = [&outcome](const QByteArray &code, const char *detail) {
        return Failure{503, code, outcome.detail.isEmpty() ? detail : outcome.detail};
    };
    switch (outcome.status) {
    case Status::TooFewReplicas:
        return failure("too_few_replicas",
                       "Too few replicas have it in time. It may still spread: read the key, or "
                       "repeat the request.");
    case Status::NotReady:
        return failure(readiness == core::Readiness::Ready ? QByteArray("not_ready")
                                                           : readinessCode(readiness),
                       "This node takes no writes now; nothing was changed.");
    case Status::Overloaded:
        return failure("overload", "This node has too much to do; nothing was changed.");
    case Status::ClockOff:
        return failure("clock", "The clock of this node is off; nothing was changed.");
    case Status::NoSpace:
        return failure("full", "The disk or the memory is full; nothing was changed.");
    case Status::ConditionFailed:
        return {412, "precondition_failed",
                outcome.existed
                    ? "The current value does not match the condition; nothing was changed."
                    : "There is no value under this key; nothing was changed."};
    case Status::Rejected:
        return {outcome.reply == "not_found"   ? 404
                : outcome.reply == "too_large" ? 413
                                               : 409,
                outcome.reply, outcome.detail};
    case Status::Failed:
    case Status::Done:
        break;
    }
    return failure(
        "storage_failed",
        "The file of this node failed. The write may still take effect: read the key, or "
        "repeat the request.");
}

core::Version etagOf(const core::WriteOutcome &outcome)
{
    return outcome.tag.value_or(outcome.version);
}

bool isUnknown(const core::WriteOutcome &outcome)
{
    return outcome.status == Status::TooFewReplicas || outcome.status == Status::Failed;
}

HttpResponse failureResponse(const core::WriteOutcome &outcome, core::Readiness readiness)
{
    const Failure failure = failureOf(outcome, readiness);
    if (outcome.status == Status::ConditionFailed)
        return conditionFailedResponse(
            outcome.existed ? std::optional(etagOf(outcome)) : std::nullopt, failure.detail);
    if (outcome.status == Status::Rejected)
        return problemResponse(failure.status, failure.code, failure.detail);
    if (!isUnknown(outcome))
        return unavailableResponse(failure.code, failure.detail);
    if (outcome.status == Status::Failed)
        return http::unknownOutcomeResponse(failure.code, failure.detail);
    HttpResponse response =
        unavailableResponse(failure.code, failure.detail, [&](JsonWriter &json) {
            json.text("outcome", "unknown");
            json.integer("acked", outcome.acked).integer("required", outcome.required);
        });
    addDurability(response, outcome);
    return response;
}

std::optional<core::WriteOutcome> weakest(const std::vector<core::WriteOutcome> &outcomes)
{
    std::optional<core::WriteOutcome> weakest;
    for (const core::WriteOutcome &each : outcomes) {
        if (each.status != core::WriteOutcome::Status::Done)
            continue;
        if (!weakest)
            weakest = each;
        weakest->durability = std::min(weakest->durability, each.durability);
        weakest->acked = std::min(weakest->acked, each.acked);
    }
    return weakest;
}

void addDurability(HttpResponse &response, const core::WriteOutcome &outcome)
{
    QByteArray text;
    text.reserve(48);
    text.append(core::toText(outcome.durability)).append("; replicas=");
    text.append(QByteArray::number(outcome.acked)).append('/');
    text.append(QByteArray::number(outcome.replicas));
    response.headers.emplace_back(QByteArrayLiteral("DynaKV-Durability"), std::move(text));
}

HttpResponse putResponse(const QByteArray &key, const core::WriteOutcome &outcome,
                         core::Readiness readiness)
{
    if (outcome.status != Status::Done)
        return failureResponse(outcome, readiness);
    const QByteArray version = etagOf(outcome).toString();
    JsonWriter json;
    json.beginObject().bytes("key", key).text("version", version);
    if (!outcome.reply.isEmpty())
        json.raw("value", outcome.reply);
    HttpResponse response = doneResponse(json.endObject().take(), outcome);
    response.headers.emplace_back(QByteArrayLiteral("ETag"), '"' + version + '"');
    return response;
}

HttpResponse deleteResponse(const QByteArray &key, const core::WriteOutcome &outcome,
                            core::Readiness readiness)
{
    if (outcome.status != Status::Done)
        return failureResponse(outcome, readiness);
    JsonWriter json;
    json.beginObject().flag("existed", outcome.existed).bytes("key", key);
    return doneResponse(json.text("version", outcome.version.toString()).endObject().take(),
                        outcome);
}

} // namespace dynakv::rest

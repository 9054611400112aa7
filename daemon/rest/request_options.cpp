// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/request_options.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "shared/base/api/timestamp.h"
#include "shared/base/limits.h"
#include "shared/base/text_decoder.h"
#include "shared/text/collection.h"
#include "shared/text/field_text.h"
#include "shared/text/strict_json.h"

#include <algorithm>
#include <array>
#include <tuple>

namespace dynakv::rest {
namespace {

namespace limits = base::limits;

base::Error malformed()
{
    return {base::ErrorCode::Invalid,
            "A condition must be * or a list of at most 16 quoted entity tags."};
}

/// Reads `durability` into \a write, or returns the response that refuses it.
std::optional<HttpResponse> readDurability(const Query &query, core::Durability mode,
                                           core::WriteRequest &write)
{
    const auto text = query.value("durability");
    if (!text)
        return std::nullopt;
    write.durability = core::parseDurability(*text);
    if (!write.durability || *write.durability == core::Durability::Memory) {
        return problemResponse(400, "bad_parameter",
                               "The parameter 'durability' must be sync, interval or os.");
    }
    if (mode != core::Durability::Memory)
        return std::nullopt;
    return problemResponse(
        409, "memory_mode",
        "This node runs with --durability memory and writes no file: nothing was "
        "changed. Leave 'durability' out, or ask another node.");
}

/// Forms are not among these types, because curl sends that type with every `-d`.
bool isNeverJson(const QByteArray &type)
{
    return std::ranges::any_of(std::array{"multipart/", "image/", "audio/", "video/", "font/"},
                               [&type](const char *each) { return type.startsWith(each); });
}

HttpResponse unsupported(const QByteArray &detail)
{
    HttpResponse response = problemResponse(415, "unsupported_type", detail);
    response.headers.emplace_back("Accept", "application/json, application/octet-stream");
    return response;
}

std::optional<HttpResponse> readTtl(const std::optional<QByteArray> &text,
                                    core::WriteRequest &write)
{
    if (!text)
        return std::nullopt;
    const auto ttlMs = ttlMsFrom(*text);
    if (!ttlMs)
        return problemResponse(400, "bad_ttl", ttlMs.error().message);
    write.ttlMs = *ttlMs;
    return std::nullopt;
}

/// Reads the time to live of a PUT from the parameter `ttl` or from \a member, which the body had.
std::optional<HttpResponse> readPutTtl(const Query &query, const std::optional<QByteArray> &member,
                                       core::WriteRequest &write)
{
    const auto parameter = query.value("ttl");
    if (parameter && member)
        return problemResponse(400, "bad_ttl",
                               "The time to live is given twice, as a parameter and in the body.");
    if (const auto time = query.value("expires_at")) {
        const auto expiresAtMs = expiresAtMsFrom(*time, parameter || member);
        if (!expiresAtMs)
            return problemResponse(400, "bad_ttl", expiresAtMs.error().message);
        write.expiresAtMs = *expiresAtMs;
    }
    if (!parameter || *parameter != "keep")
        return readTtl(parameter ? parameter : member, write);
    if (!write.condition.ifMatch)
        return problemResponse(400, "bad_ttl",
                               "'ttl=keep' needs If-Match, with a version or with *.");
    updates::makeReplacement(write);
    return std::nullopt;
}

std::optional<HttpResponse> refusedEncoding(const HttpRequest &request)
{
    const QByteArray fault = encodingFault(request);
    if (fault.isEmpty())
        return std::nullopt;
    HttpResponse response = unsupported(fault);
    response.headers.emplace_back("Accept-Encoding", "identity");
    return response;
}

} // namespace

base::Result<core::VersionSet> versionsOf(QByteArrayView list, bool takesWeak)
{
    list = text::trimmedWhiteSpace(list);
    core::VersionSet versions;
    if (list == "*") {
        versions.isAny = true;
        return versions;
    }
    for (int count = 0; count < core::VersionSet::kVersionsMax; ++count) {
        const bool isWeak = list.startsWith("W/");
        if (isWeak)
            list = list.sliced(2);
        const qsizetype end = list.startsWith('"') ? list.indexOf('"', 1) : -1;
        if (end < 0)
            return malformed();
        const auto version = core::parseVersion(list.sliced(1, end - 1));
        if (version && (takesWeak || !isWeak))
            versions.versions.push_back(*version);
        list = text::trimmedWhiteSpace(list.sliced(end + 1));
        if (list.isEmpty())
            return versions;
        if (!list.startsWith(','))
            return malformed();
        list = text::trimmedWhiteSpace(list.sliced(1));
    }
    return malformed();
}

base::Result<core::WriteCondition> conditionOf(const HttpRequest &request)
{
    core::WriteCondition condition;
    if (request.ifMatch) {
        auto versions = versionsOf(*request.ifMatch, false);
        if (!versions)
            return versions.error();
        condition.ifMatch = *std::move(versions);
    }
    if (request.ifNoneMatch) {
        auto versions = versionsOf(*request.ifNoneMatch, true);
        if (!versions)
            return versions.error();
        condition.ifNoneMatch = *std::move(versions);
    }
    return condition;
}

bool hasWeakMatch(const HttpRequest &request)
{
    return request.ifMatch && request.ifMatch->contains("W/\"");
}

/// Returns \a concern if there are enough copies. The error message is the end of a sentence that
/// begins with the name of the parameter. \a words lists its valid words, for that message.
static base::Result<core::WriteConcern>
checkedConcern(const std::optional<core::WriteConcern> &concern, const QByteArray &words,
               const core::ClusterView &view)
{
    if (!concern || concern->count > limits::kMembersMax)
        return base::Error{base::ErrorCode::Invalid,
                           "must be " + words + " or a number of replicas from 1."};
    const qsizetype replicas = view.copies();
    // Before this node has joined, the coordinator refuses the write with a better reason.
    if (replicas > 0 && concern->count > replicas) {
        return base::Error{base::ErrorCode::Invalid, "asks for more replicas than the " +
                                                         QByteArray::number(replicas) +
                                                         " there are."};
    }
    return *concern;
}

base::Result<core::ReadConcern> readConcernOf(const Query &query, const ApiContext &context)
{
    const auto text = query.value("r");
    if (!text)
        return context.settings.readConcern;
    const auto concern = checkedConcern(core::parseReadConcern(*text), "quorum, all",
                                        *context.coordinator.clusterView());
    if (!concern)
        return base::Error{concern.error().code, "The parameter 'r' " + concern.error().message};
    return concern;
}

base::Result<int> timeoutMsOf(const Query &query)
{
    const auto timeoutMs =
        query.number("timeout", limits::kRequestTimeoutMsDefault, 1, limits::kRequestTimeoutMsMax);
    if (!timeoutMs)
        return timeoutMs.error();
    return static_cast<int>(*timeoutMs);
}

std::optional<HttpResponse> readWriteOptions(const HttpRequest &request, const Query &query,
                                             const ApiContext &context, core::WriteRequest &write)
{
    write.author = {request.rights->id, request.rights->name};
    write.concern = context.settings.writeConcern;
    if (const auto text = query.value("w")) {
        const auto concern =
            checkedConcern(core::parseWriteConcern(*text), "reachable, quorum, all",
                           *context.coordinator.clusterView());
        if (!concern)
            return problemResponse(400, "bad_parameter",
                                   "The parameter 'w' " + concern.error().message);
        write.concern = *concern;
    }
    const auto timeoutMs = timeoutMsOf(query);
    if (!timeoutMs)
        return problemResponse(400, "bad_parameter", timeoutMs.error().message);
    write.timeoutMs = *timeoutMs;
    return readDurability(query, context.settings.durability, write);
}

base::Result<qint64> ttlMsFrom(QByteArrayView text)
{
    constexpr qint64 secondsMin = limits::kTtlMsMin / 1000;
    constexpr qint64 secondsMax = limits::kTtlMsMax / 1000;
    const auto seconds = text::decimalFrom(text);
    if (!seconds || *seconds < secondsMin || *seconds > secondsMax)
        return base::Error{base::ErrorCode::Invalid,
                           "'ttl' must be a whole number of seconds from 1 to " +
                               QByteArray::number(secondsMax) + ", which is ten years."};
    return *seconds * 1000;
}

base::Result<qint64> expiresAtMsFrom(QByteArrayView text, bool hasTtl)
{
    const auto time = base::api::timestampFromText(text);
    if (!time || *time <= 0 || hasTtl)
        return base::Error{
            base::ErrorCode::Invalid,
            "'expires_at' must be a time such as 2030-01-31T12:00:00Z, and goes without 'ttl'."};
    return time;
}

QByteArray valueTooLargeText(qsizetype valueBytesMax)
{
    return "A value has at most " + QByteArray::number(valueBytesMax) +
           " bytes here; see --max-value-bytes.";
}

base::Result<void> normalizeCollection(QByteArray &value, QByteArray &contentType)
{
    const auto kind = text::collectionKindOf(bareType(contentType));
    if (!kind)
        return {};
    const auto collection = text::Collection::normalizedJson(*kind, value);
    if (!collection)
        return base::Error{base::ErrorCode::Invalid,
                           "The value does not fit its type: " + collection.error().message + '.'};
    value = *collection;
    contentType = text::contentTypeOf(*kind);
    return {};
}

QByteArray bareType(const QByteArray &contentType)
{
    const qsizetype semicolon = contentType.indexOf(';');
    return contentType.first(semicolon < 0 ? contentType.size() : semicolon).trimmed().toLower();
}

QByteArray encodingFault(const HttpRequest &request)
{
    const QByteArray &encoding = request.contentEncoding;
    if (encoding.isEmpty() || text::equalsIgnoringCase(encoding, "identity"))
        return {};
    return "The body has the Content-Encoding '" + encoding + "'. Send it without one.";
}

HttpResponse lengthRequiredResponse()
{
    return problemResponse(411, "length_required",
                           "This carries a body: Content-Length or Transfer-Encoding is missing.");
}

std::optional<HttpResponse> readPutBody(const HttpRequest &request, const Query &query,
                                        qsizetype valueBytesMax, core::WriteRequest &write)
{
    if (!request.hasBody)
        return lengthRequiredResponse();
    if (auto refused = refusedEncoding(request))
        return refused;
    const auto raw = query.flag("raw");
    if (!raw)
        return problemResponse(400, "bad_parameter", raw.error().message);
    const QByteArray type = bareType(request.contentType);
    std::optional<QByteArray> ttl;
    if (*raw || type == http::kBytesType || text::collectionKindOf(type)) {
        write.contentType = request.contentType.isEmpty() ? http::kBytesType : request.contentType;
        if (!text::isMediaType(write.contentType))
            return problemResponse(400, "bad_type", "Content-Type is not a media type.");
        write.value = request.body;
        if (const auto checked = normalizeCollection(write.value, write.contentType); !checked)
            return problemResponse(400, "bad_json", checked.error().message);
    } else {
        if (isNeverJson(type))
            return unsupported("Send {\"value\": <any JSON>} as JSON, or bytes as "
                               "application/octet-stream or with ?raw.");
        auto envelope = text::parsePutBody(base::decodedText(request.body));
        if (!envelope)
            return problemResponse(400, "bad_json", envelope.error().message);
        write.value = std::move(envelope->value);
        ttl = std::move(envelope->ttl);
    }
    if (write.value.size() > valueBytesMax)
        return problemResponse(413, "too_large", valueTooLargeText(valueBytesMax));
    return readPutTtl(query, ttl, write);
}

std::optional<HttpResponse> readMergeBody(const HttpRequest &request, const Query &query,
                                          qsizetype valueBytesMax, core::WriteRequest &write)
{
    // The type is required, so that {"value": ...} as for a PUT is not merged by mistake.
    if (bareType(request.contentType) != kMergePatchType) {
        HttpResponse response = problemResponse(
            415, "unsupported_type",
            "PATCH takes a JSON merge patch as application/merge-patch+json. Without a body, it "
            "sets only the expiry. Use PUT to write a whole value.");
        response.headers.emplace_back("Accept", kMergePatchType);
        response.headers.emplace_back("Accept-Patch", kMergePatchType);
        return response;
    }
    if (auto refused = refusedEncoding(request))
        return refused;
    write.value = base::decodedText(request.body);
    if (write.value.size() > valueBytesMax)
        return problemResponse(413, "too_large", valueTooLargeText(valueBytesMax));
    if (const auto fault = text::findJsonFault(write.value))
        return problemResponse(400, "bad_json", "The patch is invalid. " + toText(*fault) + '.');
    updates::makeMerge(write, valueBytesMax, valueBytesMax);
    return readTtlParameter(query, write);
}

std::optional<HttpResponse> readTtlParameter(const Query &query, core::WriteRequest &write)
{
    return readTtl(query.value("ttl"), write);
}

base::Result<updates::Addition> additionFrom(const char *amountName, QByteArrayView amount,
                                             QByteArrayView min, QByteArrayView max)
{
    updates::Addition addition;
    for (const auto &[name, given, number] :
         {std::tuple(amountName, amount, &addition.amount), std::tuple("min", min, &addition.min),
          std::tuple("max", max, &addition.max)}) {
        if (given.isNull() && number != &addition.amount)
            continue;
        const auto parsed = text::integerFrom(given);
        if (!parsed)
            return base::Error{base::ErrorCode::Invalid,
                               '\'' + QByteArray(name) +
                                   "' must be an integer of 64 bits, such as 1 or -5."};
        *number = *parsed;
    }
    if (addition.min > addition.max)
        return base::Error{base::ErrorCode::Invalid, "'min' is greater than 'max'."};
    return addition;
}

} // namespace dynakv::rest

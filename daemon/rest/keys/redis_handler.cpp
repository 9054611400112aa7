// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/redis_json.h"
#include "daemon/rest/request_options.h"
#include "shared/base/text_decoder.h"

namespace dynakv::rest {
namespace {

constexpr qsizetype kRedisWordsMax = 100'000;
/// The memory that the parser and the request take for a word, besides its bytes.
constexpr qsizetype kParsedWordBytes = 256;

std::optional<HttpResponse> refusedRedisBody(const HttpRequest &request)
{
    if (!request.hasBody)
        return lengthRequiredResponse();
    // A browser sends this type to another site only if that site has agreed.
    const QByteArray fault = encodingFault(request);
    if (bareType(request.contentType) == "application/json" && fault.isEmpty())
        return std::nullopt;
    HttpResponse response = problemResponse(
        415, "unsupported_type", !fault.isEmpty() ? fault : "Send the body as application/json.");
    response.headers.emplace_back("Accept", "application/json");
    return response;
}

HttpResponse redisErrorResponse(const QByteArray &error, const redis::ErrorNote &cause,
                                bool isReadOnly)
{
    using Kind = redis::Error::Kind;
    if (cause.kind == Kind::MayNotWrite && isReadOnly)
        return problemResponse(403, "read_only",
                               "The request is read only, and a command could change something.");
    if (cause.kind == Kind::MayNotWrite || cause.kind == Kind::MayNotRead)
        return problemResponse(403, "forbidden", error);
    if (cause.isUnknown)
        return http::unknownOutcomeResponse("no_answer", error);
    if (cause.isOfCluster())
        return unavailableResponse(cause.kind == Kind::NoSpace ? "full" : "unavailable", error);
    return problemResponse(400, "bad_command", error);
}

HttpResponse redisResponse(const redis::RequestOutcome &outcome, bool isReadOnly, bool isWeak)
{
    if (!outcome.error.isEmpty())
        return redisErrorResponse(outcome.error, outcome.cause, isReadOnly);
    if (outcome.hasFailedCondition) {
        return conditionFailedResponse(
            outcome.tag,
            isWeak ? kWeakMatch : "The key does not match the condition; no command has run.");
    }
    if (const auto json = redisRepliesToJson(outcome.replies, *outcome.memory))
        return jsonResponse(*json);
    return http::unknownOutcomeResponse(
        "no_answer", "The commands have run, but too many large responses are under way.");
}

} // namespace

HandlerResult postRedis(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto isReadOnly = query.flag("read_only");
    if (!isReadOnly)
        return problemResponse(400, "bad_parameter", isReadOnly.error().message);
    const auto condition = conditionOf(request);
    if (!condition)
        return problemResponse(400, "bad_condition", condition.error().message);
    if (condition->ifNoneMatch)
        return problemResponse(400, "bad_condition", "Redis commands take only If-Match.");
    if (auto refused = refusedRedisBody(request))
        return *std::move(refused);

    const QByteArray body = base::decodedText(request.body);
    const qsizetype words = countSeparators(body);
    if (words > kRedisWordsMax)
        return problemResponse(413, "too_large", "A request has at most 100000 words.");
    base::Reservation parsing(context.memory, request.rights->id);
    if (!parsing.take(body.size() + words * kParsedWordBytes))
        return unavailableResponse("overload", base::Reservation::kRefusal);
    auto commands = redisRequestFrom(body);
    if (!commands)
        return problemResponse(400, "bad_json", commands.error().message);
    commands->ifMatch = condition->ifMatch;
    // Each command checks the rights anyway, so no list has to say which of them change something.
    commands->rights =
        *isReadOnly ? std::make_shared<const security::Rights>(security::readOnly(*request.rights))
                    : request.rights;
    return Pending<redis::Request>{
        *std::move(commands),
        [onlyReads = *isReadOnly, isWeak = hasWeakMatch(request)](const auto &outcome) {
            return redisResponse(outcome, onlyReads, isWeak);
        }};
}

} // namespace dynakv::rest

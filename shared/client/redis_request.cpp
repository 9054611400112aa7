// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/redis_request.h"

#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"
#include "shared/base/limits.h"
#include "shared/client/rest_client.h"
#include "shared/text/member_reader.h"

namespace dynakv::client {
namespace {

/// JSON needs up to six bytes for a byte of a reply.
constexpr qsizetype kRedisResponseMax = 6 * base::limits::kBatchBytesMax + kSmallResponseMax;
/// More levels than the reply of a script can have.
constexpr int kRedisReplyLevels = 256;
/// FLUSHDB and KEYS answer when they have gone through the whole database.
constexpr int kRedisExtraWaitMs = 60'000;

/// Returns nothing if \a json is no reply.
std::optional<RedisReply> redisReplyFrom(const text::JsonMember &json)
{
    using enum RedisReply::Type;
    if (json.text == "null")
        return RedisReply{};
    if (auto bytes = text::fromJsonString(json.text))
        return RedisReply{String, *std::move(bytes)};
    if (json.text.startsWith('[')) {
        RedisReply array{Array};
        for (const text::JsonMember &part : json.parts) {
            auto element = redisReplyFrom(part);
            if (!element)
                return std::nullopt;
            array.elements.push_back(*std::move(element));
        }
        return array;
    }
    if (json.text.startsWith('{')) {
        text::MemberReader reader(json.parts);
        const RedisReply reply = reader.has("error") ? RedisReply{Error, reader.text("error")}
                                 : reader.has("status")
                                     ? RedisReply{Status, reader.text("status")}
                                     : RedisReply{String, reader.bytes("base64")};
        return reader.ok() ? std::optional(reply) : std::nullopt;
    }
    bool isInteger = false;
    const qint64 integer = json.text.toLongLong(&isInteger);
    return isInteger ? std::optional(RedisReply{Integer, {}, integer}) : std::nullopt;
}

} // namespace

Request toRequest(const RedisRequest &request)
{
    base::api::JsonWriter json;
    json.beginObject().integer("database", request.database).beginArray("commands");
    for (const QByteArrayList &words : request.commands) {
        json.beginArray();
        for (const QByteArray &word : words) {
            if (base::api::isPlainText(word))
                json.text(word);
            else
                json.beginObject().base64("base64", word).endObject();
        }
        json.endArray();
    }
    return {.method = Method::Post,
            .target = request.isReadOnly ? "/v1/redis?read_only=true" : "/v1/redis",
            .body = json.endArray().endObject().take(),
            .contentType = "application/json",
            .ifMatch = request.ifVersion.isEmpty() ? QByteArray() : '"' + request.ifVersion + '"',
            .responseBytesMax = kRedisResponseMax,
            .extraWaitMs = request.ifVersion.isEmpty() ? kRedisExtraWaitMs : 0,
            .isDryRun = request.isReadOnly};
}

base::Result<RedisReplies> readRedisReplies(const Response &response)
{
    const auto members = text::parseJsonObject(response.body, kRedisReplyLevels);
    const text::JsonMember *const list = members ? text::findMember(*members, "replies") : nullptr;
    auto replies = list ? redisReplyFrom(*list) : std::nullopt;
    if (!replies || replies->type != RedisReply::Type::Array)
        return base::Error{base::ErrorCode::Invalid, "the answer is not a list of Redis replies"};
    return std::move(replies->elements);
}

void runRedis(RestClient &client, const RedisRequest &request, QObject *context,
              Callback<RedisReplies> done)
{
    const auto read = [count = request.commands.size()](const Response &response) {
        auto replies = readRedisReplies(response);
        if (replies && replies->size() != count)
            replies = base::Error{base::ErrorCode::Invalid,
                                  "the answer has not one reply for each command"};
        return replies;
    };
    client.send(toRequest(request), read, context, std::move(done));
}

} // namespace dynakv::client

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/redis_json.h"

#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"
#include "shared/base/api/redis_databases.h"
#include "shared/text/member_reader.h"

#include <algorithm>

namespace dynakv::rest {
namespace {

/// A number keeps its text, so that no digit is lost.
std::optional<QByteArray> redisWordFrom(const text::JsonMember &json)
{
    const char first = json.text.front();
    if (first == '-' || (first >= '0' && first <= '9'))
        return json.text.toByteArray();
    if (first != '{')
        return text::fromJsonString(json.text);
    text::MemberReader reader(json.parts);
    reader.allowOnly({"base64"});
    const QByteArray bytes = reader.bytes("base64");
    return reader.ok() ? std::optional(bytes) : std::nullopt;
}

bool isFilledArray(const text::JsonMember *json)
{
    return json != nullptr && json->text.startsWith('[') && !json->parts.empty();
}

/// Returns the most memory that \a bytes can take in a reply.
qsizetype jsonBytesOf(QByteArrayView bytes)
{
    const auto escapes = std::ranges::count_if(
        bytes, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '"' || c == '\\'; });
    return bytes.size() / 3 * 4 + 5 * escapes + 24;
}

/// Returns the JSON of a reply that is no array. \a line is the rest of its first line.
QByteArray scalarToJson(char type, QByteArrayView line, QByteArrayView bulk)
{
    using base::api::JsonWriter;
    if (type == '+' || type == '-') {
        return base::api::toJsonObject(
            [&](JsonWriter &json) { json.text(type == '+' ? "status" : "error", line); });
    }
    if (type == ':')
        return QByteArray::number(redis::toInteger(line).value_or(0));
    if (type != '$' || line.startsWith('-'))
        return "null";
    if (base::api::isPlainText(bulk))
        return JsonWriter(bulk.size() + 2).text(bulk).take();
    return base::api::toJsonObject(
        [&](JsonWriter &json) { json.base64("base64", bulk.toByteArray()); });
}

} // namespace

qsizetype countSeparators(QByteArrayView body)
{
    qsizetype count = 0;
    bool isInString = false;
    for (qsizetype at = 0; at < body.size(); ++at) {
        if (body[at] == '\\')
            ++at;
        else if (body[at] == '"')
            isInString = !isInString;
        else if (body[at] == ',' && !isInString)
            ++count;
    }
    return count;
}

base::Result<redis::Request> redisRequestFrom(QByteArrayView body)
{
    constexpr int kLevels = 4; // The commands, a command, a word, and its base64.
    const auto members = text::parseJsonObject(body, kLevels);
    if (!members)
        return members.error();
    text::MemberReader reader(*members);
    reader.allowOnly({"database", "commands"});
    const qint64 database = reader.has("database") ? reader.number("database") : 0;
    if (database >= base::api::kRedisDatabases)
        reader.fail("'database' must be a number from 0 to 15");
    const text::JsonMember *const commands = text::findMember(*members, "commands");
    if (!isFilledArray(commands))
        reader.fail("'commands' must be a list of at least one command");
    if (!reader.ok())
        return reader.error();

    redis::Request request{static_cast<int>(database)};
    for (const text::JsonMember &command : commands->parts) {
        if (!isFilledArray(&command))
            return base::Error{base::ErrorCode::Invalid,
                               R"(a command must be a list such as ["GET", "a"])"};
        redis::Args &args = request.commands.emplace_back();
        for (const text::JsonMember &part : command.parts) {
            auto word = redisWordFrom(part);
            if (!word)
                return base::Error{base::ErrorCode::Invalid,
                                   R"(a word must be a string, a number or {"base64": "..."})"};
            args.push_back(*std::move(word));
        }
    }
    return request;
}

std::optional<QByteArray> redisRepliesToJson(QByteArrayView replies, base::Reservation &memory)
{
    const qsizetype heldBytes = memory.bytes();
    QByteArray json = R"({"replies":)";
    std::vector<qint64> missing; // The elements that each open array still needs.
    for (qsizetype end = replies.indexOf("\r\n"); end > 0; end = replies.indexOf("\r\n")) {
        const char type = replies.front();
        const QByteArrayView line = replies.sliced(1, end - 1);
        const qint64 size = type == '$' || type == '*' ? redis::toInteger(line).value_or(-1) : -1;
        replies = replies.sliced(end + 2);
        if (type == '*' && size > 0) {
            json += '[';
            missing.push_back(size);
            continue;
        }
        QByteArrayView bulk;
        if (type == '$' && size >= 0) {
            bulk = replies.first(std::min<qint64>(size, replies.size()));
            replies = replies.sliced(std::min(bulk.size() + 2, replies.size()));
        }
        if (!memory.reserve(heldBytes + json.size() + jsonBytesOf(line) + jsonBytesOf(bulk)))
            return std::nullopt;
        json += type == '*' && size == 0 ? QByteArray("[]") : scalarToJson(type, line, bulk);
        for (; !missing.empty() && --missing.back() == 0; missing.pop_back())
            json += ']';
        if (missing.empty())
            break;
        json += ',';
    }
    return std::move(json += '}');
}

} // namespace dynakv::rest

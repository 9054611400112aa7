// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/result_reader.h"

#include "shared/base/api/key_text.h"
#include "shared/base/api/timestamp.h"
#include "shared/base/limits.h"
#include "shared/text/member_reader.h"
#include "shared/text/report_readers.h"

#include <QJsonArray>
#include <QJsonDocument>

#include <algorithm>

namespace dynakv::client {
namespace {

using base::api::ClusterStatus;
using base::api::KeyPage;

QByteArrayView unquoted(QByteArrayView text)
{
    const bool isQuoted = text.size() >= 2 && text.front() == '"' && text.back() == '"';
    return isQuoted ? text.sliced(1, text.size() - 2) : text;
}

base::Error unexpectedResponse(const char *expected)
{
    return {base::ErrorCode::Invalid, QByteArray("the answer is not ") + expected};
}

/// Reads the value in the members of an object such as the response of `GET /key/<key>?meta=true`.
base::Result<Value> valueFrom(const std::vector<text::JsonMember> &members)
{
    const text::JsonMember *const json = text::findMember(members, "value");
    if (const text::JsonMember *const count = json ? nullptr : text::findMember(members, "count"))
        return Value{.isRaw = true,
                     .contentType = text::stringMember(members, "content_type"),
                     .largeCount = std::max<qint64>(count->text.toLongLong(), 1)};
    if (!json)
        return unexpectedResponse("a value document");
    Value value;
    if (!text::findMember(members, "encoding")) {
        value.bytes = json->text.toByteArray();
        value.contentType = text::stringMember(members, "content_type"); // Of a collection.
        value.isRaw = !value.contentType.isEmpty();
        return value;
    }
    const auto base64 = text::fromJsonString(json->text);
    if (!base64 || text::stringMember(members, "encoding") != "base64")
        return unexpectedResponse("a raw value in base64");
    auto decoded = QByteArray::fromBase64Encoding(*base64, QByteArray::AbortOnBase64DecodingErrors);
    if (!decoded)
        return unexpectedResponse("a raw value in base64");
    value.isRaw = true;
    value.bytes = std::move(*decoded);
    value.contentType = text::stringMember(members, "content_type");
    return value;
}

/// Replaces the value of each of the \a keys in \a body with null. Qt's parser rejects the whole
/// document if a value contains a number that is too small for a double, such as 1e-400.
QByteArray withoutValues(QByteArrayView body, const std::vector<text::JsonMember> &keys)
{
    QByteArray text;
    qsizetype copied = 0;
    for (const text::JsonMember &key : keys) {
        const text::JsonMember *const value = text::findMember(key.parts, "value");
        if (!value)
            continue;
        const qsizetype begin = value->text.data() - body.data();
        text.append(body.sliced(copied, begin - copied)).append("null");
        copied = begin + value->text.size();
    }
    return text.append(body.sliced(copied));
}

/// Reads the key or the prefix in a row of a page.
QByteArray nameOfRow(text::MemberReader &row, QByteArrayView name, QByteArrayView base64Name)
{
    QByteArray bytes = row.textOrBytes(name, base64Name);
    if (bytes.isEmpty() || bytes.size() > base::limits::kKeyBytesMax)
        row.fail("a key has 1 to 1024 bytes");
    return bytes;
}

base::api::KeyEntry keyEntryFrom(text::MemberReader &row)
{
    return {nameOfRow(row, "key", "key_b64"), row.text("version"), row.number("size"),
            row.timestamp("updated_at"),
            row.has("expires_at") ? std::optional(row.timestamp("expires_at")) : std::nullopt};
}

base::api::PrefixEntry prefixEntryFrom(text::MemberReader &row)
{
    return {nameOfRow(row, "prefix", "prefix_b64"), row.number("count"),
            row.source("estimated") == "true"};
}

/// Returns what \a read makes of each row of the array \a rows, which may be null.
template <typename Row>
std::vector<Row> rowsFrom(const text::JsonMember *rows, text::MemberReader &page,
                          Row (*read)(text::MemberReader &))
{
    std::vector<Row> result;
    if (!rows)
        return result;
    result.reserve(rows->parts.size());
    for (const text::JsonMember &row : rows->parts) {
        text::MemberReader reader(row.parts);
        result.push_back(read(reader));
        if (!reader.ok())
            page.fail("a row is wrong: " + reader.error().message);
    }
    return result;
}

/// Reads a page from its \a members, which were parsed down to the members of its rows.
base::Result<KeyPage> keyPageFrom(const base::Result<std::vector<text::JsonMember>> &members)
{
    if (!members)
        return unexpectedResponse("a page of keys");
    text::MemberReader reader(*members);
    if (!reader.source("keys").startsWith('['))
        return unexpectedResponse("a page of keys");
    const auto countOf = [&](const char *name) {
        return reader.has(name) ? reader.number(name) : 0;
    };
    KeyPage page{rowsFrom(text::findMember(*members, "keys"), reader, keyEntryFrom),
                 reader.number("total_estimate"),
                 reader.has("next") ? reader.text("next") : QByteArray(),
                 rowsFrom(text::findMember(*members, "prefixes"), reader, prefixEntryFrom),
                 countOf("searched"),
                 countOf("partitions_unread")};
    if (std::ssize(page.keys) + std::ssize(page.prefixes) > base::limits::kPageKeysMax)
        reader.fail("it has too many rows");
    if (!reader.ok())
        return base::Error{base::ErrorCode::Invalid, "key page: " + reader.error().message};
    return page;
}

} // namespace

QJsonObject objectOf(const Response &response)
{
    return QJsonDocument::fromJson(response.body).object();
}

base::Result<ClusterStatus> readCluster(const Response &response)
{
    return text::clusterStatusFromJson(response.body);
}

base::Result<KeyPage> readPage(const Response &response)
{
    return keyPageFrom(text::parseJsonObject(response.body, 3));
}

base::Result<Value> readValue(const Response &response)
{
    const auto members = text::parseJsonObject(response.body);
    if (!members)
        return unexpectedResponse("a value document");
    auto value = valueFrom(*members);
    if (!value)
        return value;
    const QByteArrayView etag(response.etag);
    value->version = unquoted(etag.startsWith("W/") ? etag.sliced(2) : etag).toByteArray();
    if (const auto at = base::api::timestampFromText(text::stringMember(*members, "updated_at")))
        value->updatedAtMs = *at;
    value->ttlSeconds = std::clamp<qint64>(response.ttlSeconds, 0, base::limits::kTtlMsMax / 1000);
    return value;
}

base::Result<Value> storedValueFrom(const std::vector<text::JsonMember> &members)
{
    const QByteArray exactJson = text::stringMember(members, "json_b64");
    auto value = exactJson.isEmpty() ? valueFrom(members)
                                     : Value{.bytes = QByteArray::fromBase64(exactJson)};
    if (!value)
        return value;
    value->version = text::stringMember(members, "version");
    for (const auto &[name, field] : {std::pair("updated_at", &Value::updatedAtMs),
                                      std::pair("expires_at", &Value::expiresAtMs)}) {
        if (const auto at = base::api::timestampFromText(text::stringMember(members, name)))
            (*value).*field = *at;
    }
    return value;
}

base::Result<Value> readStoredValue(const Response &response)
{
    const auto members = text::parseJsonObject(response.body);
    return members ? storedValueFrom(*members) : members.error();
}

Result<Value> currentValueOf(const Response &response)
{
    Result<Value> read = resultOf(response, readValue);
    if (read.failure.problem.code != "large_collection")
        return read;
    if (auto large = readStoredValue(response))
        return {*std::move(large), {}, read.node};
    return read;
}

base::Result<ValuePage> readValuePage(const Response &response)
{
    const auto members = text::parseJsonObject(response.body, 3);
    auto page = keyPageFrom(members);
    if (!page)
        return page.error();
    const text::JsonMember *const keys = text::findMember(*members, "keys");
    const text::MemberReader reader(*members);
    ValuePage result;
    result.totalEstimate = page->totalEstimate;
    result.coverage = {reader.source("partitions_without_majority").toLongLong(),
                       page->partitionsUnread};
    result.isOnMajority =
        reader.source("keys_differing") == "0" && result.coverage.withoutMajority == 0;
    result.next = std::move(page->next);
    result.keys.reserve(page->keys.size());
    for (std::size_t i = 0; i < page->keys.size(); ++i) {
        auto value = valueFrom(keys->parts[i].parts);
        if (!value)
            return value.error();
        value->version = page->keys[i].version;
        result.keys.push_back({std::move(page->keys[i]), std::move(*value)});
    }
    return result;
}

base::Result<HistoryPage> readHistoryPage(const Response &response)
{
    const auto members = text::parseJsonObject(response.body, 3);
    const text::JsonMember *const rows = members ? text::findMember(*members, "entries") : nullptr;
    if (!rows)
        return unexpectedResponse("a history");
    const QJsonDocument document =
        QJsonDocument::fromJson(withoutValues(response.body, rows->parts));
    const QJsonArray objects = document[u"entries"].toArray();
    if (objects.size() != std::ssize(rows->parts))
        return unexpectedResponse("a history");
    const auto timeIn = [](const QJsonValue &text) -> std::optional<qint64> {
        const auto time = base::api::timestampFromText(text.toString().toUtf8());
        return time ? std::optional(*time) : std::nullopt;
    };
    HistoryPage page{document[u"keep"].toInt(),
                     {},
                     document[u"next"].toString().toUtf8(),
                     timeIn(document[u"since"]).value_or(0),
                     document[u"partly_off"].toBool()};
    for (const text::JsonMember &row : rows->parts) {
        const QJsonObject object = objects[std::ssize(page.entries)].toObject();
        const auto textOf = [&](const char *name) { return text::stringMember(row.parts, name); };
        const auto key = base::api::takeKey(object);
        const auto time = base::api::timestampFromText(textOf("updated_at"));
        if (!key || !time)
            return unexpectedResponse("a history");
        HistoryEntry entry{*key,
                           textOf("version"),
                           *time,
                           object[u"deleted"].toBool(),
                           textOf("token"),
                           textOf("name"),
                           {},
                           row.text.toByteArray(),
                           object[u"created"].toBool(),
                           object[u"found"].toBool(),
                           timeIn(object[u"until"]),
                           timeIn(object[u"absent_since"]).value_or(0)};
        if (object.contains(u"value")) {
            auto value = valueFrom(row.parts);
            if (!value)
                return value.error();
            entry.value = *std::move(value);
        }
        page.entries.push_back(std::move(entry));
    }
    return page;
}

base::Result<std::map<QByteArray, qint64>> readHistoryRules(const Response &response)
{
    const QJsonValue prefixes = objectOf(response).value(u"prefixes");
    if (!prefixes.isArray())
        return unexpectedResponse("a list of prefixes");
    std::map<QByteArray, qint64> rules;
    for (const QJsonValue &rule : prefixes.toArray()) {
        const auto prefix = base::api::takeBytes(rule.toObject(), QLatin1String("prefix"));
        if (!prefix)
            return prefix.error();
        rules[*prefix] = rule[u"keep"].toInteger();
    }
    return rules;
}

base::Result<ErasedPage> readErasedPage(const Response &response)
{
    text::MemberReader fields(response.body, "erased history");
    return fields.result(ErasedPage{fields.number("erased"), fields.optionalText("next"),
                                    fields.optionalNumber("expired").value_or(0)});
}

base::Result<Receipt> readReceipt(const Response &response)
{
    const QJsonObject object = objectOf(response);
    const QJsonValue version = object.value(QLatin1String("version"));
    if (!version.isString())
        return unexpectedResponse("a receipt with a version");
    return Receipt{version.toString().toUtf8(), object.value(QLatin1String("existed")).toBool(),
                   response.durability};
}

base::Result<std::vector<LineResult>> readLines(const Response &response)
{
    std::vector<LineResult> answers;
    for (const QByteArray &line : response.body.split('\n')) {
        if (line.isEmpty())
            continue;
        const auto members = text::parseJsonObject(line, 2);
        if (!members)
            return unexpectedResponse("a list of results, one per line");
        const text::MemberReader reader(*members);
        const text::JsonMember *const error = text::findMember(*members, "error");
        const auto ofError = [error](const char *name) {
            return error ? text::stringMember(error->parts, name) : QByteArray();
        };
        const LineResult &answer = answers.emplace_back(
            LineResult{reader.source("status").toInt(), text::stringMember(*members, "version"),
                       ofError("detail"), reader.has("outcome"), ofError("code")});
        if (answer.status == 0)
            return unexpectedResponse("a list of results, one per line");
    }
    return answers;
}

bool isMinority(QByteArrayView durability)
{
    const QByteArrayView counts = durability.sliced(durability.indexOf('=') + 1);
    const qsizetype slash = counts.indexOf('/');
    return slash > 0 && 2 * counts.first(slash).toUShort() <= counts.sliced(slash + 1).toUShort();
}

} // namespace dynakv::client

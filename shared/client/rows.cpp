// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/rows.h"

#include "shared/text/json_text.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

namespace dynakv::client {
namespace {

QByteArray bytesOfWord(const QJsonValue &word)
{
    return text::bytesOfString(word.toString().toUtf8()).value_or(QByteArray());
}

/// Keeps the order of the fields, and those with the same name.
QByteArray fieldsJsonOf(const QJsonArray &words)
{
    QByteArrayList members;
    for (qsizetype i = 1; i + 1 < words.size(); i += 2)
        members += text::toJsonString(words[i].toString().toUtf8()) + ':' +
                   text::toJsonString(words[i + 1].toString().toUtf8());
    return '{' + members.join(',') + '}';
}

} // namespace

Request rowsRequest(const QByteArray &key, qint64 from, int limit, const QByteArray &search,
                    const QByteArray &mark)
{
    Request request{.target = "/v1/rows", .responseBytesMax = qsizetype{128} << 20};
    addParameter(request.target, "k64",
                 key.toBase64(QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals));
    addParameter(request.target, "from", QByteArray::number(from));
    addParameter(request.target, "limit", QByteArray::number(limit));
    addParameter(request.target, "search", search);
    addParameter(request.target, "mark", mark);
    return request;
}

base::Result<Rows> readRows(const Response &response)
{
    using enum text::Collection::Kind;
    const QJsonObject all = QJsonDocument::fromJson(response.body).object();
    const auto kind = text::collectionKindOf(all[u"content_type"].toString().toUtf8());
    if (!kind)
        return base::Error{base::ErrorCode::Corrupt, "the response has no rows"};
    Rows found{.rows = {*kind},
               .count = all[u"count"].toInteger(),
               .bytes = all[u"bytes"].toInteger(),
               .version = all[u"version"].toString().toUtf8(),
               .ttlSeconds = all[u"ttl"].toInteger(),
               .mark = all[u"mark"].toString().toUtf8()};
    if (all.contains(u"next"))
        found.next = all[u"next"].toInteger();
    for (const auto &each : all[u"rows"].toArray()) {
        const QJsonObject row = each.toObject();
        const QJsonArray words = row[u"words"].toArray();
        found.indexes.push_back(row[u"index"].toInteger());
        found.rows.entries.push_back({bytesOfWord(words[0]),
                                      kind == Stream ? fieldsJsonOf(words)
                                      : kind == Hash ? bytesOfWord(words[1])
                                                     : QByteArray(),
                                      kind == SortedSet ? bytesOfWord(words[1]).toDouble() : 0});
    }
    return found;
}

} // namespace dynakv::client

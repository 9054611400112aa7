// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/request.h"

#include "shared/base/api/key_text.h"
#include "shared/base/api/timestamp.h"
#include "shared/base/limits.h"
#include "shared/text/strict_json.h"

#include <QJsonDocument>

#include <algorithm>

namespace dynakv::client {

void addParameter(QByteArray &target, QByteArrayView name, const QByteArray &value)
{
    if (value.isEmpty())
        return;
    target += target.contains('?') ? '&' : '?';
    target.append(name).append('=').append(value.toPercentEncoding());
}

QByteArray keyTarget(const QByteArray &key, const QByteArray &path)
{
    if (key == "." || key == "..")
        return path + "?k64=" +
               key.toBase64(QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals);
    return path + '/' + base::api::toTargetSegment(key);
}

Request putRequest(const QByteArray &key, const Value &value, int timeoutMs)
{
    Request request{
        .method = Method::Put, .target = keyTarget(key), .answerBytesMax = kSmallAnswerMax};
    if (value.keepsExpiry)
        addParameter(request.target, "ttl", "keep");
    else if (value.ttlSeconds > 0)
        addParameter(request.target, "ttl", QByteArray::number(value.ttlSeconds));
    else if (value.expiresAtMs > 0)
        addParameter(request.target, "expires_at", base::api::toTimestamp(value.expiresAtMs));
    if (value.isRaw) {
        request.target += request.target.contains('?') ? "&raw" : "?raw";
        request.contentType = value.contentType.isEmpty() ? QByteArray("application/octet-stream")
                                                          : value.contentType;
        request.body = value.bytes;
    } else {
        request.contentType = "application/json";
        request.body = "{\"value\":" + value.bytes + "}";
    }
    // A very large value needs time to reach the other members. Allow one second for each MB.
    using namespace base::limits;
    if (timeoutMs == 0 && value.bytes.size() > kValueBytesDefault)
        timeoutMs = kRequestTimeoutMsDefault +
                    static_cast<int>(std::min(value.bytes.size(), kValueBytesMax) / 1000);
    if (timeoutMs != 0) {
        request.extraWaitMs = std::max(timeoutMs - kRequestTimeoutMsDefault, 0);
        addParameter(request.target, "timeout", QByteArray::number(timeoutMs));
    }
    return request;
}

std::optional<QByteArray> batchLine(const QByteArray &key, const Value &value, bool isCreate)
{
    if (!value.isRaw && (value.bytes.contains('\n') || text::findJsonFault(value.bytes)))
        return std::nullopt;
    QJsonObject members{{QLatin1String("op"), QLatin1String("put")}};
    base::api::putKey(members, key);
    if (value.ttlSeconds > 0)
        members.insert(QLatin1String("ttl"), value.ttlSeconds);
    else if (value.expiresAtMs > 0)
        members.insert(QLatin1String("expires_at"),
                       QLatin1String(base::api::toTimestamp(value.expiresAtMs)));
    if (isCreate)
        members.insert(QLatin1String("if_none_match"), QLatin1String("*"));
    if (value.isRaw && !value.contentType.isEmpty())
        members.insert(QLatin1String("content_type"), QString::fromUtf8(value.contentType));
    QByteArray line = QJsonDocument(members).toJson(QJsonDocument::Compact);
    line.chop(1);
    if (value.isRaw)
        return line + ",\"value_b64\":\"" + value.bytes.toBase64() + "\"}\n";
    return line + ",\"value\":" + value.bytes + "}\n";
}

} // namespace dynakv::client

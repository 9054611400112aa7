// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/request.h"

#include "shared/base/api/json_writer.h"
#include "shared/base/api/key_text.h"
#include "shared/base/api/timestamp.h"
#include "shared/base/limits.h"
#include "shared/text/strict_json.h"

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
        .method = Method::Put, .target = keyTarget(key), .responseBytesMax = kSmallResponseMax};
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

static bool fitsIntoLine(const Value &value)
{
    return value.isRaw || !(value.bytes.contains('\n') || text::findJsonFault(value.bytes));
}

std::optional<QByteArray> batchLine(const QByteArray &key, const Value &value, bool isCreate,
                                    const QByteArray &ifVersion)
{
    if (!fitsIntoLine(value))
        return std::nullopt;
    Value plain = value;
    plain.keepsExpiry = false;
    return putLine(key, plain, isCreate, ifVersion);
}

QByteArray putLine(const QByteArray &key, const Value &value, bool isCreate,
                   const QByteArray &ifVersion)
{
    base::api::JsonWriter json(value.bytes.size() + key.size() + 100);
    json.beginObject().text("op", "put").bytes("key", key);
    if (value.keepsExpiry && !ifVersion.isEmpty())
        json.text("ttl", "keep");
    else if (value.ttlSeconds > 0)
        json.integer("ttl", value.ttlSeconds);
    else if (value.expiresAtMs > 0)
        json.timestamp("expires_at", value.expiresAtMs);
    if (isCreate)
        json.text("if_none_match", "*");
    if (!ifVersion.isEmpty())
        json.text("if_match", ifVersion);
    if (value.isRaw && !value.contentType.isEmpty())
        json.text("content_type", value.contentType);
    if (value.isRaw)
        json.base64("value_b64", value.bytes);
    else if (fitsIntoLine(value))
        json.raw("value", value.bytes);
    else
        json.base64("json_b64", value.bytes);
    return json.endObject().endLine().take();
}

QByteArray deleteLine(const QByteArray &key, const QByteArray &version)
{
    base::api::JsonWriter json;
    json.beginObject().text("op", "delete").bytes("key", key);
    if (!version.isEmpty())
        json.text("if_match", version);
    return json.endObject().endLine().take();
}

} // namespace dynakv::client

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QJsonObject>

/// Encodes keys, which are arbitrary bytes, for JSON and for URLs.
namespace dynakv::base::api {

/// Returns whether \a bytes can be a JSON string: well-formed UTF-8 that no parser changes.
bool isPlainText(QByteArrayView bytes);

/// Reads what JsonWriter::bytes() wrote. Fails with Invalid if it is missing or the base64 is
/// malformed.
Result<QByteArray> takeBytes(const QJsonObject &object, QLatin1String name);

/// Reads the member `key` or `key_b64`, like takeBytes().
inline Result<QByteArray> takeKey(const QJsonObject &object)
{
    return takeBytes(object, QLatin1String("key"));
}

/// Encodes \a key for the URL path `/key/<key>`. Percent-encodes everything except unreserved
/// characters. That includes `/`, because some clients and proxies shorten `//` and `..`.
QByteArray toTargetSegment(const QByteArray &key);

/// Percent-decodes \a text once; a `+` stays a `+`. Fails with Invalid if a `%` is not followed by
/// two hex digits.
Result<QByteArray> percentDecoded(QByteArrayView text);

} // namespace dynakv::base::api

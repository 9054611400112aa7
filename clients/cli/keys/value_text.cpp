// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/keys/value_text.h"

#include "shared/base/limits.h"
#include "shared/base/text_decoder.h"
#include "shared/text/collection.h"
#include "shared/text/field_text.h"
#include "shared/text/typed_value.h"

#include <QFile>

namespace dynakv::cli {

using base::ErrorCode;
using base::Result;

Result<client::Value> valueFrom(const QByteArray &bytes, const QByteArray &type)
{
    if (type.contains('/') && text::isMediaType(type))
        return client::Value{.bytes = bytes, .isRaw = true, .contentType = type};
    const QByteArray decoded = base::decodedText(bytes);
    if (type == "json") {
        if (const auto fault = text::findJsonFault(decoded))
            return base::Error{ErrorCode::Invalid,
                               "the value is not JSON; without --type json it is stored as text. " +
                                   toText(*fault)};
        return client::Value{.bytes = decoded.trimmed()};
    }
    if (!type.isEmpty() && type != "text")
        return base::Error{ErrorCode::Invalid,
                           "--type is text, json or a media type such as image/png"};
    const auto json = type.isEmpty() ? text::jsonFor(bytes) : text::jsonStringFor(decoded);
    if (!json && type == "text")
        return base::Error{
            ErrorCode::Invalid,
            "the value is not UTF-8 text; without --type text it is stored as bytes"};
    return json ? client::Value{.bytes = *json} : client::Value{.bytes = bytes, .isRaw = true};
}

bool isCollection(const client::Value &value)
{
    return text::collectionKindOf(value.contentType).has_value();
}

bool isFolderMark(const QByteArray &key, const client::Value &value)
{
    return key.endsWith('/') && plainBytes(value).isEmpty();
}

QByteArray kindOf(const client::Value &value)
{
    if (isCollection(value))
        return "a " + toText(*text::collectionKindOf(value.contentType)).toByteArray();
    if (value.isRaw)
        return value.contentType.isEmpty() ? QByteArray("bytes") : value.contentType;
    switch (value.bytes[0]) {
    case '"':
        return "text";
    case '{':
        return "a JSON object";
    case '[':
        return "a JSON array";
    case 'n':
        return "null";
    case 't':
    case 'f':
        return "a boolean";
    default:
        return "a number";
    }
}

QByteArray plainBytes(const client::Value &value)
{
    if (value.isRaw || !value.bytes.startsWith('"'))
        return value.bytes;
    return text::fromJsonString(value.bytes).value_or(QByteArray());
}

QByteArray bytesMember(const std::vector<text::JsonMember> &members, const QByteArray &name)
{
    const QByteArray text = text::stringMember(members, name);
    return text.isEmpty() ? QByteArray::fromBase64(text::stringMember(members, name + "_b64"))
                          : text;
}

Result<QByteArray> readWhole(const QString &path)
{
    constexpr int standardInput = 0;
    QFile file(path);
    const bool isOpen = path == QLatin1String("-") ? file.open(standardInput, QIODevice::ReadOnly)
                                                   : file.open(QIODevice::ReadOnly);
    if (!isOpen)
        return base::Error{ErrorCode::NotFound,
                           "cannot read " + path.toUtf8() + ": " + file.errorString().toUtf8()};
    QByteArray bytes;
    while (bytes.size() <= base::limits::kValueBytesMax) {
        const QByteArray piece = file.read(base::limits::kValueBytesMax + 1 - bytes.size());
        if (piece.isEmpty() && file.error() != QFileDevice::NoError)
            return base::Error{ErrorCode::Io,
                               "cannot read " + path.toUtf8() + ": " + file.errorString().toUtf8()};
        if (piece.isEmpty())
            return bytes;
        bytes += piece;
    }
    return base::Error{ErrorCode::Invalid,
                       path.toUtf8() + " has more than 16 MiB, the largest possible value"};
}

} // namespace dynakv::cli

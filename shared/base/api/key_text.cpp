// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/key_text.h"

#include <charconv>

namespace dynakv::base::api {
namespace {

constexpr QLatin1String kBase64("_b64");

} // namespace

bool isPlainText(QByteArrayView bytes)
{
    // Qt drops a byte order mark at the start of a text, also in its JSON parser. A key that begins
    // with one would become a different key.
    return bytes.isValidUtf8() && !bytes.startsWith("\xEF\xBB\xBF");
}

Result<QByteArray> takeBytes(const QJsonObject &object, QLatin1String name)
{
    const QJsonValue plain = object.value(name);
    if (plain.isString())
        return plain.toString().toUtf8();
    const QString encodedName = name + kBase64;
    const QJsonValue encoded = object.value(encodedName);
    if (!encoded.isString())
        return Error{ErrorCode::Invalid, "there is no string '" +
                                             QByteArray(name.data(), name.size()) + "' or '" +
                                             encodedName.toLatin1() + "'"};
    auto decoded = QByteArray::fromBase64Encoding(encoded.toString().toUtf8(),
                                                  QByteArray::AbortOnBase64DecodingErrors);
    if (!decoded)
        return Error{ErrorCode::Invalid, '\'' + encodedName.toLatin1() + "' is not base64"};
    return std::move(*decoded);
}

QByteArray toTargetSegment(const QByteArray &key)
{
    // Clients remove the path segments "." and "..", so their dots are encoded too.
    const bool onlyDots = key == "." || key == "..";
    return key.toPercentEncoding({}, onlyDots ? "." : QByteArray());
}

Result<QByteArray> percentDecoded(QByteArrayView text)
{
    QByteArray bytes;
    bytes.reserve(text.size());
    for (qsizetype i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            bytes.append(text[i]);
            continue;
        }
        const char *const digits = text.data() + i + 1;
        quint8 byte = 0;
        if (i + 2 >= text.size() || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2)
            return Error{ErrorCode::Invalid,
                         "a '%' is not followed by two hex digits; write a plain '%' as %25"};
        bytes.append(static_cast<char>(byte));
        i += 2;
    }
    return bytes;
}

} // namespace dynakv::base::api

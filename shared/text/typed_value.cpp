// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/typed_value.h"

#include "shared/base/api/key_text.h"
#include "shared/base/text_decoder.h"
#include "shared/text/strict_json.h"

#include <QLocale>

#include <algorithm>

namespace dynakv::text {
namespace {

/// Returns whether \a json is a number that any program can read and print without a change.
bool isPortableNumber(const QByteArray &json)
{
    return QByteArray::number(json.toDouble(), 'f', QLocale::FloatingPointShortest) == json;
}

/// Returns whether \a text is JSON that nobody can mean as text.
bool isTyped(const QByteArray &text)
{
    if (text.isEmpty() || text.startsWith('"') || !isJsonValue(text))
        return false;
    const bool isNumber = text[0] == '-' || (text[0] >= '0' && text[0] <= '9');
    return !isNumber || isPortableNumber(text);
}

} // namespace

std::optional<QByteArray> jsonFor(const QByteArray &bytes)
{
    const QByteArray json = base::decodedText(bytes).trimmed();
    return isTyped(json) ? json : jsonStringFor(bytes);
}

std::optional<QByteArray> jsonStringFor(const QByteArray &bytes)
{
    const bool isText =
        base::api::isPlainText(bytes) && std::ranges::none_of(bytes, [](char c) {
            return static_cast<unsigned char>(c) < 0x20 && !QByteArrayView("\t\n\r").contains(c);
        });
    return isText ? std::optional(toJsonString(bytes)) : std::nullopt;
}

bool isStoredAsJson(const QByteArray &bytes)
{
    // Counters need no parser, and most texts are ruled out by their first byte.
    const auto isDigit = [](char c) { return c >= '0' && c <= '9'; };
    if (!bytes.isEmpty() && bytes.size() < 19 && bytes.front() != '0' &&
        std::ranges::all_of(bytes, isDigit))
        return true;
    return !bytes.isEmpty() && QByteArrayView("{[-0123456789tfn").contains(bytes.front()) &&
           isJsonValue(bytes);
}

} // namespace dynakv::text

// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/field_text.h"

#include "shared/base/limits.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace dynakv::text {

bool isTokenChar(char c)
{
    static constexpr auto table = [] {
        std::array<bool, 256> isTchar{};
        for (unsigned u = '0'; u <= '9'; ++u)
            isTchar[u] = true;
        for (unsigned u = 'a'; u <= 'z'; ++u)
            isTchar[u] = isTchar[u - 'a' + 'A'] = true;
        for (const char each :
             {'!', '#', '$', '%', '&', '\'', '*', '+', '-', '.', '^', '_', '`', '|', '~'})
            isTchar[static_cast<unsigned char>(each)] = true;
        return isTchar;
    }();
    return table[static_cast<unsigned char>(c)];
}

bool isToken(QByteArrayView text)
{
    return !text.isEmpty() && std::ranges::all_of(text, isTokenChar);
}

bool isFieldLine(QByteArrayView line)
{
    const qsizetype colon = line.indexOf(':');
    return colon > 0 && isToken(line.first(colon)) &&
           std::ranges::all_of(line.sliced(colon + 1), isFieldChar);
}

bool equalsIgnoringCase(QByteArrayView name, QByteArrayView lowerCase)
{
    return name.size() == lowerCase.size() && name.compare(lowerCase, Qt::CaseInsensitive) == 0;
}

QByteArrayView trimmedWhiteSpace(QByteArrayView text)
{
    const auto isSpace = [](char c) { return c == ' ' || c == '\t'; };
    while (!text.isEmpty() && isSpace(text.front()))
        text = text.sliced(1);
    while (!text.isEmpty() && isSpace(text.back()))
        text = text.chopped(1);
    return text;
}

bool isMediaType(QByteArrayView text)
{
    if (text.size() > base::limits::kContentTypeBytesMax)
        return false;
    const qsizetype semicolon = text.indexOf(';');
    const QByteArrayView type = trimmedWhiteSpace(semicolon < 0 ? text : text.first(semicolon));
    const qsizetype slash = type.indexOf('/');
    if (slash < 0 || !isToken(type.first(slash)) || !isToken(type.sliced(slash + 1)))
        return false;
    return std::ranges::all_of(text, [](char c) { return c >= 0x20 && c <= 0x7e; });
}

std::optional<qint64> decimalFrom(QByteArrayView text)
{
    quint64 number = 0; // Unsigned, so that a sign is refused.
    const bool isNumber = std::from_chars(text.begin(), text.end(), number).ptr == text.end();
    if (!isNumber || text.isEmpty() || text.size() > 18)
        return std::nullopt;
    return static_cast<qint64>(number);
}

std::optional<qint64> integerFrom(QByteArrayView text)
{
    qint64 number = 0;
    const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
    return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

} // namespace dynakv::text

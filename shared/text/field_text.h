// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayView>

#include <optional>

/// Reads and checks short texts in header fields, parameters and files.
namespace dynakv::text {

bool isTokenChar(char c);
/// Whether \a text is a token (RFC 9110, 5.6.2).
bool isToken(QByteArrayView text);
/// Whether a field value may hold \a c: visible characters, space, tab and bytes above 127.
inline bool isFieldChar(char c)
{
    const auto u = static_cast<unsigned char>(c);
    return (u >= 0x20 && u != 0x7f) || c == '\t';
}
/// Whether \a line, without its line end, is a valid field: `name: value`.
bool isFieldLine(QByteArrayView line);
/// Whether \a name is \a lowerCase, in upper or lower case.
bool equalsIgnoringCase(QByteArrayView name, QByteArrayView lowerCase);
QByteArrayView trimmedWhiteSpace(QByteArrayView text);

/// Whether \a text is `type/subtype`, with or without parameters, and valid in a field.
bool isMediaType(QByteArrayView text);

/// Parses a decimal number of at most 18 digits and nothing else.
std::optional<qint64> decimalFrom(QByteArrayView text);
/// Parses a decimal number of 64 bits, which may begin with a minus, and nothing else.
std::optional<qint64> integerFrom(QByteArrayView text);

} // namespace dynakv::text

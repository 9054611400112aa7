// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <optional>

/// Functions for JSON as text. They never convert it, so numbers keep their digits and objects
/// their order.
namespace dynakv::text {

/// Returns the position after the string that begins at \a at.
qsizetype afterString(QByteArrayView text, qsizetype at);
/// Returns valid JSON with one member per line. Indents at most 32 levels, to limit the size.
QByteArray prettyJson(QByteArrayView validText);
/// Where JSON on a single line has spaces.
struct JsonSpaces
{
    bool isAfterColon = false;
    bool isAfterComma = false;
};
/// Returns valid JSON on a single line, with \a spaces as the only ones outside of texts.
QByteArray compactJson(QByteArrayView validText, JsonSpaces spaces = {});
/// Returns the spaces for which compactJson() returns \a validText unchanged, or nothing if it
/// always changes the text.
std::optional<JsonSpaces> spacesOf(const QByteArray &validText);

/// Returns the length of the longest line in bytes.
qsizetype longestLine(QByteArrayView text);

} // namespace dynakv::text

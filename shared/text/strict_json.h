// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

#include <optional>
#include <vector>

namespace dynakv::text {

inline constexpr int kJsonDepthMax = 64;

/// The JSON body of a PUT: the exact text of its member `value`, and `ttl`.
struct PutEnvelope
{
    QByteArray value = {};
    std::optional<QByteArray> ttl = {}; ///< The text of the number.
};

/// A member of an object or an element of an array.
struct JsonMember
{
    QByteArray name = {};               ///< Decoded. May point into the parsed text.
    QByteArrayView text = {};           ///< The source text of its value, in the parsed text.
    std::vector<JsonMember> parts = {}; ///< Its own members or elements, see parseJsonObject().
};

/// The first reason why a text is refused.
struct JsonFault
{
    QByteArray what = {}; ///< A clause, such as "a value is expected, not ']'".
    int line = 1;
    int column = 1; ///< The column counts characters.
};
/// Returns for example "Line 1, column 4: a value is expected, not ']'".
QByteArray toText(const JsonFault &fault);

/// Returns why a node would refuse to store \a text as a value, or nothing if it is valid.
///
/// This is RFC 8259, read so strictly that every reader understands a stored value in the same way.
/// Refuses byte order marks, invalid UTF-8, lone surrogate escapes, control characters in strings,
/// duplicate members, values nested deeper than kJsonDepthMax, and anything after the end. Numbers
/// keep their text; those outside the range of a double are refused, because most readers would
/// make them infinite.
std::optional<JsonFault> findJsonFault(QByteArrayView text);

/// Returns only a fault that RFC 8259 itself forbids.
std::optional<JsonFault> findJsonSyntaxFault(QByteArrayView text);

/// Parses one object as strictly as findJsonFault(). Returns its members and, with more \a levels,
/// also the parts of the members and so on. The values in the last level may have kJsonDepthMax
/// levels themselves.
base::Result<std::vector<JsonMember>> parseJsonObject(QByteArrayView text, int levels = 1);
/// Like parseJsonObject(), for an object with a few known members. Refuses more than 1000 of them.
base::Result<std::vector<JsonMember>> parseJsonEnvelope(QByteArrayView text);
/// Like parseJsonObject(), but returns the object itself, and keeps no elements of arrays.
base::Result<JsonMember> parseJsonMembers(QByteArrayView text, int levels);
/// Returns the member \a name, or null.
const JsonMember *findMember(const std::vector<JsonMember> &members, QByteArrayView name);

/// Decodes a value from parseJsonObject(). Returns nothing if it is not a string.
std::optional<QByteArray> fromJsonString(QByteArrayView text);
/// Returns the decoded string \a name; empty if there is none.
QByteArray stringMember(const std::vector<JsonMember> &members, QByteArrayView name);

base::Result<PutEnvelope> parsePutBody(const QByteArray &body);
/// Returns whether \a text is exactly one valid value, without space around it.
bool isJsonValue(QByteArrayView text);

/// Returns \a text as a JSON string with quotes. It must be valid UTF-8.
QByteArray toJsonString(QByteArrayView text);
/// Returns valid \a json in one line. Its line breaks can only be white space, and become spaces.
QByteArray toJsonLine(QByteArray json);

} // namespace dynakv::text

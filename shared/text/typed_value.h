// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <optional>

/// Gives values a type that come without one: from a command line, or from a store that has only
/// bytes.
namespace dynakv::text {

/// Returns the JSON that \a bytes are stored as, or nothing if they are not text.
///
/// `true`, `false`, `null`, numbers, objects and arrays are stored as such, without the space
/// around them and without a byte order mark: in most languages, the text "false" is true.
/// Everything else becomes a string. So does a number that some programs would change: the
/// version 1.10 would become 1.1, and the commit 12345e7 a large number.
std::optional<QByteArray> jsonFor(const QByteArray &bytes);

/// Returns \a bytes as a JSON string, or nothing if they are not text: not UTF-8, or with control
/// characters, which would need six characters each.
std::optional<QByteArray> jsonStringFor(const QByteArray &bytes);

/// Returns whether the string \a bytes of a Redis client is stored as JSON, and not as raw bytes.
bool isStoredAsJson(const QByteArray &bytes);

} // namespace dynakv::text

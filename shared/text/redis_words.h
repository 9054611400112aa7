// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <optional>
#include <vector>

/// The words of a Redis command in one line, with the quotes and escapes of `redis-cli`.
namespace dynakv::text {

/// Returns whether \a c separates words.
inline bool isRedisBlank(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

/// Returns the words of \a line, or nothing if its quotes are unbalanced.
std::optional<std::vector<QByteArray>> splitRedisWords(QByteArrayView line);
/// Returns \a word in double quotes and in printable ASCII. splitRedisWords() reads it back.
QByteArray quoteRedisWord(QByteArrayView word);

} // namespace dynakv::text

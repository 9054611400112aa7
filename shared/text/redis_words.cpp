// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/redis_words.h"

#include <cctype>

namespace dynakv::text {
namespace {

constexpr QByteArrayView kEscapeLetters = "nrtba";
constexpr QByteArrayView kEscapedBytes = "\n\r\t\b\a";

/// Reads the rest of a word in quotes from \a at on. Returns false if the quotes do not end it.
bool takeQuoted(QByteArrayView line, qsizetype &at, QByteArray &word)
{
    const auto isHex = [line](qsizetype i) {
        return i < line.size() && std::isxdigit(static_cast<unsigned char>(line[i])) != 0;
    };
    const char quote = line[at++];
    while (at < line.size()) {
        const char c = line[at++];
        if (c == quote)
            return at == line.size() || isRedisBlank(line[at]);
        if (c != '\\' || at == line.size() || (quote == '\'' && line[at] != quote)) {
            word += c;
        } else if (line[at] == 'x' && isHex(at + 1) && isHex(at + 2)) {
            word += QByteArray::fromHex(line.sliced(at + 1, 2).toByteArray());
            at += 3;
        } else {
            const char letter = line[at++];
            const qsizetype known = kEscapeLetters.indexOf(letter);
            word += known < 0 ? letter : kEscapedBytes[known];
        }
    }
    return false;
}

} // namespace

std::optional<std::vector<QByteArray>> splitRedisWords(QByteArrayView line)
{
    std::vector<QByteArray> words;
    for (qsizetype at = 0; at < line.size();) {
        if (isRedisBlank(line[at])) {
            ++at;
            continue;
        }
        QByteArray &word = words.emplace_back();
        while (at < line.size() && !isRedisBlank(line[at])) {
            if (line[at] != '"' && line[at] != '\'')
                word += line[at++];
            else if (!takeQuoted(line, at, word))
                return std::nullopt;
        }
    }
    return words;
}

QByteArray quoteRedisWord(QByteArrayView word)
{
    QByteArray quoted = "\"";
    for (const char c : word) {
        if (const qsizetype known = kEscapedBytes.indexOf(c); known >= 0)
            quoted.append('\\').append(kEscapeLetters[known]);
        else if (c == '"' || c == '\\')
            quoted.append('\\').append(c);
        else if (c >= ' ' && c <= '~')
            quoted += c;
        else
            quoted += "\\x" + QByteArray(1, c).toHex();
    }
    return quoted + '"';
}

} // namespace dynakv::text

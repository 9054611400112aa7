// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/redis/protocol/glob.h"

#include <algorithm>

namespace dynakv::redis {
namespace {

/// Returns whether \a c is in the set that begins at \a at, behind `[`. Moves \a at past the set.
bool isInSet(QByteArrayView pattern, qsizetype &at, char c)
{
    const bool isNegated = at < pattern.size() && pattern[at] == '^';
    bool isIn = false;
    for (at += isNegated ? 1 : 0; at < pattern.size(); ++at) {
        const qsizetype left = pattern.size() - at;
        if (pattern[at] == '\\' && left >= 2) {
            isIn |= pattern[++at] == c;
        } else if (pattern[at] == ']') {
            ++at;
            break;
        } else if (left >= 3 && pattern[at + 1] == '-') {
            const auto [low, high] = std::minmax({pattern[at], pattern[at + 2]});
            isIn |= low <= c && c <= high;
            at += 2;
        } else {
            isIn |= pattern[at] == c;
        }
    }
    return isIn != isNegated;
}

/// Returns whether the part of \a pattern at \a at matches \a c. Moves \a at past that part.
bool matchesOne(QByteArrayView pattern, qsizetype &at, char c)
{
    const char first = pattern[at++];
    if (first == '[')
        return isInSet(pattern, at, c);
    if (first == '\\' && at < pattern.size())
        return pattern[at++] == c;
    return first == '?' || first == c;
}

} // namespace

bool matchesGlob(QByteArrayView pattern, QByteArrayView text)
{
    // After a mismatch, only the last star has to take one more character.
    qsizetype afterStar = -1;
    qsizetype starEnd = 0;
    qsizetype at = 0;
    for (qsizetype i = 0; i < text.size();) {
        if (at < pattern.size() && pattern[at] == '*') {
            afterStar = ++at;
            starEnd = i;
        } else if (at < pattern.size() && matchesOne(pattern, at, text[i])) {
            ++i;
        } else if (afterStar >= 0) {
            at = afterStar;
            i = ++starEnd;
        } else {
            return false;
        }
    }
    return std::ranges::all_of(pattern.sliced(at), [](char c) { return c == '*'; });
}

QByteArray takeLiteralStart(QByteArray &pattern)
{
    QByteArray start;
    qsizetype at = 0;
    for (; at < pattern.size() && !QByteArrayView("*?[").contains(pattern.at(at)); ++at) {
        if (pattern.at(at) == '\\' && at + 1 < pattern.size())
            ++at;
        start += pattern.at(at);
    }
    pattern.remove(0, at);
    return start;
}

} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <charconv>
#include <span>
#include <vector>

namespace dynakv::text {

/// Returns the element of a stream that has these \a words, see docs/formats/collections.md.
inline QByteArray streamRowOf(std::span<const QByteArray> words)
{
    QByteArray text;
    for (const QByteArray &word : words)
        text.append(QByteArray::number(word.size())).append(':').append(word).append(' ');
    return text;
}

/// Returns the first words of such an element.
inline std::vector<QByteArray> wordsOfStreamRow(QByteArrayView text,
                                                std::size_t countMax = SIZE_MAX)
{
    std::vector<QByteArray> words;
    while (words.size() < countMax) {
        qsizetype size = -1;
        const char *const colon = std::from_chars(text.begin(), text.end(), size).ptr;
        if (size < 0 || size > text.end() - colon - 2 || *colon != ':')
            break;
        words.emplace_back(colon + 1, size);
        text = {colon + size + 2, text.end()};
    }
    return words;
}

} // namespace dynakv::text

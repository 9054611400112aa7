// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <span>

namespace dynakv::text {

/// Returns the element of a stream that has these \a words, see docs/formats/collections.md.
inline QByteArray streamRowOf(std::span<const QByteArray> words)
{
    QByteArray text;
    for (const QByteArray &word : words)
        text.append(QByteArray::number(word.size())).append(':').append(word).append(' ');
    return text;
}

} // namespace dynakv::text

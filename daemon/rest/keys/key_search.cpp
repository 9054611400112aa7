// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/key_search.h"

#include <QString>

#include <algorithm>

namespace dynakv::rest {

KeySearch::KeySearch(const QByteArray &pattern, int limit)
    : m_isUnicode(pattern.isValidUtf8() &&
                  std::ranges::any_of(pattern, [](char c) { return (c & 0x80) != 0; }))
    , m_parts(folded(pattern).split('*'))
    , m_limit(limit)
{
    m_parts.removeAll(QByteArray());
}

QByteArray KeySearch::folded(const QByteArray &text) const
{
    return m_isUnicode ? QString::fromUtf8(text).toCaseFolded().toUtf8() : text.toLower();
}

bool KeySearch::matches(const QByteArray &key) const
{
    const QByteArray text = folded(key);
    qsizetype at = 0;
    for (const QByteArray &part : m_parts) {
        at = text.indexOf(part, at);
        if (at < 0)
            return false;
        at += part.size();
    }
    return true;
}

bool KeySearch::add(const table::Listing &listing)
{
    m_found.totalEstimate = listing.totalEstimate;
    m_found.hasMore = true;
    for (const table::ListedKey &row : listing.keys) {
        if (std::ssize(m_found.keys) == m_limit)
            return false;
        ++m_searched;
        m_found.lastRow = row.key;
        if (matches(row.key))
            m_found.keys.push_back(row);
    }
    m_found.hasMore = listing.hasMore;
    return listing.hasMore && m_searched < kKeysMax;
}

} // namespace dynakv::rest

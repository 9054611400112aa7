// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/key_search.h"

#include "daemon/core/data/pages.h"
#include "shared/text/collection.h"
#include "shared/text/json_text.h"
#include "shared/text/search_text.h"
#include "shared/text/strict_json.h"

#include <QString>

#include <algorithm>
#include <utility>

namespace dynakv::rest {

/// Returns \a json with the text of each string in place of its escapes, such as ü for `\u00fc`.
static QByteArray withoutEscapes(const QByteArray &json)
{
    QByteArray plain;
    qsizetype end = 0;
    for (qsizetype at = 0; (at = json.indexOf('"', end)) >= 0;) {
        plain += json.sliced(end, at + 1 - end);
        end = std::min(text::afterString(json, at), json.size());
        plain += text::fromJsonString(json.sliced(at, end - at)).value_or("") + '"';
    }
    return plain + json.sliced(end);
}

QByteArray kindNameOf(const QByteArray &contentType)
{
    if (const auto collection = text::collectionKindOf(contentType))
        return QByteArrayView(text::redisTypeOf(*collection)).toByteArray();
    return contentType.isEmpty() ? "json" : "raw";
}

static bool hasKind(const QByteArray &contentType, const QByteArray &kind)
{
    return kind == "string" ? !text::collectionKindOf(contentType)
                            : kind == kindNameOf(contentType);
}

SearchPattern::SearchPattern(const QByteArray &pattern)
    : m_parts(text::foldedForSearch(pattern).split('*'))
{
    m_parts.removeAll(QByteArray());
    // QByteArray::indexOf() can take seconds for a long pattern in a large, repetitive value.
    for (const QByteArray &part : std::as_const(m_parts))
        m_searchers.emplace_back(part.cbegin(), part.cend());
}

bool SearchPattern::isIn(const QByteArray &text) const
{
    const QByteArray searched = m_parts.isEmpty() ? text : text::foldedForSearch(text);
    const char *at = searched.cbegin();
    for (const auto &searcher : m_searchers) {
        const auto [begin, end] = searcher(at, searched.cend());
        if (begin == end)
            return false;
        at = end;
    }
    return true;
}

KeySearch::KeySearch(const QByteArray &inName, const QByteArray &inValue, QByteArray kind,
                     int limit)
    : m_inName(inName)
    , m_inValue(inValue)
    , m_kind(std::move(kind))
    , m_searchesValues(!inValue.isEmpty())
    , m_limit(limit)
{
}

bool KeySearch::isKind(const QByteArray &name)
{
    return QByteArrayList{"json", "raw", "string", "hash", "list", "set", "zset", "stream"}
        .contains(name);
}

bool KeySearch::matches(const QByteArray &key, const ReadLive &readLive)
{
    if (!m_searchesValues && m_kind.isEmpty())
        return m_inName.isIn(key);
    const auto record = readLive(key);
    m_valueBytes += record ? record->value.size() : 0;
    if (!record || !m_inName.isIn(key) ||
        (!m_kind.isEmpty() && !hasKind(record->contentType, m_kind)))
        return false;
    if (!m_searchesValues)
        return true;
    if (core::isRoot(*record)) // It is too large to be searched.
        return false;
    const bool hasEscapes = record->contentType.isEmpty() && record->value.contains('\\');
    return m_inValue.isIn(record->value) ||
           (hasEscapes && m_inValue.isIn(withoutEscapes(record->value)));
}

bool KeySearch::add(const table::Listing &listing, const ReadLive &readLive)
{
    m_found.totalEstimate = listing.totalEstimate;
    m_found.hasMore = true;
    for (const table::ListedKey &row : listing.keys) {
        if (std::ssize(m_found.keys) == m_limit || m_valueBytes >= kValueBytesMax)
            return false;
        ++m_searched;
        m_found.lastRow = row.key;
        if (matches(row.key, readLive))
            m_found.keys.push_back(row);
    }
    m_found.hasMore = listing.hasMore;
    return listing.hasMore && m_searched < kKeysMax;
}

} // namespace dynakv::rest

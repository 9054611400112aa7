// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/keys/list_page.h"
#include "daemon/table/listing.h"

#include <QByteArrayList>

#include <functional>
#include <vector>

namespace dynakv::rest {

/// Returns the Redis type of a collection, or else `json` or `raw`.
QByteArray kindNameOf(const QByteArray &contentType);

/// A text to look for, in any case and with any accents. A `*` stands for any text.
class SearchPattern
{
public:
    explicit SearchPattern(const QByteArray &pattern);
    Q_DISABLE_COPY_MOVE(SearchPattern)

    /// Returns whether \a text contains the pattern. The time grows only with the size of \a text.
    [[nodiscard]] bool isIn(const QByteArray &text) const;

private:
    QByteArrayList m_parts;
    std::vector<std::boyer_moore_searcher<const char *>> m_searchers; ///< They point into m_parts.
};

/// Finds keys by parts of their names or values, or by their kind, for one page of `GET /v1/keys`.
///
/// There is no index. The caller passes one plain listing after the other until add() has enough.
class KeySearch
{
public:
    /// Most keys to read for one page, because other requests wait for the same thread.
    static constexpr qint64 kKeysMax = 10'000;
    /// For the same reason, a page ends when so many bytes of values have been searched.
    static constexpr qint64 kValueBytesMax = qint64{1} << 20;

    /// An empty pattern or kind matches everything. The page gets at most \a limit keys.
    KeySearch(const QByteArray &inName, const QByteArray &inValue, QByteArray kind, int limit);

    /// Returns whether \a name is a kind that a search can ask for.
    static bool isKind(const QByteArray &name);

    /// Searches \a listing. Returns whether the listing that follows it is needed too. A search in
    /// values or for a kind calls \a readLive once for each key, in order.
    bool add(const table::Listing &listing, const ReadLive &readLive);

    /// Returns the matching keys. `lastRow` is the last key that was read.
    [[nodiscard]] const table::Listing &found() const { return m_found; }
    [[nodiscard]] qint64 searched() const { return m_searched; }

private:
    bool matches(const QByteArray &key, const ReadLive &readLive);

    SearchPattern m_inName;
    SearchPattern m_inValue;
    QByteArray m_kind;
    bool m_searchesValues;
    int m_limit;
    table::Listing m_found;
    qint64 m_searched = 0;
    qint64 m_valueBytes = 0;
};

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/listing.h"

#include <QByteArrayList>

namespace dynakv::rest {

/// Finds keys by parts of their names, for one page of `GET /v1/keys?search=`.
///
/// There is no index. The caller passes one plain listing after the other until add() has enough.
class KeySearch
{
public:
    /// Most keys to read for one page, because other requests wait for the same thread.
    static constexpr qint64 kKeysMax = 10'000;

    /// A `*` in \a pattern stands for any text. The page gets at most \a limit keys.
    KeySearch(const QByteArray &pattern, int limit);

    /// Returns whether \a key contains the pattern. Ignores case.
    [[nodiscard]] bool matches(const QByteArray &key) const;
    /// Searches \a listing. Returns whether the listing that follows it is needed too.
    bool add(const table::Listing &listing);
    /// Returns the matching keys. `lastRow` is the last key that was read.
    [[nodiscard]] const table::Listing &found() const { return m_found; }
    [[nodiscard]] qint64 searched() const { return m_searched; }

private:
    [[nodiscard]] QByteArray folded(const QByteArray &text) const;

    bool m_isUnicode; ///< The pattern has characters outside of ASCII.
    QByteArrayList m_parts;
    int m_limit;
    table::Listing m_found;
    qint64 m_searched = 0;
};

} // namespace dynakv::rest

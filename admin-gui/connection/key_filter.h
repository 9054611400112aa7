// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/place.h"
#include "shared/client/result.h"

#include <QByteArrayList>

namespace dynakv::admin {

/// Selects keys of one place by their names.
///
/// A text without `*` is the start of a name. A pattern with `*` must match the whole name, in the
/// same case, as in Redis. `\x2a` is a star that stands for itself.
class KeyFilter
{
public:
    /// Selects all keys of \a place.
    explicit KeyFilter(const Place &place = {});
    /// Selects the keys that begin with \a prefix, in the place of that prefix.
    static KeyFilter under(const QByteArray &prefix);
    /// Reads what the user has typed in \a place. Returns nothing for an invalid escape. Among the
    /// REST keys, a text that begins with `redis/N/` gives a filter for that database.
    static std::optional<KeyFilter> parse(const Place &place, const QString &typed);
    /// Returns a filter that finds the text anywhere in a name, in any case. A pattern stays as it
    /// is.
    [[nodiscard]] KeyFilter anywhere() const;

    [[nodiscard]] const Place &place() const { return m_place; }
    [[nodiscard]] bool isEmpty() const { return text().isEmpty(); }
    [[nodiscard]] bool isPattern() const { return m_parts.size() > 1; }
    [[nodiscard]] bool isAnywhere() const { return m_isAnywhere; }
    /// Returns the typed bytes.
    [[nodiscard]] QByteArray text() const { return m_parts.join('*'); }
    /// Returns the text for parse().
    [[nodiscard]] QString typed() const;
    /// Returns the filter as a pattern for people, such as `user:*` or `*ada* in any case`.
    [[nodiscard]] QString description() const;
    /// Returns the key for the text before the first star.
    [[nodiscard]] QByteArray typedKey() const { return m_place.keyOf(m_parts.first()); }

    /// Returns a listing with all matches. It can have other keys too, even of other places, so
    /// pass each key to matches(). It is still complete without its `search`.
    [[nodiscard]] client::ListQuery query() const;
    [[nodiscard]] bool matches(const QByteArray &key) const;

    bool operator==(const KeyFilter &) const = default;

private:
    Place m_place;
    QByteArrayList m_parts; ///< The texts around the stars. There is at least one.
    bool m_isAnywhere = false;
};

} // namespace dynakv::admin

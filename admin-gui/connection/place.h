// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QString>

#include <compare>
#include <optional>
#include <vector>

namespace dynakv::admin {

/// One Redis database, or the REST keys: all keys that are in no database. Each key is in exactly
/// one place. A "key" is what the store has, and a "name" is what the program of the place uses.
class Place
{
public:
    /// Creates the place of the REST keys.
    Place() = default;
    /// \a number is from 0 to 15.
    static Place ofDatabase(int number);
    /// Returns the place of \a key, or of a prefix that reaches into a database.
    static Place of(const QByteArray &key);
    /// Returns the REST keys, followed by each database.
    static std::vector<Place> all();

    [[nodiscard]] bool isDatabase() const { return m_database.has_value(); }
    /// Returns the number of the database, or nothing for the REST keys.
    [[nodiscard]] std::optional<int> database() const { return m_database; }
    /// Returns `redis/N/`. The prefix of the REST keys is empty, so only contains() says what
    /// belongs to them.
    [[nodiscard]] QByteArray prefix() const;
    /// Returns `REST keys`, or a text such as `Redis database 0`.
    [[nodiscard]] QString title() const;
    [[nodiscard]] bool contains(const QByteArray &key) const { return of(key) == *this; }
    /// Returns \a key without prefix(). A key of another place stays whole.
    [[nodiscard]] QByteArray nameOf(const QByteArray &key) const;
    /// Returns the key for \a name. Among the REST keys, a name such as `redis/0/a` gives a key of
    /// another place.
    [[nodiscard]] QByteArray keyOf(const QByteArray &name) const { return prefix() + name; }

    auto operator<=>(const Place &) const = default;

private:
    std::optional<int> m_database;
};

/// Returns the name of \a key in its own place, in the form of displayKey().
QString displayName(const QByteArray &key);
/// Works like displayName(), and adds the database for a text that does not show it otherwise:
/// `user:1 (database 0)`.
QString displayNameAndPlace(const QByteArray &key);

} // namespace dynakv::admin

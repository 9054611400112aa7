// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayView>
#include <QHashFunctions>
#include <QtEndian>

#include <array>
#include <limits>
#include <string>
#include <vector>

namespace dynakv::text {

/// Finds duplicate names in nested JSON objects. Only large objects need a hash table for that.
///
/// An object can have a million short names, and a std::set would take ten times its size. So all
/// names are in one buffer, and a table has only their positions.
class NameScopes
{
public:
    NameScopes()
    {
        m_scopes.reserve(4);
        m_names.reserve(kFew * kFew);
    }
    void open() { m_scopes.push_back({m_names.size()}); }
    void close()
    {
        m_names.resize(m_scopes.back().begin);
        m_scopes.pop_back();
    }
    [[nodiscard]] std::size_t depth() const { return m_scopes.size(); }
    /// Adds a name to the innermost object. Returns false if it has that name already.
    bool add(QByteArrayView name)
    {
        Scope &scope = m_scopes.back();
        if (scope.count < kFew) {
            for (std::size_t at = scope.begin; at < m_names.size(); at = behind(at)) {
                if (nameAt(at) == name)
                    return false;
            }
        } else {
            if (4 * scope.count >= 3 * scope.table.size())
                growTable(scope);
            quint32 &slot = slotOf(scope, name);
            if (slot != kFreeSlot)
                return false;
            slot = static_cast<quint32>(m_names.size());
        }
        std::array<char, sizeof(quint32)> size{};
        qToLittleEndian(static_cast<quint32>(name.size()), size.data());
        m_names.append(size.data(), size.size());
        m_names.append(name.data(), static_cast<std::size_t>(name.size()));
        ++scope.count;
        return true;
    }

private:
    static constexpr std::size_t kFew = 16;
    static constexpr quint32 kFreeSlot = std::numeric_limits<quint32>::max();

    struct Scope
    {
        std::size_t begin = 0; ///< Position of its first name.
        std::size_t count = 0;
        std::vector<quint32> table = {}; ///< Positions of its names, with linear probing.
    };

    [[nodiscard]] QByteArrayView nameAt(std::size_t at) const
    {
        return {m_names.data() + at + sizeof(quint32),
                qsizetype{qFromLittleEndian<quint32>(m_names.data() + at)}};
    }
    [[nodiscard]] std::size_t behind(std::size_t at) const
    {
        return at + sizeof(quint32) + static_cast<std::size_t>(nameAt(at).size());
    }
    /// Returns the slot that has \a name, or the free one where it belongs.
    quint32 &slotOf(Scope &scope, QByteArrayView name) const
    {
        std::size_t index = qHash(name, QHashSeed::globalSeed()) % scope.table.size();
        while (scope.table[index] != kFreeSlot && nameAt(scope.table[index]) != name)
            index = (index + 1) % scope.table.size();
        return scope.table[index];
    }
    void growTable(Scope &scope) const
    {
        scope.table = std::vector<quint32>(); // Frees the old table first.
        scope.table.assign(5 * scope.count / 2, kFreeSlot);
        for (std::size_t at = scope.begin; at < m_names.size(); at = behind(at))
            slotOf(scope, nameAt(at)) = static_cast<quint32>(at);
    }

    std::vector<Scope> m_scopes = {};
    std::string m_names = {}; ///< Each name follows its size.
};

} // namespace dynakv::text

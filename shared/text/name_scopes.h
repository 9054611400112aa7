// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>

#include <algorithm>
#include <iterator>
#include <set>
#include <vector>

namespace dynakv::text {

/// Finds duplicate names in nested JSON objects. Only large objects need a set for that.
class NameScopes
{
public:
    NameScopes()
    {
        m_scopes.reserve(4);
        m_names.reserve(kFew);
    }
    void open() { m_scopes.push_back({m_names.size(), {}}); }
    void close()
    {
        m_names.resize(m_scopes.back().begin);
        m_scopes.pop_back();
    }
    [[nodiscard]] std::size_t depth() const { return m_scopes.size(); }
    /// Adds a name to the innermost object. Returns false if it has that name already.
    bool add(const QByteArray &name)
    {
        Scope &scope = m_scopes.back();
        if (!scope.many.empty())
            return scope.many.insert(name).second;
        const auto first = std::next(m_names.cbegin(), static_cast<qsizetype>(scope.begin));
        if (std::find(first, m_names.cend(), name) != m_names.cend())
            return false;
        if (m_names.size() - scope.begin < kFew) {
            m_names.push_back(name);
            return true;
        }
        scope.many.insert(first, m_names.cend());
        return scope.many.insert(name).second;
    }

private:
    static constexpr std::size_t kFew = 16;

    struct Scope
    {
        std::size_t begin = 0; ///< Index of its first name.
        std::set<QByteArray> many = {};
    };
    std::vector<Scope> m_scopes = {};
    std::vector<QByteArray> m_names = {};
};

} // namespace dynakv::text

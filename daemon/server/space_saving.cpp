// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/server/space_saving.h"

#include <QHash>

#include <algorithm>

namespace dynakv::server {

void SpaceSaving::add(const QByteArray &name, const CallerPtr &caller, qint64 weight)
{
    const std::size_t index = entryFor(name);
    Entry &entry = m_entries[index];
    entry.caller = caller;
    entry.weight += weight;
    ++entry.hits;
    m_counts[index] += weight;
    m_isExact &= weight == 1;
}

/// A new name takes the entry with the lowest count, if there is no free one.
std::size_t SpaceSaving::entryFor(const QByteArray &name)
{
    const std::size_t hash = qHash(name, QHashSeed::globalSeed());
    auto index = static_cast<std::size_t>(std::find(m_hashes.begin(), m_hashes.end(), hash) -
                                          m_hashes.begin());
    if (index < m_entries.size() && m_entries[index].name == name)
        return index;
    if (m_entries.size() < kEntries) {
        m_entries.push_back({name});
        m_hashes.push_back(hash);
        m_counts.push_back(0);
        return m_entries.size() - 1;
    }
    index = static_cast<std::size_t>(std::ranges::min_element(m_counts) - m_counts.begin());
    m_entries[index] = {name};
    m_hashes[index] = hash;
    m_isExact = false;
    return index;
}

} // namespace dynakv::server

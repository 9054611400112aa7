// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <array>
#include <atomic>

namespace dynakv::redis {

/// Remembers the scripts whose last run has used several keys, by the hash of their source. They
/// begin as a transaction, which saves the try on their first key. To forget one costs only time.
///
/// Thread: any.
class WideScripts
{
public:
    [[nodiscard]] bool contains(std::size_t hash) const
    {
        return m_hashes[hash % m_hashes.size()] == hash;
    }
    void note(std::size_t hash, bool isWide)
    {
        if (isWide != contains(hash))
            m_hashes[hash % m_hashes.size()] = isWide ? hash : 0;
    }

private:
    std::array<std::atomic<std::size_t>, 1024> m_hashes = {};
};

} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/version.h"

/// The writer half of a tombstone's tag says if no client has asked for it. That takes no memory,
/// and only the notifications of Redis clients depend on it.
namespace dynakv::core {

/// The writer of a tombstone with which a round replaces an expired value.
inline constexpr quint64 kExpiryWriter = 1;

inline constexpr quint64 kEvictionBits = 0x657669;
/// Returns the writer of the evictions of the process \a bootId.
inline quint64 evictionWriter(quint64 bootId)
{
    return bootId << 24 | kEvictionBits;
}
inline bool isOfEviction(const Version &tag)
{
    return (tag.writer & 0xFF'FFFF) == kEvictionBits;
}

} // namespace dynakv::core

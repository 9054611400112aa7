// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

/// Feature levels let formats and rules grow while a cluster is upgraded node by node. Whatever an
/// older node would get wrong needs a new level here, and is used only when the cluster has that
/// level. See docs/decisions/0046-feature-levels.md.
namespace dynakv::core {

using FeatureLevel = quint16;

/// The level of the first release, which does not announce one. A new cluster begins with it too.
inline constexpr FeatureLevel kFirstLevel = 1;
/// A sick member can be retired, and a retired one stays fenced until it is well.
inline constexpr FeatureLevel kFenceLevel = 2;
/// The history marks gaps. The first release would save such an entry, and refuse to restore it.
inline constexpr FeatureLevel kGapLevel = 2;
/// A prefix can be a cache. The first release would let it fill the memory, and forget the rule.
inline constexpr FeatureLevel kCacheLevel = 2;
/// Records can have the lock of a transaction. The first release would misread their tags.
inline constexpr FeatureLevel kLockLevel = 2;
/// Tombstones can be purged before the purge delay is over. Older nodes trust that delay.
inline constexpr FeatureLevel kEarlyPurgeLevel = 3;
/// A cache can keep its keys that have no expiry. An older node would evict them.
inline constexpr FeatureLevel kExpiringCacheLevel = 3;
/// Transactions share an attempt, and a commit has up to 15 MiB. An older node could not read such
/// a commit, and would release its keys.
inline constexpr FeatureLevel kJoinLevel = 3;
/// Members open views for snapshots, and each step on a slot waits for the members with a lease.
inline constexpr FeatureLevel kSnapshotLevel = 3;
/// A large collection is a tree of pages. An older node would take its root for a string.
inline constexpr FeatureLevel kPageLevel = 3;
/// The highest level that this program knows.
inline constexpr FeatureLevel kKnownLevel = 3;

} // namespace dynakv::core

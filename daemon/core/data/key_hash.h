// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record.h"

#include <QByteArrayView>

#include <bitset>

namespace dynakv::core {

/// These never change: the file, the hash tree and the protocol depend on them.
inline constexpr int kPartitionCount = 256;
inline constexpr int kLeafCount = 256;
using PartitionSet = std::bitset<kPartitionCount>;

/// XXH3-64.
quint64 hashBytes(QByteArrayView bytes, quint64 seed);
/// Returns the hash of the three in a row, with seed 0. Allocates nothing.
quint64 hashJoined(QByteArrayView first, QByteArrayView second, QByteArrayView third);

/// Partition = top 8 bits of XXH3-64(key); leaf of the partition's hash tree = the next 8. A
/// history entry has the slot of the key that it belongs to, and a page the partition of its tree.
struct KeySlot
{
    quint8 partition = 0;
    quint8 leaf = 0;
    bool operator==(const KeySlot &) const = default;
};
KeySlot slotOf(QByteArrayView key);

/// Returns what a record contributes (by XOR) to its leaf and to the root of its partition. It
/// depends on the cluster id, so that nobody can choose keys that cancel each other out.
quint64 treeElement(quint64 clusterId, QByteArrayView key, const Stamp &stamp);

} // namespace dynakv::core

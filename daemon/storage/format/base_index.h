// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/key_hash.h"
#include "daemon/storage/format/frame_codec.h"

#include <array>

namespace dynakv::storage {

/// The position, size and hash of each partition in the base section, for loading them in parallel
/// and for verifying them (docs/formats/storage_db.md).
struct BaseIndex
{
    struct Partition
    {
        /// Position of its first frame. An empty partition has the offset of the next one.
        qint64 offset = 0;
        quint64 records = 0;
        quint64 firstSeq = 1;    ///< Number of the first entry.
        quint32 previousCrc = 0; ///< Header CRC of the frame before the partition.
        /// XXH3-64 of the frames' payloads; each hash is seeded with the previous one.
        quint64 payloadHash = 0;
        bool operator==(const Partition &) const = default;
    };
    std::array<Partition, core::kPartitionCount> partitions = {};
    qint64 end = 0; ///< End of the last partition and position of the index frame; not stored.
    bool operator==(const BaseIndex &) const = default;

    [[nodiscard]] quint64 records() const;
    /// Returns one hash of all records in the base section.
    [[nodiscard]] quint64 contentHash() const;
    [[nodiscard]] qint64 endOf(std::size_t partition) const;
};

QByteArray encodeBaseIndex(const BaseIndex &index);
/// Decodes the payload of the index frame at \a offset. Corrupt if the positions are inconsistent.
base::Result<BaseIndex> decodeBaseIndex(QByteArrayView payload, qint64 offset);

} // namespace dynakv::storage

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/format/frame_codec.h"
#include "daemon/storage/format/superblock.h"
#include "shared/base/file_system.h"

#include <vector>

namespace dynakv::storage {

/// A part of a file that is unreadable, or that does not continue the frame before it.
struct Damage
{
    qint64 offset = 0;
    qint64 bytes = 0;         ///< Up to the next intact frame, or to the end of the file.
    quint64 firstSeq = 0;     ///< Number of the first missing entry of the log; 0 if unknown.
    quint64 lastSeq = 0;      ///< Number of the last missing entry of the log; 0 if unknown.
    quint32 savedRecords = 0; ///< Records that could still be read from the damaged part.
    bool isInBase = false;    ///< The damage is in the base section, not in the log.
    bool operator==(const Damage &) const = default;
};

/// What walkFile() found in a storage file.
struct FileReport
{
    Superblock superblock = {};
    bool isSuperblockDamaged = false; ///< One of the two copies is damaged.
    qint64 fileBytes = 0;
    qint64 logEnd = 0;     ///< End of the last frame that was read.
    qint64 tornBytes = 0;  ///< Size of the torn tail after it, which the next start would cut off.
    bool isSealed = false; ///< The node was stopped cleanly.
    quint64 baseRecords = 0;
    quint64 logRecords = 0; ///< Including superseded ones.
    quint64 metas = 0;
    quint64 lastSeq = 0;      ///< Number of the log's last entry.
    quint64 contentHash = 0;  ///< Hash of the records in the base section.
    bool isIndexRight = true; ///< The base section matches its index.
    std::vector<Damage> damages = {};

    [[nodiscard]] bool isIntact() const
    {
        return damages.empty() && isIndexRight && !isSuperblockDamaged;
    }
};

enum class OnDamage : quint8 {
    Stop, ///< Read up to the first damage.
    Skip, ///< Read everything that is intact. A block that cannot be read counts as damage.
};

/// Reads the file at \a path from beginning to end, checks every checksum, and passes the entries
/// to \a sink. Does not change the file.
///
/// Damage is reported in the result, not as an error. Errors: Corrupt if both superblocks are
/// damaged, because frames cannot be recognized without one; Unsupported, NotFound, Denied, Io.
base::Result<FileReport> walkFile(base::FileSystem &files, const QString &path, OnDamage onDamage,
                                  const EntrySink &sink);

} // namespace dynakv::storage

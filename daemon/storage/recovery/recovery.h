// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/commit.h"
#include "daemon/storage/data_paths.h"
#include "daemon/storage/format/frame_codec.h"
#include "daemon/storage/format/superblock.h"
#include "daemon/table/table.h"
#include "shared/base/file_system.h"
#include "shared/base/result.h"

#include <functional>

namespace dynakv::storage {

/// Called with the metas of the base section before and after its records are loaded, and after
/// each frame that changes a meta. It may change the table.
using FollowMetas = std::function<void(const Metas &, table::Table &)>;

/// A storage.db that was opened and is ready for appending.
struct OpenFile
{
    std::unique_ptr<base::File> file = {};
    FileIdentity identity = {};
    quint64 generation = 1;
    qint64 baseBytes = kDataOffset; ///< Where the log begins.
    FrameChain chain = {};          ///< What the next frame continues; its offset is the log's end.
    bool endsWithSeal = false;      ///< The last frame is a seal.
    qint64 reservedBytes = 0;       ///< End of the file. Only zeros follow the end of the log.
    OpenReport report = {};
    Metas metas = {};
};

/// Creates an empty storage.db. The file is written and synced under a temporary name and then
/// renamed, so that a crash leaves either a complete file or none.
base::Result<OpenFile> createFile(base::FileSystem &files, const DataPaths &paths,
                                  const FileIdentity &identity);

struct RecoveryOptions
{
    int threads = 1; ///< Number of threads that load the base section.
    FollowMetas followMetas = {};
};

/// Reads storage.db into \a table and prepares the file for appending.
///  - A torn tail (what an interrupted write left at the end of the log) is cut off and reported.
///    This needs no disk space.
///  - Damaged data that was once safe on the disk is an error (Corrupt), and the file is not
///    changed. This is the case if a later frame says that the data was synced, and for any damage
///    in the base section.
///  - A file of an unknown format or of another program is refused and not changed.
/// Recovery can be interrupted at any point and started again. After an error \a table may be
/// partly filled and must be discarded.
base::Result<OpenFile> recoverFile(base::FileSystem &files, const DataPaths &paths,
                                   table::Table &table, const RecoveryOptions &options);

} // namespace dynakv::storage

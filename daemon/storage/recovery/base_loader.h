// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/format/base_index.h"
#include "daemon/storage/format/frame_reader.h"
#include "daemon/storage/format/superblock.h"
#include "daemon/table/table.h"

namespace dynakv::storage {

/// Loads the base section of a file. A file gets its name only after its base section is complete
/// and synced. Any difference from the index is therefore damage: the error is Corrupt and contains
/// the position.
///
/// Thread: its owner's. \a files and \a window must outlive the loader.
class BaseLoader
{
public:
    /// \a window reads the file at \a path. \a superblock must have an index offset.
    BaseLoader(base::FileSystem &files, const QString &path, FileWindow &window,
               const Superblock &superblock)
        : m_files(files)
        , m_path(path)
        , m_window(window)
        , m_superblock(superblock)
        , m_start(chainAtStart(superblock.identity, superblock.generation))
    {
    }

    /// Reads the index and returns the position of the first frame of the log.
    base::Result<FrameChain> readIndex();
    base::Result<void> readMetas(Metas &metas);
    /// Loads all records into the empty \a table with up to \a threads threads.
    base::Result<void> load(table::Table &table, int threads);

    [[nodiscard]] const BaseIndex &index() const { return m_index; }
    /// Returns the position of the first frame of \a partition.
    [[nodiscard]] FrameChain chainOf(std::size_t partition) const;

private:
    base::Result<void> loadGroup(FileWindow &window, table::Table &table, int group) const;
    base::Result<void> loadPartition(FileWindow &window, std::size_t partition,
                                     const EntrySink &sink) const;
    [[nodiscard]] FrameChain chainAfterPartition(std::size_t partition) const;

    base::FileSystem &m_files;
    QString m_path;
    FileWindow &m_window;
    Superblock m_superblock;
    FrameChain m_start;
    FrameHeader m_indexHeader;
    BaseIndex m_index;
};

} // namespace dynakv::storage

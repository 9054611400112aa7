// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/commit.h"
#include "daemon/storage/format/base_index.h"
#include "daemon/storage/format/frame_reader.h"
#include "daemon/table/listing.h"
#include "daemon/table/table.h"
#include "shared/base/file_system.h"

namespace dynakv::storage {

/// Writes the content of a table to a new storage file while the table stays in use. Compaction,
/// `dynakvd recover` and the repair of a broken file all use it.
///
/// The base section comes first: the writer walks the table in small slices while commits continue.
/// Then it copies the commits made since the walk began from the log of the old file. Some of them
/// may be in the base section as well, which does no harm because the greater version wins.
/// Everything written is read back and verified before the file can be used.
///
/// Each step is short, so that the caller can spread the work over time. The table is locked for at
/// most one slice of 64 KiB or 256 records. After an error the new file is useless.
///
/// Thread: one at a time. \a files and the table must outlive the writer.
class SnapshotWriter
{
public:
    struct Source
    {
        const table::Table *table = nullptr;
        Metas metas = {};     ///< The metas that were committed when the walk began.
        QString logFile = {}; ///< The file in use; empty if no commits are made during the walk.
        FrameChain logStart = {}; ///< The end of its log when the walk begins.
    };
    struct Target
    {
        QString path = {};
        FileIdentity identity = {};
        quint64 generation = 1;
    };

    SnapshotWriter(base::FileSystem &files, Source source, Target target)
        : m_files(files)
        , m_source(std::move(source))
        , m_target(std::move(target))
        , m_chain(chainAtStart(m_target.identity, m_target.generation))
        , m_logChain(m_source.logStart)
    {
    }

    /// Writes or verifies one piece of the base section. Returns whether that was the last.
    base::Result<bool> step();
    /// Copies the log of the old file up to \a end, which must be the end of a frame, but only
    /// about \a bytesMax bytes per call, and verifies the copy. Call it after step() returned true.
    base::Result<void> copyLog(qint64 end, qint64 bytesMax = std::numeric_limits<qint64>::max());
    /// Syncs what was written so far, so that the sync in finish() takes less time.
    base::Result<void> sync();
    /// Syncs and closes the file, and returns what the next frame continues. Pass \a isSealed if
    /// nothing will be appended for now; the file then ends with a seal. Destroying the writer can
    /// take a while, so do that when no commit waits.
    base::Result<FrameChain> finish(bool isSealed);

    [[nodiscard]] const Target &target() const { return m_target; }
    [[nodiscard]] qint64 writtenBytes() const { return m_chain.offset; }
    /// Returns up to where copyLog() has copied the old file.
    [[nodiscard]] qint64 logOffset() const { return m_logChain.offset; }
    [[nodiscard]] const BaseIndex &index() const { return m_index; }
    /// Returns how many entries of the base section are written, until the section is complete.
    [[nodiscard]] quint64 writtenRecords() const { return m_chain.nextSeq - 1; }

private:
    enum class Phase : quint8 { Begin, Records, Verify, Log };

    base::Result<void> begin();
    base::Result<void> writeMetas();
    base::Result<void> writeSlice();
    base::Result<void> writeIndex();
    base::Result<bool> verifyBase();
    base::Result<void> checkBase() const;
    base::Result<void> verifyLog();
    base::Result<void> writeFrame(QByteArrayView bytes);
    [[nodiscard]] base::Error readBackError(qint64 offset) const;

    base::FileSystem &m_files;
    Source m_source;
    Target m_target;
    Phase m_phase = Phase::Begin;
    std::unique_ptr<base::File> m_file;
    FrameBuilder m_frame;
    FrameChain m_chain; ///< Where the new file ends.
    qint64 m_syncedBytes = 0;

    BaseIndex m_index;
    std::size_t m_partition = 0;
    table::Bound m_bound;

    std::unique_ptr<FileWindow> m_readBack;
    std::unique_ptr<FrameReader> m_verifier;
    BaseIndex m_found; ///< Counts and hashes of the base section as it was read back.

    std::unique_ptr<base::File> m_log;
    std::unique_ptr<FileWindow> m_logWindow;
    FrameChain m_logChain; ///< Where copying the old file continues.
};

} // namespace dynakv::storage

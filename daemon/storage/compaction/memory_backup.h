// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/format/frame_codec.h"
#include "daemon/table/table.h"

#include <mutex>

namespace dynakv::storage {

/// A copy of the metas of storage.db for MemoryBackup, which must not wait for the storage thread.
///
/// Thread: any.
class SharedMetas
{
public:
    struct Copy
    {
        Metas metas = {};
        quint64 version = 0; ///< Rises with each set().
    };

    void set(Metas metas);
    /// Call it before a partition leaves the table, and after the metas say so.
    void noteDrop();
    [[nodiscard]] Copy get() const;
    /// Returns whether a partition was dropped that the metas of \a version may still name.
    [[nodiscard]] bool hasDroppedSince(quint64 version) const;

private:
    mutable std::mutex m_mutex;
    Copy m_current;
    quint64 m_versionOfDrop = 0;
};

/// Makes a backup from the table, part by part, without any use of the disk. The file has a log and
/// no base section. It is not a snapshot: a key that changes meanwhile has its old or its new
/// record. See docs/decisions/0027-backups-from-memory.md.
///
/// Thread: one at a time. The table and the metas must outlive this object.
class MemoryBackup
{
public:
    MemoryBackup(const table::Table &table, const SharedMetas &metas, const FileIdentity &identity,
                 quint64 generation);

    /// Returns the next part of the file, of about 64 KiB and one value. Empty after the last part.
    /// Conflict if a partition has left this node since the backup began.
    base::Result<QByteArray> next();

private:
    [[nodiscard]] QByteArray head();
    [[nodiscard]] QByteArray records();
    [[nodiscard]] QByteArray take(FrameBuilder &frame);

    const table::Table &m_table;
    const SharedMetas &m_metas;
    Superblock m_superblock;
    FrameChain m_chain;
    std::optional<quint64> m_metasVersion; ///< Of the metas in the head, once that is made.
    std::size_t m_partition = 0;
    table::Bound m_bound;
    bool m_isSealed = false;
};

} // namespace dynakv::storage

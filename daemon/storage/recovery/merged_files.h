// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/format/frame_reader.h"
#include "daemon/storage/recovery/file_walk.h"
#include "daemon/table/table.h"

#include <array>
#include <memory>
#include <vector>

namespace dynakv::storage {

/// Reads several storage files as one: the newest record of each key, in the order of the keys.
///
/// The logs are held in memory. The base sections stay on the disk, because each of their
/// partitions is sorted already. Only the keys of one frame per partition and file are in memory.
///
/// Thread: its owner's. \a files must outlive it, and the files must not change.
class MergedFiles
{
public:
    using DropCounts = std::array<int, core::kPartitionCount>;
    /// A file whose bytes are all intact.
    struct Checked
    {
        QString path = {};
        FileReport report = {};
        Metas metas = {};
        DropCounts drops = {};
        bool hasPurge = false;
    };
    /// The flag says that only files which are behind have a record of the key.
    using Visitor = std::function<base::Result<void>(const core::Record &, bool isOnlyBehind)>;

    explicit MergedFiles(base::FileSystem &files)
        : m_files(files)
    {
    }

    /// Checks every byte of the file at \a path. Corrupt if it is damaged.
    [[nodiscard]] base::Result<Checked> check(const QString &path) const;
    /// Adds the records of the \a chosen partitions. \a isBehind: the file has missed purges.
    base::Result<void> add(const Checked &checked, const core::PartitionSet &chosen,
                           bool isBehind = false);
    /// Passes the records to \a visit, tombstones included, up to the first error. Call it once.
    base::Result<void> read(const Visitor &visit);

private:
    struct Entry : core::KeyStamp
    {
        qint64 offset = 0; ///< Position of the record in its file.
        qint64 bytes = 0;
    };
    /// The records of one partition, from one base section or from one table of logs.
    struct Run
    {
        quint8 partition = 0;
        bool isBehind = false;
        std::shared_ptr<base::File> file = {}; ///< Null for the logs.
        FrameChain chain = {};                 ///< Position of the next frame.
        qint64 end = 0;
        std::vector<Entry> entries = {}; ///< The next records. The smallest key is the last one.
    };

    base::Result<void> readWhole(const QString &path, const core::PartitionSet &chosen,
                                 table::Table &logs);
    static base::Result<void> readLog(FileWindow &window, const FrameChain &start,
                                      const core::PartitionSet &chosen, DropCounts dropsAhead,
                                      table::Table &logs);
    /// Fetches the entries behind the key \a after. At the end of \a run there are none.
    base::Result<void> refill(Run &run, const QByteArray &after) const;
    [[nodiscard]] base::Result<core::Record> recordOf(const Run &run, const Entry &entry) const;

    base::FileSystem &m_files;
    table::Table m_logs;
    table::Table m_logsBehind;
    std::vector<Run> m_runs;
};

} // namespace dynakv::storage

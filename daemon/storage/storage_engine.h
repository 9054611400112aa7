// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/commit.h"
#include "daemon/storage/compaction/snapshot_writer.h"
#include "daemon/storage/file_keeper.h"
#include "daemon/storage/recovery/recovery.h"

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace dynakv::storage {

/// Opens, recovers, writes and rewrites storage.db. It has no thread of its own: the daemon runs it
/// on the storage thread (StorageWorker), the simulation calls it directly.
///
/// A commit is appended to the file, synced (in `sync` mode), applied to the table, and only then
/// reported as Done. After a failed append the file is truncated to its last whole frame, and the
/// next commit tries again.
///
/// After a failed sync nothing more is written to the file, because the system may have dropped the
/// unsynced pages and would still report the next sync as successful. Reads continue. The table
/// holds everything that was acknowledged, so rewriting it to a new file repairs the storage.
///
/// Thread: one at a time; logEnd() and metrics() may be called from any thread. \a files and
/// \a table must outlive the engine.
class StorageEngine
{
public:
    struct Options
    {
        core::Durability durability = core::Durability::Sync;
        RecoveryOptions recovery = {};
        /// How many zero bytes to reserve after the log at a time. Larger frames do not use them.
        qint64 reserveBytes = qint64{128} << 10;
    };
    using Done = std::function<void(std::size_t request, CommitResult result)>;

    StorageEngine(base::FileSystem &files, table::Table &table, Options options)
        : m_files(files)
        , m_table(table)
        , m_options(std::move(options))
    {
    }
    /// Syncs what is not synced yet, writes a seal and closes the file.
    ~StorageEngine() { close(); }
    Q_DISABLE_COPY_MOVE(StorageEngine)

    /// Opens storage.db in \a directory, an absolute path. A new file gets \a identity.
    base::Result<OpenReport> open(const QString &directory, const FileIdentity &identity);
    [[nodiscard]] const Metas &metas() const { return m_open.metas; }

    /// Writes all requests as one group commit, in one frame. Calls \a done once for each request:
    /// before the sync for those that need none, after it for the others, each group in order.
    /// A request that removes records is always synced, and those after it get a new frame.
    void commit(std::vector<CommitRequest> requests, const Done &done);
    /// Writes all requests as above. Returns the results in the order of the requests.
    std::vector<CommitResult> commit(std::vector<CommitRequest> requests);

    /// Returns whether the file holds commits that a sync would still make safe.
    [[nodiscard]] bool hasUnsynced() const;
    /// Returns whether such a sync has to happen within a second.
    [[nodiscard]] bool isSyncDue() const;
    base::Result<void> sync();

    /// Returns whether the last data is synced but no later frame records that. Until one does,
    /// recovery would take damage of that data for a torn write.
    [[nodiscard]] bool needsMark() const;
    /// Appends a mark if needed: an empty frame with the synced offset, which is not synced.
    void mark();

    /// Returns how long the last sync took, if there was one since the last call.
    std::optional<qint64> takeSyncUs() { return std::exchange(m_syncUs, std::nullopt); }

    /// Notices that storage.db was deleted, moved, replaced, truncated or overwritten.
    /// Replaces a lock that was deleted, because a second node could use the file.
    void checkFile();
    /// Returns why writes are refused until the file has been rewritten. Nothing: they are not.
    [[nodiscard]] const std::optional<base::Error> &broken() const { return m_broken; }
    /// Returns a writer for the next generation of the file: for a compaction, or to replace a
    /// broken file. The writer's steps may run on another thread while commits continue here.
    base::Result<std::unique_ptr<SnapshotWriter>> beginRewrite();
    /// Copies the newest commits to the writer's file, syncs it and replaces storage.db with it.
    /// After an error either the old file is still in use, or the engine is broken.
    base::Result<void> finishRewrite(SnapshotWriter &writer);
    void abandonRewrite();
    /// Returns the end of the committed log. A writer may copy the file up to here.
    [[nodiscard]] qint64 logEnd() const { return m_logEnd.load(std::memory_order_acquire); }

    [[nodiscard]] core::Durability durability() const { return m_options.durability; }
    [[nodiscard]] const FileIdentity &identity() const { return m_open.identity; }
    [[nodiscard]] quint64 generation() const { return m_open.generation; }
    /// Returns where the log begins. Commits that a rewrite copied into the file are before it.
    [[nodiscard]] qint64 baseBytes() const { return m_open.baseBytes; }
    /// Any thread may read the metrics. The caller that runs the engine adds its own counts.
    [[nodiscard]] StorageMetrics &metrics() { return m_metrics; }

private:
    base::Result<void> makeDirectory(const QString &directory);
    base::Result<void> syncAncestors(const QString &directory);
    base::Result<bool> hasFile();
    base::Result<void> lockAgain();
    base::Error whyDeleted();
    base::Result<void> checkPath();
    void checkLastFrame();
    [[nodiscard]] core::Durability modeOf(const CommitRequest &request) const;
    void commitFrame(std::span<CommitRequest> requests, const Done &done);
    /// Removes the records that the table already holds in the same or a newer version. Replication
    /// and repair may deliver the same record several times.
    void dropKnownRecords(CommitRequest &request) const;
    base::Result<void> writeFrame(FrameBuilder &frame);
    base::Result<void> append(QByteArrayView frame);
    void reserveSpace(qint64 end, qint64 frameBytes);
    base::Result<void> removeHalfFrame();
    void apply(const CommitRequest &request);
    [[nodiscard]] SnapshotWriter::Source source() const;
    base::Result<void> swapFiles(SnapshotWriter &writer);
    base::Result<void> reopen(const FrameChain &chain);
    base::Error markBroken(const base::Error &why);
    void close();

    base::FileSystem &m_files;
    table::Table &m_table;
    Options m_options;
    DataPaths m_paths{QString()};
    std::unique_ptr<base::FileLock> m_lock;
    OpenFile m_open;
    FrameBuilder m_frame;
    QByteArray m_lastHead;   ///< The first bytes of the last frame that was written to this file.
    qint64 m_lastOffset = 0; ///< The offset of that frame.
    QByteArray m_zeros;      ///< Allocated on first use.
    qint64 m_dataEnd = 0;    ///< End of the last frame with records or metas.
    qint64 m_ackedEnd = 0;   ///< End of the last frame with an acknowledged commit.
    qint64 m_syncedEnd = 0;  ///< Everything before it is on the disk.
    qint64 m_statedEnd = 0;  ///< The synced end that the file itself records.
    bool m_isSealed = false; ///< The last frame is a seal.
    bool m_hasInterval = false;  ///< A commit in `interval` mode is not synced yet.
    bool m_hasHalfFrame = false; ///< Part of a failed write may follow the last frame.
    bool m_isClosing = false;
    std::optional<base::Error> m_broken;
    std::optional<qint64> m_syncUs;
    /// Rises when the file breaks or is replaced. A rewrite that began before that is useless.
    quint64 m_epoch = 0;
    quint64 m_writerEpoch = 0; ///< Value of m_epoch when the current rewrite began.
    std::atomic<qint64> m_logEnd = 0;
    StorageMetrics m_metrics;
};

} // namespace dynakv::storage

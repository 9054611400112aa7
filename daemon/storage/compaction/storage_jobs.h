// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/compaction/rewrite_pacer.h"
#include "daemon/storage/disk_reserve.h"
#include "daemon/storage/file_keeper.h"
#include "daemon/storage/storage_engine.h"
#include "shared/base/task_thread.h"

#include <condition_variable>
#include <memory>
#include <mutex>

namespace dynakv::storage {

/// Runs compactions and the repair of a broken file while commits continue. One job runs
/// at a time, on a thread of its own. It reads the table and the committed log. It needs the
/// storage thread only briefly: when it begins, and when it replaces the file at the end.
///
/// Thread: any; the owner's for start() and stop(), the storage thread for startIfNeeded() and
/// setStatus(). The engine and the reserve must outlive this object.
class StorageJobs final : public FileKeeper
{
public:
    /// Runs a task on the storage thread between two commits and returns when it is done.
    using OnStorageThread = std::function<void(const std::function<void()> &task)>;

    StorageJobs(StorageEngine &engine, table::Table &table, DiskReserve &reserve,
                OnStorageThread onStorageThread)
        : m_engine(engine)
        , m_table(table)
        , m_reserve(reserve)
        , m_onStorageThread(std::move(onStorageThread))
    {
    }
    ~StorageJobs() override { stop(); }

    /// Allows jobs. Call it after the engine has opened the file. Pass \a mustRewrite if one of the
    /// two superblocks is damaged; the file is then rewritten soon.
    void start(bool mustRewrite);
    /// Stops the running job and allows no more jobs. Must not be called on the storage thread,
    /// because the job may still need that thread to finish.
    void stop();

    /// Sets what status() returns, except for the dead bytes and the failure of a compaction.
    void setStatus(FileStatus status);
    /// Says whether the storage thread waits for the disk in its periodic work. After 5 s of that,
    /// status() reports the file as broken. A hang that the system's cache hides is not noticed.
    void setWaiting(bool isWaiting);
    /// Starts a repair if the engine is broken, or a compaction if the file holds too much
    /// superseded data. The storage thread calls it regularly. \a syncUs is the duration of the
    /// last sync, if there was one since the last call.
    void startIfNeeded(std::optional<qint64> syncUs, qint64 nowUs);

    base::Result<quint64> compact() override;
    [[nodiscard]] std::optional<StorageJob> job(quint64 id) const override;
    [[nodiscard]] std::vector<StorageJob> jobs() const override;
    [[nodiscard]] FileStatus status() const override;
    [[nodiscard]] const StorageMetrics &metrics() const override { return m_engine.metrics(); }

private:
    /// The end of the log at a point in time.
    struct Mark
    {
        qint64 us = 0;
        qint64 logEnd = 0;
    };

    base::Result<quint64> begin(StorageJob job, const base::Result<void> &freeSpace = {});
    void run(StorageJob job);
    base::Result<void> rewrite(StorageJob &job);
    base::Result<void> writeBase(SnapshotWriter &writer, StorageJob &job);
    base::Result<void> catchUp(SnapshotWriter &writer);
    base::Result<void> throttle(qint64 bytes, const Mark &start);
    [[nodiscard]] bool isCompactionWorthIt() const;
    void setWhyNotCompacted(const QByteArray &why);
    void publish(const StorageJob &job);
    /// Waits. Fails if the node is stopping.
    base::Result<void> wait(qint64 us);

    StorageEngine &m_engine;
    table::Table &m_table;
    DiskReserve &m_reserve;
    OnStorageThread m_onStorageThread;

    /// Guards the members from here to m_thread. Commits need it, so nothing waits or uses the disk
    /// while it holds this mutex.
    mutable std::mutex m_mutex;
    FileStatus m_status;
    QByteArray m_whyNotCompacted;
    std::optional<qint64> m_waitBeganUs;
    std::condition_variable m_stopping;
    base::JobList<StorageJob> m_jobs;
    bool m_isStopping = true; ///< It is also true before start().
    bool m_isRunning = false;
    qint64 m_stepBeganUs = 0; ///< When the running job last went on.
    bool m_mustRewrite = false;
    RewritePacer m_pacer;
    std::unique_ptr<base::TaskThread> m_thread; ///< The thread exists from start() to stop().

    /// Only larger files are compacted automatically. Set by start(), smaller on a small disk.
    qint64 m_compactFromBytes = 0;
    // Storage thread only:
    qint64 m_nextCheckUs = 0;   ///< When startIfNeeded() looks at the file again.
    qint64 m_nextWarningUs = 0; ///< Earliest time of the next warning that space is missing.
    qint64 m_healRetryUs = 0;   ///< Time between the last two attempts to repair the file.
};

} // namespace dynakv::storage

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/commit.h"
#include "daemon/storage/disk_reserve.h"
#include "daemon/storage/file_keeper.h"
#include "daemon/storage/recovery/recovery.h"
#include "daemon/table/table.h"
#include "shared/base/file_system.h"
#include "shared/base/result.h"

#include <QString>

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>

namespace dynakv::storage {

class StorageEngine;
class StorageJobs;

/// Owns storage.db, its lock and the storage thread, the only thread that writes the file. Commits
/// that arrive during a sync are written together as the next batch (group commit). In `sync` mode
/// a commit is applied to the table and completed only after it was synced. Compaction and
/// the repair of a broken file run on another thread (StorageJobs).
///
/// Thread: the owner's for open() and the destructor, any for commit(). Completions run on the
/// storage thread. Commits with the same durability complete in the order in which they were made.
/// While 256 MiB are waiting to be written, further commits fail.
class StorageWorker
{
public:
    using Completion = std::function<void(CommitResult)>;

    /// \a table must outlive the worker. After open() only the worker may change it.
    StorageWorker(base::FileSystem &files, table::Table &table, core::Durability durability,
                  FollowMetas followMetas = {});
    /// Completes all pending commits, then closes the file.
    ~StorageWorker();

    /// Creates the directory if it does not exist, locks it, loads `storage.db` into the table and
    /// starts the storage thread. In `memory` mode there is no file.
    ///
    /// Errors say what is wrong and what to do: Busy (another process uses the directory), Denied,
    /// Corrupt, Unsupported, NoSpace, Io. An unreadable file is never replaced by an empty one.
    base::Result<OpenReport> open(const QString &directory);
    /// Returns the metas that open() read from the file. Later commits do not change them.
    [[nodiscard]] const Metas &metas() const { return m_metas; }

    /// Writes \a request and calls \a done with the result, immediately if open() has not
    /// succeeded.
    void commit(CommitRequest request, Completion done);
    /// Runs \a task on the storage thread after all earlier commits are completed and before any
    /// later one is applied, so that the table does not change while it runs.
    void runBetweenCommits(std::function<void()> task);
    /// Runs \a task as above and waits until it is done.
    void runAndWait(const std::function<void()> &task);
    /// Frees enough space for the first commits, also on a full disk. Only for startup.
    void makeSpaceForStart();
    /// Commits and waits for the result. Only for startup, before the event loops run.
    base::Result<void> commitAndWait(CommitRequest request);
    /// Moves the clock of the periodic work forward, so that a test need not wait for that work.
    void advanceClock(std::chrono::seconds time) { m_aheadS += time.count(); }

    [[nodiscard]] core::Durability durability() const { return m_durability; }

    /// Returns what operators can do with the file. It lives as long as the worker.
    [[nodiscard]] FileKeeper &keeper() const;

private:
    class Alarm;
    using Clock = std::chrono::steady_clock;

    /// Either a commit or a task.
    struct Job
    {
        CommitRequest request = {};
        Completion done = {};
        std::function<void()> task = {};
        qsizetype bytes = 0;
        /// Why the job was refused. It still completes in order with the others.
        std::optional<CommitResult> refusal = {};
    };
    using Batch = std::vector<Job>;

    [[nodiscard]] std::chrono::seconds ahead() const
    {
        return std::chrono::seconds(m_aheadS.load());
    }
    [[nodiscard]] Clock::time_point workClock() const { return Clock::now() + ahead(); }
    void push(Job job);
    void run();
    Batch takeBatch();
    void commitBatch(Batch batch);
    void syncIfDue();
    /// Returns when the next periodic work is due, if any is.
    [[nodiscard]] std::optional<Clock::time_point> nextWorkTime() const;
    void doPeriodicWork();
    void publishStatus();
    void refuse(Job &job, CommitResult::Status why, QByteArray detail) const;

    /// From open() until the storage thread has ended, only that thread uses it.
    std::unique_ptr<StorageEngine> m_engine;
    core::Durability m_durability = core::Durability::Sync;
    DiskReserve m_reserve;
    std::unique_ptr<StorageJobs> m_rewrites;
    Metas m_metas;
    std::atomic<bool> m_isOpen = false;
    std::atomic<qint64> m_aheadS = 0;
    // Storage thread only:
    Clock::time_point m_nextSync = {};
    Clock::time_point m_nextMark = {};
    Clock::time_point m_nextStatus = {};
    Clock::time_point m_nextMeasurement = {};

    const std::shared_ptr<Alarm> m_alarm;
    mutable std::mutex m_mutex; ///< Guards the members below, which other threads use too.
    std::deque<Job> m_jobs;
    qsizetype m_queuedBytes = 0;
    bool m_isStopping = false;

    std::thread m_thread;
};

/// Returns an identity for a new file: a random id and the current time.
FileIdentity newFileIdentity();

} // namespace dynakv::storage

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/counter.h"
#include "shared/base/file_system.h"
#include "shared/base/histogram.h"
#include "shared/base/job.h"
#include "shared/base/result.h"

#include <QString>

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace dynakv::storage {

/// The progress and result of a compaction, backup or repair of the data file.
struct StorageJob : base::Job
{
    enum class Kind : quint8 {
        Compaction,
        Backup,
        Healing, ///< A compaction that replaces a file which can no longer be written safely.
    };

    Kind kind = Kind::Compaction;
    QString path = {};      ///< Path of the backup.
    qint64 bytes = 0;       ///< Size of the new file.
    qint64 pausedUs = 0;    ///< How long commits had to wait for the job.
    QByteArray sha256 = {}; ///< Hash of a finished backup, in hex.
    bool operator==(const StorageJob &) const = default;
};
QByteArray toText(StorageJob::Kind kind);

/// The state of the data file, for operators.
struct FileStatus
{
    qint64 fileBytes = 0;   ///< Without the space reserved after the log.
    qint64 baseBytes = 0;   ///< Bytes before the log, see StorageEngine::baseBytes().
    quint64 generation = 0; ///< 1 for a new file, one more after each rewrite; 0 if there is none.
    QByteArray broken = {}; ///< Why writes are refused; empty if they are not.
    qint64 deadBytes = 0;   ///< Estimate of what a compaction would save.
    quint32 diskUsedPermille = 0; ///< See DiskReserve.
    qint64 diskRoomBytes = -1;    ///< See DiskReserve.
    qint64 heldBytes = -1;        ///< The keys and values in the table at the time of that room.
    bool refusesCopies = false;   ///< See DiskReserve.
    QByteArray whyFull = {};      ///< Why clients' values are refused; empty if they are not.
    /// Why a compaction that is due has failed or cannot begin; empty if it has not.
    QByteArray whyNotCompacted = {};
    bool isJobStuck = false; ///< The running job has waited for the disk for 15 s.
    bool operator==(const FileStatus &) const = default;
};

/// A backup that is kept on this node.
struct BackupFile
{
    QByteArray name = {};
    qint64 bytes = 0;
    QByteArray sha256 = {}; ///< In hex. Empty if it is not known.
    bool operator==(const BackupFile &) const = default;
};
/// The names of temporary backups begin with a dot. They are not listed, and the next start removes
/// them. Other names must not begin with a dot.
inline constexpr char kTemporaryBackupMark = '.';

/// Counters and timings of the data file since the process started. Only the storage thread updates
/// them, except `jobs`, which the thread that runs a job updates. Any thread may read them.
struct StorageMetrics
{
    base::Counter commits;        ///< Requests that succeeded.
    base::Counter commitsNoSpace; ///< Requests that failed because the disk was full.
    base::Counter commitsFailed;  ///< Requests that failed for another reason.
    base::Counter records;        ///< Records applied to the table.
    base::Counter bytesWritten; ///< Bytes appended to the file, without rewrites of the whole file.
    base::Counter syncsFailed;
    base::Histogram syncUs;       ///< Duration of each sync of the file.
    base::Histogram batchCommits; ///< Requests in each group commit.
    base::Histogram commitUs;     ///< Duration of each group commit, its sync included.
    /// Finished jobs, by StorageJob::Kind and by whether they failed.
    std::array<std::array<base::Counter, 2>, 3> jobs;
};

/// What operators can do with the data file while the node runs: start a compaction, make and read
/// backups, and ask for jobs, status and metrics. StorageJobs implements it; tests use a fake.
///
/// Thread: any. No call waits for a job to finish.
class FileKeeper
{
public:
    /// Returns the next part of a file, and no bytes at its end.
    using NextPart = std::function<base::Result<QByteArray>()>;

    virtual ~FileKeeper() = default;

    /// Starts a compaction and returns the id of its job. Conflict if a job is running, NoSpace if
    /// a second file does not fit on the disk, Unavailable if there is no file.
    virtual base::Result<quint64> compact() = 0;
    /// Starts a backup and returns the id of its job. It writes `backups/NAME.db` in the data
    /// directory and the hash of that file to `NAME.db.sha256`. Errors as above, also Conflict if a
    /// backup of that name exists, and Invalid unless \a name has 1 to 100 of the characters A-Z
    /// a-z 0-9 . _ -.
    virtual base::Result<quint64> backup(const QByteArray &name) = 0;
    /// Returns a backup that needs no disk, see MemoryBackup. It must not outlive the keeper.
    [[nodiscard]] virtual NextPart backupFromMemory() const = 0;
    /// Returns the backups that are kept on this node, sorted by name.
    [[nodiscard]] virtual base::Result<std::vector<BackupFile>> backups() const = 0;
    /// Opens a backup for reading. NotFound if there is none of that name.
    [[nodiscard]] virtual base::Result<std::unique_ptr<base::File>>
    openBackup(const QByteArray &name) const = 0;
    /// Deletes a backup. If it is being written, its job ends. NotFound if there is none.
    virtual base::Result<void> removeBackup(const QByteArray &name) = 0;
    [[nodiscard]] virtual std::optional<StorageJob> job(quint64 id) const = 0;
    /// Returns the most recent jobs, newest first.
    [[nodiscard]] virtual std::vector<StorageJob> jobs() const = 0;
    [[nodiscard]] virtual FileStatus status() const = 0;
    [[nodiscard]] virtual const StorageMetrics &metrics() const = 0;
};

} // namespace dynakv::storage

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/counter.h"
#include "shared/base/file_system.h"
#include "shared/base/histogram.h"
#include "shared/base/job.h"
#include "shared/base/result.h"

#include <array>
#include <optional>
#include <vector>

namespace dynakv::storage {

/// The progress and result of a compaction or repair of the data file.
struct StorageJob : base::Job
{
    enum class Kind : quint8 {
        Compaction,
        Healing, ///< A compaction that replaces a file which can no longer be written safely.
    };

    Kind kind = Kind::Compaction;
    qint64 bytes = 0;    ///< Size of the new file.
    qint64 pausedUs = 0; ///< How long commits had to wait for the job.
    bool operator==(const StorageJob &) const = default;
};
QByteArray toText(StorageJob::Kind kind);

/// The state of the data file, for operators.
struct FileStatus
{
    qint64 fileBytes = 0;   ///< The size without the space reserved after the log.
    qint64 baseBytes = 0;   ///< Bytes before the log, see StorageEngine::baseBytes().
    quint64 generation = 0; ///< 1 for a new file, one more after each rewrite; 0 if there is none.
    QByteArray broken = {}; ///< Why writes are refused; empty if they are not.
    qint64 deadBytes = 0;   ///< Estimate of what a compaction would save.
    quint32 diskUsedPermille = 0; ///< See DiskReserve.
    qint64 diskFreeBytes = -1;    ///< See DiskReserve.
    qint64 heldBytes = -1; ///< The keys and values in the table when diskFreeBytes was measured.
    bool refusesCopies = false; ///< See DiskReserve.
    QByteArray whyFull = {};    ///< Why clients' values are refused; empty if they are not.
    /// Why a compaction that is due has failed or cannot begin; empty if it has not.
    QByteArray whyNotCompacted = {};
    bool isJobStuck = false; ///< The running job has waited for the disk for 15 s.
    bool operator==(const FileStatus &) const = default;
};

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
    std::array<std::array<base::Counter, 2>, 2> jobs;
};

/// What operators can do with the data file while the node runs: start a compaction, and ask for
/// jobs, status and metrics. StorageJobs implements it; tests use a fake.
///
/// Thread: any. No call waits for a job to finish.
class FileKeeper
{
public:
    virtual ~FileKeeper() = default;

    /// Starts a compaction and returns the id of its job. Conflict if a job is running, NoSpace if
    /// a second file does not fit on the disk, Unavailable if there is no file.
    virtual base::Result<quint64> compact() = 0;
    [[nodiscard]] virtual std::optional<StorageJob> job(quint64 id) const = 0;
    /// Returns the most recent jobs, newest first.
    [[nodiscard]] virtual std::vector<StorageJob> jobs() const = 0;
    [[nodiscard]] virtual FileStatus status() const = 0;
    [[nodiscard]] virtual const StorageMetrics &metrics() const = 0;
};

} // namespace dynakv::storage

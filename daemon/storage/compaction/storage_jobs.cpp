// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/compaction/storage_jobs.h"

#include "shared/base/monotonic_clock.h"

#include <QDateTime>
#include <QLoggingCategory>

#include <algorithm>
#include <chrono>

namespace dynakv::storage {
namespace {

Q_LOGGING_CATEGORY(lcJobs, "dynakv.storage.jobs")

/// When less of the log than this is left to copy, the storage thread copies the rest and replaces
/// the file, while commits wait.
constexpr qint64 kLogRemainderBytes = qint64{64} << 10;
constexpr qint64 kCopyStepBytes = qint64{256} << 10;
constexpr int kCatchUpRoundsMax = 20;
/// Smaller files are never compacted automatically.
constexpr qint64 kCompactFromBytes = qint64{64} << 20;
/// On a small disk compactions start at this fraction (1/n) of it, so that a copy still fits.
constexpr qint64 kCompactFromDiskShare = 4;
/// Superseded data below this size is not worth a compaction, even on a full disk.
constexpr qint64 kTightDeadBytesMin = qint64{1} << 20;
constexpr qint64 kCheckIntervalUs = 1'000'000;
constexpr qint64 kStuckUs = 5'000'000;
constexpr qint64 kJobStuckUs = 15'000'000;
constexpr qint64 kRetryUsMax = 60'000'000;

} // namespace

QByteArray toText(StorageJob::Kind kind)
{
    constexpr const char *names[] = {"compaction", "healing"};
    return names[static_cast<std::size_t>(kind)];
}

void StorageJobs::start(bool mustRewrite)
{
    m_compactFromBytes = kCompactFromBytes;
    if (const qint64 disk = m_reserve.totalBytes(); disk > 0)
        m_compactFromBytes = qMin(kCompactFromBytes, disk / kCompactFromDiskShare);
    m_thread = std::make_unique<base::TaskThread>();
    const std::scoped_lock lock(m_mutex);
    m_mustRewrite = mustRewrite;
    m_isStopping = false;
}

void StorageJobs::stop()
{
    {
        const std::scoped_lock lock(m_mutex);
        m_isStopping = true;
    }
    m_stopping.notify_all();
    m_thread.reset();
}

/// \a space is the check of the disk. It counts only if no job runs, because a job uses space too.
base::Result<quint64> StorageJobs::begin(StorageJob job, const base::Result<void> &freeSpace)
{
    const std::scoped_lock lock(m_mutex);
    if (m_isStopping)
        return base::Error{base::ErrorCode::Unavailable, "storage is not open"};
    if (m_isRunning)
        return base::Error{base::ErrorCode::Conflict,
                           "a " + toText(m_jobs.all().front().kind) + " is already running (" +
                               QByteArray::number(m_jobs.all().front().id) + ')'};
    if (!freeSpace)
        return freeSpace.error();
    if (const auto started = m_thread->start(); !started)
        return started.error();
    job.startedMs = QDateTime::currentMSecsSinceEpoch();
    job.recordsExpected = static_cast<quint64>(m_table.recordCount());
    m_jobs.add(job);
    m_isRunning = true;
    m_stepBeganUs = base::monotonicUs();
    m_pacer.begin(m_stepBeganUs);
    m_thread->post([this, job] { run(job); });
    return job.id;
}

base::Result<quint64> StorageJobs::compact()
{
    return begin({{}, StorageJob::Kind::Compaction}, m_reserve.checkCopy());
}

bool StorageJobs::isCompactionWorthIt() const
{
    const qint64 file = m_engine.logEnd();
    const qint64 live = m_reserve.liveBytes();
    // On a disk that is nearly full, superseded data of an eighth is enough.
    if (m_reserve.isTight() && file - live > qMax(live / 8, kTightDeadBytesMin))
        return true;
    // The first condition saves disk space. The second shortens the next start, because the base
    // section loads much faster than the log. The log has to grow as long as the base first, so
    // that all data is rewritten only once on average.
    return file > m_compactFromBytes && (live < file / 2 || file > 2 * m_engine.baseBytes());
}

void StorageJobs::setStatus(FileStatus status)
{
    const std::scoped_lock lock(m_mutex);
    m_status = std::move(status);
}

void StorageJobs::setWaiting(bool isWaiting)
{
    const std::scoped_lock lock(m_mutex);
    m_waitBeganUs = isWaiting ? std::optional(base::monotonicUs()) : std::nullopt;
}

void StorageJobs::setWhyNotCompacted(const QByteArray &why)
{
    const std::scoped_lock lock(m_mutex);
    m_whyNotCompacted = why;
}

FileStatus StorageJobs::status() const
{
    std::unique_lock lock(m_mutex);
    FileStatus status = m_status;
    if (m_waitBeganUs && base::monotonicUs() - *m_waitBeganUs >= kStuckUs)
        status.broken = "its disk does not answer";
    status.isJobStuck = m_isRunning && base::monotonicUs() - m_stepBeganUs >= kJobStuckUs;
    if (status.broken.isEmpty()) // A broken file is reported as such.
        status.whyNotCompacted = status.isJobStuck ? "its disk does not answer" : m_whyNotCompacted;
    lock.unlock();
    if (status.generation != 0)
        status.deadBytes = std::max<qint64>(m_engine.logEnd() - m_reserve.liveBytes(), 0);
    return status;
}

void StorageJobs::startIfNeeded(std::optional<qint64> syncUs, qint64 nowUs)
{
    StorageJob job;
    bool mustRewrite = false;
    {
        const std::scoped_lock lock(m_mutex);
        mustRewrite = m_mustRewrite;
        if (syncUs)
            m_pacer.addSync(*syncUs, base::monotonicUs());
        if (nowUs < m_nextCheckUs || m_isRunning || m_isStopping)
            return;
    }
    m_nextCheckUs = nowUs + kCheckIntervalUs;
    if (m_engine.broken()) {
        job.kind = StorageJob::Kind::Healing;
        m_healRetryUs = qBound(kCheckIntervalUs, 2 * m_healRetryUs, kRetryUsMax);
        m_nextCheckUs = nowUs + m_healRetryUs;
    } else {
        m_healRetryUs = 0;
        if (!mustRewrite && !isCompactionWorthIt())
            return setWhyNotCompacted({});
        if (const auto checked = m_reserve.checkCopy(); !checked) {
            if (nowUs >= m_nextWarningUs)
                qCWarning(lcJobs, "cannot compact storage.db: %s",
                          checked.error().message.constData());
            m_nextWarningUs = qMax(m_nextWarningUs, nowUs + kRetryUsMax);
            return setWhyNotCompacted(checked.error().message);
        }
    }
    if (const auto begun = begin(std::move(job)); !begun)
        qCWarning(lcJobs, "%s", begun.error().message.constData());
}

void StorageJobs::run(StorageJob job)
{
    const auto done = rewrite(job);
    m_reserve.setCopied({}); // Not earlier, because the old file has used its space until now.
    job.endedMs = QDateTime::currentMSecsSinceEpoch();
    job.state = done ? StorageJob::State::Done : StorageJob::State::Failed;
    m_engine.metrics().jobs.at(static_cast<std::size_t>(job.kind)).at(done ? 0 : 1).add();
    if (done) {
        qCInfo(lcJobs, "%s: %llu records, %lld bytes in %lld ms, commits waited %lld us",
               toText(job.kind).constData(), static_cast<unsigned long long>(job.records),
               static_cast<long long>(job.bytes),
               static_cast<long long>(job.endedMs - job.startedMs),
               static_cast<long long>(job.pausedUs));
    } else {
        job.detail = done.error().message;
        qCWarning(lcJobs, "%s failed: %s", toText(job.kind).constData(), job.detail.constData());
    }
    publish(job);
    const std::scoped_lock lock(m_mutex);
    m_mustRewrite = m_mustRewrite && !done;
    m_whyNotCompacted = job.detail;
    m_pacer.end();
    m_isRunning = false;
}

void StorageJobs::publish(const StorageJob &job)
{
    const std::scoped_lock lock(m_mutex);
    m_jobs.update(job);
}

base::Result<void> StorageJobs::wait(qint64 us)
{
    std::unique_lock lock(m_mutex);
    m_stepBeganUs = base::monotonicUs() + us;
    if (us > 0)
        m_stopping.wait_for(lock, std::chrono::microseconds(us), [this] { return m_isStopping; });
    if (m_isStopping)
        return base::Error{base::ErrorCode::Unavailable, "the node is stopping"};
    return {};
}

base::Result<void> StorageJobs::writeBase(SnapshotWriter &writer, StorageJob &job)
{
    constexpr qint64 kPublishUs = 100'000;
    qint64 publishUs = 0;
    const Mark start{base::monotonicUs(), m_engine.logEnd()};
    for (bool isDone = false; !isDone;) {
        const qint64 before = writer.writtenBytes();
        const auto step = writer.step();
        if (!step)
            return step.error();
        isDone = *step;
        if (const auto throttled = throttle(writer.writtenBytes() - before, start); !throttled)
            return throttled;
        const qint64 now = base::monotonicUs();
        if (now < publishUs)
            continue;
        publishUs = now + kPublishUs;
        job.records = qMin(writer.writtenRecords(), job.recordsExpected);
        job.bytes = writer.writtenBytes();
        m_reserve.setCopied(job.bytes);
        publish(job);
    }
    job.records = writer.index().records();
    return catchUp(writer);
}

/// Copies the commits made since the walk began. Each round copies what was committed during the
/// previous one. The rounds get shorter because copying is faster than committing.
base::Result<void> StorageJobs::catchUp(SnapshotWriter &writer)
{
    const Mark start{base::monotonicUs(), m_engine.logEnd()};
    for (int round = 0; round < kCatchUpRoundsMax; ++round) {
        const qint64 end = m_engine.logEnd();
        while (writer.logOffset() < end) {
            const qint64 before = writer.logOffset();
            if (const auto copied = writer.copyLog(end, kCopyStepBytes); !copied)
                return copied;
            if (const auto throttled = throttle(writer.logOffset() - before, start); !throttled)
                return throttled;
        }
        if (const auto synced = writer.sync(); !synced)
            return synced;
        if (m_engine.logEnd() - writer.logOffset() < kLogRemainderBytes)
            break;
    }
    return {};
}

/// Waits after \a bytes were written, so that commits get their share of the disk. What they write
/// meanwhile takes space in both files. So the job stays faster than they have been since \a start.
base::Result<void> StorageJobs::throttle(qint64 bytes, const Mark &start)
{
    constexpr double kTimesFaster = 4;
    const auto grown = static_cast<double>(m_engine.logEnd() - start.logEnd);
    const auto tookUs = static_cast<double>(qMax(qint64{1}, base::monotonicUs() - start.us));
    const double bytesPerSecondMin = kTimesFaster * 1e6 * grown / tookUs;
    qint64 us = 0;
    {
        const std::scoped_lock lock(m_mutex);
        us = m_pacer.pauseUs(bytes, base::monotonicUs(), bytesPerSecondMin);
    }
    return wait(us);
}

base::Result<void> StorageJobs::rewrite(StorageJob &job)
{
    base::Result<std::unique_ptr<SnapshotWriter>> writer = base::Error{};
    m_onStorageThread([&] { writer = m_engine.beginRewrite(); });
    if (!writer)
        return writer.error();
    m_reserve.setCopied(0);
    auto done = writeBase(**writer, job);
    m_onStorageThread([&] {
        const qint64 start = base::monotonicUs();
        if (done)
            done = m_engine.finishRewrite(**writer);
        if (!done)
            m_engine.abandonRewrite();
        job.pausedUs = base::monotonicUs() - start;
    });
    job.bytes = (*writer)->writtenBytes();
    return done;
}

std::optional<StorageJob> StorageJobs::job(quint64 id) const
{
    const std::scoped_lock lock(m_mutex);
    return m_jobs.find(id);
}

std::vector<StorageJob> StorageJobs::jobs() const
{
    const std::scoped_lock lock(m_mutex);
    return m_jobs.all();
}

} // namespace dynakv::storage

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/storage_worker.h"

#include "daemon/storage/compaction/storage_jobs.h"
#include "daemon/storage/format/frame_codec.h"
#include "daemon/storage/storage_engine.h"
#include "shared/base/mailbox.h"
#include "shared/base/start_thread.h"

#include <QDateTime>
#include <QDir>
#include <QLoggingCategory>
#include <QRandomGenerator>
#include <QThread>

#include <algorithm>
#include <condition_variable>
#include <future>
#include <numeric>

namespace dynakv::storage {
namespace {

Q_LOGGING_CATEGORY(lcWorker, "dynakv.storage.worker")

constexpr qsizetype kBatchBytesMax = qsizetype{4} << 20;
constexpr qsizetype kQueuedBytesMax = qsizetype{256} << 20;
constexpr auto kSyncInterval = std::chrono::seconds(1);
/// Time after the last commit until a mark is appended to the file (see StorageEngine::mark()).
constexpr auto kMarkAfter = std::chrono::seconds(1);
constexpr auto kMeasureInterval = std::chrono::seconds(1);
constexpr auto kStatusInterval = std::chrono::milliseconds(100);
/// The storage thread is woken when the turn of the posting thread ends, and earlier if this many
/// jobs wait.
constexpr std::size_t kJobsPerWake = 64;
constexpr int kLoadThreadsMax = table::Table::kLoadGroups;

} // namespace

FileIdentity newFileIdentity()
{
    FileIdentity identity;
    identity.fileId.resize(kFileIdBytes);
    for (char &byte : identity.fileId)
        byte = static_cast<char>(QRandomGenerator::system()->generate());
    identity.createdMs = QDateTime::currentMSecsSinceEpoch();
    return identity;
}

/// Wakes the storage thread.
class StorageWorker::Alarm final : public base::Waker
{
public:
    void wake() override { changed.notify_one(); }

    std::condition_variable changed;
};

StorageWorker::StorageWorker(base::FileSystem &files, table::Table &table,
                             core::Durability durability, FollowMetas followMetas)
    : m_engine(std::make_unique<StorageEngine>(
          files, table,
          StorageEngine::Options{
              durability,
              {qBound(1, QThread::idealThreadCount(), kLoadThreadsMax), std::move(followMetas)}}))
    , m_durability(durability)
    , m_reserve(files, table)
    , m_rewrites(std::make_unique<StorageJobs>(
          *m_engine, table, m_reserve,
          [this](const std::function<void()> &task) { runAndWait(task); }))
    , m_alarm(std::make_shared<Alarm>())
{
}

StorageWorker::~StorageWorker()
{
    if (!m_thread.joinable())
        return;
    // A job that is being stopped may still need to run a task on the storage thread.
    m_rewrites->stop();
    {
        const std::scoped_lock lock(m_mutex);
        m_isStopping = true;
    }
    m_alarm->wake();
    m_thread.join();
}

base::Result<OpenReport> StorageWorker::open(const QString &directory)
{
    const QString absolute = QDir::cleanPath(QDir::current().absoluteFilePath(directory));
    auto report = m_engine->open(absolute, newFileIdentity());
    if (!report)
        return report;
    m_metas = m_engine->metas();
    m_isOpen = true;
    if (m_durability != core::Durability::Memory) {
        m_reserve.start(absolute);
        m_rewrites->start(report->isSuperblockDamaged);
    }
    publishStatus();
    auto thread = base::startThread([this] { run(); });
    if (!thread) {
        m_rewrites->stop();
        m_isOpen = false;
        return thread.error();
    }
    m_thread = *std::move(thread);
    return report;
}

void StorageWorker::commit(CommitRequest request, Completion done)
{
    const qsizetype bytes = encodedSize(request);
    push({.request = std::move(request), .done = std::move(done), .bytes = bytes});
}

void StorageWorker::runBetweenCommits(std::function<void()> task)
{
    push({.task = std::move(task)});
}

void StorageWorker::push(Job job)
{
    if (!m_isOpen) {
        if (job.done)
            job.done({CommitResult::Status::Failed, m_durability, "storage.db is not open"});
        return;
    }
    std::size_t waiting = 0;
    {
        const std::scoped_lock lock(m_mutex);
        if (m_queuedBytes + job.bytes > kQueuedBytesMax)
            refuse(job, CommitResult::Status::Failed,
                   "the disk is too slow: 256 MiB are already waiting to be written");
        m_queuedBytes += job.bytes;
        m_jobs.push_back(std::move(job));
        waiting = m_jobs.size();
    }
    if (waiting == 1)
        base::Wakes::request(m_alarm);
    else if (waiting % kJobsPerWake == 0)
        m_alarm->wake();
}

void StorageWorker::refuse(Job &job, CommitResult::Status why, QByteArray detail) const
{
    job.refusal = {why, m_durability, std::move(detail)};
    job.request = {};
    job.bytes = 0;
}

void StorageWorker::runAndWait(const std::function<void()> &task)
{
    std::promise<void> done;
    runBetweenCommits([&] {
        task();
        m_nextStatus = m_nextMeasurement = {}; // The task may have replaced the file.
        done.set_value();
    });
    done.get_future().wait();
}

void StorageWorker::run()
{
    for (;;) {
        Batch batch = takeBatch();
        if (batch.empty())
            return;
        if (batch.front().task) {
            batch.front().task();
            doPeriodicWork();
            continue;
        }
        const auto start = workClock();
        commitBatch(std::move(batch));
        const auto end = workClock();
        m_nextMark = end + kMarkAfter;
        m_engine->metrics().commitUs.add(
            std::chrono::duration_cast<std::chrono::microseconds>(end - start).count());
        doPeriodicWork();
    }
}

/// Waits for jobs and returns one task or a batch of commits; nothing when the worker stops.
StorageWorker::Batch StorageWorker::takeBatch()
{
    const auto isReady = [this] { return !m_jobs.empty() || m_isStopping; };
    std::unique_lock lock(m_mutex);
    while (!isReady()) {
        const auto workTime = nextWorkTime();
        if (!workTime) {
            m_alarm->changed.wait(lock, isReady);
        } else if (!m_alarm->changed.wait_until(lock, *workTime - ahead(), isReady)) {
            lock.unlock();
            doPeriodicWork();
            lock.lock();
        }
    }
    Batch batch;
    qsizetype bytes = 0;
    while (!m_jobs.empty()) {
        const Job &next = m_jobs.front();
        const bool isAlone = next.task != nullptr;
        if (!batch.empty() && (isAlone || bytes + next.bytes > kBatchBytesMax))
            break;
        bytes += next.bytes;
        batch.push_back(std::move(m_jobs.front()));
        m_jobs.pop_front();
        if (isAlone)
            break;
    }
    m_queuedBytes -= bytes;
    return batch;
}

std::optional<StorageWorker::Clock::time_point> StorageWorker::nextWorkTime() const
{
    if (m_engine->isSyncDue())
        return m_nextSync;
    if (m_durability == core::Durability::Memory)
        return std::nullopt;
    return m_engine->needsMark() ? std::min(m_nextMark, m_nextMeasurement) : m_nextMeasurement;
}

void StorageWorker::doPeriodicWork()
{
    syncIfDue();
    const auto now = workClock();
    if (now >= m_nextMeasurement) {
        m_nextMeasurement = now + kMeasureInterval;
        m_rewrites->setWaiting(true);
        m_reserve.setFileBytes(m_engine->logEnd());
        m_reserve.measure();
        m_engine->checkFile();
        m_rewrites->setWaiting(false);
        m_nextStatus = {};
    }
    if (m_engine->needsMark() && now >= m_nextMark) {
        m_rewrites->setWaiting(true);
        m_engine->mark();
        m_rewrites->setWaiting(false);
        // Writing the mark may have failed, for example on a full disk. Then try again later.
        m_nextMark = now + kMarkAfter;
    }
    m_rewrites->startIfNeeded(m_engine->takeSyncUs(),
                              now.time_since_epoch() / std::chrono::microseconds(1));
    if (now >= m_nextStatus || m_engine->broken()) {
        m_nextStatus = now + kStatusInterval;
        publishStatus();
    }
}

void StorageWorker::publishStatus()
{
    if (m_durability == core::Durability::Memory)
        return;
    FileStatus status;
    status.fileBytes = m_engine->logEnd();
    status.baseBytes = m_engine->baseBytes();
    status.generation = m_engine->generation();
    if (const auto &broken = m_engine->broken())
        status.broken = broken->message;
    status.diskUsedPermille = m_reserve.usedPermille();
    status.refusesCopies = m_reserve.refusesCopies();
    status.diskFreeBytes = m_reserve.freeBytes();
    status.heldBytes = m_reserve.heldBytes();
    status.whyFull = m_reserve.whyFull();
    m_rewrites->setStatus(std::move(status));
}

void StorageWorker::commitBatch(Batch batch)
{
    StorageMetrics &metrics = m_engine->metrics();
    metrics.batchCommits.add(static_cast<qint64>(batch.size()));
    const bool wasSyncDue = m_engine->isSyncDue();
    std::vector<CommitRequest> requests;
    requests.reserve(batch.size());
    m_reserve.setFileBytes(m_engine->logEnd());
    m_reserve.expect(std::transform_reduce(batch.begin(), batch.end(), qint64{0}, std::plus(),
                                           [](const Job &job) { return job.bytes; }));
    const auto isValue = [](const auto &each) { return each.kind == core::RecordKind::Value; };
    for (Job &job : batch) {
        CommitRequest &request = requests.emplace_back(std::move(job.request));
        if (std::ranges::none_of(request.records, isValue) ||
            m_reserve.take(job.bytes, request.mayUseReserve))
            continue;
        refuse(job, CommitResult::Status::NoSpace, m_reserve.whyFull());
        // Other members send values and tombstones together. The tombstones make space.
        if (request.mayUseReserve)
            std::erase_if(request.records, isValue);
        else
            request = {};
    }
    m_engine->commit(std::move(requests), [&](std::size_t i, CommitResult result) {
        if (batch[i].refusal)
            result = *std::move(batch[i].refusal);
        auto &count = result.status == CommitResult::Status::Done      ? metrics.commits
                      : result.status == CommitResult::Status::NoSpace ? metrics.commitsNoSpace
                                                                       : metrics.commitsFailed;
        count.add();
        batch[i].done(std::move(result));
    });
    if (!wasSyncDue)
        m_nextSync = workClock() + kSyncInterval;
}

void StorageWorker::syncIfDue()
{
    if (!m_engine->isSyncDue() || workClock() < m_nextSync)
        return;
    if (const auto synced = m_engine->sync(); !synced)
        qCWarning(lcWorker, "up to a second of acknowledged writes may not survive a power cut");
}

void StorageWorker::makeSpaceForStart()
{
    if (m_isOpen)
        runAndWait([this] { m_reserve.makeSpaceForStart(); });
}

base::Result<void> StorageWorker::commitAndWait(CommitRequest request)
{
    std::promise<CommitResult> committed;
    commit(std::move(request),
           [&committed](CommitResult result) { committed.set_value(std::move(result)); });
    const CommitResult result = committed.get_future().get();
    if (result.status == CommitResult::Status::Done)
        return {};
    const bool isFull = result.status == CommitResult::Status::NoSpace;
    return base::Error{isFull ? base::ErrorCode::NoSpace : base::ErrorCode::Io, result.detail};
}

FileKeeper &StorageWorker::keeper() const
{
    return *m_rewrites;
}

} // namespace dynakv::storage

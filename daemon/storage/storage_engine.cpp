// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/storage_engine.h"

#include "shared/base/mailbox.h"

#include <QElapsedTimer>
#include <QLoggingCategory>

#include <algorithm>
#include <chrono>

namespace dynakv::storage {
namespace {

Q_LOGGING_CATEGORY(lcEngine, "dynakv.storage.engine")

base::Error inDirectory(const base::Error &error, const QString &directory, QByteArrayView remedy)
{
    return {error.code, "data directory " + directory.toUtf8() + ": " + error.message + "; " +
                            remedy.toByteArray()};
}

CommitResult::Status statusOf(const base::Error &error)
{
    return error.code == base::ErrorCode::NoSpace ? CommitResult::Status::NoSpace
                                                  : CommitResult::Status::Failed;
}

} // namespace

base::Result<OpenReport> StorageEngine::open(const QString &directory, const FileIdentity &identity)
{
    if (m_options.durability == core::Durability::Memory)
        return OpenReport{.isNew = true};
    m_paths = DataPaths(directory);
    if (const auto result = makeDirectory(directory); !result)
        return inDirectory(result.error(), directory,
                           "choose a directory that this user can write to");
    auto lock = lockDataDirectory(m_files, m_paths);
    if (!lock && lock.error().code == base::ErrorCode::Busy)
        return base::Error{base::ErrorCode::Busy,
                           "data directory " + directory.toUtf8() +
                               " is in use by another dynakvd; stop that one or "
                               "choose another directory with --data-dir"};
    if (!lock)
        return inDirectory(lock.error(), directory,
                           "choose a directory that this user can write to");

    const auto fileExists = hasFile();
    if (!fileExists)
        return fileExists.error();
    if (!*fileExists) {
        if (const auto synced = syncAncestors(directory); !synced)
            return inDirectory(synced.error(), directory, "check the disk");
    }
    auto open = *fileExists ? recoverFile(m_files, m_paths, m_table, m_options.recovery)
                            : createFile(m_files, m_paths, identity);
    if (!open)
        return open.error();
    m_lock = *std::move(lock);
    m_open = *std::move(open);
    // In the weaker modes the torn tail may contain writes that were already acknowledged.
    if (m_options.durability != core::Durability::Sync && m_open.report.tornBytes > 0)
        m_open.report.mayLack = true;
    m_isSealed = m_open.endsWithSeal;
    m_dataEnd = m_ackedEnd = m_syncedEnd = m_open.chain.offset;
    m_statedEnd = m_isSealed || m_open.report.isNew ? m_dataEnd : 0;
    m_logEnd.store(m_dataEnd, std::memory_order_release);
    return m_open.report;
}

void StorageEngine::close()
{
    if (!m_open.file || m_broken)
        return;
    const auto step = [](const base::Result<void> &done) {
        if (!done)
            qCWarning(lcEngine, "while closing storage.db: %s", done.error().message.constData());
        return done.has_value();
    };
    if (m_isSealed && !hasUnsynced())
        return;
    m_isClosing = true;
    // An earlier mark may not be synced yet, and the seal will say that everything before it is.
    if (m_syncedEnd < m_open.chain.offset && !step(sync()))
        return;
    if (m_open.reservedBytes > m_open.chain.offset) {
        if (!step(m_open.file->truncate(m_open.chain.offset)))
            return;
        m_open.reservedBytes = m_open.chain.offset;
    }
    m_frame.clear(FrameType::Seal);
    m_syncedEnd = m_open.chain.offset;
    if (step(writeFrame(m_frame)))
        step(m_open.file->sync());
}

base::Result<void> StorageEngine::makeDirectory(const QString &directory)
{
    const auto listed = m_files.list(directory);
    if (listed)
        return {};
    if (listed.error().code != base::ErrorCode::NotFound)
        return listed.error();
    const QString parent = parentOf(directory);
    if (parent != directory) {
        if (const auto result = makeDirectory(parent); !result)
            return result;
    }
    return m_files.makeDirectory(directory);
}

base::Result<void> StorageEngine::syncAncestors(const QString &directory)
{
    // An earlier start may have created these directories and then failed to sync one of them, so
    // every start without a file syncs all of them.
    for (QString child = directory; child != QStringLiteral("/"); child = parentOf(child)) {
        const auto synced = m_files.syncDirectory(parentOf(child));
        // A directory that this user cannot open was not created by an earlier start.
        if (!synced && synced.error().code != base::ErrorCode::Denied)
            return synced;
    }
    return {};
}

base::Result<bool> StorageEngine::hasFile()
{
    const auto names = m_files.list(m_paths.directory);
    if (!names)
        return inDirectory(names.error(), m_paths.directory, "make it readable for this user");
    bool fileExists = false;
    QByteArray leftover;
    for (const QString &name : *names) {
        fileExists |= m_paths.directory + QLatin1Char('/') + name == m_paths.file;
        if (m_paths.isCompanion(name))
            leftover = name.toUtf8();
    }
    // The directory once had a storage.db that is now missing. Starting empty would hide the loss.
    if (!fileExists && !leftover.isEmpty())
        return base::Error{base::ErrorCode::Corrupt,
                           "data directory " + m_paths.directory.toUtf8() + " has " + leftover +
                               " but no storage.db; put storage.db back, or move " + leftover +
                               " out of the directory to start without its data"};
    return fileExists;
}

core::Durability StorageEngine::modeOf(const CommitRequest &request) const
{
    if (m_options.durability == core::Durability::Memory)
        return core::Durability::Memory;
    if (request.dropped)
        return core::Durability::Sync;
    return qMax(request.durability.value_or(m_options.durability), core::Durability::Os);
}

std::vector<CommitResult> StorageEngine::commit(std::vector<CommitRequest> requests)
{
    std::vector<CommitResult> results(requests.size());
    commit(std::move(requests), [&results](std::size_t request, CommitResult result) {
        results[request] = std::move(result);
    });
    return results;
}

void StorageEngine::commit(std::vector<CommitRequest> requests, const Done &done)
{
    // A run of drops ends its frame. Later requests must not find their records in the
    // table, which is about to lose them, and must not be applied before the drop.
    std::size_t first = 0;
    for (std::size_t end = 1; end <= requests.size(); ++end) {
        if (end < requests.size() && (!requests[end - 1].dropped ||
                                      (requests[end].dropped && requests[end].records.empty())))
            continue;
        commitFrame(
            std::span(requests).subspan(first, end - first),
            [&](std::size_t i, CommitResult result) { done(first + i, std::move(result)); });
        first = end;
    }
}

void StorageEngine::commitFrame(std::span<CommitRequest> requests, const Done &done)
{
    m_frame.clear(FrameType::Batch);
    std::vector<base::Result<void>> added(requests.size());
    bool wantsSync = false;
    for (std::size_t i = 0; i < requests.size(); ++i) {
        dropKnownRecords(requests[i]);
        added[i] = m_frame.add(requests[i]);
        wantsSync |= added[i] && modeOf(requests[i]) == core::Durability::Sync;
        m_hasInterval |= added[i] && modeOf(requests[i]) == core::Durability::Interval;
    }
    const auto finish = [&](std::size_t i, const base::Result<void> &written) {
        const core::Durability mode = modeOf(requests[i]);
        if (!written)
            return done(i, {statusOf(written.error()), mode, written.error().message});
        apply(requests[i]);
        done(i, {CommitResult::Status::Done, mode, {}});
    };
    const auto needsNoSync = [&](std::size_t i) {
        return added[i] && modeOf(requests[i]) != core::Durability::Sync;
    };

    const bool hasFile = m_options.durability != core::Durability::Memory;
    base::Result<void> written;
    if (hasFile && !m_frame.isEmpty())
        written = writeFrame(m_frame);
    base::Wakes wakes;
    bool hasAcked = false;
    for (std::size_t i = 0; written && i < requests.size(); ++i) {
        if (!needsNoSync(i))
            continue;
        finish(i, written);
        hasAcked = true;
    }
    wakes.flush(); // The disk may hang, and the other threads must not wait for it.
    const bool isFirstGroupDone = written.has_value();
    if (hasAcked)
        m_ackedEnd = m_dataEnd;
    // Sync even if no frame was written: a record that was already in the table may have been
    // written with weaker durability and not be synced yet.
    if (written && hasFile && wantsSync && hasUnsynced())
        written = sync();
    if (written)
        m_ackedEnd = m_dataEnd;
    for (std::size_t i = 0; i < requests.size(); ++i) {
        if (isFirstGroupDone && needsNoSync(i))
            continue;
        finish(i, added[i] ? written : added[i]);
    }
    if (!m_broken)
        m_logEnd.store(m_open.chain.offset, std::memory_order_release);
}

void StorageEngine::dropKnownRecords(CommitRequest &request) const
{
    std::erase_if(request.records, [this](const core::Record &record) {
        // Most records are newer than everything in the table; they need no lookup.
        if (record.version.clock > m_table.newestClock())
            return false;
        const auto held = m_table.stampOf(record.key);
        if (!held || held->version < record.version)
            return false;
        return *held >= core::stampOf(record);
    });
}

base::Result<void> StorageEngine::writeFrame(FrameBuilder &frame)
{
    if (!m_open.file)
        return m_broken ? *m_broken
                        : base::Error{base::ErrorCode::Unavailable, "storage.db is not open"};
    checkLastFrame();
    if (m_broken)
        return *m_broken;
    const QByteArrayView bytes = frame.seal(m_open.chain, m_syncedEnd);
    if (const auto appended = append(bytes); !appended)
        return appended;
    constexpr qsizetype kHeadBytes = 64;
    m_lastHead = bytes.first(qMin(bytes.size(), kHeadBytes)).toByteArray();
    m_lastOffset = m_open.chain.offset;
    m_open.chain = chainAfter(bytes, m_open.chain);
    m_statedEnd = m_syncedEnd;
    m_isSealed = frame.type() == FrameType::Seal;
    if (frame.type() == FrameType::Batch)
        m_dataEnd = m_open.chain.offset;
    return {};
}

base::Result<void> StorageEngine::append(QByteArrayView frame)
{
    if (const auto truncated = removeHalfFrame(); !truncated)
        return truncated;
    const base::Written written = m_open.file->writeAt(m_open.chain.offset, frame);
    if (!written.error && written.written == frame.size()) {
        m_metrics.bytesWritten.add(frame.size());
        reserveSpace(m_open.chain.offset + frame.size(), frame.size());
        return {};
    }
    base::Error error = written.error.value_or(base::Error{base::ErrorCode::Io, "short write"});
    if (error.code == base::ErrorCode::NoSpace)
        error.message =
            "the disk is full; writes resume when there is space again: " + error.message;
    m_hasHalfFrame = true;
    // If this fails too, the next commit tries it again before it writes.
    if (const auto truncated = removeHalfFrame(); !truncated)
        qCWarning(lcEngine, "%s", truncated.error().message.constData());
    return error;
}

/// Writes zeros after the log. The next small frames then overwrite existing blocks: neither the
/// file size nor the block map changes, which makes their syncs a third cheaper. PostgreSQL does
/// the same (wal_init_zero). Large frames are not worth writing twice.
void StorageEngine::reserveSpace(qint64 end, qint64 frameBytes)
{
    if (end <= m_open.reservedBytes || frameBytes > m_options.reserveBytes || m_isClosing)
        return;
    if (m_zeros.isEmpty())
        m_zeros = QByteArray(m_options.reserveBytes, '\0');
    // An error is ignored here: if the disk is full, writing the next frame reports it.
    m_open.reservedBytes = end + m_open.file->writeAt(end, m_zeros).written;
}

base::Result<void> StorageEngine::removeHalfFrame()
{
    if (!m_hasHalfFrame)
        return {};
    if (const auto truncated = m_open.file->truncate(m_open.chain.offset); !truncated)
        return truncated;
    m_open.reservedBytes = m_open.chain.offset;
    m_hasHalfFrame = false;
    return {};
}

bool StorageEngine::hasUnsynced() const
{
    return m_open.file && !m_broken && m_syncedEnd < m_dataEnd;
}

bool StorageEngine::isSyncDue() const
{
    return hasUnsynced() && (m_hasInterval || m_options.durability != core::Durability::Os);
}

base::Result<void> StorageEngine::sync()
{
    if (m_broken)
        return *m_broken;
    QElapsedTimer timer;
    timer.start();
    const auto synced = m_open.file->sync();
    m_syncUs = timer.nsecsElapsed() / 1000;
    if (!synced) {
        m_metrics.syncsFailed.add();
        return markBroken(synced.error());
    }
    m_metrics.syncUs.add(*m_syncUs);
    // A deleted file still takes writes, but they end with the process.
    if (m_open.file->isDeleted())
        return markBroken(whyDeleted());
    m_syncedEnd = m_open.chain.offset;
    m_hasInterval = false;
    return {};
}

base::Result<void> StorageEngine::lockAgain()
{
    // The directory may be deleted too. If the one above it is missing, a volume may be missing.
    if (const auto result = m_files.makeDirectory(m_paths.directory); !result)
        return result;
    if (const auto synced = syncAncestors(m_paths.directory); !synced)
        return synced;
    auto lock = m_files.lock(m_paths.lock);
    if (!lock)
        return lock.error();
    m_lock = *std::move(lock); // The old lock has held the directory until now.
    return m_lock->lockDirectory();
}

/// Fails if a new storage.db could destroy another file, or could be written to the wrong disk.
base::Result<void> StorageEngine::checkPath()
{
    if (!m_open.file || m_open.file->isAt(m_paths.file))
        return {};
    if (!m_open.file->isDeleted())
        return base::Error{base::ErrorCode::Conflict,
                           m_paths.file.toUtf8() +
                               " was moved, or its volume was unmounted; put it back, and "
                               "restart the node if that is not enough"};
    const auto other = m_files.open(m_paths.file, base::FileSystem::OpenMode::Read);
    if (!other && other.error().code == base::ErrorCode::NotFound)
        return {};
    return base::Error{base::ErrorCode::Conflict,
                       "another file has replaced " + m_paths.file.toUtf8() +
                           "; if no other node uses that file, move it away"};
}

base::Error StorageEngine::whyDeleted()
{
    const auto checked = checkPath();
    return checked ? base::Error{base::ErrorCode::NotFound, "the file was deleted"}
                   : checked.error();
}

void StorageEngine::checkFile()
{
    if (m_lock && m_lock->isDeleted()) {
        if (const auto locked = lockAgain(); !locked)
            qCWarning(lcEngine, "the lock was deleted while this node runs: %s",
                      locked.error().message.constData());
    }
    if (!m_open.file || m_broken)
        return;
    // If the file was emptied and then appended to, zeros have replaced its superblocks.
    const auto head = m_open.file->readAt(0, 2 * kSuperblockBytes);
    const auto size = m_open.file->size();
    if (m_open.file->isDeleted())
        markBroken(whyDeleted());
    else if (const auto checked = checkPath(); !checked)
        markBroken(checked.error());
    else if ((size && *size < m_open.chain.offset) || (head && head->count('\0') == head->size()))
        markBroken({base::ErrorCode::Corrupt, "another program has truncated the file"});
    checkLastFrame();
}

/// Notices `cp old.db storage.db`. That keeps the inode, and the next frame would restore the size.
void StorageEngine::checkLastFrame()
{
    if (m_broken || m_lastHead.isEmpty())
        return;
    const auto head = m_open.file->readAt(m_lastOffset, m_lastHead.size());
    if (head && *head != m_lastHead)
        markBroken(
            {base::ErrorCode::Corrupt, "another program has truncated or overwritten the file"});
}

base::Error StorageEngine::markBroken(const base::Error &why)
{
    m_broken = base::Error{base::ErrorCode::Io,
                           "storage.db can no longer be written safely; writes are refused until "
                           "it has been rewritten, reads continue: " +
                               why.message};
    ++m_epoch;
    qCWarning(lcEngine, "%s", m_broken->message.constData());
    // Remove data that is neither synced nor acknowledged. Otherwise the next start could read it
    // from the system's page cache and treat it as safe although the disk never got it.
    if (m_open.file) {
        if (const auto truncated = m_open.file->truncate(qMax(m_syncedEnd, m_ackedEnd)); !truncated)
            qCWarning(lcEngine, "%s", truncated.error().message.constData());
    }
    return *m_broken;
}

bool StorageEngine::needsMark() const
{
    return m_open.file && !m_broken && !hasUnsynced() && m_statedEnd < m_dataEnd;
}

void StorageEngine::mark()
{
    if (!needsMark())
        return;
    m_frame.clear(FrameType::Mark);
    // An error is ignored here: the next commit meets the same problem and reports it.
    if (writeFrame(m_frame))
        m_logEnd.store(m_open.chain.offset, std::memory_order_release);
}

void StorageEngine::apply(const CommitRequest &request)
{
    for (const core::Record &record : request.records)
        m_table.apply(core::viewOf(record));
    m_metrics.records.add(static_cast<qint64>(request.records.size()));
    for (const auto &[name, value] : request.metas)
        m_open.metas.insert_or_assign(name, value);
    if (request.dropped)
        m_table.drop(*request.dropped);
}

SnapshotWriter::Source StorageEngine::source() const
{
    return {&m_table, m_open.metas, m_broken ? QString() : m_paths.file, m_open.chain};
}

base::Result<std::unique_ptr<SnapshotWriter>> StorageEngine::beginRewrite()
{
    if (m_open.identity.fileId.isEmpty())
        return base::Error{base::ErrorCode::Unavailable, "there is no storage.db"};
    if (const auto checked = checkPath(); !checked)
        return checked.error();
    m_writerEpoch = m_epoch;
    return std::make_unique<SnapshotWriter>(
        m_files, source(),
        SnapshotWriter::Target{m_paths.unfinished, m_open.identity, m_open.generation + 1});
}

void StorageEngine::abandonRewrite()
{
    // If this fails, the file does no harm: a start ignores it and the next rewrite replaces it.
    (void)m_files.remove(m_paths.unfinished);
}

base::Result<void> StorageEngine::finishRewrite(SnapshotWriter &writer)
{
    if (m_writerEpoch != m_epoch)
        return base::Error{base::ErrorCode::Conflict,
                           "storage.db broke or was replaced during the rewrite"};
    // Unsynced commits of the old file are copied as well; the whole new file is synced later.
    if (!m_broken) {
        if (const auto copied = writer.copyLog(m_open.chain.offset); !copied)
            return copied;
    }
    return swapFiles(writer);
}

base::Result<void> StorageEngine::swapFiles(SnapshotWriter &writer)
{
    const auto chain = writer.finish(false);
    if (!chain)
        return chain.error();
    if (const auto checked = checkPath(); !checked)
        return checked;
    // Windows can only rename closed files.
    m_open.file.reset();
    if (const auto renamed = m_files.rename(m_paths.unfinished, m_paths.file); !renamed) {
        if (!m_broken) {
            if (const auto opened = reopen(m_open.chain); !opened)
                return markBroken(opened.error());
        }
        return renamed;
    }
    ++m_epoch;
    m_open.generation = writer.target().generation;
    m_open.baseBytes = chain->offset;
    // Without this sync a power cut could bring back the old file, without later commits.
    if (const auto synced = m_files.syncDirectory(m_paths.directory); !synced)
        return markBroken(synced.error());
    if (const auto opened = reopen(*chain); !opened)
        return markBroken(opened.error());
    m_broken.reset();
    m_hasHalfFrame = false;
    m_dataEnd = m_ackedEnd = m_syncedEnd = m_open.chain.offset;
    m_statedEnd = 0;
    m_isSealed = false;
    m_hasInterval = false;
    m_logEnd.store(m_open.chain.offset, std::memory_order_release);
    return {};
}

base::Result<void> StorageEngine::reopen(const FrameChain &chain)
{
    auto file = m_files.open(m_paths.file, base::FileSystem::OpenMode::ReadWrite);
    if (!file)
        return file.error();
    const auto size = (*file)->size();
    if (!size)
        return size.error();
    m_open.file = *std::move(file);
    m_open.chain = chain;
    m_open.reservedBytes = *size;
    m_lastHead.clear();
    return {};
}

} // namespace dynakv::storage

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/file_keeper.h"

#include <atomic>
#include <map>
#include <mutex>

namespace dynakv::test {

/// A read-only file in memory.
class MemoryFile final : public base::File
{
public:
    explicit MemoryFile(QByteArray content)
        : m_content(std::move(content))
    {
    }
    base::Result<QByteArray> readAt(qint64 offset, qint64 length) override
    {
        return m_content.mid(offset, length);
    }
    base::Written writeAt(qint64, QByteArrayView) override { return {0, refusal()}; }
    base::Result<void> sync() override { return refusal(); }
    base::Result<void> truncate(qint64) override { return refusal(); }
    void forgetCached() override {}
    base::Result<qint64> size() override { return qint64{m_content.size()}; }

private:
    static base::Error refusal() { return {base::ErrorCode::Denied, "read only"}; }

    QByteArray m_content;
};

/// A fake data file. The test sets its state, its errors and the progress of its jobs.
class FakeFileKeeper final : public storage::FileKeeper
{
public:
    base::Result<quint64> compact() override
    {
        const auto lock = useDirectory();
        return begin({});
    }
    base::Result<quint64> backup(const QByteArray &name) override
    {
        const auto lock = useDirectory();
        storage::StorageJob job;
        job.kind = storage::StorageJob::Kind::Backup;
        job.path =
            QStringLiteral("/data/backups/") + QString::fromLatin1(name) + QStringLiteral(".db");
        const auto id = begin(job);
        if (id && m_nextBackup) {
            m_backups[name] = *m_nextBackup;
            m_jobs.back().state = storage::StorageJob::State::Done;
        }
        return id;
    }
    [[nodiscard]] NextPart backupFromMemory() const override
    {
        return [parts = QByteArrayList{"from ", "memory", {}}]() mutable {
            return base::Result<QByteArray>(parts.takeFirst());
        };
    }
    [[nodiscard]] base::Result<std::vector<storage::BackupFile>> backups() const override
    {
        const auto lock = useDirectory();
        std::vector<storage::BackupFile> backups;
        for (const auto &[name, content] : m_backups)
            backups.push_back({name, content.size()});
        return backups;
    }
    [[nodiscard]] base::Result<std::unique_ptr<base::File>>
    openBackup(const QByteArray &name) const override
    {
        const auto lock = useDirectory();
        const auto found = m_backups.find(name);
        if (found == m_backups.end())
            return {base::ErrorCode::NotFound, "no backup"};
        return std::unique_ptr<base::File>(std::make_unique<MemoryFile>(found->second));
    }
    base::Result<void> removeBackup(const QByteArray &name) override
    {
        const auto lock = useDirectory();
        if (m_backups.erase(name) == 0)
            return {base::ErrorCode::NotFound, "no backup"};
        return {};
    }
    /// Makes all following backups finish immediately with this \a content.
    void writeBackups(const QByteArray &content)
    {
        const std::scoped_lock lock(m_mutex);
        m_nextBackup = content;
    }
    [[nodiscard]] std::optional<storage::StorageJob> job(quint64 id) const override
    {
        const std::scoped_lock lock(m_mutex);
        if (id == 0 || id > m_jobs.size())
            return std::nullopt;
        return m_jobs[id - 1];
    }
    [[nodiscard]] std::vector<storage::StorageJob> jobs() const override
    {
        const std::scoped_lock lock(m_mutex);
        return {m_jobs.rbegin(), m_jobs.rend()};
    }
    [[nodiscard]] storage::FileStatus status() const override
    {
        const std::scoped_lock lock(m_mutex);
        return m_status;
    }

    [[nodiscard]] const storage::StorageMetrics &metrics() const override { return m_metrics; }
    [[nodiscard]] storage::StorageMetrics &metrics() { return m_metrics; }

    void refuseWith(const base::Error &error)
    {
        const std::scoped_lock lock(m_mutex);
        m_refusal = error;
    }
    void setStatus(const storage::FileStatus &status)
    {
        const std::scoped_lock lock(m_mutex);
        m_status = status;
    }
    void setJob(const storage::StorageJob &job)
    {
        const std::scoped_lock lock(m_mutex);
        m_jobs[job.id - 1] = job;
    }

    /// Everything that uses the directory waits while a test holds this mutex.
    mutable std::mutex directory;
    mutable std::atomic<int> directoryUses = 0;

private:
    std::unique_lock<std::mutex> useDirectory() const
    {
        ++directoryUses;
        const std::scoped_lock wait(directory);
        return std::unique_lock(m_mutex);
    }
    base::Result<quint64> begin(storage::StorageJob job)
    {
        if (m_refusal)
            return *m_refusal;
        job.id = m_jobs.size() + 1;
        job.startedMs = 1'700'000'000'000;
        m_jobs.push_back(job);
        return job.id;
    }

    mutable std::mutex m_mutex;
    std::optional<base::Error> m_refusal;
    std::optional<QByteArray> m_nextBackup;
    std::map<QByteArray, QByteArray> m_backups;
    storage::FileStatus m_status;
    storage::StorageMetrics m_metrics;
    std::vector<storage::StorageJob> m_jobs;
};

} // namespace dynakv::test

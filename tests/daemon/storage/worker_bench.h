// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/storage/storage_worker.h"
#include "tests/support/sim_disk.h"

#include <functional>
#include <future>
#include <memory>
#include <utility>

namespace dynakv::test {

inline core::Record makeRecord(const QByteArray &key, quint64 clock, const QByteArray &value = "v")
{
    core::Record record;
    record.key = key;
    record.version = {clock, 1};
    record.value = value;
    return record;
}

/// A simulated disk that calls a function of the test before it looks for or removes a file.
class WatchedDisk final : public SimDisk
{
public:
    using Hook = std::function<void()>;

    /// Calls \a hook once, after the next failed attempt to open \a path.
    void onceMissing(const QString &path, Hook hook) { m_missing = {path, std::move(hook)}; }
    /// Calls \a hook once, after the next sync of the directory \a path.
    void onceSynced(const QString &path, Hook hook) { m_synced = {path, std::move(hook)}; }
    /// Calls \a hook once, before \a path is removed.
    void onceRemoved(const QString &path, Hook hook) { m_removed = {path, std::move(hook)}; }

    base::Result<std::unique_ptr<base::File>> open(const QString &path, OpenMode mode) override
    {
        auto file = SimDisk::open(path, mode);
        if (!file)
            call(m_missing, path);
        return file;
    }
    base::Result<void> syncDirectory(const QString &path) override
    {
        auto synced = SimDisk::syncDirectory(path);
        call(m_synced, path);
        return synced;
    }
    base::Result<void> remove(const QString &path) override
    {
        call(m_removed, path);
        return SimDisk::remove(path);
    }

private:
    using Watched = std::pair<QString, Hook>;

    static void call(Watched &watched, const QString &path)
    {
        if (withoutDrive(path) == watched.first)
            std::exchange(watched, {}).second();
    }

    Watched m_missing, m_synced, m_removed;
};

/// A worker on a simulated disk. Its thread can be blocked to let commits queue up.
struct WorkerBench
{
    explicit WorkerBench(core::Durability durability = core::Durability::Sync)
        : worker(std::make_unique<storage::StorageWorker>(disk, table, durability))
    {
    }

    bool open() { return worker->open(QStringLiteral("/data")).ok(); }

    /// Blocks the storage thread until the returned promise has a value.
    std::shared_ptr<std::promise<void>> blockThread() const
    {
        auto gate = std::make_shared<std::promise<void>>();
        worker->runBetweenCommits([gate] { gate->get_future().wait(); });
        return gate;
    }

    WatchedDisk disk;
    table::Table table;
    std::unique_ptr<storage::StorageWorker> worker;
};

} // namespace dynakv::test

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

/// A worker on a simulated disk. Its thread can be blocked to let commits queue up.
struct WorkerBench
{
    explicit WorkerBench(core::Durability durability = core::Durability::Sync)
        : worker(std::make_unique<storage::StorageWorker>(disk, table, durability))
    {
    }

    bool open() { return worker->open(QStringLiteral("/data")).has_value(); }

    /// Blocks the storage thread until the returned promise has a value.
    std::shared_ptr<std::promise<void>> blockThread() const
    {
        auto gate = std::make_shared<std::promise<void>>();
        worker->runBetweenCommits([gate] { gate->get_future().wait(); });
        return gate;
    }

    SimDisk disk;
    table::Table table;
    std::unique_ptr<storage::StorageWorker> worker;
};

} // namespace dynakv::test

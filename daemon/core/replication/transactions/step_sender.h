// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/reads/read_coordinator.h"
#include "daemon/core/replication/routing/router.h"
#include "daemon/core/replication/transactions/step.h"

namespace dynakv::core {

/// Sends the updates and the reads that transactions are made of, like a client of this node.
///
/// An answer is passed on only from proceed(), so its receiver may send the next step immediately.
class StepSender
{
public:
    using Task = std::function<void(const Turn &)>;
    using Written = std::function<void(const WriteGroup::Outcome &, const Turn &)>;
    using Read = std::function<void(const ReadGroup::Outcome &, const Turn &)>;
    using Ended = std::function<void(const WriteOutcome &, const Turn &)>;

    StepSender(Router &router, ReadCoordinator &reads)
        : m_router(router)
        , m_reads(reads)
    {
    }

    /// All \a steps get the concern, the durability, the time-out and the client of \a options.
    void write(std::vector<WriteRequest> steps, const WriteRequest &options, Written then,
               const Turn &turn);
    void read(ReadGroup group, Read then, const Turn &turn);
    /// Rule 6: finishes each key of \a commit. Gives the first failure, or the weakest success.
    void finish(const Attempt &attempt, const Commit &commit, const WriteRequest &options,
                Ended then, const Turn &turn);
    /// The options for a step that no client waits for.
    static WriteRequest defaultOptions() { return {.concern = {WriteConcern::Kind::Quorum}}; }

    /// Runs \a task at the end of this turn.
    void soon(Task task) { m_tasks.push_back(std::move(task)); }
    /// Runs \a task at the next tick.
    void afterPause(Task task) { m_paused.push_back(std::move(task)); }
    /// Returns whether there was anything to pass on.
    bool proceed(const Turn &turn);
    void tick();

private:
    Router &m_router;
    ReadCoordinator &m_reads;
    std::vector<Task> m_tasks;
    std::vector<Task> m_paused;
};

} // namespace dynakv::core

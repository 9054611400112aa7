// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/reads/read_coordinator.h"
#include "daemon/core/replication/updates/step.h"
#include "daemon/core/replication/voting/write_route.h"

namespace dynakv::core {

/// Sends the updates and the reads that transactions are made of, like a client of this node. A
/// step can have any number of keys. Only a part of them is under way at a time.
///
/// The end of a step is passed on only from proceed(), so its receiver may send the next one
/// immediately.
class StepSender
{
public:
    using Task = std::function<void(const Turn &)>;
    using Ended = std::function<void(const WriteOutcome &, const Turn &)>;
    /// The requests of a step. `take` gets the outcome of each, and must not send anything.
    template <typename Request>
    struct Step
    {
        std::size_t count = 0;
        std::function<Request(std::size_t index)> requestAt = {};
        std::function<void(std::size_t index, typename Request::Outcome outcome)> take = {};
        qsizetype replyBytes = 0; ///< The size of the value that each may return.
    };

    /// Limit for the values that a step returns without being asked for them.
    static constexpr qsizetype kReplyBytesMax = qsizetype{4} << 20;
    /// A read keeps a value up to this size, even if no run has asked for it.
    static constexpr qsizetype kFreeValueBytes = 256;
    /// Returns the time that a request with so many \a keys and \a bytes gets beyond its time-out.
    static qint64 extraMsFor(std::size_t keys, qsizetype bytes)
    {
        return static_cast<qint64>(keys) + bytes / 2000;
    }

    StepSender(WriteRoute &router, ReadCoordinator &reads)
        : m_router(router)
        , m_reads(reads)
    {
    }

    /// All updates get the concern, the durability, the time-out and the client of \a options.
    void write(Step<WriteRequest> step, const WriteRequest &options, Task then, const Turn &turn);
    void write(WriteRequest update, const WriteRequest &options, Ended then, const Turn &turn);
    /// A locked record is the answer to such a read.
    void read(Step<ReadRequest> step, int timeoutMs, Task then, const Turn &turn);
    /// Rule 6: finishes each key of \a commit. Gives a failure if there is one.
    void finish(const Attempt &attempt, Commit commit, Ended then, const Turn &turn);
    /// Releases \a keys, and gives those for which that has failed.
    void release(const Attempt &attempt, std::vector<QByteArray> keys,
                 std::function<void(const std::vector<QByteArray> &left, const Turn &)> then,
                 const Turn &turn);
    /// The options for a step that no client waits for.
    static WriteRequest defaultOptions(std::size_t keys = 0, qsizetype bytes = 0);

    /// Runs \a task at the end of this turn.
    void soon(Task task) { m_tasks.push_back(std::move(task)); }
    /// Runs \a task at the next tick.
    void afterPause(Task task) { m_paused.push_back(std::move(task)); }
    /// Returns whether there was anything to pass on.
    bool proceed(const Turn &turn);
    void tick();

private:
    template <typename Request>
    struct Sending;
    void finishPart(const Attempt &attempt, const std::shared_ptr<const Commit> &commit,
                    std::vector<std::size_t> due, Ended then, const Turn &turn);
    void writeNext(const std::shared_ptr<Sending<WriteRequest>> &sending, const Turn &turn);
    void readNext(const std::shared_ptr<Sending<ReadRequest>> &sending, const Turn &turn);

    WriteRoute &m_router;
    ReadCoordinator &m_reads;
    std::vector<Task> m_tasks;
    std::vector<Task> m_paused;
};

} // namespace dynakv::core

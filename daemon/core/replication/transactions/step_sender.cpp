// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/step_sender.h"

#include "daemon/core/data/pages.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

namespace dynakv::core {

template <typename Request>
struct StepSender::Sending : Step<Request>
{
    WriteRequest options = {};
    qint64 deadlineMs = 0;
    Task then = {};
    std::size_t begun = 0;
    std::size_t open = 0; ///< The groups of updates, or the reads, that are under way.

    [[nodiscard]] int leftMs(const Turn &turn) const
    {
        return static_cast<int>(
            std::min<qint64>(deadlineMs - turn.now.monoMs, base::limits::kRequestTimeoutMsMax));
    }
    /// Refuses the requests that have not begun, if the time is up.
    void expire(const Turn &turn)
    {
        for (; leftMs(turn) <= 0 && begun < this->count; ++begun)
            this->take(begun, overloadOf(Request(), "there was no time left for this key"));
    }
};

WriteRequest StepSender::defaultOptions(std::size_t keys, qsizetype bytes)
{
    WriteRequest options{.concern = {WriteConcern::Kind::Quorum}};
    options.timeoutMs += static_cast<int>(extraMsFor(keys, bytes));
    return options;
}

void StepSender::write(Step<WriteRequest> step, const WriteRequest &options, Task then,
                       const Turn &turn)
{
    const qint64 deadlineMs = turn.now.monoMs + std::max(options.timeoutMs, 1);
    writeNext(std::make_shared<Sending<WriteRequest>>(
                  Sending<WriteRequest>{std::move(step), options, deadlineMs, std::move(then)}),
              turn);
}

void StepSender::writeNext(const std::shared_ptr<Sending<WriteRequest>> &sending, const Turn &turn)
{
    constexpr std::size_t kGroupsAtOnce = 2;
    const WriteRequest &options = sending->options;
    sending->expire(turn);
    while (sending->open < kGroupsAtOnce && sending->begun < sending->count) {
        const std::size_t first = sending->begun;
        Job<WriteGroup> group;
        std::vector<WriteRequest> &writes = group.what.writes;
        writes.reserve(std::min(sending->count - first, kGroupWritesMax));
        for (qsizetype bytes = 0; sending->begun < sending->count &&
                                  writes.size() < kGroupWritesMax && bytes < kGroupBytesMax &&
                                  std::ssize(writes) * sending->replyBytes < kReplyBytesMax;) {
            WriteRequest &write = writes.emplace_back(sending->requestAt(sending->begun++));
            write.concern = options.concern;
            write.durability = options.durability;
            write.timeoutMs = sending->leftMs(turn);
            write.client = options.client;
            bytes += bytesOf(write);
        }
        ++sending->open;
        group.answer = [this, sending, first](WriteGroup::Outcome outcomes, const Turn &) {
            soon([this, sending, first, outcomes = std::move(outcomes)](const Turn &later) mutable {
                for (std::size_t i = 0; i < outcomes.size(); ++i)
                    sending->take(first + i, std::move(outcomes[i]));
                --sending->open;
                writeNext(sending, later);
            });
        };
        m_router.route(std::move(group), Origin::Batch, turn);
    }
    if (sending->open == 0)
        soon(std::move(sending->then));
}

void StepSender::write(WriteRequest update, const WriteRequest &options, Ended then,
                       const Turn &turn)
{
    const auto result = std::make_shared<WriteOutcome>();
    write(
        {1, [update = std::move(update)](std::size_t) { return update; },
         [result](std::size_t, WriteOutcome outcome) { *result = std::move(outcome); }},
        options, [result, then = std::move(then)](const Turn &later) { then(*result, later); },
        turn);
}

void StepSender::read(Step<ReadRequest> step, int timeoutMs, Task then, const Turn &turn)
{
    const qint64 deadlineMs = turn.now.monoMs + std::max(timeoutMs, 1);
    readNext(std::make_shared<Sending<ReadRequest>>(
                 Sending<ReadRequest>{std::move(step), {}, deadlineMs, std::move(then)}),
             turn);
}

/// The answer to a read never comes before the call has returned.
void StepSender::readNext(const std::shared_ptr<Sending<ReadRequest>> &sending, const Turn &turn)
{
    sending->expire(turn);
    // A read with an expected version usually returns no value.
    for (std::size_t atOnce = 48; sending->open < atOnce && sending->begun < sending->count;) {
        const std::size_t index = sending->begun++;
        ReadRequest request = sending->requestAt(index);
        request.timeoutMs = sending->leftMs(turn);
        atOnce = request.expected ? kGroupWritesMax : atOnce;
        ++sending->open;
        const auto answer = [this, sending, index](ReadOutcome outcome, const Turn &later) {
            sending->take(index, std::move(outcome));
            --sending->open;
            readNext(sending, later);
        };
        m_reads.read({std::move(request), answer}, true, turn);
    }
    if (sending->open == 0)
        soon(std::move(sending->then));
}

/// The pages of a tree are left out if its root has lost the lock. They were finished before it,
/// and a later commit may have deleted them, whose tombstones may be purged.
void StepSender::finish(const Attempt &attempt, Commit commit, Ended then, const Turn &turn)
{
    const auto all = std::make_shared<const Commit>(std::move(commit));
    std::map<TreeId, QByteArray> rootKeys; // An upload has its root in the anchor.
    for (const Commit::Entry &entry : all->entries) {
        if (isRoot(entry.change))
            rootKeys[RootHead::of(entry.change.value).tree] = entry.key;
        else if (isAnchorKey(entry.key))
            rootKeys.try_emplace(treeOf(entry.key), entry.key);
    }
    struct RootLocks
    {
        std::set<TreeId> finished = {};
        bool hasFailed = false;
    };
    const auto found = std::make_shared<RootLocks>();
    const std::vector<std::pair<TreeId, QByteArray>> roots(rootKeys.begin(), rootKeys.end());
    const auto requestAt = [roots](std::size_t i) {
        return ReadRequest{roots[i].second, {ReadConcern::Kind::Quorum}};
    };
    const auto take = [=](std::size_t i, const ReadOutcome &outcome) {
        found->hasFailed |= outcome.status != ReadOutcome::Status::Done;
        if (!outcome.record || lockOf(outcome.record->context) != attempt)
            found->finished.insert(roots[i].first);
    };
    const auto finishOthers = [=, this, then = std::move(then)](const Turn &later) {
        if (found->hasFailed)
            return then({.status = WriteOutcome::Status::TooFewReplicas}, later);
        std::vector<std::size_t> due;
        for (std::size_t i = 0; i < all->entries.size(); ++i) {
            const QByteArray &key = all->entries[i].key;
            if (!isPageKey(key) || !found->finished.contains(treeOf(key)))
                due.push_back(i);
        }
        finishPart(attempt, all, std::move(due), then, later);
    };
    if (roots.empty())
        return finishOthers(turn);
    read({roots.size(), requestAt, take}, defaultOptions(roots.size()).timeoutMs, finishOthers,
         turn);
}

void StepSender::finishPart(const Attempt &attempt, const std::shared_ptr<const Commit> &commit,
                            std::vector<std::size_t> due, Ended then, const Turn &turn)
{
    const auto result = std::make_shared<WriteOutcome>();
    const auto take = [result](std::size_t, WriteOutcome outcome) {
        if (outcome.status != WriteOutcome::Status::Done)
            *result = std::move(outcome);
    };
    const auto ended = [=, this, roots = commit->takeRoots(due),
                        then = std::move(then)](const Turn &later) {
        if (roots.empty() || result->status != WriteOutcome::Status::Done)
            then(*result, later);
        else
            finishPart(attempt, commit, roots, then, later);
    };
    qsizetype bytes = 0;
    for (const std::size_t i : due)
        bytes += commit->entries[i].change.value.size();
    write({due.size(), [=](std::size_t i) { return finishStep(attempt, *commit, due[i]); }, take},
          defaultOptions(due.size(), bytes), ended, turn);
}

void StepSender::release(const Attempt &attempt, std::vector<QByteArray> keys,
                         std::function<void(const std::vector<QByteArray> &, const Turn &)> then,
                         const Turn &turn)
{
    const auto all = std::make_shared<const std::vector<QByteArray>>(std::move(keys));
    const auto left = std::make_shared<std::vector<QByteArray>>();
    const auto stepAt = [attempt, all](std::size_t i) {
        return isSlotKey((*all)[i]) ? emptyStep(attempt) : releaseStep((*all)[i], attempt);
    };
    const auto take = [all, left](std::size_t i, const WriteOutcome &outcome) {
        if (outcome.status != WriteOutcome::Status::Done)
            left->push_back((*all)[i]);
    };
    write(
        {all->size(), stepAt, take}, defaultOptions(all->size()),
        [left, then = std::move(then)](const Turn &later) { then(*left, later); }, turn);
}

bool StepSender::proceed(const Turn &turn)
{
    if (m_tasks.empty())
        return false;
    for (const Task &task : std::exchange(m_tasks, {}))
        task(turn);
    return true;
}

void StepSender::tick()
{
    std::ranges::move(std::exchange(m_paused, {}), std::back_inserter(m_tasks));
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/step_sender.h"

#include <algorithm>
#include <iterator>

namespace dynakv::core {

void StepSender::write(std::vector<WriteRequest> steps, const WriteRequest &options, Written then,
                       const Turn &turn)
{
    for (WriteRequest &step : steps) {
        step.concern = options.concern;
        step.durability = options.durability;
        step.timeoutMs = std::max(options.timeoutMs, 1);
        step.client = options.client;
    }
    auto answer = [this, then = std::move(then)](WriteGroup::Outcome outcomes,
                                                 const Turn &) mutable {
        soon([then = std::move(then), outcomes = std::move(outcomes)](const Turn &later) {
            then(outcomes, later);
        });
    };
    m_router.route({{std::move(steps)}, std::move(answer)}, Origin::Batch, turn);
}

void StepSender::read(ReadGroup group, Read then, const Turn &turn)
{
    auto answer = [this, then = std::move(then)](ReadGroup::Outcome outcomes,
                                                 const Turn &) mutable {
        soon([then = std::move(then), outcomes = std::move(outcomes)](const Turn &later) {
            then(outcomes, later);
        });
    };
    m_reads.read(Job<ReadGroup>{std::move(group), std::move(answer)}, turn);
}

void StepSender::finish(const Attempt &attempt, const Commit &commit, const WriteRequest &options,
                        Ended then, const Turn &turn)
{
    std::vector<WriteRequest> steps;
    steps.reserve(commit.changes.size());
    for (const auto &[key, change] : commit.changes)
        steps.push_back(finishStep(key, attempt, commit, change));
    const auto weakest = [then = std::move(then)](const WriteGroup::Outcome &all,
                                                  const Turn &later) {
        then(*std::ranges::min_element(all, {},
                                       [](const WriteOutcome &each) {
                                           return std::tuple(each.status ==
                                                                 WriteOutcome::Status::Done,
                                                             each.durability, each.acked);
                                       }),
             later);
    };
    write(std::move(steps), options, weakest, turn);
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

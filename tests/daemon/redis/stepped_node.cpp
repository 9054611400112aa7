// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/redis/stepped_node.h"

#include "daemon/core/replication/updates/update_round.h"
#include "tests/support/local_transaction.h"

#include <QDeadlineTimer>

#include <thread>

namespace dynakv::test {

SteppedNode::SteppedNode()
{
    core::ClusterView view{.readiness = core::Readiness::Ready};
    view.lease.untilMs.fill(core::ReadLease::kForever);
    view.featureLevel = core::kKnownLevel;
    m_view = std::make_shared<const core::ClusterView>(view);
}

std::shared_ptr<const core::ClusterView> SteppedNode::clusterView() const
{
    const std::scoped_lock lock(m_mutex);
    return m_view;
}

void SteppedNode::hold(bool isOn)
{
    const std::scoped_lock lock(m_mutex);
    m_isHeld = isOn;
}

std::size_t SteppedNode::waiting() const
{
    const std::scoped_lock lock(m_mutex);
    return m_waiting.size();
}

void SteppedNode::finish(std::size_t index, std::optional<core::WriteOutcome::Status> failure)
{
    const std::scoped_lock lock(m_mutex);
    const Call<core::WriteRequest> call = std::move(m_waiting.at(index));
    m_waiting.erase(m_waiting.begin() + static_cast<std::ptrdiff_t>(index));
    call.done(failure ? core::WriteOutcome{.status = *failure, .detail = "why"}
                      : apply(call.request));
}

void SteppedNode::endLease(bool hasMajority, core::Readiness readiness)
{
    const std::scoped_lock lock(m_mutex);
    m_view = std::make_shared<const core::ClusterView>(core::ClusterView{.readiness = readiness});
    m_isStale = !hasMajority;
}

void SteppedNode::setView(const core::ClusterView &view)
{
    const std::scoped_lock lock(m_mutex);
    m_view = std::make_shared<const core::ClusterView>(view);
}

void SteppedNode::begin(AnyCall call)
{
    const std::scoped_lock lock(m_mutex);
    if (auto *write = std::get_if<Call<core::WriteRequest>>(&call)) {
        m_waiting.push_back(std::move(*write));
        if (!m_isHeld)
            finish(m_waiting.size() - 1);
    } else if (const auto *group = std::get_if<Call<core::WriteGroup>>(&call)) {
        const auto &writes = group->request.writes;
        core::WriteGroup::Outcome outcomes(writes.size(), {core::WriteOutcome::Status::Rejected});
        if (sharesCommits || !writes.front().isInOrder)
            std::ranges::transform(writes, outcomes.begin(),
                                   [this](auto &each) { return apply(each); });
        group->done(outcomes);
    } else if (const auto *all = std::get_if<Call<core::TransactionRequest>>(&call)) {
        ++transactions;
        if (transactionFailure)
            return all->done(*transactionFailure);
        all->done(
            m_isStale ? core::refusalOf(all->request, "no majority")
            : isFull && !all->request.reads
                ? core::TransactionOutcome{{.status = core::WriteOutcome::Status::NoSpace}}
                : testing::transactOn(table, all->request, ++m_clock, wallMs, m_view->purgeLimit));
    } else if (const auto *read = std::get_if<Call<core::ReadRequest>>(&call)) {
        read->done({.record = table.find(read->request.key), .isStale = m_isStale});
    } else if (const auto *cut = std::get_if<Call<core::CutRequest>>(&call)) {
        cut->done({++m_clock, !m_isStale});
    } else {
        const auto &listing = std::get<Call<core::ListingRequest>>(call);
        listing.done(
            {.page = core::ListedPage{table.list(listing.request.query)}, .isStale = m_isStale});
    }
}

core::WriteOutcome SteppedNode::apply(const core::WriteRequest &write)
{
    const core::UpdateFunctions functions{
        {redis::kUpdateFunction, redis::updateFunction(context.memory, context.channels.audience)}};
    last = write;
    core::UpdateRound round(table.find(write.key), {++m_clock, 7}, 1, wallMs, m_view->purgeLimit);
    core::UpdateRound::Step step = round.run(write, functions);
    if (step.needs) {
        core::WriteRequest again = write;
        again.effort = *step.needs;
        return apply(again);
    }
    if (isFull && step.next && step.next->kind == core::RecordKind::Value && !step.keepsValue)
        return {.status = core::WriteOutcome::Status::NoSpace};
    if (step.next)
        round.apply(*step.next);
    if (round.hasChanged())
        table.apply(round.proposal());
    return step.outcome;
}

core::ClusterView viewOfCluster(int members, int down)
{
    core::ClusterView view{.self = 1, .readiness = core::Readiness::Ready};
    for (int i = 1; i <= members; ++i) {
        core::MemberView member{static_cast<core::NodeId>(i),
                                "10.0.0." + QByteArray::number(i) + ":6660"};
        member.isSelf = i == 1;
        if (i > members - down)
            member.state = core::MemberState::Down;
        else
            member.redisPort = 6379;
        // With three copies, two dead nodes share some partition.
        if (member.isSelf && down >= 2)
            member.problems = {{core::ProblemKind::NoMajority}};
        view.members.push_back(member);
    }
    return view;
}

SteppedClient::SteppedClient(SteppedNode &node)
    : session(node.context,
              [this](auto task) {
                  const std::scoped_lock lock(tasksMutex);
                  tasks.push_back(std::move(task));
              },
              *this, output, {node.context, activity, accessLog, caller})
{
}

QByteArray SteppedClient::send(const QByteArray &input)
{
    reader.append(input);
    return settle();
}

QByteArray SteppedClient::settle()
{
    for (;;) {
        session.store.refresh();
        session.proceed();
        while (auto args = session.canTake() ? reader.next() : std::nullopt)
            session.take(*std::move(args));
        session.proceed();
        std::unique_lock lock(tasksMutex);
        const auto due = std::exchange(tasks, {});
        lock.unlock();
        if (due.empty())
            return std::exchange(output, {});
        for (const auto &task : due)
            task();
    }
}

QByteArray SteppedClient::settleUntil(const QByteArray &last)
{
    QByteArray replies;
    for (const QDeadlineTimer patience(20'000); !patience.hasExpired(); std::this_thread::yield()) {
        replies += settle();
        if (replies.endsWith(last) || session.hasEnded())
            break;
    }
    return replies;
}

} // namespace dynakv::test

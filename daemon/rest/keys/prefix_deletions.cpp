// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/prefix_deletions.h"

#include "daemon/table/table.h"
#include "shared/base/limits.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace dynakv::rest {
namespace {

constexpr int kDeletionsMax = 16;
constexpr char kNodeStopped[] = "the node stopped; repeat the request to delete the rest";

} // namespace

PrefixDeletions::PrefixDeletions(const table::Table &table, core::Coordinator &coordinator,
                                 std::function<qint64()> wallMs)
    : m_table(table)
    , m_coordinator(coordinator)
    , m_wallMs(std::move(wallMs))
    , m_shared(std::make_shared<Shared>())
{
}

PrefixDeletions::~PrefixDeletions()
{
    stop();
}

std::optional<PrefixDeletion> PrefixDeletions::begin(Order order)
{
    using State = base::Job::State;
    const std::scoped_lock lock(m_shared->mutex);
    if (m_shared->isStopping || std::ranges::count(m_shared->jobs.all(), State::Running,
                                                   &base::Job::state) >= kDeletionsMax)
        return std::nullopt;
    if (!m_thread->start())
        return std::nullopt;
    PrefixDeletion job;
    job.prefix = order.prefix;
    job.startedMs = m_wallMs();
    job.records = static_cast<quint64>(order.deleted);
    job.recordsExpected = static_cast<quint64>(order.expected);
    m_shared->jobs.add(job);
    m_thread->post([this, job, order = std::move(order)]() mutable {
        job.detail = carryOut(order, job);
        job.state = job.detail.isEmpty() ? State::Done : State::Failed;
        job.endedMs = m_wallMs();
        publish(job);
    });
    return job;
}

std::optional<PrefixDeletion> PrefixDeletions::find(quint64 id) const
{
    const std::scoped_lock lock(m_shared->mutex);
    return m_shared->jobs.find(id);
}

std::vector<PrefixDeletion> PrefixDeletions::all() const
{
    const std::scoped_lock lock(m_shared->mutex);
    return m_shared->jobs.all();
}

void PrefixDeletions::cancel(quint64 id)
{
    const std::scoped_lock lock(m_shared->mutex);
    if (const auto job = m_shared->jobs.find(id); job && job->state == base::Job::State::Running)
        m_shared->cancelled.insert(id);
}

bool PrefixDeletions::isCancelled(quint64 id) const
{
    const std::scoped_lock lock(m_shared->mutex);
    return m_shared->cancelled.contains(id);
}

void PrefixDeletions::stop()
{
    {
        const std::scoped_lock lock(m_shared->mutex);
        if (std::exchange(m_shared->isStopping, true))
            return;
        m_thread->clear();
    }
    m_shared->changed.notify_one();
    m_thread.reset();
}

/// Returns why the job failed. Empty: it is done.
QByteArray PrefixDeletions::carryOut(const Order &order, PrefixDeletion &job)
{
    table::ListQuery query;
    query.prefix = order.prefix;
    query.after = order.after;
    query.hasLocked = true;
    query.limit = base::limits::kPageKeysMax;
    const auto failure = [this, &job](const QByteArray &why) -> QByteArray {
        if (why == kNodeStopped ||
            m_coordinator.clusterView()->readiness == core::Readiness::Stopping)
            return kNodeStopped;
        job.hasGivenUp = true;
        return why + "; repeat the request";
    };
    const auto listNext = [&] {
        query.wallMs = m_wallMs();
        return list(query, order.options.timeoutMs);
    };
    for (std::optional next = listNext(); next;) {
        if (core::isRevoked(m_coordinator.clusterView()->revokedTokens, order.token))
            return "the token was revoked";
        if (isCancelled(job.id))
            return "it was stopped on request";
        const core::ListingOutcome found = *std::exchange(next, std::nullopt);
        if (!found.page)
            return failure(found.detail);
        if (found.isStale && !order.acceptsStale)
            return failure(kKeysUnknown);
        const table::Listing &page = found.page->listing;
        std::vector<core::WriteRequest> group;
        for (const table::ListedKey &listed : page.keys) {
            query.after = listed.key;
            if (listed.version.clock < order.options.deletionClock())
                group.emplace_back(order.options).key = listed.key;
        }
        const auto wait = group.empty() ? nullptr : submit(core::WriteGroup{std::move(group)});
        if (page.hasMore) // While the group is being stored.
            next = listNext();
        if (!wait)
            continue;
        const auto outcomes = wait();
        if (!outcomes)
            return kNodeStopped;
        for (const core::WriteOutcome &outcome : *outcomes) {
            if (outcome.status != core::WriteOutcome::Status::Done)
                return failure(outcome.detail);
            ++job.records;
        }
        job.recordsExpected = std::max(job.recordsExpected, job.records);
        publish(job);
    }
    return {};
}

/// Partitions may move away while a job runs, so each page looks where the keys are.
core::ListingOutcome PrefixDeletions::list(const core::ListQuery &query, int timeoutMs)
{
    if (m_coordinator.clusterView()->listsAlone(m_coordinator.monoMs()))
        return {core::ListedPage{m_table.list(query)}};
    return submit(core::ListingRequest{query, false, timeoutMs})().value_or(
        core::ListingOutcome{{}, kNodeStopped});
}

template <typename Request>
std::function<std::optional<typename Request::Outcome>()> PrefixDeletions::submit(Request request)
{
    const auto answer = std::make_shared<std::optional<typename Request::Outcome>>();
    m_coordinator.submit(std::move(request), [shared = m_shared, answer](auto outcome) {
        const std::scoped_lock lock(shared->mutex);
        *answer = std::move(outcome);
        shared->changed.notify_one();
    });
    return [this, answer] {
        std::unique_lock lock(m_shared->mutex);
        m_shared->changed.wait(lock, [&] { return *answer || m_shared->isStopping; });
        return m_shared->isStopping ? std::nullopt : std::move(*answer);
    };
}

void PrefixDeletions::publish(const PrefixDeletion &job)
{
    const std::scoped_lock lock(m_shared->mutex);
    m_shared->jobs.update(job);
    if (job.state != base::Job::State::Running)
        m_shared->cancelled.erase(job.id);
}

} // namespace dynakv::rest

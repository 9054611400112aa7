// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/prefix_deletions.h"

#include "daemon/store/table.h"
#include "shared/base/limits.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace dynakv::rest {
namespace {

constexpr int kDeletionsMax = 16;

} // namespace

PrefixDeletions::PrefixDeletions(const store::Table &table, core::Coordinator &coordinator,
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
    store::ListQuery query;
    query.prefix = order.prefix;
    query.after = order.after;
    query.limit = base::limits::kPageKeysMax;
    for (bool hasMore = true; hasMore;) {
        if (core::isRevoked(m_coordinator.clusterView()->revokedTokens, order.token))
            return "the token was revoked";
        query.wallMs = m_wallMs();
        const store::Listing page = m_table.list(query);
        hasMore = page.hasMore;
        query.after = page.lastRow;
        std::vector<core::WriteRequest> group;
        for (const store::ListedKey &listed : page.keys) {
            if (listed.version.clock < order.options.asOfClock)
                group.emplace_back(order.options).key = listed.key;
        }
        if (group.empty())
            continue;
        const auto outcomes = submitAndWait(std::move(group));
        if (!outcomes)
            return "the node stopped; repeat the request";
        for (const core::WriteOutcome &outcome : *outcomes) {
            if (outcome.status != core::WriteOutcome::Status::Done)
                return outcome.detail + "; repeat the request";
            job.records += outcome.existed ? 1 : 0;
        }
        job.recordsExpected = std::max(job.recordsExpected, job.records);
        publish(job);
    }
    return order.wasBehind ? kKeysMayRemain : "";
}

std::optional<PrefixDeletions::Outcomes>
PrefixDeletions::submitAndWait(std::vector<core::WriteRequest> group)
{
    m_coordinator.submit(core::WriteGroup{std::move(group)},
                         [shared = m_shared](Outcomes outcomes) {
                             const std::scoped_lock lock(shared->mutex);
                             shared->outcomes = std::move(outcomes);
                             shared->changed.notify_one();
                         });
    std::unique_lock lock(m_shared->mutex);
    m_shared->changed.wait(lock, [this] { return m_shared->outcomes || m_shared->isStopping; });
    return m_shared->isStopping ? std::nullopt : std::exchange(m_shared->outcomes, std::nullopt);
}

void PrefixDeletions::publish(const PrefixDeletion &job)
{
    const std::scoped_lock lock(m_shared->mutex);
    m_shared->jobs.update(job);
}

} // namespace dynakv::rest

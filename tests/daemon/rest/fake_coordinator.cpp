// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/daemon/rest/fake_coordinator.h"

#include "daemon/cluster/driver/listing_worker.h"
#include "daemon/core/data/table_view.h"
#include "daemon/core/replication/updates/update_round.h"
#include "daemon/updates/functions.h"
#include "tests/support/local_transaction.h"

#include <utility>

namespace dynakv::test {
namespace {

constexpr core::NodeId kSelf = 0x5e1f;

}

FakeCoordinator::FakeCoordinator(table::Table &table)
    : m_table(&table)
{
    m_view.clusterId = 7;
    m_view.self = kSelf;
    m_view.readiness = core::Readiness::Ready;
    m_thread = std::thread([this] { run(); });
}

FakeCoordinator::~FakeCoordinator()
{
    {
        const std::lock_guard lock(m_mutex);
        m_isEnding = true;
    }
    m_wake.notify_all();
    m_thread.join();
}

void FakeCoordinator::begin(AnyCall call)
{
    std::visit([this](auto &each) { begin(std::move(each)); }, call);
}

void FakeCoordinator::begin(Call<core::WriteRequest> call)
{
    begin(Call<core::WriteGroup>{
        {{std::move(call.request)}},
        [done = std::move(call.done)](std::vector<core::WriteOutcome> outcomes) {
            done(std::move(outcomes.front()));
        }});
}

void FakeCoordinator::begin(Call<core::WriteGroup> call)
{
    {
        const std::lock_guard lock(m_mutex);
        ++m_submitted;
        m_last = call.request.writes.back();
        m_writes.push_back({std::move(call.request.writes), std::move(call.done)});
    }
    m_wake.notify_all();
}

core::OperatorOutcome FakeCoordinator::answerTo(const core::OperatorRequest &)
{
    core::OperatorOutcome outcome;
    outcome.members = 2;
    return outcome;
}

std::vector<core::ReplicaView> FakeCoordinator::answerTo(const core::ReplicaQuestion &)
{
    const std::lock_guard lock(m_mutex);
    return m_replicas;
}

core::TransactionOutcome FakeCoordinator::answerTo(const core::TransactionRequest &request)
{
    const std::lock_guard lock(m_mutex);
    ++m_submitted;
    const core::Version now{++m_clock};
    return m_fixed ? core::TransactionOutcome{*m_fixed}
                   : testing::transactOn(*m_table, request, now.clock, now.clockMs());
}

core::ReadOutcome FakeCoordinator::answerTo(const core::ReadRequest &request)
{
    const std::lock_guard lock(m_mutex);
    if (m_fixedRead)
        return *m_fixedRead;
    if (m_view.readiness == core::Readiness::Ready)
        return {.record = m_table->find(request.key), .acked = 1, .isStale = isStale()};
    return {.status = core::ReadOutcome::Status::TooFewReplicas};
}

core::ReadGroup::Outcome FakeCoordinator::answerTo(const core::ReadGroup &group)
{
    core::ReadGroup::Outcome outcomes;
    for (const QByteArray &key : group.keys)
        outcomes.push_back(answerTo(core::ReadRequest{key, group.concern}));
    return outcomes;
}

core::ListingOutcome FakeCoordinator::answerTo(const core::ListingRequest &request)
{
    const std::lock_guard lock(m_mutex);
    if (m_fixedListing)
        return *m_fixedListing;
    if (request.snapshot) {
        if (!m_snapshots.contains(request.snapshot->view))
            return {.detail = "it has ended", .hasSnapshotEnded = true};
        core::ListRequest asked{.query = request.query, .hasValues = request.hasValues};
        if (request.changedSince) {
            asked.earlierView = request.changedSince->view;
            asked.earlierMark = request.changedSince->holders.at(0).mark;
        }
        const core::ListReply reply =
            cluster::listFromView(asked, *m_snapshots.at(request.snapshot->view), *m_table);
        return {reply.isAnswered ? std::optional(reply.page) : std::nullopt};
    }
    if (m_view.readiness == core::Readiness::Ready)
        return {.page = core::ListedPage{m_table->list(request.query)}, .isStale = isStale()};
    return {{}, "no other member is reachable"};
}

core::SnapshotOutcome FakeCoordinator::answerTo(const core::SnapshotRequest &request)
{
    const std::lock_guard lock(m_mutex);
    if (m_snapshotStatus != core::SnapshotOutcome::Status::Open)
        return {m_snapshotStatus};
    const qint64 wallMs = core::Version{m_clock}.clockMs();
    const auto view =
        m_table->openView({.id = ++m_lastSnapshot, .prefix = request.prefix, .wallMs = wallMs});
    m_snapshots[m_lastSnapshot] = view;
    return {.id = {.view = m_lastSnapshot, .holders = {{kSelf, view->mark()}}}, .wallMs = wallMs};
}

std::monostate FakeCoordinator::answerTo(const core::EndSnapshot &request)
{
    const std::lock_guard lock(m_mutex);
    m_snapshots.erase(request.id.view);
    return {};
}

void FakeCoordinator::answerSnapshotsWith(core::SnapshotOutcome::Status status)
{
    const std::lock_guard lock(m_mutex);
    m_snapshotStatus = status;
}

std::size_t FakeCoordinator::openSnapshots() const
{
    const std::lock_guard lock(m_mutex);
    return m_snapshots.size();
}

core::CutOutcome FakeCoordinator::answerTo(const core::CutRequest &)
{
    const std::lock_guard lock(m_mutex);
    m_clock = std::max(m_clock, m_table->newestClock());
    return {++m_clock, !isStale()};
}

bool FakeCoordinator::answerTo(const core::WaitForWrites &)
{
    const std::lock_guard lock(m_mutex);
    return m_getsWrites;
}

void FakeCoordinator::answerListingsWith(core::ListingOutcome outcome)
{
    const std::lock_guard lock(m_mutex);
    m_fixedListing = std::move(outcome);
}

void FakeCoordinator::answerReadsWith(core::ReadOutcome outcome)
{
    const std::lock_guard lock(m_mutex);
    m_fixedRead = std::move(outcome);
}

void FakeCoordinator::setReplicas(std::vector<core::ReplicaView> replicas)
{
    const std::lock_guard lock(m_mutex);
    m_replicas = std::move(replicas);
}

std::shared_ptr<const core::ClusterView> FakeCoordinator::clusterView() const
{
    const std::lock_guard lock(m_mutex);
    const auto view = std::make_shared<core::ClusterView>(m_view);
    const bool hasLease = view->readiness == core::Readiness::Ready && !view->isBehind;
    for (std::size_t i = 0; i < view->lease.untilMs.size(); ++i)
        view->lease.untilMs[i] = hasLease && view->placement.readable[i] ? kLeaseEndMs : 0;
    return view;
}

void FakeCoordinator::setReadiness(core::Readiness readiness)
{
    const std::lock_guard lock(m_mutex);
    m_view.readiness = readiness;
}

void FakeCoordinator::setRevoked(std::vector<core::RevokedToken> tokens)
{
    const std::lock_guard lock(m_mutex);
    m_view.revokedTokens = std::move(tokens);
}

void FakeCoordinator::setBehind(bool getsWrites)
{
    const std::lock_guard lock(m_mutex);
    m_getsWrites = getsWrites;
    m_view.isBehind = true;
}

void FakeCoordinator::setStandIn()
{
    const std::lock_guard lock(m_mutex);
    m_view.hasStandIn = true;
}

void FakeCoordinator::moveKeysTo(table::Table &others, int copiesUp)
{
    const std::lock_guard lock(m_mutex);
    m_table = &others;
    m_view.placement.groups.fill({{1, 2, 3}}, core::kPartitionCount);
    m_view.placement.readable.reset();
    m_view.placement.copiesUp = copiesUp;
}

void FakeCoordinator::setHeldUpTo(quint64 clock)
{
    const std::lock_guard lock(m_mutex);
    m_view.heldUpTo = clock;
}

void FakeCoordinator::setLayout(core::PlacementView placement)
{
    const std::lock_guard lock(m_mutex);
    m_view.placement = std::move(placement);
}

void FakeCoordinator::setMembers(std::vector<core::MemberView> members)
{
    const std::lock_guard lock(m_mutex);
    m_view.members = std::move(members);
}

void FakeCoordinator::answerWith(core::WriteOutcome outcome)
{
    const std::lock_guard lock(m_mutex);
    m_fixed = std::move(outcome);
}

void FakeCoordinator::answerWith(const QByteArray &key, core::WriteOutcome outcome)
{
    const std::lock_guard lock(m_mutex);
    m_fixedByKey[key] = std::move(outcome);
}

void FakeCoordinator::hold()
{
    const std::lock_guard lock(m_mutex);
    m_isHeld = true;
}

void FakeCoordinator::release()
{
    {
        const std::lock_guard lock(m_mutex);
        m_isHeld = false;
    }
    m_wake.notify_all();
}

int FakeCoordinator::submittedCount() const
{
    const std::lock_guard lock(m_mutex);
    return m_submitted;
}

core::WriteRequest FakeCoordinator::lastRequest() const
{
    const std::lock_guard lock(m_mutex);
    return m_last;
}

void FakeCoordinator::run()
{
    std::unique_lock lock(m_mutex);
    while (true) {
        m_wake.wait(lock, [this] { return m_isEnding || (!m_isHeld && !m_writes.empty()); });
        if (m_writes.empty())
            return;
        const Writes writes = std::move(m_writes.front());
        m_writes.pop_front();
        std::vector<core::WriteOutcome> outcomes;
        for (const core::WriteRequest &request : writes.requests) {
            if (m_fixedByKey.contains(request.key))
                outcomes.push_back(m_fixedByKey.at(request.key));
            else
                outcomes.push_back(m_fixed ? *m_fixed : apply(request));
        }
        lock.unlock();
        writes.done(std::move(outcomes));
        lock.lock();
    }
}

core::WriteOutcome FakeCoordinator::apply(const core::WriteRequest &request)
{
    core::WriteOutcome outcome;
    const auto deletionClock = request.deletionClock();
    if (const auto held = m_table->stampOf(request.key);
        held && deletionClock && held->version.clock >= *deletionClock)
        return outcome;
    outcome.version = {deletionClock ? *deletionClock : ++m_clock, kSelf};
    outcome.acked = 1;
    outcome.replicas = 3;
    const auto before = m_table->find(request.key);
    outcome.existed = before && before->isLive(outcome.version.clockMs());
    if (!request.function.isEmpty()) {
        core::UpdateRound round(before, outcome.version, 1, outcome.version.clockMs());
        core::WriteRequest update = request;
        update.effort = core::Effort::Long;
        core::UpdateRound::Step step = round.run(update, updates::functions());
        if (step.next) {
            round.apply(*step.next);
            m_table->apply(round.proposal());
        }
        return step.outcome;
    }
    const auto live = outcome.existed ? std::optional(before->version) : std::nullopt;
    if (!request.condition.holds(live)) {
        outcome.status = core::WriteOutcome::Status::ConditionFailed;
        outcome.version = live.value_or(core::Version{});
        return outcome;
    }
    const qint64 expiresAtMs = request.ttlMs ? outcome.version.clockMs() + *request.ttlMs : 0;
    m_table->apply(core::Record{request.key,
                                request.kind,
                                outcome.version,
                                expiresAtMs,
                                request.contentType,
                                {},
                                request.value});
    return outcome;
}

} // namespace dynakv::test

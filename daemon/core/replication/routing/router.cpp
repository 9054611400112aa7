// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/routing/router.h"

#include "daemon/core/data/history.h"
#include "daemon/core/replication/updates/step.h"
#include "daemon/core/replication/writes/joined_writes.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <set>

namespace dynakv::core {
namespace {

constexpr const char *kNoHome =
    "no member that has this key could take the write in time; nothing was changed, try again";

/// A group whose parts are under way. Its answer can hold all its writes, so a copy for each part
/// would cost the square of its size.
struct Whole
{
    std::size_t missing = 0;
    WriteGroup::Outcome outcomes = {};
    Job<WriteGroup>::Answer answer = {};
};

/// Splits \a group by the result of \a partOf for each write. Passes each part and that result to
/// \a handle. The group is answered when all parts are.
void scatter(Job<WriteGroup> group, auto partOf, auto handle)
{
    std::vector<WriteRequest> &writes = group.what.writes;
    const std::size_t count = writes.size();
    if (count == 1)
        return handle(partOf(writes.front(), 0), group);
    std::map<decltype(partOf(writes.front(), 0)), std::vector<std::size_t>> parts;
    for (std::size_t place = 0; place < count; ++place)
        parts[partOf(writes[place], place)].push_back(place);
    if (parts.size() == 1)
        return handle(parts.begin()->first, group);
    const auto all = std::make_shared<Whole>(
        Whole{parts.size(), WriteGroup::Outcome(count), std::move(group.answer)});
    const int timeoutMs = writes.front().timeoutMs;
    for (const auto &[name, indexes] : parts) {
        Job<WriteGroup> part;
        part.what.writes.reserve(indexes.size());
        for (const std::size_t place : indexes)
            part.what.writes.push_back(std::move(writes[place]));
        part.what.writes.front().timeoutMs = timeoutMs;
        part.answer = [all, places = indexes](WriteGroup::Outcome some, const Turn &later) {
            auto &[missing, outcomes, answer] = *all;
            for (std::size_t i = 0; i < places.size(); ++i)
                outcomes[places[i]] = std::move(some[i]);
            if (--missing == 0)
                answer(std::move(outcomes), later);
        };
        handle(name, part);
    }
}

} // namespace

void Router::handle(std::span<Requested<WriteRequest>> writes, const Turn &turn)
{
    for (auto &[request, what] : writes)
        route(groupOf(std::move(what), answerTo<WriteRequest>(request)), Origin::Client, turn);
    writeArrived(turn);
}

void Router::handle(Requested<WriteGroup> &group, const Turn &turn)
{
    const std::vector<WriteRequest> &writes = group.what.writes;
    if (writes.front().isInOrder && !mayShareCommit(writes, turn))
        return turn.answer<WriteGroup>(
            group.request,
            std::vector(writes.size(), WriteOutcome{WriteOutcome::Status::Rejected}));
    route({std::move(group.what), answerTo<WriteGroup>(group.request)}, Origin::Batch, turn);
}

/// Whether this node can store plain \a writes together, and none has to wait at its home. No
/// update can outbid a write of the home itself.
bool Router::mayShareCommit(const std::vector<WriteRequest> &writes, const Turn &turn) const
{
    const quint8 group = m_node.placement.groupOf(writes.front().key);
    const bool hasLocks = m_node.records.hasLocks();
    return routeOf(writes.front(), Origin::Batch, turn.now.monoMs).kind == Route::Kind::Here &&
           std::ranges::none_of(writes, [&](const WriteRequest &write) {
               const auto held = hasLocks ? m_node.records.find(write.key) : std::nullopt;
               return m_node.placement.groupOf(write.key) != group || (held && isLocked(*held)) ||
                      (!m_homes.isHome(slotOf(write.key).partition) &&
                       m_order.followsUpdates(write, turn));
           });
}

void Router::route(Job<WriteGroup> group, Origin origin, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    const auto routeOfEach = [&](WriteRequest &write, std::size_t) {
        if (write.is<TransactionStep>())
            m_clock.observe(tagOfStep(write).clock, turn.now); // Its ballot must be above its tag.
        // A lock keeps the old tag, so a deletion by prefix waits at the home, and compares then.
        if (const auto *const deletion = std::get_if<PrefixDeletion>(&write.purpose);
            deletion && routeOf(write, origin, nowMs).kind == Route::Kind::Here &&
            m_writes.mayBeLocked(write.key, nowMs))
            write.purpose = StampedDeletion{deletion->clock, {deletion->clock, 0}};
        // A restored entry has a version of another cluster. Later writes must get greater ones.
        // The clock never goes back, so a client must not be able to move it far.
        if (const auto entry = HistoryEntry::fromRecordKey(write.key))
            m_clock.observe(std::min(entry->version.clock,
                                     clockAt(turn.wallMs() + base::limits::kEntryAheadMsMax)),
                            turn.now);
        return routeOf(write, origin, nowMs);
    };
    scatter(std::move(group), routeOfEach, [&](Route route, Job<WriteGroup> &part) {
        switch (route.kind) {
        case Route::Kind::Here:
            if (std::ranges::any_of(part.what.writes, &WriteRequest::isJudged))
                part = withRetry(std::move(part), origin, route, nowMs);
            return distribute(std::move(part), origin, turn);
        case Route::Kind::Nowhere:
            return distribute(std::move(part), origin, turn);
        case Route::Kind::Peer:
            return m_forwarder.forward(withRetry(std::move(part), origin, route, nowMs), route.link,
                                       turn);
        case Route::Kind::Wait:
            return m_waiting.push_back({std::move(part), origin, nowMs, route});
        }
    });
}

void Router::routeAgain(const Turn &turn)
{
    for (Unrouted &refused : std::exchange(m_refused, {}))
        retry(std::move(refused), turn);
    for (Unrouted &waiting :
         m_homes.takeNewRoutes() ? std::exchange(m_waiting, {}) : std::vector<Unrouted>()) {
        int &timeoutMs = waiting.what.writes.front().timeoutMs;
        timeoutMs -= static_cast<int>(turn.now.monoMs - waiting.sinceMs);
        if (timeoutMs > 0)
            route(std::move(waiting), waiting.origin, turn);
        else
            waiting.answer(refusalOf(waiting.what, kNoHome), turn);
    }
    writeArrived(turn);
}

bool Router::hasStandIn(qint64 nowMs) const
{
    const bool isComing =
        m_node.readiness == Readiness::Joining || m_node.readiness == Readiness::CatchingUp;
    return isComing && !m_gate.wasPaused(nowMs) && (m_node.problems & kRefusesWrites) == 0 &&
           std::ranges::any_of(m_node.links.byPeer(), [&](const auto &each) {
               return each.second->last.repair.caughtUp &&
                      m_node.detector.isOnTime(each.first, nowMs);
           });
}

/// A forwarded plain write goes on only if its sender had an older layout, and a forwarded update
/// only to a member that claims its partition. So a write never goes in circles.
Route Router::routeOf(const WriteRequest &write, Origin origin, qint64 nowMs) const
{
    const quint8 partition = slotOf(write.key).partition;
    const Role role = m_node.placement.ownRole(partition);
    const bool isReady = m_node.readiness == Readiness::Ready;
    const bool coordinates =
        (isReady && role == Role::Reader) || (origin == Origin::Peer && role >= Role::Incoming);
    if (coordinates && !write.isJudged())
        return {Route::Kind::Here};
    // A node that leaves refuses new writes, but finishes the transactions that it has begun.
    if (m_node.readiness == Readiness::Leaving && origin != Origin::Peer &&
        write.is<TransactionStep>())
        return m_homes.routeOf(partition, write.isJudged(), true);
    const bool isClockWrong = (m_node.problems & bitOf(ProblemKind::ClockWrong)) != 0;
    if (isReady ? m_gate.wasPaused(nowMs) || (isClockWrong && !coordinates) : !hasStandIn(nowMs))
        return {Route::Kind::Nowhere};
    return m_homes.routeOf(partition, write.isJudged(), origin != Origin::Peer);
}

/// Returns \a group with an answer that keeps it for retry() if a write is refused.
Job<WriteGroup> Router::withRetry(Job<WriteGroup> group, Origin origin, Route route, qint64 nowMs)
{
    Job<WriteGroup> attempt{group.what};
    attempt.answer = [this, kept = Unrouted{std::move(group), origin, nowMs, route}](
                         WriteGroup::Outcome outcomes, const Turn &later) mutable {
        if (std::ranges::none_of(outcomes, isRefusal, &WriteOutcome::status))
            return kept.answer(std::move(outcomes), later);
        kept.outcomes = std::move(outcomes);
        m_refused.push_back(std::move(kept));
    };
    return attempt;
}

/// Repeats the refused writes of \a group whose route has changed, and answers the group. A write
/// is not repeated if a later one of its key has passed.
void Router::retry(Unrouted group, const Turn &turn)
{
    // After a long wait, the client may have given up and written a newer value through another
    // node.
    constexpr qint64 kPlainWaitMsMax = 500;
    const qint64 waitedMs = turn.now.monoMs - group.sinceMs;
    const int leftMs = group.what.writes.front().timeoutMs - static_cast<int>(waitedMs);
    std::deque<std::size_t> places;
    std::set<QByteArray> passed;
    for (std::size_t i = group.outcomes.size(); leftMs > 0 && i-- > 0;) {
        const WriteRequest &write = group.what.writes[i];
        const Route now = routeOf(write, group.origin, turn.now.monoMs);
        if (!isRefusal(group.outcomes[i].status))
            passed.insert(write.key);
        else if (now != group.route && now.kind != Route::Kind::Nowhere &&
                 !passed.contains(write.key) && (write.isJudged() || waitedMs < kPlainWaitMsMax))
            places.push_front(i);
    }
    if (places.empty())
        return group.answer(std::move(group.outcomes), turn);
    Job<WriteGroup> again;
    for (const std::size_t place : places)
        again.what.writes.push_back(std::move(group.what.writes[place]));
    again.what.writes.front().timeoutMs = leftMs;
    again.answer = [places, all = std::move(group.outcomes), answer = std::move(group.answer)](
                       WriteGroup::Outcome some, const Turn &later) mutable {
        for (std::size_t i = 0; i < places.size(); ++i)
            all[places[i]] = std::move(some[i]);
        answer(std::move(all), later);
    };
    route(std::move(again), group.origin, turn);
}

void Router::writeArrived(const Turn &turn)
{
    for (auto &[partition, singles] : std::exchange(m_arrived, {})) {
        for (Job<WriteGroup> &group : joinNeighbours(std::move(singles)))
            m_writes.write(std::move(group), turn);
    }
}

/// Coordinates plain writes, and judges updates.
void Router::distribute(Job<WriteGroup> group, Origin origin, const Turn &turn)
{
    constexpr std::size_t kFirstGroup = 1;
    const bool isSingle = group.what.writes.size() == 1;
    // The updates are one part. The others are one part for each group.
    const auto partOf = [this](const WriteRequest &write, std::size_t) {
        return write.isJudged() ? 0 : kFirstGroup + m_node.placement.groupOf(write.key);
    };
    scatter(std::move(group), partOf, [&](std::size_t name, Job<WriteGroup> &part) {
        if (name < kFirstGroup)
            judge(std::move(part), turn);
        else if (isSingle && origin != Origin::Batch &&
                 m_order.followsUpdates(part.what.writes.front(), turn))
            m_order.followUpdates(std::move(part), origin, turn);
        else if (origin == Origin::Client)
            m_arrived[static_cast<quint8>(name - kFirstGroup)].push_back(std::move(part));
        else
            m_writes.write(std::move(part), turn);
    });
}

/// Gives each update to the judge, or refuses it. All have the time-out of the first.
void Router::judge(Job<WriteGroup> group, const Turn &turn)
{
    std::vector<WriteRequest> &updates = group.what.writes;
    const auto all = std::make_shared<Whole>(
        Whole{updates.size(), WriteGroup::Outcome(updates.size()), std::move(group.answer)});
    const int timeoutMs = updates.front().timeoutMs;
    for (std::size_t place = 0; place < updates.size(); ++place) {
        const auto then = [all, place](WriteOutcome outcome, const Turn &later) {
            all->outcomes[place] = std::move(outcome);
            if (--all->missing == 0)
                all->answer(std::move(all->outcomes), later);
        };
        WriteRequest &update = updates[place];
        update.timeoutMs = timeoutMs;
        const quint8 partition = slotOf(update.key).partition;
        auto refused = m_gate.refusalOf(update, true, turn);
        if (!refused && !m_homes.isHome(partition))
            refused =
                noMajority("this node reaches too few", m_node.placement.replicasOf(partition));
        if (refused)
            then(*std::move(refused), turn);
        else
            m_judge.add({std::move(update), then}, turn);
    }
}

} // namespace dynakv::core

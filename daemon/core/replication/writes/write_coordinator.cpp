// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/write_coordinator.h"

#include "daemon/core/data/invariant.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace dynakv::core {

void WriteCoordinator::write(Job<WriteGroup> group, const Turn &turn)
{
    const WriteRequest &first = group.what.writes.front();
    const qint64 nowMs = turn.now.monoMs;
    const quint8 partition = m_node.placement.groupOf(first.key);
    const bool hasLease = m_leases.lease().covers(partition, nowMs);
    // The leases have followed the layout, so only a voter that all writes wait for has one.
    DYNAKV_INVARIANT(!hasLease || m_node.placement.ownRole(partition) == Role::Reader);
    const bool asksForClocks = m_voters.isStrong(first)
                                   ? m_node.placement.votersOf(partition).size() > 1
                                   : first.concern == kDefaultWriteConcern && !hasLease &&
                                         m_leases.reachesMajority(partition, nowMs);
    if (asksForClocks && !first.is<PrefixDeletion>() && !m_gate.refusalOf(first, false, turn)) {
        const int replicas = m_node.placement.replicasOf(partition);
        return m_clockRounds.try_emplace(partition, replicas)
            .first->second.add(std::move(group), nowMs);
    }
    // Two writes of a batch for one key must keep their order.
    if (const auto round = m_clockRounds.find(partition);
        round != m_clockRounds.end() && first.concern == kDefaultWriteConcern)
        releaseDefaultWrites(round->second, hasLease, turn);
    const bool hasClocks = hasLease || first.is<PrefixDeletion>();
    coordinate(std::move(group), hasClocks, turn);
}

bool WriteCoordinator::mayBeLocked(const QByteArray &key, qint64 nowMs) const
{
    const quint8 partition = slotOf(key).partition;
    const auto held = m_node.records.hasLocks() ? m_node.records.find(key) : std::nullopt;
    return ((held && isLocked(*held)) || !m_leases.lease().covers(partition, nowMs) ||
            m_acceptor.stateOnTheWay(key).version != Version{}) &&
           m_leases.reachesMajority(partition, nowMs);
}

bool WriteCoordinator::committed(const Committed &committed, const Turn &turn)
{
    if (m_acceptor.committed(committed, turn)) {
        if (committed.result == Committed::Result::NoSpace)
            m_disk.refusedCopies(turn.now.monoMs);
        return true;
    }
    const auto *const written = m_replicator.coordinatedAs(committed.ticket);
    const quint8 group = written != nullptr ? m_node.placement.groupOf(written->front().key) : 0;
    if (written != nullptr && committed.result == Committed::Result::Done)
        m_handoff.missed(absentMembers(group), *written);
    auto pushes = m_replicator.committed(committed, recipients(group), turn);
    if (!pushes)
        return false;
    for (SentPush &push : *pushes)
        m_handoff.pushed(m_node.links.at(push.link).theirs->node, push.id, std::move(push.keys),
                         turn.now.monoMs);
    return true;
}

bool WriteCoordinator::proceed(const Turn &turn)
{
    bool hasEnded = false;
    for (auto &[partition, round] : m_clockRounds) {
        if (round.isQuestionDue(turn.now.monoMs))
            askForClocks(round, partition, turn);
        while (const auto ended = round.takeEnded()) {
            hasEnded = true;
            if (!ended->hasMajority)
                releaseDefaultWrites(round, false, turn);
            for (Job<WriteGroup> &group : round.release(*ended, turn))
                coordinate(std::move(group), true, turn);
        }
    }
    return hasEnded;
}

void WriteCoordinator::answered(LinkId link, const ClockReply &reply)
{
    for (auto &[partition, round] : m_clockRounds)
        round.answered(link, reply.id);
}

void WriteCoordinator::tick(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    for (auto at = m_clockRounds.begin(); at != m_clockRounds.end();) {
        auto &[partition, round] = *at;
        if (!m_leases.reachesMajority(partition, nowMs) || round.hasLateDefaultWrite(nowMs))
            releaseDefaultWrites(round, false, turn);
        round.expire(turn);
        at = round.isIdle(nowMs) ? m_clockRounds.erase(at) : std::next(at);
    }
}

void WriteCoordinator::linkLost(LinkId link)
{
    for (auto &[partition, round] : m_clockRounds)
        round.linkLost(link);
}

std::vector<Job<WriteGroup>> WriteCoordinator::takeWaiting(qint64 nowMs)
{
    std::vector<Job<WriteGroup>> waiting;
    for (auto &[partition, round] : std::exchange(m_clockRounds, {}))
        std::ranges::move(round.takeAll(nowMs), std::back_inserter(waiting));
    return waiting;
}

void WriteCoordinator::releaseDefaultWrites(ClockRound &round, bool hasClocks, const Turn &turn)
{
    for (Job<WriteGroup> &group : round.takeDefaultWrites(turn.now.monoMs))
        coordinate(std::move(group), hasClocks, turn);
}

void WriteCoordinator::coordinate(Job<WriteGroup> group, bool hasClocks, const Turn &turn)
{
    if (const auto refused = m_gate.refusalOf(group.what.writes.front(), false, turn))
        return group.answer(std::vector(group.what.writes.size(), *refused), turn);
    const auto refusal = [&](const WriteRequest &each) {
        return m_gate.refusalForSpace(each, false, false, turn);
    };
    m_replicator.write(std::move(group), hasClocks, refusal, turn);
}

/// A member that catches up may lack records, but its clock counts.
void WriteCoordinator::askForClocks(ClockRound &round, quint8 partition, const Turn &turn)
{
    std::vector<LinkId> links;
    for (const Link *const link : m_voters.linksOf(partition)) {
        if (m_voters.isCaughtUp(*link) || m_voters.isIntact(link->theirs->node))
            links.push_back(link->id);
    }
    m_acceptor.observeClock(0, turn.now);
    const ClockRequest request{++m_node.ids, m_replicator.newBallot(turn.now).clock};
    round.ask(request, links, m_voters.countsItself(partition), turn);
}

/// Returns the members that a write is pushed to.
std::vector<Recipient> WriteCoordinator::recipients(quint8 partition) const
{
    std::vector<Recipient> recipients;
    recipients.reserve(kCopiesDefault);
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (m_node.placement.roleOf(partition, peer) != Role::None)
            recipients.push_back({link->id, peer});
    }
    return recipients;
}

/// Returns the members that a write cannot be pushed to.
std::vector<NodeId> WriteCoordinator::absentMembers(quint8 partition) const
{
    std::vector<NodeId> absent;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id != m_node.state.node && !m_node.links.isLinked(id) &&
            m_node.placement.roleOf(partition, id) != Role::None)
            absent.push_back(id);
    }
    return absent;
}

} // namespace dynakv::core

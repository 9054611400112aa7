// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/client_requests.h"
#include "shared/base/api/amount_text.h"
#include "shared/base/api/timestamp.h"

#include <algorithm>
#include <cstdlib>
#include <memory>

/// The writes that this node coordinates: who takes part, and what is refused.
namespace dynakv::core {

/// A write needs the clocks of all acknowledged writes, or an earlier write could beat it. Under a
/// lease this node's table has them. Other writes wait for the clocks of a majority, see proceed().
void ClientRequests::write(Job<WriteGroup> group, const Turn &turn)
{
    const WriteRequest &first = group.what.writes.front();
    const qint64 nowMs = turn.now.monoMs;
    const quint8 partition = m_node.placement.groupOf(first.key);
    const bool hasLease = m_leases.lease().covers(partition, nowMs);
    const bool asksForClocks = isStrong(first)
                                   ? m_node.placement.votersOf(partition).size() > 1
                                   : first.concern == kDefaultWriteConcern && !hasLease &&
                                         m_leases.reachesMajority(partition, nowMs);
    if (asksForClocks && !first.is<PrefixDeletion>() && !refusalOf(first, false, turn)) {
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

void ClientRequests::releaseDefaultWrites(ClockRound &round, bool hasClocks, const Turn &turn)
{
    for (Job<WriteGroup> &group : round.takeDefaultWrites(turn.now.monoMs))
        coordinate(std::move(group), hasClocks, turn);
}

void ClientRequests::coordinate(Job<WriteGroup> group, bool hasClocks, const Turn &turn)
{
    if (const auto refused = refusalOf(group.what.writes.front(), false, turn))
        return group.answer(std::vector(group.what.writes.size(), *refused), turn);
    const auto refusal = [&](const WriteRequest &each) {
        return refusalForSpace(each, false, false, turn);
    };
    m_replicator.write(std::move(group), hasClocks, refusal, turn);
}

/// Acknowledges the push of a peer, or pushes the write of a client to the other members.
bool ClientRequests::committed(const Committed &committed, const Turn &turn)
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

/// Returns the members that a write is pushed to.
std::vector<Recipient> ClientRequests::recipients(quint8 partition) const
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
std::vector<NodeId> ClientRequests::absentMembers(quint8 partition) const
{
    std::vector<NodeId> absent;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id != m_node.state.node && !m_node.links.isLinked(id) &&
            m_node.placement.roleOf(partition, id) != Role::None)
            absent.push_back(id);
    }
    return absent;
}

/// Returns whether a write that \a id holds counts.
bool ClientRequests::isIntact(NodeId id) const
{
    const MemberRecord *const member = m_node.members.find(id);
    return member != nullptr && isCounted(*member);
}

int ClientRequests::reachableMembers(qint64 nowMs) const
{
    const auto isReachable = [this, nowMs](const auto &each) {
        return isIntact(each.first) && m_node.detector.isOnTime(each.first, nowMs);
    };
    return 1 + static_cast<int>(std::ranges::count_if(m_node.links.byPeer(), isReachable));
}

int ClientRequests::reachableVoters(quint8 partition, qint64 nowMs) const
{
    const auto isReachable = [this, nowMs](NodeId id) {
        return id == m_node.state.node ||
               (m_node.links.isLinked(id) && isIntact(id) && m_node.detector.isOnTime(id, nowMs));
    };
    return static_cast<int>(
        std::ranges::count_if(m_node.placement.votersOf(partition), isReachable));
}

int ClientRequests::votersWithout(quint32 problems, quint8 partition, qint64 nowMs) const
{
    const auto refuses = [&](const auto &each) {
        return (each.second->last.problems & problems) != 0 &&
               m_node.placement.isVoter(partition, each.first) && isIntact(each.first) &&
               m_node.detector.isOnTime(each.first, nowMs);
    };
    return reachableVoters(partition, nowMs) -
           static_cast<int>(std::ranges::count_if(m_node.links.byPeer(), refuses));
}

/// Returns why this node cannot propose \a write as the judge of its key.
std::optional<WriteOutcome>
ClientRequests::refusalToPropose(const WriteRequest &write, bool keepsValue, const Turn &turn) const
{
    auto refused = refusalOf(write, true, turn);
    return refused ? refused : refusalForSpace(write, true, keepsValue, turn);
}

int ClientRequests::requiredFor(const WriteRequest &write, bool isConditional, int replicas) const
{
    return std::max(m_node.placement.requiredOf(write.concern, replicas),
                    isConditional ? majorityOf(replicas) : 1);
}

/// Returns why this node cannot coordinate \a write now, whatever its size. A write that too few
/// members can take must be refused before it is stored anywhere: later it could replace one that
/// was acknowledged elsewhere.
std::optional<WriteOutcome> ClientRequests::refusalOf(const WriteRequest &write, bool isConditional,
                                                      const Turn &turn) const
{
    const Placement &placement = m_node.placement;
    const quint8 group = placement.groupOf(write.key);
    const int replicas = placement.replicasOf(group);
    const int required = requiredFor(write, isConditional, replicas);
    const auto refusal = [&](const QByteArray &detail,
                             WriteOutcome::Status status = WriteOutcome::Status::NotReady) {
        return WriteOutcome{
            .status = status, .required = required, .replicas = replicas, .detail = detail};
    };
    if (m_node.readiness != Readiness::Ready)
        return refusal(m_node.detail);
    if (turn.now.monoMs < m_awakeMs)
        return refusal("this node was paused and refuses all writes for half a second; nothing was "
                       "changed, try again");
    if ((m_node.problems & bitOf(ProblemKind::FileBroken)) != 0)
        return refusal("the disk of this node fails; nothing was changed");
    // The outcome would be unknown. After a refusal, the client can try a faster member.
    if (m_disk.isTooSlow() &&
        write.durability.value_or(m_node.config.durability) == Durability::Sync &&
        write.timeoutMs <= base::limits::kRequestTimeoutMsDefault &&
        votersWithout(kDiskLags | kRefusesWrites, group, turn.now.monoMs) > 1)
        return refusal("the disk of this node is too slow; nothing was changed, ask another node");
    if (const QByteArray fault = clockFault(); !fault.isEmpty())
        return refusal(fault, WriteOutcome::Status::ClockOff);
    if (!placement.isVoter(group, m_node.state.node))
        return refusal("this node reaches none of the members that have this key; nothing was "
                       "changed");
    if (isConditional && !placement.mayJudge(group, m_node.state.node))
        return refusal("this key is moving to another member; nothing was changed, try again");
    if (required > replicas) {
        return refusal("this key is on only " + base::api::countText(replicas, "member"));
    }
    const int reached = required > 1 ? reachableVoters(group, turn.now.monoMs) : 1;
    if (required <= reached)
        return std::nullopt;
    return refusal(QByteArray::number(required) + " of " + QByteArray::number(replicas) +
                   " members must store this write, and this node reaches only " +
                   QByteArray::number(reached) + ", itself included; nothing was changed");
}

QByteArray ClientRequests::clockFault() const
{
    const ClockVote &vote = m_node.clockVote;
    if (!vote.isOff())
        return {};
    const auto &links = m_node.links.byPeer();
    const auto other =
        std::ranges::find_if(links, [](const auto &each) { return each.second->isClockOff(); });
    if (other == links.end() || std::abs(vote.medianMs(0)) > Link::kClockOffMsMax) {
        const qint64 correctionMs = vote.medianMs(vote.correctionMs());
        return "this node's clock is " + base::api::durationText(std::abs(correctionMs)) +
               (correctionMs < 0 ? " ahead of" : " behind") +
               (other == links.end() ? " those of the members that it heard last; set it, or "
                                       "restart this node if its clock is right"
                                     : " those of most other members; set it");
    }
    // Neither clock has a majority, so either can be the wrong one.
    const MemberRecord *const peer = m_node.members.find(other->first);
    return "the clocks of this node and of " + (peer ? peer->api.toString() : "a peer") +
           " differ by " + base::api::durationText(std::abs(other->second->clockOffsetMs)) +
           "; set the one that is wrong";
}

std::optional<WriteOutcome> ClientRequests::refusalForSpace(const WriteRequest &write,
                                                            bool isConditional, bool keepsValue,
                                                            const Turn &turn) const
{
    if (auto reason = keepsValue
                          ? std::nullopt
                          : m_clusterMemory.refusalOf(write, m_replicator.unfinishedBytes())) {
        return WriteOutcome{.status = WriteOutcome::Status::NoSpace,
                            .replicas = m_node.placement.replicasOf(write.key),
                            .detail = *std::move(reason)};
    }
    const quint8 group = m_node.placement.groupOf(write.key);
    const int replicas = m_node.placement.replicasOf(group);
    const int required = requiredFor(write, isConditional, replicas);
    // Deletes make space on a full disk, and renewals keep locks. Both are worth a try.
    const quint32 obstacle = keepsValue || write.kind == RecordKind::Tombstone
                                 ? bitOf(ProblemKind::FileBroken)
                                 : kRefusesCopies;
    if (required <= 1 || required <= votersWithout(obstacle, group, turn.now.monoMs))
        return std::nullopt;
    return WriteOutcome{.status = WriteOutcome::Status::NotReady,
                        .required = required,
                        .replicas = replicas,
                        .detail = QByteArray::number(required) + " of " +
                                  QByteArray::number(replicas) +
                                  " members must store this write, and too many have a full or "
                                  "failing disk; nothing was changed"};
}

} // namespace dynakv::core

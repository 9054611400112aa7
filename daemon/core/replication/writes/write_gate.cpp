// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/write_gate.h"

#include "shared/base/api/amount_text.h"
#include "shared/base/api/timestamp.h"

#include <algorithm>
#include <cstdlib>

namespace dynakv::core {

std::optional<WriteOutcome> WriteGate::refusalOf(const WriteRequest &write, bool isConditional,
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
        m_voters.votersWithout(kDiskLags | kRefusesWrites, group, turn.now.monoMs) > 1)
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
    const int reached = required > 1 ? m_voters.reachableVoters(group, turn.now.monoMs) : 1;
    if (required <= reached)
        return std::nullopt;
    return refusal(QByteArray::number(required) + " of " + QByteArray::number(replicas) +
                   " members must store this write, and this node reaches only " +
                   QByteArray::number(reached) + ", itself included; nothing was changed");
}

std::optional<WriteOutcome> WriteGate::refusalForSpace(const WriteRequest &write,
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
    if (required <= 1 || required <= m_voters.votersWithout(obstacle, group, turn.now.monoMs))
        return std::nullopt;
    return WriteOutcome{.status = WriteOutcome::Status::NotReady,
                        .required = required,
                        .replicas = replicas,
                        .detail = QByteArray::number(required) + " of " +
                                  QByteArray::number(replicas) +
                                  " members must store this write, and too many have a full or "
                                  "failing disk; nothing was changed"};
}

std::optional<WriteOutcome> WriteGate::refusalForBytes(qint64 bytes) const
{
    if (m_clusterMemory.hasSpaceFor(bytes))
        return std::nullopt;
    return WriteOutcome{.status = WriteOutcome::Status::NoSpace,
                        .detail = "the memory of a member has no space for " +
                                  QByteArray::number(bytes) + " more bytes. This node has " +
                                  explainMemory(m_node.records.memoryUse()) +
                                  "; nothing was changed"};
}

std::optional<WriteOutcome> WriteGate::refusalToPropose(const WriteRequest &write, bool keepsValue,
                                                        const Turn &turn) const
{
    auto refused = refusalOf(write, true, turn);
    return refused ? refused : refusalForSpace(write, true, keepsValue, turn);
}

QByteArray WriteGate::clockFault() const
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

void WriteGate::wokeUp(qint64 nowMs)
{
    constexpr qint64 kAwakeMs = 500;
    m_awakeMs = nowMs + kAwakeMs;
}

int WriteGate::requiredFor(const WriteRequest &write, bool isConditional, int replicas) const
{
    return std::max(m_node.placement.requiredOf(write.concern, replicas),
                    isConditional ? majorityOf(replicas) : 1);
}

} // namespace dynakv::core

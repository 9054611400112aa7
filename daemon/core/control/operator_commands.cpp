// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/control/operator_commands.h"

#include "daemon/core/placement/capacity.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr const char *kLeaving = "leaving: an operator asked this node to leave its cluster; it "
                                 "has handed over its data and takes no writes";

} // namespace

void OperatorCommands::handle(Requested<OperatorRequest> &client, const Turn &turn)
{
    const auto answer = [&](OperatorOutcome outcome) {
        turn.answer<OperatorRequest>(client.request, std::move(outcome));
    };
    switch (client.what.kind) {
    case OperatorRequest::Kind::Forget:
        return answer(forget(client.what, turn));
    case OperatorRequest::Kind::Repair:
        m_syncs.scheduleAll(turn);
        return answer({.members = static_cast<int>(m_node.links.byPeer().size())});
    case OperatorRequest::Kind::Revoke:
        m_node.due.view = true;
        return m_parts.revocations.revoke(client, turn);
    case OperatorRequest::Kind::Compact:
        return m_parts.compactions.ask(client, turn);
    case OperatorRequest::Kind::Leave:
        return beginLeave(client.request, turn);
    case OperatorRequest::Kind::Copies:
        m_node.due.view = true;
        return answer(m_parts.mover.setCopies(client.what.copies, turn));
    case OperatorRequest::Kind::History:
        m_node.due.view = true;
        return answer(m_parts.mover.setHistory(client.what.history, turn));
    case OperatorRequest::Kind::Cache:
        m_node.due.view = true;
        return answer(m_parts.mover.setCache(client.what.cache, turn));
    }
}

void OperatorCommands::proceedLeaving(const Turn &turn)
{
    switch (m_parts.departure.tick(m_node.isGivingAway && m_parts.mover.isEmpty(), turn)) {
    case Departure::Step::None:
        break;
    case Departure::Step::Emptied:
        return m_readiness.set(Readiness::Leaving, kLeaving, turn);
    case Departure::Step::Left:
        return m_identity.becomeForgotten(turn);
    case Departure::Step::GaveUp:
        setGivingAway(false, turn);
        return m_readiness.set(Readiness::Ready, {}, turn);
    }
}

/// An operator has to insist if the other members may still serve, or if writes may be lost.
OperatorOutcome OperatorCommands::forget(const OperatorRequest &request, const Turn &turn)
{
    using Status = OperatorOutcome::Status;
    if (m_node.state.isRefused)
        return {Status::Conflict, m_node.detail};
    int joined = 0;
    int staying = 0;
    for (const auto &[id, member] : m_node.members.all()) {
        joined += isReplica(member) ? 1 : 0;
        staying += isReplica(member) && !wouldForget(request.member, member, turn) ? 1 : 0;
    }
    const bool isOrphaned = joined > 0 && staying == 0;
    const QByteArray loss =
        isOrphaned
            ? "no member that stays has finished joining, so any number of keys may be missing; "
            : lossByForgetting(request.member, turn);
    const auto isHeard = [&](const auto &each) {
        return isReplica(each.second) && (each.first == m_node.state.node ||
                                          (m_node.links.isLinked(each.first) &&
                                           m_node.detector.isOnTime(each.first, turn.now.monoMs)));
    };
    const int members = m_node.members.replicaCount();
    const auto reached = std::ranges::count_if(m_node.members.all(), isHeard);
    if (reached < majorityOf(members) && !request.isForced) {
        return {Status::Conflict,
                loss + "this node reaches only " + QByteArray::number(reached) + " of " +
                    QByteArray::number(members) +
                    " members. The others may still serve, and would stop permanently. Ask one of "
                    "them. If they are lost, use `dynakv forget --force`"};
    }
    if (!loss.isEmpty() && !request.isForced) {
        return {Status::Conflict, loss + "start a member that is down, or use `dynakv forget "
                                         "--force` if they are lost"};
    }
    const auto isRepairing = [&](const auto &each) {
        return each.second.standing == Standing::Lacking &&
               !wouldForget(request.member, each.second, turn);
    };
    if (const auto repairing = std::ranges::find_if(m_node.members.all(), isRepairing);
        repairing != m_node.members.all().end() && !request.isForced) {
        return {Status::Conflict,
                repairing->second.api.toString() +
                    " is being repaired, and may need writes that only a member that is down still "
                    "has; start that member, or use `dynakv forget --force` if it is lost"};
    }
    OperatorOutcome outcome =
        request.member == 0 ? forgetAllDown(turn) : forget(request.member, turn);
    if (outcome.status == Status::Done && !loss.isEmpty()) {
        outcome.detail.prepend(loss);
        turn.warn(outcome.detail);
    }
    // Saves the members immediately. An orphaned node has nobody left to copy from.
    if (outcome.status == Status::Done)
        m_node.saver.edit().caughtUpOnce |= isOrphaned;
    return outcome;
}

/// Removes a member that is down permanently. A member that runs would go on answering clients,
/// without the writes that the others no longer send it.
OperatorOutcome OperatorCommands::forget(NodeId id, const Turn &turn)
{
    using Status = OperatorOutcome::Status;
    const MemberRecord *const member = m_node.members.find(id);
    if (m_node.members.hasLeft(id))
        return {Status::Done, "it was forgotten before"};
    if (member == nullptr)
        return {Status::UnknownMember, "there is no member of this id"};
    if (id == m_node.state.node)
        return {Status::Conflict, "a node does not forget itself: ask another one"};
    if (!isGone(m_node, *member, turn.now.monoMs)) {
        return {Status::Conflict, "this member is " + toText(member->state) +
                                      ": stop it first, and wait until it is down"};
    }
    OperatorOutcome outcome;
    const MemberHistory &history = m_node.history[id];
    if (history.contactMs)
        outcome.contactMs = turn.commonTime().wallOf(*history.contactMs);
    if (history.partitionsEqual) {
        outcome.comparedMs = turn.commonTime().wallOf(history.compareBeganMs);
        outcome.partitionsEqual = *history.partitionsEqual;
    }
    outcome.detail =
        "it can never come back with its old data. Its last writes may exist only in its "
        "data directory: `dynakvd set-aside` and `dynakvd export` there save them";
    m_roster.applyForgetting(id, turn);
    return outcome;
}

/// Returns whether forgetting \a id removes \a member. An \a id of 0 means all that are down.
bool OperatorCommands::wouldForget(NodeId id, const MemberRecord &member, const Turn &turn) const
{
    return member.id != m_node.state.node && (id == 0 || member.id == id) &&
           isGone(m_node, member, turn.now.monoMs);
}

/// Says which partitions lose the majority of their voters if \a id is forgotten, or all members
/// that are down if that is 0. Empty: none does.
QByteArray OperatorCommands::lossByForgetting(NodeId id, const Turn &turn) const
{
    const auto goes = [&](NodeId each) {
        const MemberRecord *const member = m_node.members.find(each);
        return member != nullptr && wouldForget(id, *member, turn);
    };
    int withoutCopy = 0;
    int withoutMajority = 0;
    for (const Group &group : m_node.placement.layout().groups) {
        if (std::ranges::none_of(group.voters, goes))
            continue;
        const auto isLost = [&](NodeId each) { return goes(each) || m_node.members.hasLeft(each); };
        withoutCopy += std::ranges::all_of(group.voters, isLost) ? 1 : 0;
        withoutMajority += mayLoseWrites(group, isLost) ? 1 : 0;
    }
    if (withoutCopy > 0) {
        return QByteArray::number(withoutCopy) +
               " of 256 partitions lose their last copy, so their keys have to be imported from a "
               "backup; ";
    }
    if (withoutMajority == 0)
        return {};
    return QByteArray::number(withoutMajority) +
           " of 256 partitions lose most of their copies, and perhaps their last writes; ";
}

/// For a cluster that has lost so many members that it cannot go on without an operator.
OperatorOutcome OperatorCommands::forgetAllDown(const Turn &turn)
{
    std::vector<MemberRecord> lost;
    QByteArray names;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id == m_node.state.node || !isGone(m_node, member, turn.now.monoMs))
            continue;
        names += (names.isEmpty() ? "" : ", ") + toHex16(id) + " at " + member.api.toString();
        lost.push_back(member);
    }
    if (lost.empty())
        return {OperatorOutcome::Status::Conflict, "no member is down"};
    for (const MemberRecord &member : lost)
        m_roster.applyForgetting(member.id, turn);
    return {OperatorOutcome::Status::Done,
            "removed " + names +
                ". Make sure that these nodes never run again. Writes that only they had are lost",
            static_cast<int>(lost.size())};
}

void OperatorCommands::beginLeave(RequestId request, const Turn &turn)
{
    if (m_parts.departure.attach(request, turn.now.monoMs))
        return;
    if (const QByteArray why = whyNotLeave(turn); !why.isEmpty())
        return turn.answer<OperatorRequest>(request, {OperatorOutcome::Status::Conflict, why});
    m_parts.departure.begin(request, turn.now.monoMs);
    turn.info("leaving the cluster: it hands over what it holds");
    setGivingAway(true, turn);
}

void OperatorCommands::setGivingAway(bool isGivingAway, const Turn &turn)
{
    m_node.isGivingAway = isGivingAway;
    m_node.links.beatToAll(turn.now.monoMs);
}

QByteArray OperatorCommands::whyNotLeave(const Turn &turn) const
{
    if (m_parts.departure.isRunning())
        return "this node is leaving already";
    if (m_node.readiness != Readiness::Ready)
        return "a node that is not ready has nothing to hand over: " + m_node.detail;
    if (m_parts.health.apiState().isImporting)
        return "this node is still importing the keys that it had when it ran alone; wait with "
               "`dynakv status --wait 5m`";
    const auto stays = [](const auto &each) { return !each.second->last.placement.isGivingAway; };
    const quint32 diskFaults = bitOf(ProblemKind::DiskFull) | bitOf(ProblemKind::FileBroken);
    const auto cannotStore = [diskFaults](const auto &each) {
        return (each.second->last.health.problems & diskFaults) != 0;
    };
    if (m_node.members.memberCount() <= 1)
        return "this node is the only member: nobody could take its data over; stop it";
    if (std::ranges::any_of(m_node.links.byPeer(), cannotStore))
        return "another member has a full or failing disk, and could not take its data over: "
               "`dynakv status` names the member to fix first";
    if (m_parts.requests.voters().reachableMembers(turn.now.monoMs) < m_node.members.replicaCount())
        return "partitions move only while all members are up and reach each other: `dynakv "
               "status` names the member to start, connect or forget";
    if (std::ranges::none_of(m_node.links.byPeer(), stays))
        return "all other members are leaving: nobody could take its data over";
    if (!Capacity(m_node).fits(m_node.placement.copies(), m_node.state.node))
        return "the other members have too little memory or disk for its data: add a machine first";
    return {};
}

} // namespace dynakv::core

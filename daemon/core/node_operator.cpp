// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"
#include "daemon/core/placement/capacity.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr const char *kLeaving = "leaving: an operator asked this node to leave its cluster; it "
                                 "has handed over its data and takes no writes";

} // namespace

void Node::Impl::on(Requested<OperatorRequest> &client)
{
    const auto answer = [&](OperatorOutcome outcome) {
        turn().answer<OperatorRequest>(client.request, std::move(outcome));
    };
    switch (client.what.kind) {
    case OperatorRequest::Kind::Forget:
        return answer(forget(client.what));
    case OperatorRequest::Kind::Repair:
        for (const auto &[peer, link] : m_node.links.byPeer())
            scheduleSync(peer, 0);
        return answer({.members = static_cast<int>(m_node.links.byPeer().size())});
    case OperatorRequest::Kind::Revoke:
        m_isViewDirty = true;
        return m_revocations.revoke(client, turn());
    case OperatorRequest::Kind::Compact:
        return m_compactions.ask(client, turn());
    case OperatorRequest::Kind::Leave:
        return beginLeave(client.request);
    case OperatorRequest::Kind::Copies:
        m_isViewDirty = true;
        return answer(m_mover.setCopies(client.what.copies, turn()));
    case OperatorRequest::Kind::History:
        m_isViewDirty = true;
        return answer(m_mover.setHistory(client.what.history, turn()));
    case OperatorRequest::Kind::Cache:
        m_isViewDirty = true;
        return answer(m_mover.setCache(client.what.cache, turn()));
    }
}

/// An operator has to insist if the other members may still serve, or if writes may be lost.
OperatorOutcome Node::Impl::forget(const OperatorRequest &request)
{
    using Status = OperatorOutcome::Status;
    if (m_node.state.isRefused)
        return {Status::Conflict, m_node.detail};
    int joined = 0;
    int staying = 0;
    for (const auto &[id, member] : m_node.members.all()) {
        joined += isReplica(member) ? 1 : 0;
        staying += isReplica(member) && !wouldForget(request.member, member) ? 1 : 0;
    }
    const bool isOrphaned = joined > 0 && staying == 0;
    const QByteArray loss =
        isOrphaned
            ? "no member that stays has finished joining, so any number of keys may be missing; "
            : lossByForgetting(request.member);
    const auto isHeard = [this](const auto &each) {
        return isReplica(each.second) && (each.first == m_node.state.node ||
                                          (m_node.links.isLinked(each.first) &&
                                           m_node.detector.isOnTime(each.first, m_now.monoMs)));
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
               !wouldForget(request.member, each.second);
    };
    if (const auto repairing = std::ranges::find_if(m_node.members.all(), isRepairing);
        repairing != m_node.members.all().end() && !request.isForced) {
        return {Status::Conflict,
                repairing->second.api.toString() +
                    " is being repaired, and may need writes that only a member that is down still "
                    "has; start that member, or use `dynakv forget --force` if it is lost"};
    }
    OperatorOutcome outcome = request.member == 0 ? forgetAllDown() : forget(request.member);
    if (outcome.status == Status::Done && !loss.isEmpty()) {
        outcome.detail.prepend(loss);
        warn(outcome.detail);
    }
    // Saves the members immediately. An orphaned node has nobody left to copy from.
    if (outcome.status == Status::Done)
        m_node.saver.edit().caughtUpOnce |= isOrphaned;
    return outcome;
}

/// Returns whether forgetting \a id removes \a member. An \a id of 0 means all that are down.
bool Node::Impl::wouldForget(NodeId id, const MemberRecord &member) const
{
    return member.id != m_node.state.node && (id == 0 || member.id == id) &&
           isGone(m_node, member, m_now.monoMs);
}

/// Says which partitions lose the majority of their voters if \a id is forgotten, or all members
/// that are down if that is 0. Empty: none does.
QByteArray Node::Impl::lossByForgetting(NodeId id) const
{
    const auto goes = [&](NodeId each) {
        const MemberRecord *const member = m_node.members.find(each);
        return member != nullptr && wouldForget(id, *member);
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

/// Removes a member that is down permanently. A member that runs would go on answering clients,
/// without the writes that the others no longer send it.
OperatorOutcome Node::Impl::forget(NodeId id)
{
    using Status = OperatorOutcome::Status;
    const MemberRecord *const member = m_node.members.find(id);
    if (m_node.members.hasLeft(id))
        return {Status::Done, "it was forgotten before"};
    if (member == nullptr)
        return {Status::UnknownMember, "there is no member of this id"};
    if (id == m_node.state.node)
        return {Status::Conflict, "a node does not forget itself: ask another one"};
    if (!isGone(m_node, *member, m_now.monoMs)) {
        return {Status::Conflict, "this member is " + toText(member->state) +
                                      ": stop it first, and wait until it is down"};
    }
    OperatorOutcome outcome;
    const MemberHistory &history = m_node.history[id];
    if (history.contactMs)
        outcome.contactMs = commonTime().wallOf(*history.contactMs);
    if (history.partitionsEqual) {
        outcome.comparedMs = commonTime().wallOf(history.compareBeganMs);
        outcome.partitionsEqual = *history.partitionsEqual;
    }
    outcome.detail =
        "it can never come back with its old data. Its last writes may exist only in its "
        "data directory: `dynakvd set-aside` and `dynakvd export` there save them";
    applyForgetting(id);
    return outcome;
}

/// For a cluster that has lost so many members that it cannot go on without an operator.
OperatorOutcome Node::Impl::forgetAllDown()
{
    std::vector<MemberRecord> lost;
    QByteArray names;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id == m_node.state.node || !isGone(m_node, member, m_now.monoMs))
            continue;
        names += (names.isEmpty() ? "" : ", ") + toHex16(id) + " at " + member.api.toString();
        lost.push_back(member);
    }
    if (lost.empty())
        return {OperatorOutcome::Status::Conflict, "no member is down"};
    for (const MemberRecord &member : lost)
        applyForgetting(member.id);
    return {OperatorOutcome::Status::Done,
            "removed " + names +
                ". Make sure that these nodes never run again. Writes that only they had are lost",
            static_cast<int>(lost.size())};
}

void Node::Impl::beginLeave(RequestId request)
{
    if (m_departure.attach(request, m_now.monoMs))
        return;
    if (const QByteArray why = whyNotLeave(); !why.isEmpty())
        return turn().answer<OperatorRequest>(request, {OperatorOutcome::Status::Conflict, why});
    m_departure.begin(request, m_now.monoMs);
    info("leaving the cluster: it hands over what it holds");
    setGivingAway(true);
}

void Node::Impl::setGivingAway(bool isGivingAway)
{
    m_node.isGivingAway = isGivingAway;
    m_node.links.beatToAll(m_now.monoMs);
}

QByteArray Node::Impl::whyNotLeave() const
{
    if (m_departure.isRunning())
        return "this node is leaving already";
    if (m_node.readiness != Readiness::Ready)
        return "a node that is not ready has nothing to hand over: " + m_node.detail;
    if (m_health.apiState().isImporting)
        return "this node is still importing the keys that it had when it ran alone; wait with "
               "`dynakv status --wait 5m`";
    const auto stays = [](const auto &each) { return !each.second->last.isGivingAway; };
    const quint32 diskFaults = bitOf(ProblemKind::DiskFull) | bitOf(ProblemKind::FileBroken);
    const auto cannotStore = [diskFaults](const auto &each) {
        return (each.second->last.problems & diskFaults) != 0;
    };
    if (m_node.members.memberCount() <= 1)
        return "this node is the only member: nobody could take its data over; stop it";
    if (std::ranges::any_of(m_node.links.byPeer(), cannotStore))
        return "another member has a full or failing disk, and could not take its data over: "
               "`dynakv status` names the member to fix first";
    if (m_requests.voters().reachableMembers(m_now.monoMs) < m_node.members.replicaCount())
        return "partitions move only while all members are up and reach each other: `dynakv "
               "status` names the member to start, connect or forget";
    if (std::ranges::none_of(m_node.links.byPeer(), stays))
        return "all other members are leaving: nobody could take its data over";
    if (!Capacity(m_node).fits(m_node.placement.copies(), m_node.state.node))
        return "the other members have too little memory or disk for its data: add a machine first";
    return {};
}

void Node::Impl::proceedLeaving()
{
    switch (m_departure.tick(m_node.isGivingAway && m_mover.isEmpty(), turn())) {
    case Departure::Step::None:
        break;
    case Departure::Step::Emptied:
        return setReadiness(Readiness::Leaving, kLeaving);
    case Departure::Step::Left:
        return becomeForgotten();
    case Departure::Step::GaveUp:
        setGivingAway(false);
        return setReadiness(Readiness::Ready, {});
    }
}

/// The cluster goes on without this node. It must not answer for the cluster any more, neither now
/// nor after a restart.
void Node::Impl::becomeForgotten()
{
    if (m_node.state.isForgotten)
        return;
    m_departure.forgotten(turn());
    m_node.saver.edit().isForgotten = true;
    m_isViewDirty = true;
    updateReadiness();
    dropAllLinks();
}

} // namespace dynakv::core

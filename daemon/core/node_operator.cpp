// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <algorithm>

namespace dynakv::core {

void Node::Impl::on(Asked<OperatorRequest> &client)
{
    const auto answer = [&](OperatorOutcome outcome) {
        turn().answer<OperatorRequest>(client.request, std::move(outcome));
    };
    const auto isHeard = [this](const auto &each) {
        const auto &[id, member] = each;
        return isReplica(member) &&
               (id == m_node.state.node ||
                (m_node.links.isLinked(id) && m_node.detector.isOnTime(id, m_now.monoMs)));
    };
    switch (client.what.kind) {
    case OperatorRequest::Kind::Forget:
        if (const auto reached = std::ranges::count_if(m_node.members.all(), isHeard);
            reached < majorityOf(turn().replicas) && !client.what.isForced) {
            return answer({OperatorOutcome::Status::Conflict,
                           "this node reaches only " + QByteArray::number(reached) + " of " +
                               QByteArray::number(turn().replicas) +
                               " members. The others may still serve, and would stop for ever. Ask "
                               "one of them. If they are lost, use `dynakv forget --force`"});
        }
        return answer(client.what.member == 0 ? forgetAllDown() : forget(client.what.member));
    case OperatorRequest::Kind::Repair:
        for (const auto &[peer, link] : m_node.links.byPeer())
            scheduleSync(peer, 0);
        return answer({.members = static_cast<int>(m_node.links.byPeer().size())});
    case OperatorRequest::Kind::Revoke:
        m_isViewDirty = true;
        return m_revocations.revoke(client, turn());
    case OperatorRequest::Kind::Leave:
        return beginLeave(client.request);
    }
}

/// Removes a member that is down for ever. A member that runs would go on answering clients,
/// without the writes that the others no longer send it.
OperatorOutcome Node::Impl::forget(NodeId id)
{
    using Status = OperatorOutcome::Status;
    const MemberRecord *const member = m_node.members.find(id);
    if (member == nullptr)
        return {Status::UnknownMember, "there is no member of this id"};
    if (isForgotten(*member))
        return {Status::Done, "it was forgotten before"};
    if (id == m_node.state.node)
        return {Status::Conflict, "a node does not forget itself: ask another one"};
    if (!isGone(m_node, *member, m_now.monoMs)) {
        return {Status::Conflict, "this member is " + toText(member->state) +
                                      ": stop it first, and wait until it is down"};
    }
    OperatorOutcome outcome;
    const MemberHistory &history = m_node.history[id];
    if (history.contactMs)
        outcome.contactMs = m_now.wallOf(*history.contactMs);
    if (history.partitionsEqual) {
        outcome.comparedMs = m_now.wallOf(history.compareBeganMs);
        outcome.partitionsEqual = *history.partitionsEqual;
    }
    outcome.detail =
        "it can never come back with its old data. Its last writes may exist only in its "
        "data directory: `dynakvd set-aside` and `dynakvd export` there save them";
    applyUpdate(asForgotten(*member));
    return outcome;
}

/// For a cluster that has lost so many members that it cannot go on without an operator.
OperatorOutcome Node::Impl::forgetAllDown()
{
    std::vector<MemberRecord> lost;
    QByteArray names;
    for (const auto &[id, member] : m_node.members.all()) {
        if (id == m_node.state.node || member.state == MemberState::Left ||
            !isGone(m_node, member, m_now.monoMs))
            continue;
        names += (names.isEmpty() ? "" : ", ") + toHex16(id) + " at " + member.api.toString();
        lost.push_back(member);
    }
    if (lost.empty())
        return {OperatorOutcome::Status::Conflict, "no member is down"};
    for (const MemberRecord &member : lost)
        applyUpdate(asForgotten(member));
    return {OperatorOutcome::Status::Done,
            "removed " + names +
                ". Make sure that these nodes never run again. Writes that only they had are lost",
            static_cast<int>(lost.size())};
}

void Node::Impl::beginLeave(RequestId request)
{
    using Status = OperatorOutcome::Status;
    const auto refuse = [&](const QByteArray &why) {
        m_out.push_back(Answered<OperatorRequest>{request, {Status::Conflict, why}});
    };
    if (m_departure.isRunning())
        return refuse("this node is leaving already");
    if (m_node.readiness != Readiness::Ready)
        return refuse("a node that is not ready has nothing to hand over: " + m_node.detail);
    if (m_node.members.memberCount() <= 1)
        return refuse("this node is the only member: nobody could take its data over; stop it");
    const int replicas = m_node.members.replicaCount();
    const int reached = m_requests.reachableMembers(m_now.monoMs);
    if (reached >= majorityOf(replicas) && reached - 1 < majorityOf(replicas - 1))
        return refuse("without this node, the members that are up would be no majority: start the "
                      "members that are down, or forget them");
    m_departure.begin(request, m_now.monoMs);
    info("leaving the cluster: it hands over what it holds");
    setReadiness(Readiness::Leaving, "leaving: an operator asked this node to leave its cluster; "
                                     "it hands over what it holds and takes no writes");
}

/// The cluster goes on without this node. It must not answer for the cluster any more, neither now
/// nor after a restart.
void Node::Impl::becomeForgotten()
{
    if (m_node.state.isForgotten)
        return;
    m_node.saver.edit().isForgotten = true;
    m_isViewDirty = true;
    updateReadiness();
    dropAllLinks();
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/placement/departure.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

namespace {

/// Longest wait of the operator's request, and for a member to confirm the announcement.
constexpr qint64 kPatienceMs = 50'000;
constexpr qint64 kRefusalMs = 2000; ///< Wait for a member to confirm each announcement.
/// Delay before giving up when all members leave, so that every member notices.
constexpr qint64 kAllLeaveMs = 2000;
/// After this time a node stays if its disk takes no writes.
constexpr qint64 kDiskPatienceMs = 10'000;

} // namespace

bool Departure::attach(RequestId request, qint64 nowMs)
{
    if (!m_leave || m_leave->request)
        return false;
    m_leave->request = request;
    m_leave->startMs = nowMs;
    return true;
}

Departure::Step Departure::tick(bool isEmpty, const Turn &turn)
{
    if (!m_leave)
        return Step::None;
    const qint64 tookMs = turn.now.monoMs - m_leave->startMs;
    if (m_leave->hasPlaces && isEmpty) {
        m_leave = Leave{m_leave->request, turn.now.monoMs};
        return Step::Emptied;
    }
    if (!m_leave->allLeaveMs && areAllLeaving())
        m_leave->allLeaveMs = turn.now.monoMs;
    if (!m_leave->announcedMs && m_leave->allLeaveMs &&
        turn.now.monoMs - *m_leave->allLeaveMs >= kAllLeaveMs) {
        return giveUp(
            "all members were asked to leave, so no node could take the data over: this node stays",
            turn);
    }
    if (m_leave->hasPlaces) {
        if (!m_node.saver.isFailing() && (m_node.problems & bitOf(ProblemKind::FileBroken)) == 0)
            m_leave->diskWorkedMs = turn.now.monoMs;
        if (turn.now.monoMs - m_leave->diskWorkedMs.value_or(m_leave->startMs) >= kDiskPatienceMs)
            return giveUp("this node stays, because no partition moves while it cannot write to "
                          "its disk. Repair the disk, or stop the node and run `dynakv forget`",
                          turn);
        if (m_leave->request && tookMs >= kPatienceMs) {
            turn.answer<OperatorRequest>(
                *std::exchange(m_leave->request, {}),
                {OperatorOutcome::Status::NotInTime,
                 "its partitions are still moving, and it leaves when they are gone. Repeat the "
                 "request to wait for that. To keep the node, restart it"});
        }
        return Step::None;
    }
    // A member that has forgotten this node refuses its link. Until then the operator must not stop
    // the node, or the others would keep it as a member.
    // The announcement is repeated, because a cut may have lost it.
    const auto announce = [&] {
        m_leave->announcedMs = turn.now.monoMs;
        for (const LinkId link : m_node.links.established())
            turn.send(link, Gossip{.forgotten = {m_node.state.node}});
        return Step::None;
    };
    if (m_leave->announcedMs) {
        if (turn.now.monoMs - *m_leave->announcedMs < kRefusalMs)
            return Step::None;
        m_leave->isUnconfirmed = tookMs >= kPatienceMs;
        return m_leave->isUnconfirmed ? Step::Left : announce();
    }
    return m_requests.hasWrites() ? Step::None : announce();
}

Departure::Step Departure::giveUp(const QByteArray &why, const Turn &turn)
{
    end({OperatorOutcome::Status::Conflict, why}, turn);
    turn.warn(why);
    return Step::GaveUp;
}

bool Departure::areAllLeaving() const
{
    return std::ranges::all_of(m_node.members.all(), [this](const auto &each) {
        const Link *const link = m_node.links.to(each.first);
        return each.first == m_node.state.node || each.second.state == MemberState::Leaving ||
               (link != nullptr ? link->last.placement.isGivingAway : !isReplica(each.second));
    });
}

void Departure::forgotten(const Turn &turn)
{
    if (!m_leave)
        return;
    if (!m_leave->announcedMs)
        return end({OperatorOutcome::Status::Conflict,
                    "the cluster has forgotten this node before it had handed over its data"},
                   turn);
    QByteArray detail = "the other nodes have all of its data";
    if (m_leave->isUnconfirmed)
        detail += ". No member has confirmed the leave. If the others show this node as down, run "
                  "`dynakv forget` there";
    end({OperatorOutcome::Status::Done,
         detail + ". Stop it now. To use its data directory for a new node, run `dynakvd "
                  "set-aside` there",
         m_node.members.replicaCount() - 1},
        turn);
}

void Departure::end(OperatorOutcome outcome, const Turn &turn)
{
    if (m_leave->request)
        turn.answer<OperatorRequest>(*m_leave->request, std::move(outcome));
    m_leave.reset();
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/node_impl.h"

#include <utility>

/// Passes each event and each message to the parts of the node that handle it.
namespace dynakv::core {
namespace {

template <typename... Case>
struct Cases : Case...
{
    using Case::operator()...;
};
template <typename... Case>
Cases(Case...) -> Cases<Case...>;

} // namespace

Effects Node::Impl::handle(Event event, Time now)
{
    constexpr qint64 kPauseMs = 1000;
    followWallClock(now);
    if (now.monoMs - m_now.monoMs > kPauseMs)
        m_requests.wokeUp(now.monoMs);
    m_now = now;
    m_dissemination.setSource({});
    std::visit([this](auto &each) { on(each); }, event);
    finish();
    return std::exchange(m_out, {});
}

/// Ends each turn: changes are sent to the other nodes, saved and shown.
void Node::Impl::finish()
{
    m_requests.proceed(turn());
    if (m_dissemination.hasChanges()) {
        m_isViewDirty = true;
        m_saver.membersChanged(m_now.monoMs);
        m_dissemination.spread(turn()); // A peer must know this node before they compare.
    }
    if (std::exchange(m_isSyncUrgent, false))
        beginSync();
    saveState();
    if (m_purger.takeNews() || m_isViewDirty) {
        m_isViewDirty = false;
        m_viewMs = m_now.monoMs;
        tellProblems();
        m_out.push_back(ViewChanged{});
    }
}

void Node::Impl::on(const Received &received)
{
    const auto at = m_links.all().find(received.link);
    if (at == m_links.all().end())
        return; // This node has just closed it.
    Link &link = at->second;
    const bool isGreeting = std::holds_alternative<Hello>(received.message) ||
                            std::holds_alternative<Refusal>(received.message);
    if (!isGreeting && !link.isEstablished)
        return refuse(link, Refusal::Reason::Protocol, "a message came before the greeting");
    if (!isGreeting) {
        m_detector.heard(link.theirs->node, m_now.monoMs);
        link.heardMs = m_now.monoMs;
    }
    dispatch(link, received.message);
}

/// A reply that several parts may have asked for goes to all of them. Each knows its own ids.
void Node::Impl::dispatch(Link &link, const Message &message)
{
    const auto toComparison = [&](const auto &reply) {
        if (m_sync.handle(link.id, reply, turn()))
            finishSync();
    };
    const Cases table{
        // Membership
        [&](const Hello &hello) { greetedBy(link, hello); },
        [&](const Refusal &refusal) { refusedBy(link, refusal); },
        [&](const Heartbeat &heartbeat) { applyHeartbeat(link, heartbeat); },
        [&](const Gossip &gossip) { applyGossip(link, gossip); },
        [&](const ProbeRequest &request) { answerProbe(link, request); },
        [&](const ProbeReply &reply) { probeAnswered(link, reply); },
        [&](const RevokedTokens &told) {
            m_isViewDirty |= m_revocations.receive(link.id, told, turn());
        },
        [&](const RevokedTokensKept &kept) { m_revocations.receive(link.theirs->node, kept); },

        // Replication
        [&](const Push &push) { m_requests.receive(link, push, turn()); },
        [&](const PushAck &ack) {
            m_requests.receive(link, ack, turn());
            m_handoff.acknowledged(link.theirs->node, ack, turn());
            answerRoots(link.id);
            toComparison(ack);
        },
        [&](const ForwardedWrite &write) { m_requests.receive(link, write, turn()); },
        [&](const ForwardedOutcome &outcome) { m_requests.receive(link, outcome, turn()); },
        [&](const CopyRequest &request) { m_requests.receive(link, request, turn()); },
        [&](const CopyReply &reply) { m_requests.receive(link, reply, turn()); },
        [&](const ListRequest &request) { m_requests.receive(link, request, turn()); },
        [&](const ListReply &reply) { m_requests.receive(link, reply, turn()); },

        // Repair
        [&](const RootsRequest &request) { askedForRoots(link, request); },
        [&](const RootsReply &reply) {
            heardWatermark(link, reply.holdings.watermark);
            m_clock.observe(reply.greatestBallot.clock, m_now);
            m_promises.inherit(reply.greatestBallot);
            toComparison(reply);
        },
        [&](const LeavesRequest &request) { m_responder.receive(link.id, request, turn()); },
        [&](const LeavesReply &reply) { toComparison(reply); },
        [&](const StampsRequest &request) { m_responder.receive(link.id, request, turn()); },
        [&](const StampsReply &reply) {
            heardWatermark(link, reply.watermark);
            toComparison(reply);
        },
        [&](const FetchRequest &request) { m_responder.receive(link.id, request, turn()); },
        [&](const FetchReply &reply) {
            m_requests.receive(link, reply, turn());
            toComparison(reply);
        },
    };
    std::visit(table, message);
}

void Node::Impl::on(const Tick &tick)
{
    constexpr qint64 kViewPeriodMs = 1000;
    const bool isAlone = m_members.memberCount() <= 1; // Then only its own clock counts.
    m_clockCorrectionMs = m_links.clockCorrectionMs(isAlone ? 0 : m_clockCorrectionMs);
    for (const LinkId link : tick.busyLinks) {
        m_handoff.linkWasBusy(link);
        m_sync.linkWasBusy(link);
    }
    judgeMembers();
    closeIdle();
    proceedFounding();
    dialDue();
    sendHeartbeats();
    m_dissemination.tick(turn());
    m_requests.expire(turn());
    for (const NodeId peer : m_handoff.tick(m_members, turn()))
        scheduleSync(peer, 0);
    m_revocations.tick(turn());
    for (auto at = m_waitingRoots.begin(); at != m_waitingRoots.end();)
        answerRoots((at++)->first);
    if (const Departure::Step step = m_departure.tick(turn()); step == Departure::Step::Left)
        becomeForgotten();
    else if (step == Departure::Step::GaveUp)
        setReadiness(Readiness::Ready, {});
    beginSync();
    m_purger.raiseFloor(m_now);
    updateReadiness();
    m_purger.tick(m_readiness == Readiness::Ready, turn());
    m_isViewDirty = m_clusterMemory.tick(turn()) || m_isViewDirty;
    m_isViewDirty |= m_disk.tick(tick.disk, m_requests.diskWaitMs(m_now.monoMs), turn());
    if (m_now.monoMs - m_viewMs >= kViewPeriodMs)
        m_isViewDirty = true; // Round trips and key counts are worth showing once a second.
}

void Node::Impl::on(const Resumed &resumed)
{
    if (!m_responder.resumed(resumed, m_state.watermark, turn()) &&
        !m_handoff.resumed(resumed, turn()) && m_sync.resumed(resumed, turn()))
        finishSync();
}

/// An Append is on the disk, or has failed.
void Node::Impl::on(const Committed &committed)
{
    // Probe the disk with a save of the state, which is repeated until it succeeds. Clients may not
    // write again. One probe is enough for a full disk: more would use up its reserve.
    const bool isKnown =
        committed.result == Committed::Result::NoSpace && !m_disk.whyFull().isEmpty();
    if (committed.result != Committed::Result::Done && !isKnown)
        m_saver.edit();
    if (committed.result == Committed::Result::NoSpace)
        m_disk.refused(committed.detail, turn());
    else
        m_disk.wrote(committed.result == Committed::Result::Done ? QByteArray() : committed.detail,
                     turn());
    // Clients must not read what this node could not replace.
    m_isViewDirty |= committed.result != Committed::Result::Done;
    m_isViewDirty |= (m_problems & bitOf(ProblemKind::FileBroken)) != 0; // It may work again.
    if (!m_requests.committed(committed, turn()) && m_sync.committed(committed, turn()))
        finishSync();
}

void Node::Impl::on(const StateSaved &saved)
{
    if (saved.isSaved)
        m_disk.wrote({}, turn());
    if (saved.isDiskFull)
        m_disk.refused("the disk is full: the state of this node cannot be stored", turn());
    if (!m_saver.answered(saved, turn()))
        return;
    m_isViewDirty |= (m_problems & bitOf(ProblemKind::FileBroken)) != 0;
    m_purger.saved(turn());
    m_requests.stateSaved(turn());
    m_isFounding = m_isFounding && m_saver.stored().clusterId != m_state.clusterId;
    updateReadiness();
}

} // namespace dynakv::core

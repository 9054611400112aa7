// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/client_requests.h"

#include <algorithm>
#include <limits>
#include <tuple>

/// Reads that this node's own table must not answer: other members are asked.
namespace dynakv::core {

void ClientRequests::handle(const Asked<ReadRequest> &read, const Turn &turn)
{
    std::vector<LinkId> links;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        // A member that leaves may be the only one with the latest write.
        const MemberRecord *const member = m_node.members.find(peer);
        const bool isLeaving = member != nullptr && member->state == MemberState::Leaving;
        const bool needsNoRecord = read.asker == Asker::Clock;
        if (isCaughtUp(peer, m_node.links.at(link)) ||
            ((isLeaving || needsNoRecord) && isSound(peer)))
            links.push_back(link);
    }
    // For a majority, this node counts even if it is behind: it has what it has acknowledged.
    const bool isMajority =
        requiredOf(read.what.concern, turn.replicas) >= majorityOf(turn.replicas);
    const bool countsItself =
        m_node.readiness == Readiness::Ready && (isMajority || !isBehind(turn.now.monoMs));
    m_reader.read(read, links, countsItself, m_node.members.memberCount(), turn);
}

void ClientRequests::continueWith(Found found, const Turn &turn)
{
    if (found.read.asker == Asker::Judge)
        return m_judge.answered(found, turn);
    if (found.read.asker == Asker::Clock) {
        for (ClockRound::Write &write : m_clockRound.answered(found, turn))
            std::visit([&](auto &each) { coordinate(each, turn); }, write);
        return;
    }
    const NodeId home = homeOf(found.read.what.key);
    settleAt(home, std::move(found), turn);
}

/// Sends \a home a write whose condition never holds. The home settles the record of the read
/// before it refuses that write.
void ClientRequests::settleAt(NodeId home, Found found, const Turn &turn)
{
    const Link *const link = home == m_node.self ? nullptr : linkTowards(home, turn.now.monoMs);
    Asked<WriteRequest> probe{
        found.read.request, {found.read.what.key, RecordKind::Tombstone}, Asker::Reader};
    probe.what.condition.ifMatch = VersionSet{};
    // If the home is silent, this node needs time to do the work itself.
    const qint64 timeoutMs = (found.deadlineMs - turn.now.monoMs) / (link != nullptr ? 4 : 1);
    probe.what.timeoutMs = static_cast<int>(std::max<qint64>(timeoutMs, 1));
    m_unsettled.emplace(probe.request, Unsettled{std::move(found), link != nullptr});
    judgeAt(home, link, std::move(probe), turn);
}

/// Answers a strong read with the record that the home has settled, or reads again to get it.
void ClientRequests::settled(Unsettled found, const WriteOutcome &verdict, const Turn &turn)
{
    ReadOutcome &outcome = found.outcome;
    const bool isDecided = verdict.status == WriteOutcome::Status::ConditionFailed;
    if (!isDecided && found.isForwarded)
        return settleAt(m_node.self, std::move(found), turn);
    outcome.isSettled = isDecided && verdict.version == outcome.record->version;
    found.read.what.timeoutMs = static_cast<int>(found.deadlineMs - turn.now.monoMs);
    if (isDecided && !outcome.isSettled && found.read.what.timeoutMs > 0)
        return handle(found.read, turn);
    if (!outcome.isSettled) {
        outcome.status = ReadOutcome::Status::TooFewReplicas;
        outcome.detail = isDecided ? "the key changed too often" : verdict.detail;
        outcome.record.reset();
    }
    turn.out.push_back(Answered<ReadRequest>{found.read.request, std::move(outcome)});
}

void ClientRequests::handle(const Asked<ListingRequest> &listing, const Turn &turn)
{
    // The nearest member first, but last those that refuse writes: they may lack some.
    std::vector<std::tuple<bool, double, LinkId>> best;
    for (const auto &[peer, id] : m_node.links.byPeer()) {
        const Link &link = m_node.links.at(id);
        if (link.last.caughtUp)
            best.emplace_back((link.last.problems & kRefusesWrites) != 0,
                              link.rttMs.value_or(std::numeric_limits<double>::infinity()), id);
    }
    std::sort(best.begin(), best.end());
    std::deque<LinkId> links;
    for (const auto &[refusesWrites, rttMs, id] : best)
        links.push_back(id);
    m_listings.list(listing, std::move(links), turn);
}

void ClientRequests::handle(const Asked<ReplicaQuestion> &question, const Turn &turn)
{
    m_inquiry.ask(question, m_node.members, m_node.links.byPeer(), turn);
}

void ClientRequests::receive(const Link &link, const ListRequest &request, const Turn &turn)
{
    if (m_node.readiness == Readiness::Ready)
        turn.out.push_back(AnswerListing{link.id, request});
    else
        turn.send(link.id, ListReply{request.id});
}

void ClientRequests::receive(const Link &link, const ListReply &reply, const Turn &turn)
{
    m_listings.answered(link.id, reply, turn);
}

void ClientRequests::receive(const Link &link, const CopyRequest &request, const Turn &turn)
{
    if (auto reply = m_acceptor.ask(link.id, request, turn)) {
        reply->isBehind = isBehind(turn.now.monoMs);
        turn.send(link.id, *reply);
    }
}

/// Only one of the two has sent a request with this number.
void ClientRequests::receive(const Link &link, const CopyReply &reply, const Turn &turn)
{
    m_node.clock.observe(reply.clock, turn.now);
    m_inquiry.answered(link.id, reply, turn);
    m_reader.answered(link.id, reply, turn);
}

void ClientRequests::receive(const Link &link, const FetchReply &reply, const Turn &turn)
{
    for (const Record &record : reply.records)
        m_node.clock.observe(record.version.clock, turn.now);
    m_reader.answered(link.id, reply, turn);
}

/// Returns whether \a peer answers from its own table. Its gossip says so before its next heartbeat
/// does.
bool ClientRequests::isCaughtUp(NodeId peer, const Link &link) const
{
    const MemberRecord *const member = m_node.members.find(peer);
    const bool isAlive = member != nullptr && member->state == MemberState::Alive;
    return link.last.caughtUp || (link.last.sequence != 0 && isAlive);
}

bool ClientRequests::isBehind(qint64 nowMs) const
{
    return m_acceptor.lacksPushed(nowMs) || nowMs < m_behindUntilMs ||
           std::any_of(m_node.links.byPeer().begin(), m_node.links.byPeer().end(),
                       [this](const auto &each) {
                           return m_node.links.at(each.second).last.isReceiverBehind;
                       });
}

/// On a line that loses large packets, each link opens, stalls at the first record, and is closed.
bool ClientRequests::failsReads(qint64 nowMs) const
{
    constexpr qint64 kSteadyMs = 10'000;
    const auto answers = [this, nowMs](const auto &each) {
        const Link &link = m_node.links.at(each.second);
        const bool hasDelivered = each.first == m_behindPeer && !link.last.isReceiverBehind;
        const bool isSteady = nowMs >= m_behindUntilMs || link.heardMs - link.openedMs >= kSteadyMs;
        const bool isInTime = link.rttMs.value_or(0) < base::limits::kRequestTimeoutMsDefault;
        return isCaughtUp(each.first, link) && isInTime && (isSteady || hasDelivered);
    };
    const auto &links = m_node.links.byPeer();
    return isBehind(nowMs) && std::none_of(links.begin(), links.end(), answers);
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/client_requests.h"

#include <algorithm>
#include <limits>
#include <tuple>

/// Reads that this node's own table must not answer: other members are asked.
namespace dynakv::core {

/// A strong read whose record could not be settled, or has expired, goes on at the home of its key.
void ClientRequests::handle(const Asked<ReadRequest> &read, const Turn &turn)
{
    const auto then = [this, request = read.request](const Found &found, const Turn &later) {
        const ReadOutcome &outcome = found.outcome;
        if (outcome.record && isStrong(found.read.concern, outcome.replicas) &&
            (!outcome.isSettled || outcome.record->isExpired(later.wallMs())))
            settleAt(homeOf(found.read.key, later.now.monoMs), request, found, later);
        else
            later.answer<ReadRequest>(request, outcome);
    };
    ask({read.what, then}, turn);
}

void ClientRequests::ask(ReadJob read, const Turn &turn)
{
    std::vector<LinkId> links;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        // A member that leaves may be the only one with the latest write.
        const MemberRecord *const member = m_node.members.find(peer);
        const bool isLeaving = member != nullptr && member->state == MemberState::Leaving;
        const bool needsNoRecord = read.what.key.isEmpty(); // See ClockRound.
        if (isCaughtUp(*link) || ((isLeaving || needsNoRecord) && isSound(peer)))
            links.push_back(link->id);
    }
    // For a majority, this node counts even if it is behind: it has what it has acknowledged.
    const bool isMajority =
        requiredOf(read.what.concern, turn.replicas) >= majorityOf(turn.replicas);
    const bool countsItself =
        m_node.readiness == Readiness::Ready && (isMajority || !isBehind(turn.now.monoMs));
    m_reader.read(std::move(read), links, countsItself, turn);
}

/// Sends \a home a write whose condition never holds. The home settles the record of the read
/// before it refuses that write. If it has settled another record, the read begins again.
void ClientRequests::settleAt(NodeId home, RequestId request, Found found, const Turn &turn)
{
    const Link *const link = linkTowards(home, turn.now.monoMs);
    const bool isForwarded = link != nullptr;
    WriteRequest probe{found.read.key, RecordKind::Tombstone};
    probe.condition.ifMatch = VersionSet{};
    // If the home is silent, this node needs time to do the work itself.
    const qint64 timeoutMs = (found.deadlineMs - turn.now.monoMs) / (isForwarded ? 4 : 1);
    probe.timeoutMs = static_cast<int>(std::max<qint64>(timeoutMs, 1));
    const auto then = [=, this](const WriteOutcome &verdict, const Turn &later) mutable {
        ReadOutcome &outcome = found.outcome;
        const bool isDecided = verdict.status == WriteOutcome::Status::ConditionFailed;
        if (!isDecided && isForwarded)
            return settleAt(m_node.state.node, request, found, later);
        outcome.isSettled = isDecided && verdict.version == outcome.record->version;
        found.read.timeoutMs = static_cast<int>(found.deadlineMs - later.now.monoMs);
        if (isDecided && !outcome.isSettled && found.read.timeoutMs > 0)
            return handle(Asked<ReadRequest>{request, found.read}, later);
        if (!outcome.isSettled) {
            outcome.status = ReadOutcome::Status::TooFewReplicas;
            outcome.detail = isDecided ? "the key changed too often" : verdict.detail;
            outcome.record.reset();
        }
        later.answer<ReadRequest>(request, outcome);
    };
    judgeAt(home, link, {std::move(probe), then}, false, turn);
}

void ClientRequests::handle(const Asked<ListingRequest> &listing, const Turn &turn)
{
    // The nearest member first, but last those that refuse writes: they may lack some.
    std::vector<std::tuple<bool, double, LinkId>> best;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (link->last.caughtUp)
            best.emplace_back((link->last.problems & kRefusesWrites) != 0,
                              link->rttMs.value_or(std::numeric_limits<double>::infinity()),
                              link->id);
    }
    std::sort(best.begin(), best.end());
    std::deque<LinkId> links;
    for (const auto &[refusesWrites, rttMs, id] : best)
        links.push_back(id);
    m_listings.list(listing, std::move(links), turn);
}

/// Returns whether the peer answers from its own table. Its gossip says so before its next
/// heartbeat does.
bool ClientRequests::isCaughtUp(const Link &link) const
{
    const MemberRecord *const member = m_node.members.find(link.theirs->node);
    const bool isAlive = member != nullptr && member->state == MemberState::Alive;
    return link.last.caughtUp || (link.last.sequence != 0 && isAlive);
}

bool ClientRequests::isBehind(qint64 nowMs) const
{
    const auto saysSo = [](const auto &each) { return each.second->last.isReceiverBehind; };
    return m_acceptor.lacksPushed(nowMs) || nowMs < m_behindUntilMs ||
           std::ranges::any_of(m_node.links.byPeer(), saysSo);
}

/// On a line that loses large packets, each link opens, stalls at the first record, and is closed.
bool ClientRequests::failsReads(qint64 nowMs) const
{
    constexpr qint64 kSteadyMs = 10'000;
    const auto answers = [this, nowMs](const auto &each) {
        const Link &link = *each.second;
        const bool hasDelivered = each.first == m_behindPeer && !link.last.isReceiverBehind;
        const bool isSteady = nowMs >= m_behindUntilMs || link.heardMs - link.openedMs >= kSteadyMs;
        const bool isInTime = link.rttMs.value_or(0) < base::limits::kRequestTimeoutMsDefault;
        return isCaughtUp(link) && isInTime && (isSteady || hasDelivered);
    };
    return isBehind(nowMs) && std::ranges::none_of(m_node.links.byPeer(), answers);
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/client_requests.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <memory>
#include <tuple>

/// Reads that this node's own table must not answer: other members are asked.
namespace dynakv::core {

void ClientRequests::handle(const Requested<ReadRequest> &event, const Turn &turn)
{
    read({event.what, answerTo<ReadRequest>(event.request)}, turn);
}

/// A strong read whose record could not be settled, or has expired, goes on at the home of its key.
void ClientRequests::read(Job<ReadRequest> job, const Turn &turn)
{
    const auto then = [this, answer = std::move(job.answer)](Found found, const Turn &later) {
        const ReadOutcome &outcome = found.outcome;
        if (outcome.record && m_node.placement.isStrong(found.read.concern, outcome.replicas) &&
            (!outcome.isSettled || outcome.record->isExpired(later.wallMs())))
            settleAtHome(answer, found, later);
        else
            answer(std::move(found.outcome), later);
    };
    ask(ReadJob{std::move(job.what), then}, turn);
}

/// A ReadGroup that is under way.
struct ClientRequests::Reads : Requested<ReadGroup>
{
    qint64 deadlineMs = 0;
    ReadGroup::Outcome outcomes = {};
    std::size_t begun = 0;
    std::size_t ended = 0;
    qsizetype bytes = 0;
};

void ClientRequests::handle(Requested<ReadGroup> &group, const Turn &turn)
{
    auto outcomes = core::refusalOf(group.what, "there was no time left for this key");
    const qint64 deadlineMs = turn.now.monoMs + group.what.timeoutMs;
    readNext(std::make_shared<Reads>(Reads{std::move(group), deadlineMs, std::move(outcomes)}),
             turn);
}

void ClientRequests::readNext(const std::shared_ptr<Reads> &reads, const Turn &turn)
{
    constexpr std::size_t kAtOnce = 16; // Limits the values in memory.
    const auto leftMs = static_cast<int>(reads->deadlineMs - turn.now.monoMs);
    while (reads->begun < std::min(reads->what.keys.size(), reads->ended + kAtOnce) && leftMs > 0 &&
           reads->bytes <= base::limits::kBatchBytesMax) {
        const std::size_t place = reads->begun++;
        const auto then = [this, reads, place](ReadOutcome outcome, const Turn &later) {
            reads->bytes += outcome.record ? outcome.record->value.size() : 0;
            reads->outcomes[place] = std::move(outcome);
            ++reads->ended;
            readNext(reads, later);
        };
        const ReadGroup &group = reads->what;
        ReadRequest request{group.keys[place], group.concern, {}, leftMs, group.memory};
        if (const auto least = group.atLeast.find(place); least != group.atLeast.end())
            request.atLeast = least->second;
        if (const auto told = group.announced.find(place); told != group.announced.end())
            request.announced = told->second;
        read({std::move(request), then}, turn);
    }
    if (reads->ended == reads->begun)
        turn.answer<ReadGroup>(reads->request, std::move(reads->outcomes));
}

void ClientRequests::ask(Question question, const Turn &turn)
{
    const quint8 partition =
        std::visit([](const auto &job) { return slotOf(job.what.key).partition; }, question);
    std::vector<LinkId> links;
    links.reserve(kCopiesDefault);
    for (const Link *const link : linksOf(partition)) {
        if (isCaughtUp(*link))
            links.push_back(link->id);
    }
    m_reader.ask(std::move(question), links, countsItself(partition), turn);
}

/// A member that catches up may lack records, but its clock counts.
void ClientRequests::askForClocks(ClockRound &round, quint8 partition, const Turn &turn)
{
    std::vector<LinkId> links;
    for (const Link *const link : linksOf(partition)) {
        if (isCaughtUp(*link) || isIntact(link->theirs->node))
            links.push_back(link->id);
    }
    m_acceptor.observeClock(0, turn.now);
    const ClockRequest request{++m_node.ids, m_replicator.newBallot(turn.now).clock};
    round.ask(request, links, countsItself(partition), turn);
}

bool ClientRequests::countsItself(quint8 partition) const
{
    return m_node.readiness == Readiness::Ready &&
           m_node.placement.ownRole(partition) >= Role::Incoming;
}

/// Lets the home of the key settle the record, and answers the read with it.
void ClientRequests::settleAtHome(Job<ReadRequest>::Answer answer, Found found, const Turn &turn)
{
    WriteRequest probe{.key = found.read.key, .purpose = HomeRead{}};
    probe.timeoutMs = static_cast<int>(std::max<qint64>(found.deadlineMs - turn.now.monoMs, 1));
    const auto then = [=, this](const WriteOutcome &verdict, const Turn &later) mutable {
        ReadOutcome &outcome = found.outcome;
        const bool isDecided = verdict.status == WriteOutcome::Status::Done;
        // The home was lost. The read is safe to repeat at the next one.
        if (verdict.status == WriteOutcome::Status::TooFewReplicas &&
            later.now.monoMs < found.deadlineMs)
            return settleAtHome(answer, found, later);
        const qsizetype countedBytes = std::exchange(outcome.record, {})->value.size();
        // The version that the client has seen may be on a minority only.
        const auto &least = found.read.atLeast;
        const bool isTooOld =
            least && (verdict.records.empty() ? least->clock > m_node.state.watermark
                                              : verdict.records.front().version < *least);
        outcome.isSettled = isDecided;
        if (!isDecided) {
            outcome.status = ReadOutcome::Status::TooFewReplicas;
            outcome.detail = verdict.detail;
        } else if (isTooOld) {
            outcome.status = ReadOutcome::Status::TooOld;
            outcome.detail = "no majority has that version";
        } else if (!verdict.records.empty()) {
            outcome.record = verdict.records.front();
            const qsizetype moreBytes = outcome.record->value.size() - countedBytes;
            if (moreBytes > 0 && found.read.memory && !found.read.memory->take(moreBytes))
                outcome = core::refusalOf(found.read, base::Reservation::kRefusal);
        }
        answer(outcome, later);
    };
    route(groupOf(std::move(probe), then), Origin::Client, turn);
}

void ClientRequests::listFromMajority(const Requested<ListingRequest> &listing, const Turn &turn)
{
    std::vector<LinkId> links;
    if (m_node.readiness == Readiness::Ready)
        links.push_back(kOwnLink);
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (isCaughtUp(*link))
            links.push_back(link->id);
    }
    std::ranges::sort(links, {}, [&](LinkId id) {
        const Link *const link = id == kOwnLink ? nullptr : &m_node.links.at(id);
        return std::tuple(link && !m_node.detector.isOnTime(link->theirs->node, turn.now.monoMs),
                          link ? link->rttMs.value_or(std::numeric_limits<double>::infinity()) : -1,
                          id);
    });
    m_majority.list(listing, links, turn);
}

void ClientRequests::handle(const Requested<ListingRequest> &listing, const Turn &turn)
{
    if (listing.what.query.hasDead)
        return listFromMajority(listing, turn);
    std::deque<LinkId> links;
    if (m_node.readiness == Readiness::Ready)
        links.push_back(kOwnLink);
    for (const Link *const link : servingLinks()) {
        if (m_leases.isReachable(link->theirs->node, turn.now.monoMs))
            links.push_back(link->id);
    }
    m_listings.list(listing, std::move(links), turn);
}

/// Returns the links to the voters of \a partition. The best one for a read comes first. Members
/// that are about equally near share the partitions.
std::vector<const Link *> ClientRequests::linksOf(quint8 partition) const
{
    constexpr double kNearMs = 5;
    const Group &group = m_node.placement.layout().groups[partition];
    QVarLengthArray<std::tuple<bool, bool, double, std::size_t, const Link *>, 8> ranked;
    for (std::size_t i = 0; i < group.voters.size(); ++i) {
        const NodeId voter = group.voters[(partition + i) % group.voters.size()];
        if (const Link *const link = m_node.links.to(voter)) {
            ranked.append({!m_homes.isConnected(voter), group.roleOf(voter) != Role::Reader,
                           std::floor(link->rttMs.value_or(0) / kNearMs), i, link});
        }
    }
    std::ranges::sort(ranked);
    std::vector<const Link *> links;
    links.reserve(kCopiesDefault);
    for (const auto &each : ranked)
        links.push_back(std::get<const Link *>(each));
    return links;
}

/// Returns the links to members that are caught up. The nearest comes first, but those that refuse
/// writes come last: they may lack some.
std::vector<const Link *> ClientRequests::servingLinks() const
{
    std::vector<const Link *> links;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        if (link->last.caughtUp)
            links.push_back(link);
    }
    std::ranges::sort(links, {}, [](const Link *link) {
        return std::tuple((link->last.problems & kRefusesWrites) != 0,
                          link->rttMs.value_or(std::numeric_limits<double>::infinity()), link->id);
    });
    return links;
}

/// Returns whether the peer answers from its own table. Its gossip says so before its next
/// heartbeat does.
bool ClientRequests::isCaughtUp(const Link &link) const
{
    const MemberRecord *const member = m_node.members.find(link.theirs->node);
    const bool isAlive = member != nullptr && member->state == MemberState::Alive;
    return link.last.caughtUp || (link.last.sequence != 0 && isAlive);
}

} // namespace dynakv::core

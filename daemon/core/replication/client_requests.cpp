// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/client_requests.h"

#include <utility>

/// Passes messages, ticks and lost links to the parts that work on requests.
namespace dynakv::core {

ClientRequests::ClientRequests(const NodeContext &node, HybridClock &clock, Links &links,
                               OwnMemory &ownMemory, Promises &promises, DiskSpace &disk,
                               const ClusterMemory &clusterMemory, HintedHandoff &handoff,
                               Leases &leases)
    : Part(node)
    , m_clock(clock)
    , m_promises(promises)
    , m_disk(disk)
    , m_clusterMemory(clusterMemory)
    , m_handoff(handoff)
    , m_leases(leases)
    , m_acceptor(node, clock, links, ownMemory, promises)
    , m_homes(node, links, leases)
    , m_forwarder(node, clock, links, m_homes)
    , m_judge(node, m_replicator, m_homes, clusterMemory,
              [this](auto &write, bool keepsValue, auto &turn) {
                  return refusalToPropose(write, keepsValue, turn);
              })
{
}

/// A reply that several parts may have asked for goes to all of them. Each knows its own ids.
void ClientRequests::receive(const Link &link, const Message &message, const Turn &turn)
{
    const Cases table{
        [&](const Push &push) { m_acceptor.receive(link.id, push, turn); },
        [&](const PushAck &ack) {
            m_replicator.acknowledged(link.id, ack, isIntact(link.theirs->node), turn);
            m_reader.answered(link.id, ack, turn);
        },
        [&](const ForwardedWrite &sent) {
            m_clock.observe(sent.clock, turn.now);
            for (const ForwardedGroup &each : sent.groups) {
                if (auto group = m_forwarder.accept(link.id, each))
                    route(*std::move(group), Origin::Peer, turn);
            }
        },
        [&](const ForwardedOutcome &told) {
            for (const GroupOutcome &group : told.groups)
                m_forwarder.receive(link.id, group, turn);
        },
        [&](const ClockRequest &request) {
            turn.send(link.id,
                      ClockReply{request.id, m_acceptor.observeClock(request.clock, turn.now)});
        },
        [&](const ClockReply &reply) {
            m_clock.observe(reply.clock, turn.now);
            for (auto &[partition, round] : m_clockRounds)
                round.answered(link.id, reply.id);
        },
        [&](const PrepareRequest &request) {
            for (const Prepare &prepare : request.prepares)
                m_acceptor.prepare(link.id, prepare, turn);
        },
        [&](const PrepareReply &reply) {
            m_clock.observe(reply.clock, turn.now);
            for (const Promise &promise : reply.promises)
                m_reader.answered(link.id, promise, turn);
        },
        [&](const CopyRequest &request) {
            CopyReply reply = m_acceptor.replyTo(request, turn);
            reply.hasLease =
                m_leases.lease().covers(slotOf(request.key).partition, turn.now.monoMs);
            turn.send(link.id, std::move(reply));
        },
        [&](const CopyReply &reply) {
            m_clock.observe(reply.clock, turn.now);
            m_inquiry.answered(link.id, reply, turn);
            m_reader.answered(link.id, reply, turn);
        },
        [&](const FetchReply &reply) {
            for (const Record &record : reply.records)
                m_clock.observe(record.version.clock, turn.now);
            m_reader.answered(link.id, reply, turn);
        },
        [&](const ListRequest &request) {
            if (request.query.hasDead)
                m_majority.serve(link.id, request, turn);
            else
                m_listings.serve(link.id, request, turn);
        },
        [&](const ListReply &reply) {
            // A deletion of the listed keys must get greater versions.
            for (const ListedKey &listed : reply.page.listing.keys)
                m_clock.observe(listed.version.clock, turn.now);
            m_listings.answered(link.id, reply, turn);
            m_majority.answered(link.id, reply, turn);
        },
        [](const auto &) {},
    };
    std::visit(table, message);
}

void ClientRequests::proceed(const Turn &turn)
{
    for (bool hasMore = true; hasMore;) {
        m_homes.follow(m_judge.busyPartitions(), turn.now.monoMs);
        routeAgain(turn);
        for (Replicator::Outbid &outbid : m_replicator.takeOutbid())
            settleOutbid(std::move(outbid), turn);
        for (Question &question : m_judge.takeQuestions(turn))
            ask(std::move(question), turn);
        const bool hasEndedRounds = proceedClockRounds(turn);
        const std::vector<Acceptor::OwnReply> replies = m_acceptor.takeOwnReplies();
        for (const Acceptor::OwnReply &reply : replies)
            std::visit([&](const auto &each) { m_reader.answered(kOwnLink, each, turn); }, reply);
        hasMore =
            m_reader.deliver(turn) || hasEndedRounds || !replies.empty() || !m_refused.empty();
    }
    m_waits.proceed(turn);
    m_replicator.appendProposals(turn);
    m_acceptor.sendPromises(turn);
    m_reader.sendPrepares(turn);
    m_forwarder.sendWrites(turn);
}

/// Asks for clocks, and goes on with the writes that have them. Returns whether a question has
/// ended.
bool ClientRequests::proceedClockRounds(const Turn &turn)
{
    bool hasEnded = false;
    for (auto &[partition, round] : m_clockRounds) {
        if (round.isQuestionDue(turn.now.monoMs))
            askForClocks(round, partition, turn);
        while (const auto ended = round.takeEnded()) {
            hasEnded = true;
            if (!ended->hasMajority)
                releaseDefaultWrites(round, false, turn);
            for (Job<WriteGroup> &group : round.release(*ended, turn))
                coordinate(std::move(group), true, turn);
        }
    }
    return hasEnded;
}

void ClientRequests::layoutChanged(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    m_homes.follow(m_judge.busyPartitions(), nowMs);
    for (Question &question : m_reader.takeAll(nowMs))
        ask(std::move(question), turn);
    for (auto &[partition, round] : std::exchange(m_clockRounds, {})) {
        for (Job<WriteGroup> &group : round.takeAll(nowMs))
            route(std::move(group), Origin::Peer, turn);
    }
    for (const Requested<ListingRequest> &listing : m_listings.takeAll(nowMs))
        handle(listing, turn);
    for (const Requested<ListingRequest> &listing : m_majority.takeAll(nowMs))
        handle(listing, turn);
}

void ClientRequests::tick(const Tick &tick, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    m_homes.tick(tick, m_forwarder.awaitedLinks(), turn);
    m_homes.follow(m_judge.busyPartitions(), nowMs);
    m_replicator.expire(turn);
    m_promises.tick(nowMs);
    if (m_node.members.memberCount() > 1 && m_disk.whyFull().isEmpty())
        m_promises.keepLimitAhead(m_clock.at(turn.now), nowMs);
    m_acceptor.reviewPromises(turn);
    for (auto at = m_clockRounds.begin(); at != m_clockRounds.end();) {
        auto &[partition, round] = *at;
        if (!m_leases.reachesMajority(partition, nowMs) || round.hasLateDefaultWrite(nowMs))
            releaseDefaultWrites(round, false, turn);
        round.expire(turn);
        at = round.isIdle(nowMs) ? m_clockRounds.erase(at) : std::next(at);
    }
    m_judge.tick(turn);
    m_forwarder.expire(turn);
    m_inquiry.expire(turn);
    m_reader.expire(turn);
    m_listings.expire(turn);
    m_majority.expire(turn);
}

void ClientRequests::linkLost(const Link &lost, const Turn &turn)
{
    const LinkId link = lost.id;
    m_homes.linksChanged();
    m_homes.follow(m_judge.busyPartitions(), turn.now.monoMs);
    m_acceptor.linkLost(link);
    for (auto &[partition, round] : m_clockRounds)
        round.linkLost(link);
    m_replicator.linkLost(link, turn);
    m_forwarder.linkLost(link, turn);
    m_inquiry.linkLost(link, turn);
    m_reader.linkLost(link, turn);
    m_listings.linkLost(link, turn);
    m_majority.linkLost(link, turn);
}

void ClientRequests::wokeUp(qint64 nowMs)
{
    constexpr qint64 kAwakeMs = 500;
    m_awakeMs = nowMs + kAwakeMs;
}

} // namespace dynakv::core

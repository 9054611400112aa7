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
    , m_judge(node, m_replicator, [this](auto &write, bool keepsValue, auto &turn) {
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
            m_replicator.acknowledged(link.id, ack, isSound(link.theirs->node), turn);
            m_reader.answered(link.id, ack, turn);
        },
        [&](const ForwardedWrite &sent) {
            if (auto group = m_forwarder.accept(link.id, sent, turn))
                route(*std::move(group), Origin::Peer, turn);
        },
        [&](const ForwardedOutcome &outcome) { m_forwarder.receive(link.id, outcome, turn); },
        [&](const CopyRequest &request) {
            if (auto reply = m_acceptor.ask(link.id, request, turn)) {
                reply->hasLease =
                    m_leases.lease().covers(slotOf(request.key).partition, turn.now.monoMs);
                turn.send(link.id, *reply);
            }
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
        for (ReadJob &question : m_judge.takeQuestions())
            ask(std::move(question), turn);
        for (const auto &[partition, each] : m_clockRounds) {
            auto question = each->takeQuestion(turn.now.monoMs);
            if (!question)
                continue;
            question->what.ballot = m_replicator.newBallot(turn.now);
            const auto then = [this, round = each, id = question->request](const Found &found,
                                                                           const Turn &later) {
                if (found.outcome.status != ReadOutcome::Status::Done)
                    releaseDefaultWrites(*round, false, later);
                for (Job<WriteGroup> &group : round->answered(id, found.outcome, later))
                    coordinate(std::move(group), true, later);
            };
            ask({question->what, then}, partition, turn);
        }
        const std::vector<Message> replies = m_acceptor.takeOwnReplies();
        for (const Message &reply : replies) {
            if (const auto *const ack = std::get_if<PushAck>(&reply))
                m_reader.answered(kOwnLink, *ack, turn);
            else
                m_reader.answered(kOwnLink, std::get<CopyReply>(reply), turn);
        }
        hasMore = m_reader.deliver(turn) || !replies.empty() || !m_refused.empty();
    }
    m_waits.proceed(turn);
}

void ClientRequests::layoutChanged(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    m_homes.follow(m_judge.busyPartitions(), nowMs);
    for (ReadJob &read : m_reader.takeAll(nowMs)) {
        if (!read.what.key.isEmpty()) // The others belong to the clock rounds.
            ask(std::move(read), turn);
    }
    for (const auto &[partition, round] : std::exchange(m_clockRounds, {})) {
        for (Job<WriteGroup> &group : round->takeAll(nowMs))
            route(std::move(group), Origin::Peer, turn);
    }
    for (const Asked<ListingRequest> &listing : m_listings.takeAll(nowMs))
        handle(listing, turn);
    for (const Asked<ListingRequest> &listing : m_majority.takeAll(nowMs))
        handle(listing, turn);
}

void ClientRequests::tick(const Tick &tick, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    m_homes.tick(tick, m_forwarder.awaitedLinks(), turn);
    m_homes.follow(m_judge.busyPartitions(), nowMs);
    m_replicator.expire(turn);
    m_promises.tick(nowMs);
    m_acceptor.sendPromises(turn);
    std::erase_if(m_clockRounds, [&](const auto &each) {
        if (!m_leases.reachesMajority(each.first, nowMs) || each.second->hasLateDefaultWrite(nowMs))
            releaseDefaultWrites(*each.second, false, turn);
        each.second->expire(turn);
        return each.second->isIdle(nowMs);
    });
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

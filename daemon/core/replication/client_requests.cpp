// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/client_requests.h"

#include <utility>

namespace dynakv::core {

ClientRequests::ClientRequests(const NodeContext &node, HybridClock &clock, Links &links,
                               OwnMemory &ownMemory, Promises &promises, DiskSpace &disk,
                               const ClusterMemory &clusterMemory, HintedHandoff &handoff,
                               Leases &leases, Random &random)
    : Part(node)
    , m_clock(clock)
    , m_promises(promises)
    , m_leases(leases)
    , m_acceptor(node, clock, links, ownMemory, promises)
    , m_replicator(node, clock, m_acceptor, leases)
    , m_homes(node, links, leases)
    , m_forwarder(node, clock, links, m_homes)
    , m_gate(node, m_voters, disk, clusterMemory, m_replicator)
    , m_writes(node, m_voters, m_gate, leases, m_acceptor, m_replicator, handoff, disk)
    , m_judge(node, m_replicator, m_homes, clusterMemory,
              [this](auto &write, bool keepsValue, auto &turn) {
                  return m_gate.refusalToPropose(write, keepsValue, turn);
              })
    , m_snapshots(node, random, leases, m_lists)
{
}

void ClientRequests::handle(const Requested<WaitForWrites> &wait, const Turn &turn)
{
    waits().wait(m_node.placement.partitionsOf(m_node.state.node, Role::Reader),
                 wait.what.timeoutMs, answerTo<WaitForWrites>(wait.request), turn);
}

void ClientRequests::computed(const Computed &computed, const Turn &turn)
{
    if (!m_transactions.computed(computed, turn))
        m_judge.computed(computed, turn);
    m_replicator.appendProposals(turn);
}

/// A reply that several parts may have asked for goes to all of them. Each knows its own ids.
void ClientRequests::receive(const Link &link, const Message &message, const Turn &turn)
{
    const Cases table{
        [&](const Push &push) { m_acceptor.receive(link.id, push, turn); },
        [&](const PushAck &ack) {
            m_replicator.acknowledged(link.id, ack, m_voters.isIntact(link.theirs->node), turn);
            m_reader.answered(link.id, ack, turn);
        },
        [&](const ForwardedWrite &sent) {
            m_clock.observe(sent.clock, turn.now);
            for (const ForwardedGroup &each : sent.groups) {
                if (auto group = m_forwarder.accept(link.id, each))
                    m_router.route(*std::move(group), Origin::Peer, turn);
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
            m_writes.answered(link.id, reply);
            m_cuts.answered(link.theirs->node, reply, turn);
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
        [](const Hello &) {}, // These two can come before the peer is known.
        [](const Refusal &) {},
        [&](const auto &) { receiveForLists(link.id, link.theirs->node, message, turn); },
    };
    std::visit(table, message);
}

void ClientRequests::receiveForLists(LinkId link, NodeId member, const Message &message,
                                     const Turn &turn)
{
    const Cases table{
        [&](const ListRequest &request) {
            if (request.view != 0)
                m_views.serve(link, request, turn);
            else
                m_lists.serve(link, request, turn);
        },
        [&](const ListReply &reply) {
            // A deletion of the listed keys must get greater versions.
            for (const ListedKey &listed : reply.page.listing.keys)
                m_clock.observe(listed.version.clock, turn.now);
            m_lists.answered(link, reply, turn);
        },
        [&](const ViewRequest &request) { m_views.receive(link, request, turn); },
        [&](const ViewReply &reply) { m_snapshots.answered(member, reply, turn); },
        [](const auto &) {},
    };
    std::visit(table, message);
}

/// Parts leave questions and answers where a call would re-enter its caller. This loop delivers
/// those until none is left. Then the messages of the turn go out together.
void ClientRequests::proceed(const Turn &turn)
{
    m_views.proceed(turn);
    m_snapshots.proceed(turn);
    for (bool hasMore = true; hasMore;) {
        m_homes.follow(m_judge.busyPartitions(), turn.now.monoMs);
        m_router.routeAgain(turn);
        for (Replicator::Outbid &outbid : m_replicator.takeOutbid())
            m_order.settleOutbid(std::move(outbid), turn);
        for (Question &question : m_judge.takeQuestions(turn))
            m_reads.ask(std::move(question), turn);
        const bool hasEndedRounds = m_writes.proceed(turn);
        const std::vector<Acceptor::OwnReply> replies = m_acceptor.takeOwnReplies();
        for (const Acceptor::OwnReply &reply : replies)
            std::visit([&](const auto &each) { m_reader.answered(kOwnLink, each, turn); }, reply);
        hasMore = m_reader.deliver(turn) || hasEndedRounds || !replies.empty();
        if (!hasMore)
            waits().proceed(turn);
        hasMore = m_steps.proceed(turn) || hasMore || m_router.hasRefused();
    }
    m_replicator.appendProposals(turn);
    m_acceptor.sendPromises(turn);
    m_reader.sendPrepares(turn);
    m_forwarder.sendWrites(turn);
}

void ClientRequests::layoutChanged(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    m_homes.follow(m_judge.busyPartitions(), nowMs);
    for (Question &question : m_reader.takeAll(nowMs))
        m_reads.ask(std::move(question), turn);
    for (Job<WriteGroup> &group : m_writes.takeWaiting(nowMs))
        m_router.route(std::move(group), Origin::Peer, turn);
    m_lists.beginAgain(turn);
}

void ClientRequests::tick(const Tick &tick, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    m_homes.tick(tick, m_forwarder.awaitedLinks(), turn);
    m_homes.follow(m_judge.busyPartitions(), nowMs);
    m_replicator.expire(turn);
    m_promises.tick(nowMs);
    if (m_node.members.memberCount() > 1 && m_node.disk.whyFull().isEmpty())
        m_promises.keepLimitAhead(m_clock.at(turn.now), nowMs);
    m_acceptor.reviewPromises(turn);
    m_writes.tick(turn);
    m_judge.tick(turn);
    m_transactions.tick(turn);
    m_settler.tick(m_transactions.longAttempts(), turn);
    m_sweeper.tick(turn);
    m_steps.tick();
    m_forwarder.expire(turn);
    m_inquiry.expire(turn);
    m_reader.expire(turn);
    m_lists.expire(turn);
    m_cuts.tick(turn);
    m_views.tick(turn);
    m_snapshots.tick(turn);
}

void ClientRequests::linkLost(const Link &lost, const Turn &turn)
{
    const LinkId link = lost.id;
    m_homes.linksChanged();
    m_homes.follow(m_judge.busyPartitions(), turn.now.monoMs);
    m_acceptor.linkLost(link);
    m_writes.linkLost(link);
    m_replicator.linkLost(link, turn);
    m_forwarder.linkLost(link, turn);
    m_inquiry.linkLost(link, turn);
    m_reader.linkLost(link, turn);
    m_lists.linkLost(link, turn);
    m_snapshots.linkLost(lost.theirs->node, turn);
}

} // namespace dynakv::core

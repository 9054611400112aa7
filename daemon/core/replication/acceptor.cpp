// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/acceptor.h"

#include "daemon/core/replication/replica_inquiry.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace dynakv::core {

qsizetype waitingBytesOf(const std::vector<Record> &records)
{
    constexpr qsizetype kOverhead = 384; // An estimate of its copies and its entries in maps.
    qsizetype bytes = 0;
    for (const Record &record : records)
        bytes += record.key.size() + record.value.size() + record.context.size() + kOverhead;
    return bytes;
}

void Acceptor::receive(LinkId link, const Push &push, const Turn &turn)
{
    PushAck ack{push.id, true, std::min(m_node.config.durability, m_heldAtLeast)};
    std::vector<Record> newer;
    const auto markOutbid = [&](const Record &record) {
        if (ack.outbid.size() < kPushRecordsMax)
            ack.outbid.push_back(static_cast<quint64>(&record - push.records.data()));
    };
    for (const Record &record : push.records) {
        m_clock.observe(record.version.clock, turn.now);
        const quint8 group = m_node.placement.groupOf(record.key);
        if (m_node.placement.ownRole(group) == Role::None) {
            markOutbid(record); // The sender has an older layout, and gets this node's first.
            continue;
        }
        const auto held = m_node.records.stampOf(record.key);
        const bool isRestored = push.restores && record.isLive(turn.wallMs());
        if (!isRestored && !held && record.version.clock <= m_node.refusedUpTo(group)) {
            m_refusedCount += link == kOwnLink ? 0 : 1;
            ack.isStored = false;
            continue;
        }
        const bool isAccepted = accepts(record.key, record.version);
        const bool isOther = held && held->version == record.version && stampOf(record) < *held;
        if (!isAccepted || isOther)
            markOutbid(record);
        if (!held || *held < stampOf(record))
            newer.emplace_back(record).isCopy = !isAccepted;
    }
    constexpr qsizetype kSmallBytes = qsizetype{64} << 10;
    const qsizetype bytesMax =
        kSlowBytes + (waitingBytesOf(newer) < kSmallBytes ? kSlowBytes / 3 : 0);
    // The second limit holds at once, because a fast network delivers much in kSlowMs.
    const bool isDiskBehind =
        link != kOwnLink && m_receivedBytes > bytesMax &&
        (diskWaitMs(turn.now.monoMs) >= kSlowMs || m_receivedBytes > 2 * kSlowBytes);
    const std::size_t offered = newer.size();
    if (isDiskBehind)
        newer.clear();
    if (m_ownMemory.dropUnfit(newer) > 0)
        m_links.noteUnstored(link, m_node.ids);
    ack.isStored &= newer.size() == offered;
    if (newer.empty())
        return send(link, ack, turn);
    for (const Record &record : newer)
        enter(record);
    turn.out.push_back(Append{++m_node.ids, newer, true});
    const qsizetype bytes = waitingBytesOf(newer);
    m_receivedBytes += bytes;
    m_received.emplace(m_node.ids, Received{link, ack, std::move(newer), turn.now.monoMs, bytes});
}

bool Acceptor::accepts(const QByteArray &key, const Version &version) const
{
    if (m_promises.allows(key, version))
        return true;
    const auto held = m_node.records.find(key);
    return held && held->version == version && !held->isCopy;
}

bool Acceptor::committed(const Committed &event, const Turn &turn)
{
    const bool isDone = event.result == Committed::Result::Done;
    if (isDone && event.ticket >= m_lastWish)
        m_heldAtLeast = event.durability;
    const auto received = m_received.extract(event.ticket);
    if (!received)
        return false;
    Received &push = received.mapped();
    m_receivedBytes -= push.bytes;
    if (!isDone && push.link)
        m_links.noteUnstored(*push.link, m_node.ids);
    push.ack.isStored &= isDone;
    push.ack.durability = event.durability;
    if (push.link)
        send(*push.link, push.ack, turn);
    for (const Record &record : push.records)
        leave(record, turn);
    return true;
}

std::optional<CopyReply> Acceptor::ask(LinkId link, const CopyRequest &request, const Turn &turn)
{
    if (request.ballot)
        m_clock.observe(request.ballot->clock, turn.now);
    if (!request.ballot || request.key.isEmpty() || m_promised.size() >= kPromisedMax ||
        !m_promises.give(request.key, *request.ballot))
        return replyTo(request, turn);
    Promised promised{link, request, stateOnTheWay(request.key).version, turn.now.monoMs};
    if (!sendIfStored(promised, turn))
        m_promised.emplace(request.key, std::move(promised));
    return std::nullopt;
}

CopyReply Acceptor::replyTo(const CopyRequest &request, const Turn &turn)
{
    const auto record = m_node.records.find(request.key);
    CopyReply reply{request.id, copyOf(record)};
    m_clock.observe(m_node.records.newestClock(), turn.now);
    m_clock.observe(reply.copy.stamp.version.clock, turn.now);
    reply.clock = m_clock.at(turn.now);
    reply.isAccepted =
        record && (!record->isCopy || m_promises.allows(record->key, record->version));
    reply.isStoring = m_inFlight.contains(request.key);
    if (request.wantsRecord && record && record->value.size() <= kQueryValueBytesMax)
        reply.records.push_back(*record);
    return reply;
}

bool Acceptor::sendIfStored(const Promised &promised, const Turn &turn)
{
    const CopyRequest &request = promised.request;
    // The promise of a single node matters only as long as its process runs.
    if (m_node.members.memberCount() > 1 || promised.link != kOwnLink) {
        m_promises.makeDurable(*request.ballot);
        if (!m_promises.isDurable(*request.ballot))
            return false;
    }
    if (m_inFlight.contains(request.key) &&
        m_node.records.stateOf(request.key, 0).version < promised.onTheWay)
        return false;
    CopyReply reply = replyTo(request, turn);
    reply.isPromised = true;
    send(promised.link, reply, turn);
    return true;
}

void Acceptor::sendPromises(const Turn &turn)
{
    std::erase_if(m_promised, [&](const auto &each) {
        return sendIfStored(each.second, turn) ||
               turn.now.monoMs - each.second.sinceMs > base::limits::kRequestTimeoutMsMax;
    });
}

void Acceptor::send(LinkId link, Message reply, const Turn &turn)
{
    if (link == kOwnLink)
        m_ownReplies.push_back(std::move(reply));
    else
        turn.send(link, std::move(reply));
}

void Acceptor::linkLost(LinkId link)
{
    std::erase_if(m_promised, [link](const auto &each) { return each.second.link == link; });
    for (auto &[ticket, received] : m_received) {
        if (received.link == link)
            received.link.reset(); // The records are still stored.
    }
}

void Acceptor::enter(const Record &record)
{
    InFlight &flight = m_inFlight[record.key];
    const qint64 growth = std::max(flight.growthBytes, m_ownMemory.growthOf(record));
    m_ownMemory.expect(growth - std::exchange(flight.growthBytes, growth));
    ++flight.count;
    if (flight.state.version < record.version) {
        flight.state = {record.version, record.kind == RecordKind::Value};
        flight.tag = tagOf(record);
    }
}

void Acceptor::leave(const Record &record, const Turn &turn)
{
    if (const auto at = m_inFlight.find(record.key); --at->second.count == 0) {
        m_ownMemory.expect(-at->second.growthBytes);
        m_inFlight.erase(at);
    }
    for (auto [at, end] = m_promised.equal_range(record.key); at != end;)
        at = sendIfStored(at->second, turn) ? m_promised.erase(at) : std::next(at);
}

void Acceptor::appended(Ticket ticket, Durability durability)
{
    m_heldAtLeast = std::min(m_heldAtLeast, durability);
    m_lastWish = ticket;
}

KeyState Acceptor::stateOf(const QByteArray &key, qint64 wallMs) const
{
    const KeyState flying = stateOnTheWay(key);
    const KeyState stored = m_node.records.stateOf(key, wallMs);
    return stored.version < flying.version ? flying : stored;
}

KeyState Acceptor::stateOnTheWay(const QByteArray &key) const
{
    const auto flying = m_inFlight.find(key);
    return flying == m_inFlight.end() ? KeyState{} : flying->second.state;
}

void Acceptor::visitOnTheWay(const QByteArray &prefix, int visits, const KeyVisitor &visit) const
{
    for (auto at = m_inFlight.lower_bound(prefix);
         visits-- > 0 && at != m_inFlight.end() && at->first.startsWith(prefix); ++at)
        visit(at->first, at->second.state.isLive);
}

Version Acceptor::newestTagOf(const QByteArray &key) const
{
    const auto held = m_node.records.find(key);
    const auto flying = m_inFlight.find(key);
    if (flying != m_inFlight.end() && (!held || held->version < flying->second.state.version))
        return flying->second.tag;
    return held ? tagOf(*held) : Version{};
}

quint64 Acceptor::oldestPushed() const
{
    quint64 oldest = std::numeric_limits<quint64>::max();
    for (const auto &[ticket, received] : m_received) {
        for (const Record &record : received.records)
            oldest = std::min(oldest, record.version.clock);
    }
    return oldest;
}

} // namespace dynakv::core

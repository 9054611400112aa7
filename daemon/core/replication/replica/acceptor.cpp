// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/replica/acceptor.h"

#include "daemon/core/data/invariant.h"
#include "daemon/core/replication/replica/replica_inquiry.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace dynakv::core {
namespace {

/// A member that returns has the old values of a cache, and may get the new ones before their
/// evictions. So it takes none while the cache is full. Anti-entropy offers them again.
std::size_t dropCacheValues(std::vector<Record> &records, const NodeContext &node)
{
    constexpr qint64 kPermilleMax = OwnMemory::kCacheFullPermille;
    const qint64 limitBytes = node.config.memoryBytesMax;
    if (limitBytes <= 0 || node.placement.layout().caches.empty())
        return 0;
    qint64 spaceBytes = limitBytes / 1000 * (kPermilleMax - node.ownMemory.usedPermille());
    return std::erase_if(records, [&](const Record &record) {
        if (!node.placement.layout().isCached(record.key, record.expiresAtMs != 0))
            return false;
        const qint64 growth = record.value.size() - node.records.valueBytesOf(record.key);
        if (growth > 0 && spaceBytes < 0)
            return true;
        spaceBytes -= growth;
        return false;
    });
}

} // namespace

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
    // The second limit holds immediately, because a fast network delivers much in kSlowMs.
    const bool isDiskBehind =
        link != kOwnLink && m_receivedBytes > bytesMax &&
        (diskWaitMs(turn.now.monoMs) >= kSlowMs || m_receivedBytes > 2 * kSlowBytes);
    const std::size_t offered = newer.size();
    if (isDiskBehind)
        newer.clear();
    if (dropCacheValues(newer, m_node) + m_ownMemory.dropUnfit(newer) > 0)
        m_links.noteUnstored(link, m_node.ids);
    ack.isStored &= newer.size() == offered;
    if (newer.empty())
        return send(link, ack, turn);
    for (const Record &record : newer)
        beginStoring(record);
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
    DYNAKV_INVARIANT(m_receivedBytes >= 0);
    if (!isDone && push.link)
        m_links.noteUnstored(*push.link, m_node.ids);
    push.ack.isStored &= isDone;
    push.ack.durability = event.durability;
    if (push.link)
        send(*push.link, push.ack, turn);
    for (const Record &record : push.records)
        endStoring(record, turn);
    return true;
}

void Acceptor::prepare(LinkId link, const Prepare &prepare, const Turn &turn)
{
    m_clock.observe(prepare.ballot.clock, turn.now);
    if (prepare.ballot == Version{} || m_promised.size() >= kPromisedMax ||
        !m_promises.give(prepare, turn.now.monoMs))
        return answer(link, prepare, false, turn);
    Promised promised{link, prepare, stateOnTheWay(prepare.key).version, turn.now.monoMs};
    if (!answerIfStored(promised, turn))
        m_promised.emplace(prepare.key, std::move(promised));
}

quint64 Acceptor::observeClock(quint64 clock, Time now)
{
    m_clock.observe(m_node.records.newestClock(), now);
    m_clock.observe(clock, now);
    return m_clock.at(now);
}

CopyReply Acceptor::replyTo(const CopyRequest &request, const Turn &turn)
{
    const auto record = m_node.records.find(request.key);
    CopyReply reply{request.id, copyOf(record)};
    reply.clock = observeClock(reply.copy.stamp.version.clock, turn.now);
    reply.isAccepted =
        record && (!record->isCopy || m_promises.allows(record->key, record->version));
    reply.isStoring = m_inFlight.contains(request.key);
    if (request.wantsRecord && record && record->value.size() <= kQueryValueBytesMax)
        reply.records.push_back(*record);
    return reply;
}

bool Acceptor::answerIfStored(const Promised &promised, const Turn &turn)
{
    const Prepare &prepare = promised.prepare;
    // The promise of a single node matters only as long as its process runs.
    if (m_node.members.memberCount() > 1 || promised.link != kOwnLink) {
        m_promises.makeDurable(prepare.ballot.clock);
        if (!m_promises.isDurable(prepare.ballot))
            return false;
    }
    if (m_inFlight.contains(prepare.key) &&
        m_node.records.stateOf(prepare.key, 0).version < promised.onTheWay)
        return false;
    answer(promised.link, prepare, true, turn);
    return true;
}

void Acceptor::answer(LinkId link, const Prepare &prepare, bool isGiven, const Turn &turn)
{
    // Paxos: a promise holds when it is sent, so a lower ballot is no longer accepted.
    DYNAKV_INVARIANT(!isGiven || prepare.ballot.clock == 0 ||
                     !m_promises.allows(prepare.key, {prepare.ballot.clock - 1, 0}));
    const CopyReply held = replyTo({prepare.id, prepare.key}, turn);
    const Promise promise{prepare.id,           isGiven,         held.copy.stamp,
                          held.copy.valueBytes, held.isAccepted, held.isStoring};
    if (link == kOwnLink)
        m_ownReplies.emplace_back(promise);
    else
        m_answers.add(link, promise);
}

void Acceptor::sendPromises(const Turn &turn)
{
    m_answers.takeAll([&](LinkId link, std::vector<Promise> promises) {
        turn.send(link, PrepareReply{std::move(promises), m_clock.at(turn.now)});
    });
}

void Acceptor::reviewPromises(const Turn &turn)
{
    std::erase_if(m_promised, [&](const auto &each) {
        return answerIfStored(each.second, turn) ||
               turn.now.monoMs - each.second.sinceMs > base::limits::kRequestTimeoutMsMax;
    });
}

void Acceptor::send(LinkId link, PushAck ack, const Turn &turn)
{
    if (link == kOwnLink)
        m_ownReplies.emplace_back(std::move(ack));
    else if (m_heldAcks)
        m_heldAcks->emplace_back(link, std::move(ack));
    else
        turn.send(link, std::move(ack));
}

void Acceptor::endHold(const Turn &turn)
{
    auto held = std::exchange(m_heldAcks, std::nullopt).value();
    for (auto &[link, ack] : held) {
        if (m_links.all().contains(link))
            turn.send(link, std::move(ack));
    }
}

void Acceptor::linkLost(LinkId link)
{
    std::erase_if(m_promised, [link](const auto &each) { return each.second.link == link; });
    for (auto &[ticket, received] : m_received) {
        if (received.link == link)
            received.link.reset(); // The records are still stored.
    }
}

void Acceptor::beginStoring(const Record &record)
{
    InFlight &flight = m_inFlight[record.key];
    // A member that returns gets many values of a cache together with the evictions for them.
    const bool isEviction = flight.count == 0 && record.kind == RecordKind::Tombstone &&
                            m_node.placement.layout().isCached(record.key, true);
    const qint64 growth = isEviction
                              ? OwnMemory::bytesOf(record) - m_node.records.valueBytesOf(record.key)
                              : std::max(flight.growthBytes, m_ownMemory.growthOf(record));
    m_ownMemory.expect(growth - std::exchange(flight.growthBytes, growth));
    ++flight.count;
    if (flight.state.version < record.version) {
        flight.state = {record.version, record.kind == RecordKind::Value};
        flight.tag = tagOf(record);
    }
}

void Acceptor::endStoring(const Record &record, const Turn &turn)
{
    const auto flying = m_inFlight.find(record.key);
    DYNAKV_INVARIANT(flying != m_inFlight.end());
    if (--flying->second.count == 0) {
        m_ownMemory.expect(-flying->second.growthBytes);
        m_inFlight.erase(flying);
    }
    for (auto [at, end] = m_promised.equal_range(record.key); at != end;)
        at = answerIfStored(at->second, turn) ? m_promised.erase(at) : std::next(at);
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

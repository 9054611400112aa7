// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/writes/hinted_handoff.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {

void HintedHandoff::OnLink::dropPushes(qint64 beforeMs)
{
    while (!pushes.empty() && (pushes.front().isStored || pushes.front().atMs < beforeMs)) {
        pushedKeys -= pushes.front().keys.size();
        pushes.pop_front();
    }
}

qint64 HintedHandoff::OnLink::lagMs(qint64 nowMs) const
{
    return pushes.empty() ? 0 : nowMs - pushes.front().atMs;
}

const HintedHandoff::Member &HintedHandoff::at(NodeId peer) const
{
    static const Member unknown;
    const auto found = m_members.find(peer);
    return found == m_members.end() ? unknown : found->second;
}

/// Returns the member for a change that the next tick has to look at.
HintedHandoff::Member &HintedHandoff::edit(NodeId peer)
{
    m_isIdle = false;
    return m_members[peer];
}

void HintedHandoff::hint(Member &member, const QByteArray &key, quint64 number)
{
    if (const auto known = member.hints.find(key); known != member.hints.end()) {
        known->second = std::max(known->second, number);
        return;
    }
    // In the order of keys, the new values of a cache could come before all its evictions, and fill
    // the member. Anti-entropy brings both together, one partition at a time.
    if (m_node.placement.layout().isCached(key, true)) {
        member.dropped = std::max(member.dropped, number);
        return;
    }
    const qint64 bytes = key.size() + kOverheadBytes;
    if (member.hints.size() >= kHintsMax || member.bytes + bytes > kBytesMax ||
        m_bytes + bytes > kTotalBytesMax) {
        member.dropped = std::max(member.dropped, number);
        ++m_counts.dropped;
        return;
    }
    member.hints.emplace(key, number);
    member.bytes += bytes;
    m_bytes += bytes;
}

void HintedHandoff::hint(Member &member, const Sent &push)
{
    for (const QByteArray &key : push.keys)
        hint(member, key, push.number);
}

HintedHandoff::Hints::iterator HintedHandoff::erase(Member &member, Hints::iterator hint)
{
    const qint64 bytes = hint->first.size() + kOverheadBytes;
    member.bytes -= bytes;
    m_bytes -= bytes;
    return member.hints.erase(hint);
}

/// Removes the hints that are not newer than \a push, which the member has stored.
void HintedHandoff::settle(Member &member, const Sent &push)
{
    for (const QByteArray &key : push.keys) {
        const auto found = member.hints.find(key);
        if (found != member.hints.end() && found->second <= push.number)
            erase(member, found);
    }
}

void HintedHandoff::missed(const std::vector<NodeId> &absent, const std::vector<Record> &records)
{
    if (absent.empty())
        return;
    const quint64 number = ++m_node.ids;
    for (const NodeId peer : absent) {
        Member &member = edit(peer);
        for (const Record &record : records)
            hint(member, record.key, number);
    }
}

void HintedHandoff::pushed(NodeId peer, quint64 number, std::vector<QByteArray> keys, qint64 nowMs)
{
    Member &member = edit(peer);
    OnLink &link = member.link;
    Sent push{number, nowMs, std::move(keys)};
    const bool hasSpace =
        link.pushes.size() < kPushesMax && link.pushedKeys + push.keys.size() <= kPushedKeysMax;
    if (link.isLossy || !hasSpace)
        hint(member, push);
    if (hasSpace) {
        link.pushedKeys += push.keys.size();
        link.pushes.push_back(std::move(push));
    }
}

void HintedHandoff::acknowledged(NodeId peer, const PushAck &ack, const Turn &turn)
{
    Member &member = edit(peer);
    OnLink &link = member.link;
    const auto push = std::ranges::lower_bound(link.pushes, ack.id, {}, &Sent::number);
    if (push != link.pushes.end() && push->number == ack.id) {
        if (ack.isStored)
            settle(member, *push);
        else
            hint(member, *push);
        link.pushedKeys -= std::exchange(push->keys, {}).size();
        push->isStored |= ack.isStored;
        push->isRefused = !push->isStored;
        link.dropPushes(0);
    } else if (ack.id != 0 && ack.id == link.batch.number) {
        const Sent batch = std::exchange(link.batch, {});
        if (ack.isStored) {
            m_counts.replayed += std::ssize(batch.keys);
            settle(member, batch);
        } else {
            link.pausedUntilMs = turn.now.monoMs + kPauseMs;
        }
        proceed(member, turn);
    }
}

void HintedHandoff::overflowed(NodeId peer, qint64 nowMs)
{
    Member &member = edit(peer);
    OnLink &link = member.link;
    for (const Sent &push : link.pushes)
        hint(member, push);
    link.isLossy = true;
    link.replaySinceMs = nowMs;
    link.pausedUntilMs = nowMs + kStallMs;
    link.batch = {}; // It may be among the dropped pushes.
    link.resume = 0;
}

void HintedHandoff::linked(NodeId peer, LinkId link, const Turn &turn)
{
    Member &member = edit(peer);
    member.link.id = link;
    member.link.replaySinceMs = member.link.pausedUntilMs = turn.now.monoMs;
    proceed(member, turn);
}

void HintedHandoff::linkWasBusy(LinkId link)
{
    for (auto &[id, member] : m_members)
        member.link.repeatMs += member.link.id == link ? kTickMs : 0;
}

void HintedHandoff::linkLost(NodeId peer)
{
    Member &member = edit(peer);
    for (const Sent &push : member.link.pushes)
        hint(member, push);
    if (member.lacksSinceMs == 0 && !member.link.pushes.empty())
        member.lacksSinceMs = member.link.pushes.front().atMs;
    member.link = {};
}

void HintedHandoff::compared(NodeId peer, qint64 beganMs, quint64 beganId, bool isWhole)
{
    Member &member = edit(peer);
    member.link.dropPushes(beganMs);
    if (!isWhole)
        return;
    for (auto each = member.hints.begin(); each != member.hints.end();)
        each = each->second <= beganId ? erase(member, each) : std::next(each);
    if (member.dropped <= beganId)
        member.dropped = 0;
}

std::vector<NodeId> HintedHandoff::tick(const Turn &turn)
{
    if (std::exchange(m_isIdle, true))
        return {};
    std::erase_if(m_members, [this](const auto &each) {
        if (each.second.link.id != 0)
            return false;
        const bool hasLeft = m_node.members.find(each.first) == nullptr;
        m_bytes -= hasLeft ? each.second.bytes : 0;
        return hasLeft;
    });
    const qint64 nowMs = turn.now.monoMs;
    std::vector<NodeId> toCompare;
    for (auto &[id, member] : m_members) {
        OnLink &link = member.link;
        if (link.batch.number != 0 && nowMs > link.repeatMs)
            link.batch = {}; // The batch or its answer was dropped.
        proceed(member, turn);
        if (link.id != 0 && member.awaitsSync() && member.hints.empty() &&
            nowMs >= link.compareMs) {
            link.compareMs = nowMs + kPauseMs;
            toCompare.push_back(id);
        }
        if (!member.lacks())
            member.lacksSinceMs = 0;
        else if (member.lacksSinceMs == 0)
            member.lacksSinceMs = nowMs;
        m_isIdle &= !member.lacks() && !member.awaitsSync() && link.batch.number == 0;
    }
    return toCompare;
}

/// Asks for a turn to make the next batch, or ends the replay. Only one batch is under way at a
/// time, so that new writes wait behind one at most.
void HintedHandoff::proceed(Member &member, const Turn &turn)
{
    OnLink &link = member.link;
    if (link.id == 0 || link.batch.number != 0 || link.resume != 0 ||
        turn.now.monoMs < link.pausedUntilMs || member.hints.empty())
        return;
    link.resume = ++m_node.ids;
    turn.out.push_back(Resume{link.resume});
}

bool HintedHandoff::resumed(const Resumed &event, const Turn &turn)
{
    for (auto &[id, member] : m_members) {
        if (event.ticket != 0 && member.link.resume == event.ticket) {
            member.link.resume = 0;
            sendBatch(id, member, turn);
            return true;
        }
    }
    return false;
}

void HintedHandoff::sendBatch(NodeId peer, Member &member, const Turn &turn)
{
    Push push;
    std::vector<QByteArray> keys;
    qsizetype bytes = 0;
    auto next = member.hints.begin();
    while (next != member.hints.end() && bytes < kPushBytesTarget && keys.size() < kPieceRecords) {
        auto record = m_node.records.find(next->first);
        if (!record || m_node.placement.roleOf(slotOf(next->first).partition, peer) == Role::None) {
            next = erase(member, next);
            continue;
        }
        bytes += record->key.size() + record->value.size();
        keys.push_back((next++)->first);
        push.records.push_back(*std::move(record));
    }
    if (keys.empty())
        return proceed(member, turn);
    push.id = ++m_node.ids;
    member.link.batch = {push.id, turn.now.monoMs, std::move(keys)};
    member.link.repeatMs = turn.now.monoMs + kAckMsMax;
    turn.send(member.link.id, std::move(push));
}

bool HintedHandoff::isReplaying(NodeId peer, qint64 nowMs) const
{
    const Member &member = at(peer);
    return member.link.id != 0 && !member.hints.empty() &&
           nowMs - member.link.replaySinceMs < kReplayFirstMsMax &&
           member.link.pausedUntilMs - nowMs <= kStallMs;
}

qint64 HintedHandoff::lagMs(NodeId peer, qint64 nowMs) const
{
    const Member &member = at(peer);
    return std::max(member.link.lagMs(nowMs),
                    member.lacksSinceMs == 0 ? 0 : nowMs - member.lacksSinceMs);
}

HintedHandoff::Backlog HintedHandoff::backlogOf(NodeId peer, qint64 nowMs) const
{
    const Member &member = at(peer);
    return {std::ssize(member.hints), member.dropped != 0,
            std::ranges::count(member.link.pushes, false, &Sent::isStored), lagMs(peer, nowMs)};
}

} // namespace dynakv::core

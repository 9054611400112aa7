// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/snapshots/snapshot_opener.h"

#include "daemon/core/data/pages.h"
#include "daemon/core/replication/snapshots/view_holder.h"

#include <algorithm>

namespace dynakv::core {

void SnapshotOpener::open(Job<SnapshotRequest> request, const Turn &turn)
{
    const qint64 deadlineMs = turn.now.monoMs + request.what.timeoutMs;
    m_waiting.push_back({std::move(request), deadlineMs});
}

void SnapshotOpener::end(const EndSnapshot &request, const Turn &turn) const
{
    for (const SnapshotId::Holder &holder : request.id.holders) {
        send(holder.node,
             {.view = request.id.view,
              .step = ViewRequest::Step::Close,
              .token = request.token,
              .reader = request.id.reader},
             turn);
    }
}

void SnapshotOpener::proceed(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    if (m_waiting.empty() || nowMs < m_nextMs ||
        !std::ranges::all_of(m_tries, [](const auto &each) { return each.second.isConfirmed; }))
        return;
    PartitionSet own;
    for (std::size_t i = 0; i < own.size(); ++i)
        own[i] = m_leases.lease().covers(static_cast<quint8>(i), nowMs);
    if (const auto status = obstacle(own))
        return answerAll(*status, turn);
    if (const auto split = choose(own, nowMs))
        return begin(*split, turn);
    if (!m_leases.reachesEachMajority(nowMs))
        return answerAll(SnapshotOutcome::Status::NoMajority, turn);
    m_avoidedUntilMs.clear(); // With a majority, the leases come back.
    m_nextMs = nowMs + kTickMs;
}

/// Returns why this cluster can have no snapshot. This node has the lease for \a own.
std::optional<SnapshotOutcome::Status> SnapshotOpener::obstacle(const PartitionSet &own) const
{
    constexpr qint64 kSlowMs = 2500; // One long round trip counts as so much at most.
    if (m_node.featureLevel < kSnapshotLevel)
        return SnapshotOutcome::Status::LowLevel;
    for (const auto &[group, count] : m_node.placement.groups()) {
        const std::vector<NodeId> &voters = m_node.placement.votersOf(group);
        int slow = 0;
        int others = 0;
        for (const NodeId voter : voters) {
            const Link *const link = m_node.links.to(voter);
            slow += link != nullptr && link->slowMs > kSlowMs ? 1 : 0;
            others += link != nullptr || voter == m_node.state.node ? 1 : 0;
        }
        const int majority = majorityOf(static_cast<int>(voters.size()));
        if (!own[group] && others >= majority && others - slow < majority)
            return SnapshotOutcome::Status::SlowNetwork;
    }
    return std::nullopt;
}

/// Rule 2. The same members always give the same result, see SnapshotId::follows().
std::optional<SnapshotOpener::Split> SnapshotOpener::choose(const PartitionSet &own,
                                                            qint64 nowMs) const
{
    Split split;
    if (own.any())
        split[m_node.state.node].partitions = own;
    for (PartitionSet wanted = ~own; wanted.any();) {
        NodeId best = 0;
        PartitionSet most;
        for (const auto &[peer, link] : m_node.links.byPeer()) {
            const PartitionSet has = m_node.placement.partitionsOf(peer, Role::Reader) & wanted;
            const auto avoided = m_avoidedUntilMs.find(peer);
            if (has.count() > most.count() && m_leases.isReachable(peer, nowMs) &&
                (avoided == m_avoidedUntilMs.end() || avoided->second <= nowMs)) {
                best = peer;
                most = has;
            }
        }
        if (best == 0)
            return std::nullopt;
        split[best].partitions = most;
        wanted &= ~most;
    }
    return split;
}

void SnapshotOpener::begin(const Split &split, const Turn &turn)
{
    constexpr std::size_t kTriesAtOnce = 64; // Their messages share a short queue.
    constexpr std::size_t kReadersMax = 1024;
    Try first{.split = split, .splitHash = m_node.placement.hash(), .beganMs = turn.now.monoMs};
    for (const auto &[member, share] : split) {
        const Link *const link = m_node.links.to(member);
        const auto tripMs = static_cast<qint64>(link != nullptr ? link->rttMs.value_or(0) : 0);
        if (split.size() > 1)
            first.holdMs = std::clamp(2 * tripMs, std::max(first.holdMs, kHoldMsMin), kHoldMsMax);
        first.splitHash = hashBytes(share.partitions.to_string(), first.splitHash ^ member);
    }
    for (std::size_t begun = 0; begun < kTriesAtOnce && !m_waiting.empty(); ++begun) {
        const SnapshotRequest wanted = m_waiting.front().what;
        const auto at = m_tries.emplace(m_random.next() | 1, first).first;
        std::list<Reader> &readers = at->second.readers;
        at->second.token = wanted.token;
        for (auto next = m_waiting.begin(); next != m_waiting.end();) {
            const auto each = next++;
            if (each->what.prefix == wanted.prefix && each->what.token == wanted.token &&
                readers.size() < kReadersMax)
                readers.splice(readers.end(), m_waiting, each);
        }
        for (const auto &[member, share] : split) {
            ask(at, member,
                {.key = wanted.prefix,
                 .partitions = share.partitions,
                 .reader = static_cast<quint16>(readers.size()),
                 .holdMs = first.holdMs},
                turn);
        }
    }
}

void SnapshotOpener::answered(NodeId member, const ViewReply &reply, const Turn &turn)
{
    const auto at = m_tries.find(reply.view);
    if (at == m_tries.end() || !at->second.split.contains(member))
        return;
    Try &open = at->second;
    open.restMs = std::max(open.restMs, reply.restMs);
    if (!reply.isDone)
        return fail(at, member, turn);
    if (reply.step == ViewRequest::Step::Open) {
        open.wallMs = std::max(open.wallMs, reply.wallMs);
        open.split[member].mark = reply.mark;
        open.split[member].slotKeys = {reply.slotKeys.begin(), reply.slotKeys.end()};
    }
    for (const Record &slot : reply.records) {
        for (const auto &[holder, share] : open.split) {
            // A page has no lock, so its holder cannot know that it needs the commit.
            if (share.slotKeys.contains(slot.key) || slot.value.contains(kPagePrefix))
                ask(at, holder, {.step = ViewRequest::Step::AddCommit, .records = {slot}}, turn);
        }
    }
    if (--open.awaited > 0)
        return;
    if (open.isConfirmed)
        finish(at, turn);
    else
        confirm(at, turn);
}

void SnapshotOpener::confirm(Tries::iterator at, const Turn &turn)
{
    Try &open = at->second;
    open.isConfirmed = true;
    restAfter(open, turn.now.monoMs);
    std::set<QByteArray> slotKeys;
    for (const auto &[member, share] : open.split) {
        ask(at, member, {.step = ViewRequest::Step::Confirm, .wallMs = open.wallMs}, turn);
        slotKeys.insert(share.slotKeys.begin(), share.slotKeys.end());
    }
    for (const QByteArray &key : slotKeys) {
        for (const auto &[member, share] : open.split) {
            if (share.partitions[slotOf(key).partition])
                ask(at, member, {.step = ViewRequest::Step::ReadSlot, .key = key}, turn);
        }
    }
}

void SnapshotOpener::finish(Tries::iterator at, const Turn &turn)
{
    const auto done = m_tries.extract(at);
    const Try &open = done.mapped();
    SnapshotOutcome outcome{.id = {done.key(), 0, open.splitHash}, .wallMs = open.wallMs};
    for (const auto &[member, share] : open.split) {
        outcome.id.holders.push_back({member, share.mark});
        if (member != m_node.state.node)
            m_lists.listedElsewhere(share.partitions);
    }
    for (const Reader &reader : open.readers) {
        reader.answer(outcome, turn);
        ++outcome.id.reader;
    }
}

void SnapshotOpener::fail(Tries::iterator at, NodeId member, const Turn &turn)
{
    constexpr qint64 kAvoidedMs = 1000;
    Try &open = at->second;
    m_avoidedUntilMs[member] = turn.now.monoMs + kAvoidedMs;
    if (!open.isConfirmed)
        restAfter(open, turn.now.monoMs);
    if (member == m_node.state.node) // The next try would be the same.
        m_nextMs = std::max(m_nextMs, turn.now.monoMs + kTickMs);
    for (const auto &[holder, share] : open.split)
        ask(at, holder, {.step = ViewRequest::Step::Drop}, turn);
    m_waiting.splice(m_waiting.begin(), open.readers);
    m_tries.erase(at);
}

/// Rule 5. The rest that the holders have named includes the holds for other nodes.
void SnapshotOpener::restAfter(const Try &held, qint64 nowMs)
{
    const qint64 heldMs = std::min(nowMs - held.beganMs, held.holdMs);
    if (held.holdMs > 0)
        m_nextMs = std::max(m_nextMs, held.beganMs + held.restMs - kRestOwedMsMax +
                                          (ViewHolder::kRestPerHold * heldMs));
}

void SnapshotOpener::tick(const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    const auto isLate = [nowMs](const Reader &reader) { return nowMs >= reader.deadlineMs; };
    for (auto next = m_tries.begin(); next != m_tries.end();) {
        const auto at = next++;
        const Split &split = at->second.split;
        const auto silent = std::ranges::find_if(
            split, [&](const auto &each) { return !m_leases.isReachable(each.first, nowMs); });
        if (silent != split.end())
            fail(at, silent->first, turn);
        else if (std::ranges::any_of(at->second.readers, isLate))
            fail(at, 0, turn);
    }
    std::erase_if(m_avoidedUntilMs, [nowMs](const auto &each) { return each.second <= nowMs; });
    m_waiting.remove_if([&](const Reader &reader) {
        if (isLate(reader))
            reader.answer(refusalOf(reader.what, "the members could not open a snapshot in time; "
                                                 "try again"),
                          turn);
        return isLate(reader);
    });
}

void SnapshotOpener::linkLost(NodeId member, const Turn &turn)
{
    for (auto next = m_tries.begin(); next != m_tries.end();) {
        if (const auto at = next++; at->second.split.contains(member))
            fail(at, member, turn);
    }
}

void SnapshotOpener::ask(Tries::iterator at, NodeId member, ViewRequest request,
                         const Turn &turn) const
{
    request.view = at->first;
    request.token = at->second.token;
    ++at->second.awaited;
    send(member, std::move(request), turn);
}

void SnapshotOpener::send(NodeId member, ViewRequest request, const Turn &turn) const
{
    if (member == m_node.state.node)
        turn.send(kOwnLink, std::move(request));
    else if (const Link *const link = m_node.links.to(member))
        turn.send(link->id, std::move(request));
}

void SnapshotOpener::answerAll(SnapshotOutcome::Status status, const Turn &turn)
{
    for (const Reader &reader : std::exchange(m_waiting, {}))
        reader.answer({status}, turn);
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/missing_writes.h"

#include <algorithm>

namespace dynakv::core {

bool MissingWrites::isBehind(qint64 nowMs) const
{
    return needsOthers(nowMs) || m_node.gap.lacksWrites(nowMs);
}

bool MissingWrites::needsOthers(qint64 nowMs) const
{
    const auto saysSo = [](const auto &each) { return each.second->last.isReceiverBehind; };
    return m_acceptor.lacksPushed(nowMs) ||
           (m_node.gap.lacksWrites(nowMs) && m_node.gap.isOpen()) || wasAnyLost(nowMs) ||
           std::ranges::any_of(m_node.links.byPeer(), saysSo);
}

bool MissingWrites::wasLost(NodeId peer, qint64 nowMs) const
{
    const auto at = m_losses.find(peer);
    return at != m_losses.end() && nowMs < at->second.untilMs;
}

bool MissingWrites::wasAnyLost(qint64 nowMs) const
{
    return std::ranges::any_of(m_losses,
                               [nowMs](const auto &each) { return nowMs < each.second.untilMs; });
}

void MissingWrites::wait(Demand demand, int timeoutMs, Done done, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    const quint64 id = ++m_node.ids;
    begin(id, m_waits[id] = {std::move(done), demand, nowMs + timeoutMs}, turn);
}

void MissingWrites::begin(quint64 id, Wait &wait, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    const Demand demand = wait.demand;
    wait.sinceMs = nowMs;
    wait.awaitsLinks = false;
    if (m_node.readiness != Readiness::Ready || m_waits.size() > kWaitsMax)
        wait.result = false;
    else if (demand == Demand::Current && m_node.gap.isReturning(nowMs))
        wait.result = false; // Other copies are asked first: a writer may have no link yet.
    else if (demand != Demand::None && m_node.gap.awaitsLinks(nowMs))
        wait.awaitsLinks = true;
    else if (demand == Demand::All && !isBehind(nowMs))
        wait.awaitsComparison = true;
    else if (demand == Demand::None || !isBehind(nowMs))
        wait.result = true;
    else if (demand == Demand::Current)
        wait.result = false;
    if (wait.result || wait.awaitsLinks || wait.awaitsComparison)
        return;
    for (const auto &[peer, loss] : m_losses) {
        const Link *const link = m_node.links.to(peer);
        wait.skipsPeer |= nowMs < loss.untilMs && (!link || link->theirs->bootId != loss.bootId);
    }
    wait.lastPush = m_node.ids;
    for (const auto &[peer, link] : m_node.links.byPeer()) {
        const bool isLost = wasLost(peer, nowMs);
        if (!link->last.isReceiverBehind && !isLost)
            continue;
        // A peer whose links keep breaking counts as cut off.
        wait.awaited[link->id] = isLost ? m_losses.at(peer).isRepeated : !link->last.hasHints;
        turn.send(link->id, FlushRequest{id});
        const auto roundTripMs = static_cast<qint64>(link->rttMs.value_or(0));
        if (demand == Demand::All && roundTripMs <= kRoundTripMsMax)
            wait.replyMs = std::max(wait.replyMs, kSilentMs + roundTripMs);
    }
}

void MissingWrites::answered(LinkId link, const FlushReply &reply)
{
    const auto at = m_waits.find(reply.id);
    if (at == m_waits.end() || at->second.awaited.erase(link) == 0)
        return;
    at->second.lastPush = m_node.ids;
    if (reply.hasHints)
        at->second.result = false;
}

void MissingWrites::proceed(const Turn &turn)
{
    for (auto at = m_waits.begin(); at != m_waits.end();) {
        if (at->second.awaitsLinks)
            begin(at->first, at->second, turn);
        if (const auto result = resultOf(at->second, turn.now.monoMs)) {
            const quint64 id = at->first;
            m_waits.extract(at).mapped().done(*result, turn); // It may add a wait.
            at = m_waits.upper_bound(id);
        } else {
            ++at;
        }
    }
}

/// Returns nothing while \a wait goes on.
std::optional<bool> MissingWrites::resultOf(Wait &wait, qint64 nowMs) const
{
    if (wait.result)
        return wait.result;
    if (wait.awaitsLinks)
        return nowMs < wait.deadlineMs ? std::nullopt : std::optional(false);
    if (wait.awaitsComparison) {
        const bool mayWait =
            m_node.gap.isUnclear(nowMs) && !isBehind(nowMs) && nowMs < wait.deadlineMs;
        return mayWait ? std::nullopt : std::optional(!isBehind(nowMs));
    }
    if (nowMs >= wait.deadlineMs || m_acceptor.lacksPushed(nowMs) || m_node.gap.needsRoom())
        return false;
    // A small gap closes soon. For a large one, the client asks another member.
    if (m_node.gap.lacksWrites(nowMs))
        return nowMs - wait.sinceMs < kSilentMs ? std::nullopt : std::optional(false);
    if (!wait.awaited.empty() && nowMs - wait.sinceMs < wait.replyMs)
        return std::nullopt;
    if (wait.skipsPeer || !wait.awaited.empty()) {
        // If most peers are silent, this node's own connection is probably at fault.
        const bool maySkip =
            wait.demand == Demand::Heard && hearsMajority(wait, nowMs) &&
            std::ranges::all_of(wait.awaited, [](const auto &each) { return each.second; });
        if (!maySkip)
            return false;
        wait.skipsPeer = false;
        wait.awaited.clear();
        wait.lastPush = m_node.ids;
    }
    return m_acceptor.hasPushesUpTo(wait.lastPush) ? std::nullopt : std::optional(true);
}

bool MissingWrites::hearsMajority(const Wait &wait, qint64 nowMs) const
{
    const auto isHeard = [&](const auto &each) {
        const auto &[peer, link] = each;
        return link->last.sequence != 0 && m_node.detector.isOnTime(peer, nowMs) &&
               !wait.awaited.contains(link->id);
    };
    return 1 + std::ranges::count_if(m_node.links.byPeer(), isHeard) >=
           majorityOf(m_node.members.replicaCount());
}

void MissingWrites::linkLost(const Link &lost, qint64 nowMs)
{
    constexpr qint64 kBehindMs = 10'000; // Time for a new link or a comparison to bring the writes.
    if (!lost.last.isReceiverBehind)
        return;
    std::erase_if(m_losses, [nowMs](const auto &each) { return nowMs >= each.second.untilMs; });
    const auto [at, isFirst] =
        m_losses.try_emplace(lost.theirs->node, Loss{.bootId = lost.theirs->bootId});
    at->second.untilMs = nowMs + kBehindMs;
    at->second.isRepeated = !isFirst;
    at->second.isRepeatedInOneRun = at->second.lastBootId == lost.theirs->bootId;
    at->second.lastBootId = lost.theirs->bootId;
    at->second.hasStopped = false;
    // The hints of that peer may be gone. Skip repeated losses: on a bad line they never end.
    if (!at->second.isRepeatedInOneRun)
        m_node.gap.open(Gap::Cause::Away, nowMs);
}

void MissingWrites::memberStopped(NodeId member)
{
    if (const auto at = m_losses.find(member); at != m_losses.end())
        at->second.hasStopped = true;
    if (m_node.links.byPeer().empty())
        std::erase_if(m_losses, [](const auto &each) { return each.second.hasStopped; });
}

} // namespace dynakv::core

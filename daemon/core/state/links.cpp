// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/links.h"

#include "daemon/core/data/key_hash.h"
#include "daemon/core/state/failure_detector.h"

namespace dynakv::core {

void Link::noteRoundTrip(qint64 ms, qint64 gapMs)
{
    constexpr qint64 kSlowRttMs = 500; // A grant would end before the next one arrives.
    constexpr qint64 kGapMsMax = 2500; // One heartbeat after a pause says little about the line.
    constexpr qint64 kSlowMsMax = 15'000;
    rttMs = static_cast<double>(ms);
    const qint64 stepMs = std::min(gapMs, kGapMsMax);
    if (ms >= kSlowRttMs)
        slowRttMs = ms;
    slowMs = std::clamp<qint64>(slowMs + (ms >= kSlowRttMs ? stepMs : -stepMs / 2), 0, kSlowMsMax);
}

void Link::noteClock(qint64 offsetMs, qint64 errorMs, qint64 nowMs)
{
    constexpr qint64 kKeptMs = 60'000;
    const bool isBetter = errorMs <= clockErrorMs || nowMs - clockNotedMs >= kKeptMs;
    const bool isOther = std::abs(offsetMs - clockOffsetMs) > errorMs + clockErrorMs;
    if (!isBetter && !isOther)
        return;
    clockOffsetMs = offsetMs;
    clockErrorMs = errorMs;
    clockNotedMs = nowMs;
}

Link &Links::open(const LinkOpened &opened, qint64 nowMs)
{
    return m_links[opened.link] = {.id = opened.link,
                                   .isOutgoing = opened.isOutgoing,
                                   .dial = opened.dial,
                                   .peerHost = opened.peerHost,
                                   .localHost = opened.localHost,
                                   .openedMs = nowMs};
}

void Links::establish(Link &link, bool isNonMember, qint64 nowMs)
{
    link.isEstablished = true;
    m_monitors.clear();
    m_byPeer[link.theirs->node] = &link;
    if (isNonMember)
        m_nonMembers[link.theirs->node] = nowMs;
}

std::optional<Link> Links::close(LinkId id)
{
    const auto at = m_links.find(id);
    if (at == m_links.end())
        return std::nullopt;
    if (const Link &link = at->second; link.isEstablished) {
        if (to(link.theirs->node) == &link) {
            m_byPeer.erase(link.theirs->node);
            m_nonMembers.erase(link.theirs->node);
        }
        m_beats.erase({link.heartbeatDueMs, id});
        m_monitors.clear();
    }
    return std::move(m_links.extract(at).mapped());
}

Link *Links::to(NodeId peer) const
{
    const auto at = m_byPeer.find(peer);
    return at == m_byPeer.end() ? nullptr : at->second;
}

std::vector<LinkId> Links::established() const
{
    std::vector<LinkId> links;
    links.reserve(m_byPeer.size());
    for (const auto &[peer, link] : m_byPeer)
        links.push_back(link->id);
    return links;
}

void Links::noteUnstored(LinkId link, quint64 id)
{
    if (const auto at = m_links.find(link); at != m_links.end())
        at->second.unstoredId = id;
}

bool Links::needsSpace() const
{
    return std::ranges::any_of(m_byPeer, [](auto &each) { return each.second->unstoredId != 0; });
}

std::optional<qint64> Links::nonMemberSinceMs(NodeId peer) const
{
    const auto at = m_nonMembers.find(peer);
    return at == m_nonMembers.end() ? std::nullopt : std::optional(at->second);
}

void Links::beatAt(Link &link, qint64 dueMs)
{
    m_beats.erase({link.heartbeatDueMs, link.id});
    link.heartbeatDueMs = dueMs;
    m_beats.emplace(dueMs, link.id);
}

void Links::beatToAll(qint64 dueMs)
{
    for (const auto &[peer, link] : m_byPeer)
        beatAt(*link, dueMs);
}

Link *Links::nextBeat(qint64 nowMs)
{
    const bool isDue = !m_beats.empty() && m_beats.begin()->first <= nowMs;
    return isDue ? &m_links.at(m_beats.begin()->second) : nullptr;
}

std::vector<NodeId> Links::monitorsOf(NodeId subject) const
{
    std::vector<std::pair<quint64, NodeId>> ranked;
    ranked.reserve(m_byPeer.size());
    const QByteArray name = toHex16(subject);
    for (const auto &[peer, link] : m_byPeer) {
        if (peer != subject)
            ranked.emplace_back(hashBytes(name, peer), peer);
    }
    const std::size_t count = std::min(ranked.size(), kMonitorsMax);
    std::partial_sort(ranked.begin(), ranked.begin() + static_cast<std::ptrdiff_t>(count),
                      ranked.end(), std::greater<>());
    std::vector<NodeId> monitors;
    for (std::size_t i = 0; i < count; ++i)
        monitors.push_back(ranked[i].second);
    return monitors;
}

void Links::updateMonitors(NodeId self, qint64 nowMs)
{
    if (!m_monitors.empty())
        return;
    m_monitors = monitorsOf(self);
    for (const NodeId monitor : m_monitors) {
        if (Link &link = *to(monitor); link.isSeldom)
            beatAt(link, nowMs);
    }
}

std::vector<LinkId> Links::idle(quint64 tableHash, qint64 nowMs,
                                const std::function<qint64(const Link &)> &idleAfterMs)
{
    if (m_idleTable == tableHash && nowMs < m_idleDueMs)
        return {};
    m_idleTable = tableHash;
    // Whatever happens from now on, no link becomes idle sooner than this.
    m_idleDueMs = nowMs + FailureDetector::kProbeAfterMs;
    std::vector<LinkId> links;
    for (const auto &[id, link] : m_links) {
        const qint64 lastMs = idleAfterMs(link);
        if (nowMs > lastMs)
            links.push_back(id);
        else if (lastMs < m_idleDueMs) // It can be the greatest number there is.
            m_idleDueMs = lastMs + 1;
    }
    return links;
}

} // namespace dynakv::core

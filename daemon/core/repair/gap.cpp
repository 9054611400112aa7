// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/repair/gap.h"

#include <algorithm>
#include <utility>

namespace dynakv::core {
namespace {

constexpr qint64 kRoomPauseMs = 10'000; ///< Room does not appear at once.
constexpr qint64 kFetchPauseMs = 3000;  ///< Longest pause between two fetches for one gap.
constexpr qint64 kUnclearMs = 2000;     ///< Enough for new links and the first round trips.
constexpr qint64 kSeriesMs = 1000;      ///< A shorter repair is over before it matters.
constexpr qint64 kLongMs = 10'000;
constexpr qint64 kSearchMs = 20'000; ///< Enough to find the first records on a saturated line.
constexpr qint64 kLinksMs = 1000;    ///< Enough for a dial, and short enough for a list to wait.

bool isWithin(std::optional<qint64> sinceMs, qint64 spanMs, qint64 nowMs)
{
    return sinceMs && nowMs - *sinceMs < spanMs;
}

} // namespace

void Gap::open(Cause cause, qint64 nowMs)
{
    // A record that had no room is still missing.
    const Cause worst = m_opening ? std::min(cause, m_opening->cause) : cause;
    m_opening = Opening{worst, nowMs, nowMs + (cause == Cause::Unstored ? kRoomPauseMs : 0), m_ids,
                        m_opening ? m_opening->fetchesUntilMs : 0};
}

void Gap::linking(qint64 nowMs)
{
    // A majority may have taken writes while this node had too few links.
    if (!reachesMajority())
        m_returnMs = nowMs;
    // Links come back one by one, and the first peers may not have all partitions of this node.
    if (isWithin(m_returnMs, kSearchMs, nowMs))
        open(Cause::Away, nowMs);
}

void Gap::fetching(NodeId peer, qint64 nowMs)
{
    if (!m_opening || m_opening->visited.contains(peer))
        return;
    m_opening->fetchesUntilMs = nowMs + kFetchPauseMs;
    m_opening->source = peer;
}

void Gap::foundOverdue(NodeId peer, qint64 nowMs)
{
    if (std::exchange(m_overdueUntilMs, nowMs + kFetchPauseMs) <= nowMs)
        m_overdueSinceMs = nowMs;
    if (nowMs - m_overdueSinceMs >= kSeriesMs && (!m_opening || m_opening->visited.contains(peer)))
        open(Cause::Away, nowMs);
}

void Gap::visited(NodeId peer, quint64 beganId)
{
    if (!m_opening || beganId < m_opening->id)
        return;
    m_opening->visited.insert(peer);
    const NodeId source = m_opening->source;
    // Only the first heartbeat of a peer shows whether a comparison with it is needed.
    const auto isUnheard = [](const auto &each) { return each.second->last.sequence == 0; };
    if (!isOpen() && (!m_links.isLinked(source) || m_opening->visited.contains(source)) &&
        std::ranges::none_of(m_links.byPeer(), isUnheard))
        m_opening.reset();
}

bool Gap::reachesMajority() const
{
    return reachedReplicas() >= majorityOf(m_members.replicaCount());
}

bool Gap::isOpen() const
{
    return m_opening && std::ranges::any_of(m_links.byPeer(), [this](const auto &each) {
               return dueMs(*each.second).has_value();
           });
}

bool Gap::isUnclear(qint64 nowMs) const
{
    return m_opening && m_opening->cause == Cause::Away && nowMs - m_opening->atMs < kUnclearMs;
}

bool Gap::isReturning(qint64 nowMs) const
{
    return isWithin(m_returnMs, kSearchMs, nowMs) && reachedReplicas() < m_members.replicaCount();
}

bool Gap::awaitsLinks(qint64 nowMs) const
{
    return isWithin(m_returnMs, kLinksMs, nowMs) && isReturning(nowMs);
}

bool Gap::lacksWrites(qint64 nowMs) const
{
    // isOpen() ignores peers that are not caught up, but those can bring records too.
    return needsRoom() || (isOpen() && mayLackHints(nowMs)) ||
           (m_opening && nowMs < m_opening->fetchesUntilMs && !m_links.byPeer().empty());
}

/// Whether a writer cannot tell this node that it is behind, because that writer has restarted or
/// has no link.
bool Gap::mayLackHints(qint64 nowMs) const
{
    return nowMs - m_opening->atMs < kSearchMs && (isWithin(m_restartMs, kSearchMs, nowMs) ||
                                                   reachedReplicas() < m_members.replicaCount());
}

/// Includes this node. Nodes that wait to join do not count. A new link counts after the first
/// heartbeat, which says whether this node is behind.
int Gap::reachedReplicas() const
{
    const auto counts = [this](const auto &each) {
        const MemberRecord *const member = m_members.find(each.first);
        return member != nullptr && isReplica(*member) && each.second->last.sequence != 0;
    };
    return 1 + static_cast<int>(std::ranges::count_if(m_links.byPeer(), counts));
}

bool Gap::isFetchingLong(qint64 nowMs) const
{
    return isFetching(nowMs) && nowMs - m_opening->atMs >= kLongMs;
}

std::optional<qint64> Gap::dueMs(const Link &link) const
{
    const NodeId peer = link.theirs->node;
    if (!m_opening || !link.last.caughtUp || m_links.isStranger(peer) ||
        m_opening->visited.contains(peer))
        return std::nullopt;
    return std::max(m_pausedUntilMs, m_opening->dueMs);
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/lists/write_waits.h"

#include <algorithm>

namespace dynakv::core {

void WriteWaits::wait(const PartitionSet &partitions, qint64 timeoutMs, Done done, const Turn &turn)
{
    const qint64 deadlineMs = turn.now.monoMs + (m_waits.size() < kWaitsMax ? timeoutMs : 0);
    m_waits.push_back({partitions, m_node.ids, deadlineMs, std::move(done)});
}

void WriteWaits::proceed(const Turn &turn)
{
    for (auto at = m_waits.begin(); at != m_waits.end();) {
        if (const auto result = resultOf(*at, turn.now.monoMs)) {
            at->done(*result, turn); // It may add a wait.
            at = m_waits.erase(at);
        } else {
            m_hasNews |= std::exchange((at++)->isNew, false);
        }
    }
}

/// Returns nothing while \a wait goes on. Takes the partitions out of it that have their writes.
std::optional<bool> WriteWaits::resultOf(Wait &wait, qint64 nowMs) const
{
    const Placement &placement = m_node.placement;
    if (m_node.readiness != Readiness::Ready ||
        (wait.partitions & ~placement.partitionsOf(m_node.state.node, Role::Reader)).any())
        return false;
    const auto hasGiven = [&](NodeId voter) {
        return voter == m_node.state.node || m_leases.hasCompared(voter, wait.id);
    };
    PartitionSet checked; // The groups that still lack writes.
    for (std::size_t i = 0; i < wait.partitions.size(); ++i) {
        const quint8 group = placement.groupOf(static_cast<quint8>(i));
        if (!wait.partitions[i] || checked[group])
            continue;
        const std::vector<NodeId> &voters = m_node.placement.votersOf(group);
        if (m_leases.lease().covers(group, nowMs) ||
            std::ranges::count_if(voters, hasGiven) >= majorityOf(static_cast<int>(voters.size())))
            wait.partitions.reset(i);
        else if (m_leases.reachesMajority(group, nowMs))
            checked.set(group);
        else
            return false;
    }
    if (wait.partitions.none())
        return true;
    return nowMs < wait.deadlineMs && !m_node.links.needsSpace() ? std::nullopt
                                                                 : std::optional(false);
}

std::optional<quint64> WriteWaits::neededSync(NodeId peer) const
{
    for (auto wait = m_waits.rbegin(); wait != m_waits.rend(); ++wait) {
        if ((wait->partitions & m_node.placement.partitionsOf(peer, Role::Incoming)).any())
            return m_leases.hasCompared(peer, wait->id) ? std::nullopt : std::optional(wait->id);
    }
    return std::nullopt;
}

} // namespace dynakv::core

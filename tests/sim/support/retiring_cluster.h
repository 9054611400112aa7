// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/sim_questions.h"

#include <numeric>

namespace dynakv::sim {

/// Faults with which a member runs, but holds the purge back.
enum class Sickness : quint8 { Link, ClockBehind, ClockAhead, Disk };

/// A cluster with three copies of each key, and so little memory that deleted keys can fill it.
struct RetiringCluster : SimCluster
{
    explicit RetiringCluster(quint64 seed, qint64 purgeDelayMs = 2000)
        : SimCluster(seed)
    {
        setCopies(3);
        setPurgeDelay(purgeDelayMs);
    }

    /// Adds the machines, but does not start them.
    void add(int nodes)
    {
        for (int node = 0; node < nodes; ++node)
            setMemoryMax(addNode(std::vector<int>(node == 0 ? 0 : 1, 0)),
                         40'000 * std::min(nodes, 3) / nodes);
    }
    bool begin(int nodes, int copies = 3)
    {
        add(nodes - count());
        startAll();
        return becomesBalanced(*this, 30'000, copies) && (run(2000), true);
    }
    /// Fills more than half of the memory with tombstones, through \a node.
    void fillWithDeletedKeys(int node)
    {
        core::WriteGroup group;
        for (int i = 0; i < 400; ++i)
            group.writes.push_back({"junk" + QByteArray::number(i), core::RecordKind::Tombstone});
        outcomesOf(node, group);
    }
    /// Returns the nodes in the order of their ids.
    [[nodiscard]] std::vector<int> byId() const
    {
        std::vector<int> nodes(static_cast<std::size_t>(count()));
        std::iota(nodes.begin(), nodes.end(), 0);
        std::ranges::sort(nodes, {}, [this](int node) { return idOf(node); });
        return nodes;
    }
    /// Makes \a node sick, or well again. A broken link is that with \a peer.
    void setSick(int node, Sickness sickness, bool isSick, int peer)
    {
        if (sickness == Sickness::Link)
            setCutBothWays(node, peer, isSick);
        else if (sickness == Sickness::Disk)
            setDiskFilled(node, isSick);
        else
            setWallOffset(node, !isSick                            ? 0
                                : sickness == Sickness::ClockAhead ? 300'000
                                                                   : -120'000);
    }
    /// Whether the disk of \a node says that \a member is retired.
    [[nodiscard]] bool hasRetired(int node, int member) const
    {
        const core::Retirement &last = diskState(node).retirement;
        return last.isOpen() && last.member == idOf(member);
    }
};

} // namespace dynakv::sim

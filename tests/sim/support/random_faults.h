// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/sim/support/sim_cluster.h"

#include <map>
#include <optional>

namespace dynakv::sim {

/// Injects random faults that a cluster has to survive, several at the same time. Every choice
/// comes from the cluster's own seed.
class RandomFaults
{
public:
    /// Whether disks are lost too. If so, no node leaves.
    enum class Disks { Kept, Lost };
    /// Uses the first \a nodes machines. A copied directory runs on one more.
    RandomFaults(SimCluster &cluster, int nodes, Disks disks);

    /// Starts or ends a random fault.
    void inject();
    /// Crashes a node. Its disk is wiped, or its file loses its end.
    void loseDisk();
    /// Continues slow faults: stops nodes that have left, and ends copies. Call it often.
    void proceed();
    /// Ends all faults and starts all nodes.
    void endAll();
    /// Returns whether no node is leaving and no copy runs.
    [[nodiscard]] bool isOver() const { return !m_leaving && !m_copyOf; }

    /// Returns how many permanent changes there were: a member joined or left, or a disk lost data.
    /// A quorum before two such changes and a quorum after them may have no member in common.
    [[nodiscard]] int permanentChanges() const { return m_permanentChanges; }
    [[nodiscard]] const QByteArray &wrong() const { return m_wrong; }
    /// How often each fault happened.
    [[nodiscard]] const std::map<QByteArray, int> &counts() const { return m_counts; }

private:
    struct Leaving
    {
        int node = 0;
        size_t operation = 0;
    };
    int randomNode();
    void stop(int node, bool isMachineLost);
    void jumpClock(int node);
    void emptyDisks();
    void heal();
    void startAll();
    void rejoinEmpty(int node);
    void leave(int node);
    void copyDirectory(int node);
    void endCopy();

    SimCluster &m_cluster;
    int m_nodes;
    Disks m_disks;
    std::vector<bool> m_hasLeft;
    std::optional<Leaving> m_leaving;
    std::optional<int> m_copyOf;
    qint64 m_copyEndsMs = 0;
    int m_permanentChanges = 0;
    QByteArray m_wrong;
    std::map<QByteArray, int> m_counts;
};

} // namespace dynakv::sim

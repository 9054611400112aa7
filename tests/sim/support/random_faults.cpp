// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/sim/support/random_faults.h"

#include <algorithm>

namespace dynakv::sim {
namespace {

constexpr int kMembersMin = 3;          ///< At least this many members stay.
constexpr qint64 kLateMessageMs = 3000; ///< Time for messages that were delayed by loss to arrive.

} // namespace

RandomFaults::RandomFaults(SimCluster &cluster, int nodes, Disks disks)
    : m_cluster(cluster)
    , m_nodes(nodes)
    , m_disks(disks)
    , m_hasLeft(static_cast<size_t>(nodes), false)
{
}

int RandomFaults::randomNode()
{
    return m_cluster.randomBelow(m_nodes);
}

void RandomFaults::inject()
{
    if (m_copyOf)
        return; // Another fault could cut off the original, and then the copy may take over.
    core::Random &random = m_cluster.random();
    const int node = randomNode();
    const int other = (node + 1 + m_cluster.randomBelow(m_nodes - 1)) % m_nodes;
    const auto count = [this](const char *what) { ++m_counts[what]; };
    const quint64 fault = random.below(28);
    if (fault < 4)
        return stop(node, false);
    if (fault < 6)
        return stop(node, true);
    if (fault < 8) {
        m_cluster.setPaused(node, true);
        return count("pause");
    }
    if (fault < 10) {
        m_cluster.setCutBothWays(node, other, true);
        return count("cut");
    }
    if (fault < 12) {
        m_cluster.setCut(node, other, true);
        return count("one-way cut");
    }
    if (fault < 14)
        return jumpClock(node);
    if (fault < 15) {
        m_cluster.setLoss(static_cast<int>(random.below(2) * random.below(200)));
        return count("loss");
    }
    if (fault < 18) {
        m_cluster.healAll();
        emptyDisks();
        return count("heal");
    }
    if (fault < 21) {
        startAll();
        return count("restart");
    }
    if (fault < 23)
        return leave(node);
    if (fault < 24)
        return copyDirectory(node);
    if (fault < 26) {
        m_cluster.setDiskFull(node, true);
        return count("full disk");
    }
    m_cluster.resetLinks(node, other);
    count("reset");
}

/// Sets a wrong clock: usually by seconds, sometimes by so much that the node refuses writes.
void RandomFaults::jumpClock(int node)
{
    core::Random &random = m_cluster.random();
    const bool isFar = random.below(4) == 0;
    const qint64 reachMs = isFar ? qint64{2} * 3600 * 1000 : 30'000;
    const qint64 offsetMs = static_cast<qint64>(random.below(quint64(2 * reachMs))) - reachMs;
    m_cluster.setWallOffset(node, offsetMs);
    ++m_counts[isFar ? "clock far off" : "clock jump"];
}

void RandomFaults::emptyDisks()
{
    for (int node = 0; node < m_cluster.count(); ++node)
        m_cluster.setDiskFull(node, false);
}

void RandomFaults::stop(int node, bool isMachineLost)
{
    if (!m_cluster.isRunning(node))
        return;
    if (m_leaving && m_leaving->node == node)
        m_leaving.reset(); // After the restart, proceed() finds out whether it has left.
    if (isMachineLost)
        m_cluster.powerOff(node);
    else
        m_cluster.crash(node);
    ++m_counts[isMachineLost ? "power off" : "crash"];
}

void RandomFaults::startAll()
{
    for (int node = 0; node < m_nodes; ++node) {
        m_cluster.setPaused(node, false);
        if (m_cluster.isRunning(node))
            continue;
        if (m_hasLeft[static_cast<size_t>(node)])
            rejoinEmpty(node);
        else
            m_cluster.start(node);
    }
}

/// Starts a node with an empty directory, as a new member.
void RandomFaults::rejoinEmpty(int node)
{
    m_hasLeft[static_cast<size_t>(node)] = false;
    std::vector<int> others;
    for (int other = 0; other < m_nodes; ++other) {
        if (other != node)
            others.push_back(other);
    }
    m_cluster.wipe(node);
    m_cluster.setJoin(node, others);
    m_cluster.start(node);
    ++m_permanentChanges;
    ++m_counts["join"];
}

void RandomFaults::leave(int node)
{
    const auto left = std::count(m_hasLeft.begin(), m_hasLeft.end(), true);
    // In runs with lost disks, a quorum of five survives no further loss of a copy.
    if (m_disks == Disks::Lost || m_leaving || m_nodes - left <= kMembersMin ||
        !m_cluster.isRunning(node) || m_cluster.readiness(node) != core::Readiness::Ready)
        return;
    m_leaving =
        Leaving{node, m_cluster.beginOperation(node, {core::OperatorRequest::Kind::Leave, 0})};
}

/// Starts a copy of a member's directory beside the original. No other fault is active.
void RandomFaults::copyDirectory(int node)
{
    if (m_leaving)
        return;
    heal();
    startAll();
    // A member without a link to the original, or without recent messages from it, could accept the
    // copy.
    const auto isCalm = [this, node] {
        return m_cluster.isFormed() && m_cluster.isLinkedWithAll(node);
    };
    if (!m_cluster.runUntil(20'000, isCalm))
        return;
    m_cluster.run(kLateMessageMs);
    // After many lost packets, a link can stall for longer than that.
    const auto copies = m_cluster.remove(node, "heard by all", kAll);
    m_cluster.runUntil(kLateMessageMs, [&] { return m_cluster.result(copies).isAnswered; });
    if (m_cluster.result(copies).outcome.status != WriteStatus::Done || !isCalm())
        return;
    const int copy = m_nodes;
    if (m_cluster.count() == copy)
        m_cluster.addNode({});
    m_cluster.setJoin(copy, {(node + 1) % m_nodes});
    m_cluster.copyDisk(node, copy);
    m_cluster.start(copy);
    m_copyOf = node;
    m_copyEndsMs = m_cluster.nowMs() + 1000 + static_cast<qint64>(m_cluster.random().below(10'000));
    ++m_counts["copied directory"];
}

void RandomFaults::proceed()
{
    if (m_copyOf) {
        if (m_cluster.readiness(m_nodes) == core::Readiness::Ready)
            m_wrong = "a node and its copy are ready at the same time";
        if (m_cluster.nowMs() >= m_copyEndsMs)
            endCopy();
    }
    // A node that was stopped while it left learns only after a restart whether it has left.
    for (int node = 0; node < m_nodes; ++node) {
        const bool isOut = m_cluster.isRunning(node) && m_cluster.diskState(node).isForgotten;
        if (isOut && !(m_leaving && m_leaving->node == node)) {
            m_cluster.crash(node);
            m_hasLeft[static_cast<size_t>(node)] = true;
            ++m_permanentChanges;
        }
    }
    if (!m_leaving)
        return;
    const auto &[node, operation] = *m_leaving;
    const auto outcome = m_cluster.operationOutcome(operation);
    if (outcome && outcome->status == core::OperatorOutcome::Status::Done) {
        m_cluster.crash(node);
        m_hasLeft[static_cast<size_t>(node)] = true;
        ++m_permanentChanges;
        ++m_counts["leave"];
        m_leaving.reset();
    } else if (outcome) {
        m_leaving.reset();
    }
}

void RandomFaults::endCopy()
{
    if (!std::exchange(m_copyOf, std::nullopt))
        return;
    m_cluster.crash(m_nodes);
    m_cluster.wipe(m_nodes);
}

void RandomFaults::loseDisk()
{
    endCopy();
    core::Random &random = m_cluster.random();
    const int node = randomNode();
    if (m_cluster.isRunning(node))
        m_cluster.crash(node);
    m_permanentChanges += 2;
    if (random.below(2) == 0) {
        ++m_counts["wiped disk"];
        return rejoinEmpty(node);
    }
    const size_t writes = m_cluster.diskWrites(node);
    m_cluster.truncateDisk(node, writes - random.below(writes / 2));
    ++m_counts["truncated disk"];
}

void RandomFaults::heal()
{
    m_cluster.setLoss(0); // First, because healing a cut sends messages again.
    m_cluster.healAll();
    emptyDisks();
    for (int node = 0; node < m_nodes; ++node)
        m_cluster.setPaused(node, false);
}

void RandomFaults::endAll()
{
    heal();
    for (int node = 0; node < m_nodes; ++node)
        m_cluster.setWallOffset(node, 0);
    startAll();
}

} // namespace dynakv::sim

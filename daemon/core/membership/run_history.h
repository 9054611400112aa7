// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/liveness.h"

namespace dynakv::core {

/// Remembers when each member has run, and so finds a *clone*: a second cluster that was made from
/// copies of the members' disks. See docs/decisions/0033-cloned-clusters.md.
///
/// The runs of one data directory follow each other, whatever the wall clock says. So if a peer
/// knows a run that overlaps with one of them, that was the run of a copy.
class RunHistory : Part
{
public:
    RunHistory(NodeContext &node, const Liveness &liveness)
        : Part(node)
        , m_liveness(liveness)
    {
    }

    /// Returns a clock that the next claim of this node must be above.
    [[nodiscard]] quint64 lastClock() const;
    /// This node has claimed its id.
    void begin(quint64 claim, Time now);
    /// Extends this node's run up to \a now. Call it before each save of the state.
    void extend(Time now);
    /// Has the state saved if the last save was long ago, so that a crash loses little of the run.
    void tick(qint64 nowMs);
    /// Returns Heartbeat::runsUntil.
    [[nodiscard]] quint64 storedUntil() const;
    /// Fills in Hello::runs and Hello::forgotten.
    void describe(Hello &hello) const;

    /// This node has accepted the sender of \a hello. Adds the nodes whose runs are not known yet.
    void accepted(const Hello &hello);
    /// A heartbeat has come on \a link, so the peer has accepted this node too. Call it before
    /// Link::last is set.
    void heard(const Link &link, const Heartbeat &heartbeat);

    enum class Verdict : quint8 {
        Same,    ///< Nothing shows that the peer belongs to a clone.
        Unclear, ///< The peer belongs to a clone, unless a linked member has just restarted.
        Clone,
        Copy, ///< The peer is a single copy that was started while its original ran.
    };
    /// Judges the peer on \a link by its Hello. The evidence for Clone and Copy is stored.
    Verdict judge(const Link &link, qint64 nowMs);

private:
    [[nodiscard]] bool isProvenCopy(const NodeRun &run) const;
    [[nodiscard]] bool isFalseSurvivor(const NodeRun &run, const Hello &hello) const;
    [[nodiscard]] bool isRival(const NodeRun &run, qint64 nowMs) const;
    [[nodiscard]] bool hasClusterRunAt(quint64 clock) const;
    [[nodiscard]] bool hasParted(const Hello &hello) const;
    [[nodiscard]] bool isClone(const Link &link, const std::vector<NodeRun> &copies) const;
    [[nodiscard]] bool beganBesideOriginal(const NodeRun &copy, const Hello &hello) const;
    [[nodiscard]] bool isRemembered(quint64 claim) const;
    [[nodiscard]] bool isKnown(NodeId node, quint64 claim) const;
    [[nodiscard]] bool isMember(NodeId node) const;
    [[nodiscard]] quint64 endOf(const NodeRun &known) const;
    void suspect(const std::vector<NodeRun> &runs, qint64 nowMs);
    void remember(const std::vector<NodeRun> &copies);
    void replace(NodeId node, std::vector<NodeRun> runs);

    const Liveness &m_liveness;
    qint64 m_beganMs = 0; ///< Of this node's run, by the monotonic clock.
    qint64 m_extendedMs = 0;
    bool m_isClaimAhead = false; ///< Of the wall clock. Then it does not tell when this run began.
    /// When this node first heard of each claim that has led to Verdict::Unclear.
    std::map<quint64, qint64> m_suspectedMs = {};
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/voting/voters.h"

#include <list>

namespace dynakv::core {

/// Finds the clock of a deletion by prefix, which puts each transaction on one side of it. See
/// docs/decisions/0054-snapshots.md.
///
/// It asks a majority of each partition twice. The first answers move this node's clock past each
/// acknowledged write. The second question moves the clocks of a majority past the result. So a
/// transaction gets a greater tag, unless it has all its locks already.
class ClockCut : Part
{
public:
    ClockCut(const NodeContext &node, HybridClock &clock, const Voters &voters,
             const Leases &leases)
        : Part(node)
        , m_clock(clock)
        , m_voters(voters)
        , m_leases(leases)
    {
    }

    void find(Job<CutRequest> request, const Turn &turn);
    /// This node's clock must have seen that of \a reply.
    void answered(NodeId member, const ClockReply &reply, const Turn &turn);
    void tick(const Turn &turn);

private:
    struct Open : Job<CutRequest>
    {
        qint64 deadlineMs = 0;
        int rounds = 0;
        bool hasMajority = true; ///< Whether each round so far had one.
        ClockRequest question = {};
        std::set<NodeId> answered = {};
        std::map<NodeId, LinkId> awaited = {};
    };

    void ask(Open &open, const Turn &turn);
    /// Returns whether \a open has been answered.
    bool proceed(Open &open, const Turn &turn);
    [[nodiscard]] bool isMajority(const std::set<NodeId> &members) const;

    HybridClock &m_clock;
    const Voters &m_voters;
    const Leases &m_leases;
    std::list<Open> m_open;
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/replication/voting/leases.h"
#include "tests/support/map_records.h"

namespace dynakv::testing {

/// The context and the table for one part of a node that is caught up.
struct ContextBench
{
    explicit ContextBench(core::NodeId self = 1, core::NodeConfig config = {})
        : node{std::move(config), records, core::StateSaver({.node = self, .caughtUpOnce = true})}
    {
        setVoters({self});
    }
    void addLink(core::NodeId peer, core::LinkId id)
    {
        core::Link &link = node.links.open({id}, 0);
        link.theirs = core::Hello{.node = peer};
        node.links.establish(link, false, 0);
        core::Effects unused;
        leases.linked(link, {{}, unused});
    }

    /// Makes \a voters the members of the cluster, and the voters of each partition.
    void setVoters(std::vector<core::NodeId> voters)
    {
        std::ranges::sort(voters);
        for (const core::NodeId id : voters)
            node.members.merge({id});
        core::Layout layout{.step = node.placement.layout().step + 1};
        layout.groups.fill({voters}, core::kPartitionCount);
        layout.copies = static_cast<int>(voters.size());
        layout.copiesClock = layout.step;
        node.placement.merge(layout);
        core::Effects unused;
        leases.follow({{}, unused});
    }

    MapRecords records = {};
    core::NodeContext node;
    core::Leases leases{node};
};

} // namespace dynakv::testing

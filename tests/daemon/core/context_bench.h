// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/node_context.h"
#include "tests/support/map_records.h"

namespace dynakv::testing {

/// The context and the table for one part of a node that is caught up.
struct ContextBench
{
    explicit ContextBench(core::NodeId self = 1, core::NodeConfig config = {})
        : node{std::move(config), records, core::StateSaver({.node = self, .caughtUpOnce = true})}
    {
    }
    void addLink(core::NodeId peer, core::LinkId id)
    {
        core::Link &link = node.links.open({id}, 0);
        link.theirs = core::Hello{.node = peer};
        node.links.establish(link, false, 0);
    }

    MapRecords records = {};
    core::NodeContext node;
};

} // namespace dynakv::testing

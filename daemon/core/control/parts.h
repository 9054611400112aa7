// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/control/health.h"
#include "daemon/core/membership/dissemination.h"
#include "daemon/core/membership/feature_levels.h"
#include "daemon/core/membership/founding.h"
#include "daemon/core/membership/own_address.h"
#include "daemon/core/membership/replacement.h"
#include "daemon/core/membership/revocations.h"
#include "daemon/core/placement/departure.h"
#include "daemon/core/placement/mover.h"
#include "daemon/core/repair/catch_up.h"
#include "daemon/core/repair/evictor.h"
#include "daemon/core/repair/purger.h"
#include "daemon/core/repair/retiring.h"
#include "daemon/core/repair/sync_responder.h"
#include "daemon/core/replication/replica/compaction_inquiry.h"

namespace dynakv::core {

/// The techniques of a node. Each one uses only the context and those above it in this list. Never
/// copy it.
struct Parts
{
    NodeContext &node;

    Founding founding{node};                        ///< Decides who founds the cluster.
    OwnAddress address{node};                       ///< Finds the address of this node.
    Dissemination dissemination{node, node.random}; ///< Spreads the member table.
    Liveness liveness{node, node.detector};         ///< Finds members that are down.
    Replacement replacement{node};                  ///< Lets a new node replace a lost machine.
    Revocations revocations{node, node.saver}; ///< Spreads the revoked tokens.
    FeatureLevels levels{node, node.saver, node.featureLevel};
    CatchUp catchUp{node}; ///< Decides when this node serves.
    Doubts doubts{node, catchUp};
    ClusterMemory clusterMemory{node};               ///< Refuses values when a member is full.
    HintedHandoff handoff{node};                     ///< Sends members the writes that they missed.
    AntiEntropy sync{node, node.links, node.random}; ///< Repairs the rest by comparing hash trees.
    SyncResponder responder{node};
    Leases leases{node}; ///< Decides when this node may read alone.
    ClientRequests requests{node,      node.clock,    node.links, node.ownMemory, node.promises,
                            node.disk, clusterMemory, handoff,    leases,         node.random};
    CompactionInquiry compactions{node,
                                  std::bind_front(&PageSweeper::hasSwept, &requests.sweeper())};
    Purger purger{node, node.clock, node.saver, requests, sync};
    Evictor evictor{node, requests, leases};
    Mover mover{node, node.placement, node.saver, node.clock, node.links, requests, sync};
    Departure departure{node, requests};
    Retiring retiring{node, node.saver, node.clock};
    Health health{node, requests, leases, founding, retiring};
};

} // namespace dynakv::core

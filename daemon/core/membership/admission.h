// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/membership/founding.h"

namespace dynakv::core {

/// What a node does after two nodes have exchanged their Hello messages.
enum class Admission : quint8 {
    Accept,      ///< Both are in one cluster, or the peer joins this node's cluster.
    AdoptTheirs, ///< This node joins the peer's cluster and brings its data along.
    NotYet,      ///< It is not decided yet whose cluster both will be in. Try again later.
    Refuse,      ///< They belong to two clusters with other members. Those never merge.
    Uninvited,   ///< A cluster has dialled a node that was started for another cluster.
};

/// Returns Hello::joinHash for a node with \a config.
quint64 joinHashOf(const NodeConfig &config);
/// Returns Hello::invited for \a link. See docs/decisions/0032-reused-addresses.md.
/// \a isSearching: the link leads to a join address where this node looks for a member.
std::vector<quint64> invitedOn(const Link &link, const NodeContext &node, const Founding &founding,
                               bool isSearching);

/// Decides for the sender of \a mine, by the rules of "Starting a cluster" in docs/operations.md.
/// From the same two messages both nodes come to matching decisions.
Admission admit(const Hello &mine, const Hello &theirs);

/// Whether two nodes that admit() lets merge have to meet again after SingleNode::prepareMerge().
bool mustPurgeFirst(const Hello &mine, const Hello &theirs);

} // namespace dynakv::core

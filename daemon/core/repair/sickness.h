// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/state/node_context.h"

/// A member is *sick* if it runs, but has a fault that keeps the cluster from purging: its disk
/// takes no records, its clock is wrong, or it has no link with another member that is up.
/// Catching up is no sickness. These functions judge by the last heartbeats.
namespace dynakv::core {

/// Whether a node with these Heartbeat::problems cannot store the records of other members.
bool cannotStore(quint32 problems);

/// Whether a node with these Heartbeat::problems and \a unreached members is sick.
bool isSick(quint32 problems, const std::vector<NodeId> &unreached);

/// Returns the sick member without which all others are well and linked with each other. That can
/// be this node. Of the two ends of a broken link, it is the one with the greater id. 0: there is
/// no such member.
NodeId onlySickMember(const NodeContext &node);

/// Says what is wrong with the sick \a member, for operators: "its clock is wrong".
QByteArray sicknessOf(const NodeContext &node, NodeId member);

} // namespace dynakv::core

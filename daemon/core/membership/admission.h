// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"

/// Who may link with whom. See docs/decisions/0037-identity.md.
namespace dynakv::core {

/// What a node does after two nodes have exchanged their Hello messages.
enum class Admission : quint8 {
    Accept, ///< Both are in one cluster, or the peer joins this node's cluster.
    Join,   ///< This node, which is empty, joins the peer's cluster.
    NotYet, ///< One of them has no cluster, and has not chosen that of the other.
    Refuse, ///< They belong to two clusters. Those never merge.
};

/// Decides for the sender of \a mine. From the same two messages both nodes come to matching
/// decisions.
Admission admit(const Hello &mine, const Hello &theirs);

/// Returns whether the cluster knows a run of a node that its data file lacks. Then the file is
/// outdated, or a copy of it has run. \a known: the cluster's record of the node. \a generation and
/// \a runs are from the file. False if \a runs is too short to tell.
bool lacksRun(const MemberRecord &known, quint64 generation, const std::vector<quint64> &runs);

} // namespace dynakv::core

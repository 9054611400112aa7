// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"

namespace dynakv::base::api {

/// Answers "is my data safe?" for people.
struct DataSafety
{
    enum class Level : quint8 {
        Safe,     ///< Each key is on as many nodes as it should be.
        Repaired, ///< The nodes differed at the last comparison, and were made equal.
        Unknown,  ///< They were not compared yet, or the answering node is not ready.
        AtRisk,   ///< Some keys are on fewer nodes than they should be.
    };
    /// A fact that keeps the data from being safer.
    struct Reason
    {
        enum class Code : quint8 {
            NotReady,    ///< The answering node is not ready.
            Importing,   ///< A member is still importing its keys.
            Down,        ///< A member is down.
            Replaced,    ///< A member was lost, and a new node takes its place.
            Unreached,   ///< A member is up, but has no connection to the answering node.
            Behind,      ///< A member may lack writes.
            NotCompared, ///< Anti-entropy has not run with a member yet.
            Repaired,    ///< Anti-entropy has found differences.
            OneNode,
            OneMachine,
        };
        Code code = Code::NotReady;
        QByteArray text = {}; ///< One or two sentences.
    };

    Level level = Level::Unknown;
    QByteArray headline = {}; ///< `All 23,008 keys are on all 3 nodes.`
    std::vector<Reason> reasons = {};
    /// Since the oldest of the comparisons that count; empty if there was none.
    std::optional<qint64> comparedAgoMs = {};
};

DataSafety dataSafetyOf(const ClusterStatus &status);

/// Answers "may I stop the next node?". Returns why a key may lack one of its copies, in sentences.
/// Empty: every key has all its copies. The one copy of a single node counts as all.
QByteArray whyCopiesAreMissing(const ClusterStatus &status);

/// Returns whether a new node is joining at the address of the \a lost member.
bool isBeingReplaced(const ClusterStatus &status, const MemberStatus &lost);

/// Says how much memory the data uses, and whether a lost machine would leave enough. Empty if a
/// member has no memory limit.
QByteArray capacityText(const ClusterStatus &status);
/// Says how the partitions are spread over nodes and zones. Empty if each node has all keys.
QByteArray layoutText(const ClusterStatus &status);
/// Says how many partitions are moving, and which nodes hold that up. Can be empty.
QByteArray movesText(const ClusterStatus &status);

} // namespace dynakv::base::api

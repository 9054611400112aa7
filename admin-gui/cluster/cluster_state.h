// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"

#include <QStringList>

#include <array>
#include <bitset>

/// Works out from the status of a cluster what the Cluster page draws and says.
namespace dynakv::admin {

using base::api::kPartitions;

/// The state of a partition, from the best to the worst.
enum class Copies : quint8 { All, Moving, Fewer, NoMajority, None };
using PartitionStates = std::array<Copies, kPartitions>;
using PartitionSet = std::bitset<kPartitions>;

/// Returns the members that have \a partition. Without a layout, these are all that have joined.
base::api::GroupStatus groupOf(const base::api::ClusterStatus &status, int partition);
PartitionStates partitionStatesOf(const base::api::ClusterStatus &status);
/// Returns the partitions that the member \a id has or gets.
PartitionSet partitionsOf(const base::api::ClusterStatus &status, const QByteArray &id);
/// Returns the ids of the members to which partitions move.
QByteArrayList receiversOf(const base::api::ClusterStatus &status);
/// Estimates the progress of a move from the members' counts of keys. It is 95 when all is copied,
/// because the members still have to confirm that.
int movedPercentOf(const base::api::ClusterStatus &status);

/// The connection between two members that are up.
struct NodeLink
{
    enum class State : quint8 { Good, Slow, Broken };
    QByteArray one = {}; ///< The id of a member.
    QByteArray other = {};
    State state = State::Good;
    bool operator==(const NodeLink &) const = default;
};
/// Returns the broken and slow connections. With \a includesGood, returns all.
std::vector<NodeLink> linksOf(const base::api::ClusterStatus &status, bool includesGood);

/// Says whether all is well, and if not, why.
struct Verdict
{
    enum class Level : quint8 {
        Good,
        Busy,    ///< A node joins or leaves, or data moves.
        Warning, ///< Something needs attention, but all data is available.
        Outage,  ///< Some data has no majority, or no copy at all.
    };
    Level level = Level::Good;
    QString headline = {};
    QStringList causes = {}; ///< One sentence or two for each.
};
Verdict verdictOf(const base::api::ClusterStatus &status);

/// Returns the address of the member \a id for the user, or the id if there is no such member.
QString addressOf(const base::api::ClusterStatus &status, const QByteArray &id);

} // namespace dynakv::admin

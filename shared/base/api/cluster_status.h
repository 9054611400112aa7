// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cache.h"
#include "shared/base/api/memory_use.h"
#include "shared/base/api/redis_refusal.h"
#include "shared/base/limits.h"
#include "shared/base/result.h"

#include <QByteArrayList>
#include <QList>

#include <optional>
#include <vector>

namespace dynakv::base::api {

/// Something that an operator should look at.
struct MemberProblem
{
    QByteArray code = {};   ///< Stable snake_case name, for programs.
    QByteArray detail = {}; ///< A sentence that names the member.
    bool operator==(const MemberProblem &) const = default;
};

/// One member in the response of `GET /v1/cluster`, as the answering node sees it.
struct MemberStatus
{
    QByteArray id = {};             ///< 16 hex digits.
    QByteArray address = {};        ///< API address, `host:port`.
    QByteArray clusterAddress = {}; ///< `host:port`.
    /// `joining`, `alive`, `suspect`, `down`, `leaving` or `left`.
    QByteArray state = {};
    qint64 sinceMs = 0; ///< Time of the last state change, Unix ms.
    bool isSelf = false;
    QByteArray version = {}; ///< Program version; empty if unknown.
    std::optional<qint64> keys = {};
    std::optional<qint64> bytes = {};
    std::optional<double> rttMs = {};
    std::optional<qint64> memoryUsedPermille = {}; ///< Share of its memory limit, if it has one.
    std::optional<qint64> diskUsedPermille = {};   ///< Share of the disk that holds its data file.
    /// It may lack records because its data file was damaged; it is being compared with the others.
    bool mayLack = false;
    /// Its clock minus the clock of the answering node, estimated.
    std::optional<double> clockOffsetMs = {};
    /// Age of the oldest record that was sent to it and is not confirmed yet.
    std::optional<qint64> replicationLagMs = {};
    /// Keys that were written through the answering node and still have to be sent to it.
    std::optional<qint64> hintsPending = {};
    /// There were too many hints to remember; anti-entropy will find the remaining keys.
    bool areHintsDropped = false;
    /// 256 minus the partitions that differed at the last comparison with the answering node.
    std::optional<qint64> partitionsEqual = {};
    std::optional<qint64> comparedMs = {}; ///< Time of that comparison, Unix ms.
    /// The cluster keeps its tombstones because this member has not confirmed them yet.
    bool holdsPurgeBack = false;
    std::vector<MemberProblem> problems = {}; ///< Empty if all is well.
    qint64 partitions = 0;                    ///< How many of the 256 it has.
    QByteArray zone = {};                     ///< Empty if it has none, or is not reached.
    bool isGivingAway = false;   ///< It wants to leave, and its partitions go to the others.
    bool holdsMovesBack = false; ///< Moving partitions wait for it.
    /// The rate of key requests, batches and Redis commands.
    std::optional<qint64> requestsPerSecond = {};
    qint64 meanLatencyUs = 0;      ///< The mean time of these requests.
    QByteArrayList unreached = {}; ///< Ids of members that are up, but have no connection to it.
    QByteArrayList slow = {};      ///< Ids of members to which its connection is slow.
    qint64 redisPort = 0;          ///< 0: it has no Redis port, or is not reached.
    std::optional<MemoryUse> memory = {}; ///< Empty if it is not reached.
    qint64 knownLevel = 1;                ///< The highest feature level that its last start knows.
    RedisRefusals redisRefusals = {};

    /// Returns whether one of its problems has \a code.
    [[nodiscard]] bool has(const char *code) const;
    bool operator==(const MemberStatus &) const = default;
};

inline constexpr int kPartitions = 256;

/// The members that have one partition, by their ids.
struct GroupStatus
{
    QByteArrayList voters = {};
    QByteArray incoming = {}; ///< The partition moves to this member. It is a voter once it has it.
    QByteArray outgoing = {}; ///< The partition moves away from this voter.

    [[nodiscard]] bool isMoving() const { return !incoming.isEmpty() || !outgoing.isEmpty(); }
    bool operator==(const GroupStatus &) const = default;
};

/// Where the keys of a cluster are, and how much fits.
struct PlacementStatus
{
    /// The memory for one copy of all data.
    struct Capacity
    {
        qint64 usedBytes = 0;
        qint64 maxBytes = 0;
        bool survivesLoss = true; ///< The others could take over the data of the largest member.
        bool operator==(const Capacity &) const = default;
    };

    /// The copies of each key that the operator wants. A smaller cluster has one on each member.
    qint64 copies = 0;
    qint64 step = 0;     ///< Counts the layouts. 0: the node has none yet.
    qint64 moving = 0;   ///< Number of partitions.
    qint64 full = 0;     ///< Partitions that refuse values, because the memory of a member is full.
    qint64 copiesUp = 0; ///< The answering node reaches at least so many copies of each key.
    qint64 keys = 0;     ///< The keys of the whole cluster. An estimate if the keys are spread.
    qint64 bytes = 0;    ///< Size of these keys and their values.
    std::optional<Capacity> capacity = {}; ///< Empty if a member has no memory limit.

    bool operator==(const PlacementStatus &) const = default;
};

/// The response of `GET /v1/cluster`: the cluster as one node sees it.
struct ClusterStatus
{
    QByteArray clusterId = {}; ///< 16 hex digits; empty until the node has joined a cluster.
    QByteArray nodeId = {};    ///< The answering node.
    qint64 timeMs = 0;         ///< When it answered, by the majority's clock. Unix ms.
    /// `joining`, `catching_up`, `ready`, `leaving`, `stopping` or `left`.
    QByteArray state = {};
    QByteArray detail = {}; ///< Why the node is not ready, for people; empty if it is ready.
    bool takesWrites = true;
    std::vector<MemberStatus> members = {};
    /// Tombstones and expired records up to this time are purged (Unix ms); empty if none are yet.
    std::optional<qint64> purgedUpToMs = {};
    PlacementStatus placement = {};
    /// Only with `?placement`. It has kPartitions entries.
    std::optional<QList<GroupStatus>> groups = {};
    qint64 featureLevel = 1; ///< The level of the cluster.
    /// The prefixes that are caches, if the client may read them or monitor the cluster.
    QList<Cache> caches = {};
    qint64 valueBytesMax = limits::kValueBytesMax; ///< The limit of the answering node.

    /// Whether a collection of a Redis database can be larger than a value.
    [[nodiscard]] bool hasLargeCollections() const { return featureLevel >= 3; }
    /// Returns the entry of the answering node. It is empty if the response has none.
    [[nodiscard]] MemberStatus self() const;
    /// Whether a member that has joined lacks some partitions, or is about to.
    [[nodiscard]] bool isSpread() const;
    bool operator==(const ClusterStatus &) const = default;
};

/// Returns the problems of all members.
std::vector<MemberProblem> problemsOf(const ClusterStatus &status);

/// Returns the feature level, and the members to upgrade if others know a higher one.
QByteArray levelText(const ClusterStatus &status);

QByteArray toJson(const ClusterStatus &status);

} // namespace dynakv::base::api

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cluster_counts.h"
#include "daemon/core/data/feature_level.h"
#include "daemon/core/data/layout.h"
#include "daemon/core/data/time.h"
#include "daemon/core/data/version.h"
#include "shared/base/api/memory_use.h"
#include "shared/base/api/redis_refusal.h"

#include <QByteArray>

#include <array>
#include <limits>
#include <optional>
#include <vector>

/// The cluster as one node sees it, for clients and operators.
namespace dynakv::core {

enum class MemberState : quint8 {
    Joining = 0,
    Alive = 1,
    Suspect = 2,
    Down = 3,
    Leaving = 4,
    Left = 5
};
QByteArray toText(MemberState state);

/// Kinds of problems that an operator should look at. A member reports those that only it can
/// detect in Heartbeat::problems, where their numbers are bits.
enum class ProblemKind : quint8 {
    DiskFull,         ///< It refuses values.
    FileBroken,       ///< It refuses writes until its data file is repaired.
    ClockWrong,       ///< It refuses writes.
    ConnectionBroken, ///< It does not reach another member that is up.
    MemoryFull,       ///< All nodes refuse values of its partitions.
    NoMajority,       ///< It refuses conditional writes and `w=quorum`.
    NotReady,         ///< It is joining, catching up, leaving or stopping.
    Suspect,
    Down,
    Repairing,
    MemoryNearlyFull,
    DiskNearlyFull,
    ClockOffset,
    Behind, ///< It does not keep up with writes.
    DiskSlow,
    CompactionFailed,
    CopiesMissing, ///< Its layout has partitions with too few members.
    CertificateExpiring,
    ConnectionsFull, ///< New clients have to wait.
    Pausing,         ///< Its process stops running again and again.
    NotJoined,       ///< It serves, but is not in one cluster with the nodes at its join addresses.
    WrongAddress,    ///< Its address leads to another member, or nowhere.
    TooFewDisks,     ///< It reaches a majority, but too few of their disks take values.
    ConnectionSlow,  ///< Its round trip to this node is too long for lists.
    Importing,       ///< It has run alone, and the cluster still lacks some of those keys.
    TokenExpiring,   ///< It has no bit, see Heartbeat::tokenWarning.
    HoldsPurgeBack,  ///< It is sick, see sickness.h. It has no bit.
    DoubtfulKeys,    ///< It has no bit, see Heartbeat::doubtfulFile.
    WritesBeyondLimit, ///< It has no bit, see Heartbeat::limitWarning.
};
inline constexpr std::size_t kProblemKinds = 29;
/// Returns the bit in Heartbeat::problems.
constexpr quint32 bitOf(ProblemKind kind)
{
    return 1U << static_cast<quint32>(kind);
}
/// A bit of Heartbeat::problems that operators do not see: the process of the sender is ending.
inline constexpr quint32 kIsStopping = 1U << 28;
/// A member with one of these refuses writes.
inline constexpr quint32 kRefusesWrites = kIsStopping | bitOf(ProblemKind::DiskFull) |
                                          bitOf(ProblemKind::FileBroken) |
                                          bitOf(ProblemKind::ClockWrong);
/// Another hidden bit. See DiskSpace::lags().
inline constexpr quint32 kDiskLags = 1U << 31;
/// Another one: the sender does not reach the receiver at the receiver's own address.
inline constexpr quint32 kAddressFails = 1U << 30;
/// Another one: the disk of the sender fails, or is too full even for the values of other members.
inline constexpr quint32 kRefusesCopies = 1U << 29;
/// Another one: the sender has just been paused, and refuses writes.
inline constexpr quint32 kWasPaused = 1U << 25;
static_assert(bitOf(ProblemKind::Importing) < kWasPaused);
/// Another one: the sender uses more memory than its limit.
inline constexpr quint32 kUsesReserve = 1U << 27;
/// Another one. See Links::needsSpace().
inline constexpr quint32 kNeedsSpace = 1U << 26;
/// Returns the name in snake_case.
QByteArray toText(ProblemKind kind);

struct Problem
{
    ProblemKind kind = ProblemKind::NotReady;
    QByteArray text = {};     ///< A sentence that names the member.
    bool stopsWrites = false; ///< Also for a kind that usually does not.
    bool stopsReads = false;
    bool operator==(const Problem &) const = default;
};

struct MemberView
{
    NodeId id = 0;
    QByteArray address = {}; ///< API address, `host:port`.
    QByteArray clusterAddress = {};
    MemberState state = MemberState::Alive;
    qint64 sinceMs = 0; ///< Unix ms.
    bool isSelf = false;
    QByteArray programVersion = {};
    std::optional<qint64> keys = {};  ///< Only of other members, as they told last.
    std::optional<qint64> bytes = {}; ///< The same.
    std::optional<double> rttMs = {};
    /// The used share of its memory limit, if it has one.
    std::optional<qint64> memoryUsedPermille = {};
    std::optional<qint64> diskUsedPermille = {}; ///< The used share of the disk with its data file.
    bool mayLack = false;                     ///< It may have lost records, and is being repaired.
    std::optional<qint64> clockOffsetMs = {}; ///< Its clock minus this node's, about.
    std::optional<qint64> pushLagMs = {};     ///< Age of the oldest push that it has not confirmed.
    std::optional<qint64> pushesPending = {}; ///< Number of such pushes.
    /// How many of the 256 were equal at the last anti-entropy session.
    std::optional<qint64> partitionsEqual = {};
    qint64 comparedMs = 0;        ///< Time of that anti-entropy session, Unix ms.
    qint64 hintsPending = 0;      ///< Keys of this node's writes that it has missed.
    bool areHintsDropped = false; ///< There was no space for some more.
    bool holdsPurgeBack = false;  ///< Deleted keys cannot be purged, because it is away or slow.
    std::vector<Problem> problems = {};
    int places = kPartitionCount; ///< Partitions for which it is a voter.
    QByteArray zone = {};         ///< Empty: it has none, or there is no link with it.
    bool isGivingAway = false;    ///< It wants to leave, and its places go to the others.
    bool holdsMovesBack = false;  ///< Partitions have to move, and it has not confirmed the layout.
    std::optional<qint64> requestsPerSecond = {}; ///< See ApiState.
    qint64 meanLatencyUs = 0;
    quint16 redisPort = 0;
    std::vector<NodeId> unreached = {}; ///< See Heartbeat.
    std::vector<NodeId> slow = {};
    std::optional<base::api::MemoryUse> memory = {};
    FeatureLevel knownLevel = kFirstLevel; ///< See MemberRecord.
    base::api::RedisRefusals redisRefusals = {};
    bool operator==(const MemberView &) const = default;
};

/// Whether a node answers from its own table. Only Ready, Leaving and Stopping do. Left: it has
/// left the cluster, or was forgotten or refused, and takes part in nothing any more.
enum class Readiness : quint8 { Joining, CatchingUp, Ready, Leaving, Stopping, Left };

/// A token that nodes refuse although it was made with the cluster's secret.
struct RevokedToken
{
    quint64 id = 0;          ///< See security::Rights.
    qint64 untilSeconds = 0; ///< When the token expires, Unix time.
    bool operator==(const RevokedToken &) const = default;
};
inline constexpr std::size_t kRevokedTokensMax = 10'000;
inline bool hasSmallerId(const RevokedToken &left, const RevokedToken &right)
{
    return left.id < right.id;
}
/// \a tokens are sorted by id.
bool isRevoked(const std::vector<RevokedToken> &tokens, quint64 id);

/// Where the keys are.
struct PlacementView
{
    /// The memory of one copy of all data, in bytes. Members without a link are left out.
    struct Capacity
    {
        qint64 usedBytes = 0;
        qint64 maxBytes = 0; ///< Above this size, the first member refuses values.
        /// Whether the other members could take over the copies of the largest one.
        bool survivesLoss = true;
        bool operator==(const Capacity &) const = default;
    };

    /// The number that the operator wants. A smaller cluster has one copy on each member.
    int copies = kCopiesDefault;
    quint64 step = 0; ///< See Layout.
    Groups groups = {};
    PartitionSet readable = ~PartitionSet(); ///< This node can have a lease for these.
    int moving = 0;                          ///< Number of partitions.
    int full = 0;                            ///< Partitions with a voter whose memory is full.
    int copiesUp = 1; ///< This node reaches at least so many voters of each partition.
    std::optional<Capacity> capacity = {}; ///< Nothing if a member has no memory limit.
    /// Whether this node has every key, and gets every write. Lists and watches are simpler then.
    [[nodiscard]] bool hasAllKeys() const { return readable.all(); }
    bool operator==(const PlacementView &) const = default;
};

/// Until when this node may answer plain reads from its own table, see Leases.
struct ReadLease
{
    /// The lease of the only voter.
    static constexpr qint64 kForever = std::numeric_limits<qint64>::max();

    /// The end of each lease, by the monotonic clock.
    std::array<qint64, kPartitionCount> untilMs = {};

    [[nodiscard]] bool covers(quint8 partition, qint64 monoMs) const
    {
        return monoMs < untilMs[partition];
    }
    [[nodiscard]] bool covers(const PartitionSet &partitions, qint64 monoMs) const;
    /// Ends the lease of each partition that has another voter.
    void end();

    bool operator==(const ReadLease &) const = default;
};

/// A snapshot of the cluster as this node sees it. Every change publishes a new one.
struct ClusterView
{
    quint64 clusterId = 0; ///< 0: no cluster yet.
    NodeId self = 0;
    Readiness readiness = Readiness::Joining;
    QByteArray detail = {}; ///< Why it is not ready, for an operator.
    std::vector<MemberView> members = {};
    bool isBehind = false; ///< See Leases::isBehind().
    /// This node has run alone, and has found the cluster to join. Only an empty node joins, so the
    /// data file has to be set aside now.
    bool needsEmptyFile = false;
    bool hasStandIn = false; ///< Whether this node forwards all writes, see Forwarder.
    /// Grows when the watches need a `reset`: a list may have lacked keys that this node had
    /// already, and no event would bring those.
    quint64 watchResets = 0;
    CommonClock clock = {};
    quint64 heldUpTo = 0;    ///< This node has every change of all members up to this clock.
    qint64 purgedUpToMs = 0; ///< Keys deleted before this are purged. Unix ms, 0: none yet.
    quint64 purgeLimit = 0;  ///< See NodeContext.
    quint64 pastClock = 0;   ///< Each write that begins from now on gets a greater clock.
    std::vector<RevokedToken> revokedTokens = {}; ///< Sorted by id.
    HistoryRules history = {};
    std::vector<Cache> caches = {}; ///< Sorted by prefix.
    ClusterCounts counts = {};
    PlacementView placement = {};
    ReadLease lease = {};
    FeatureLevel featureLevel = kFirstLevel; ///< See NodeContext.

    [[nodiscard]] bool takesWrites() const
    {
        return (readiness == Readiness::Ready || hasStandIn) && writeRefusal() == nullptr;
    }
    /// Whether this node lacks the keys of its cluster, because it is joining or has left.
    [[nodiscard]] bool isOutside() const
    {
        return readiness == Readiness::Joining || readiness == Readiness::CatchingUp ||
               readiness == Readiness::Left;
    }
    /// Whether a plain read of \a key is answered from this node's table. Otherwise it is a
    /// ReadRequest. Read \a monoMs after the request has arrived, and the table after that.
    [[nodiscard]] bool readsAlone(QByteArrayView key, qint64 monoMs) const;
    /// The same for a listing, which is a ListingRequest otherwise.
    [[nodiscard]] bool listsAlone(qint64 monoMs) const;
    /// Returns how many members have each key. 0 before this node has joined.
    [[nodiscard]] qsizetype copies() const;
    /// Returns the problem because of which this node refuses values or all writes although it is
    /// ready. Null if there is none.
    [[nodiscard]] const Problem *writeRefusal() const;
    /// The same for reads.
    [[nodiscard]] const Problem *readRefusal() const;
    /// Returns this node's problem of that \a kind, or null.
    [[nodiscard]] const Problem *ownProblem(ProblemKind kind) const;
    /// The node stops, which only its driver knows. That ends its lease.
    void setStopping(const QByteArray &why);
    bool operator==(const ClusterView &) const = default;
};

} // namespace dynakv::core

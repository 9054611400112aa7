// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/listing.h"
#include "daemon/core/data/member.h"
#include "daemon/core/data/record.h"
#include "daemon/core/data/record_source.h"
#include "daemon/core/data/requests.h"
#include "shared/base/limits.h"

#include <variant>
#include <vector>

/// The messages of the cluster protocol. daemon/cluster/wire/message_codec.h encodes them.
namespace dynakv::core {

/// Nodes with different numbers refuse each other. A receiver skips unknown fields and messages.
/// A missing field is an error, so describe a new one as cbor::Added.
inline constexpr quint16 kProtocol = 1;
/// Limit for Hello::linked and the lists of Heartbeat.
inline constexpr std::size_t kLinkedMax = 256;

/// The first message on a link, in both directions. Nothing else is accepted before it.
struct Hello
{
    quint16 protocol = kProtocol;
    quint64 clusterId = 0; ///< 0: the sender has no cluster, or has not decided to keep it.
    NodeId node = 0;
    quint64 generation = 0;
    quint64 bootId = 0; ///< Random for each process, to tell apart two with the same node id.
    QByteArray advertisedHost = {}; ///< Empty: the address that the socket shows.
    quint16 apiPort = 0;
    quint16 clusterPort = 0;
    bool hasMembers = false; ///< Its cluster has or has had another member.
    /// The keys of a node that has run alone. -1: the sender is new, or has had other members.
    qint64 keysAlone = -1;
    QByteArray programVersion = {};
    /// The cluster that the sender, which is empty, joins on this link. 0: it has not chosen one.
    quint64 joins = 0;
    quint64 founders = 0; ///< The nodes with which the sender would found a cluster, see Founding.
    bool hasAgreed = false; ///< It has stored that, and never agrees to other founders.
    /// The member that the sender has dialled, which it has no link with. 0: it looks for any node,
    /// or was dialled itself.
    NodeId wanted = 0;
    qint64 memoryBytesMax = 0; ///< See NodeConfig.
    QByteArray zone = {};      ///< See NodeConfig.
    /// Members that have opened a link to the sender. Only if it has dialled a join
    /// address, which can lead to one of them. See settleDuplicate().
    std::vector<NodeId> linked = {};
    /// See PersistedState::runs. Empty: the file was damaged, so it may have lost some.
    std::vector<quint64> runs = {};
    bool isRefused = false;                  ///< See PersistedState::isRefused.
    Retirement retirement = {};              ///< The last one that the sender has stored.
    quint64 watermark = 0;                   ///< See Holdings.
    FeatureLevel knownLevel = kFirstLevel;   ///< See NodeConfig.
    FeatureLevel featureLevel = kFirstLevel; ///< The level that the sender has stored.
    qint64 wallMs = 0;                       ///< Unix time. Only a Fence uses it.
    QByteArray whyFenced = {}; ///< See Fence::obstacle(). Empty: the sender is not fenced, or well.

    /// Whether the sender knows that it is retired itself, and keeps its fence.
    [[nodiscard]] bool isFenced() const
    {
        return !whyFenced.isEmpty() || (retirement.isOpen() && retirement.member == node);
    }

    bool operator==(const Hello &) const = default;
};

/// Tells the peer why this node closes the link. The peer logs it.
struct Refusal
{
    enum class Reason : quint8 {
        Protocol,
        ForeignCluster,
        Contradiction, ///< The receiver's data file is outdated, or a copy.
        Forgotten,
    };
    Reason reason = Reason::Protocol;
    QByteArray text = {};

    bool operator==(const Refusal &) const = default;
};

/// What a node says about purging, see PurgeWatermark.
struct Holdings
{
    quint64 upTo = 0;      ///< It holds every record of all members up to this clock. 0: not known.
    quint64 members = 0;   ///< Hash of the ids of those members.
    quint64 watermark = 0; ///< It has purged deleted keys up to this clock.
    bool operator==(const Holdings &) const = default;
};

/// A node agrees to retire a member, see Retiring.
struct Consent
{
    NodeId member = 0; ///< 0: none.
    qint64 downMs = 0; ///< How long the node has seen it down or sick.
    bool operator==(const Consent &) const = default;
};

inline constexpr std::size_t kLongAttemptsMax = 256;

/// Shows that the sender is alive, and what its peers need to know of it all the time.
struct Heartbeat
{
    /// The link and the failure detector.
    struct TimingPart
    {
        quint64 sequence = 0;
        qint64 sentMs = 0;      ///< The sender's monotonic clock. The peer returns it as `echoMs`.
        qint64 echoMs = 0;      ///< The last `sentMs` of the receiver, 0: none.
        qint64 echoHeldMs = 0;  ///< Time since that one arrived.
        quint32 intervalMs = 0; ///< Time until the next heartbeat.
        bool operator==(const TimingPart &) const = default;
    } timing = {};

    /// See Clocks.
    struct ClocksPart
    {
        quint64 clock = 0;
        qint64 wallMs = 0;
        bool isClockConfirmed = false; ///< See ClockVote.
        bool isClockSteady = false;    ///< See Purger::isClockSteady().
        bool operator==(const ClocksPart &) const = default;
    } clocks = {};

    /// See Roster.
    struct MembershipPart
    {
        quint64 tableHash =
            0; ///< Hash of the member table. If it differs, the tables are exchanged.
        /// The member that was at the receiver's address and has been down for a minute. The
        /// receiver is new and may replace it. 0: none.
        NodeId replaceable = 0;
        FeatureLevel featureLevel = kFirstLevel; ///< See Hello.
        bool operator==(const MembershipPart &) const = default;
    } membership = {};

    /// Catching up, anti-entropy, purging and retiring.
    struct RepairPart
    {
        bool caughtUp = false;
        bool mayLack = false;    ///< The sender may have lost records, and is being repaired.
        bool wasRetired = false; ///< See PersistedState.
        /// See treeHashOf(), for the partitions that both nodes have. If it differs, the records
        /// are compared. 0: none.
        quint64 treeHash = 0;
        Holdings holdings = {};
        Retirement retirement = {}; ///< See Hello.
        Consent consent = {};
        bool wantsEarlyPurge = false; ///< See early_purge.h.
        bool operator==(const RepairPart &) const = default;
    } repair = {};

    /// See ClusterMemory and Capacity.
    struct SpacePart
    {
        qint64 keys = 0;
        qint64 bytes = 0;
        /// The used share of the sender's memory limit. 0: it has none.
        quint32 memoryUsedPermille = 0;
        MemoryUse memory = {};
        quint32 diskUsedPermille = 0; ///< The used share of the sender's disk. 0: not known.
        qint64 diskFreeBytes = -1;    ///< See DiskUse::freeBytes.
        bool operator==(const SpacePart &) const = default;
    } space = {};

    /// See Mover.
    struct PlacementPart
    {
        quint64 confirmed =
            0; ///< Hash of the layout and members that it confirms, see Mover. 0: none.
        bool isGivingAway = false; ///< It wants to leave, and takes no places.
        bool operator==(const PlacementPart &) const = default;
    } placement = {};

    /// See Homes and Forwarder.
    struct RoutingPart
    {
        /// The id of the last ForwardedGroup that it has taken on this link. With kIsStopping, it
        /// takes no later one.
        quint64 lastForwarded = 0;
        std::vector<NodeId> unreachable = {};   ///< The peers that it does not hear, see Homes.
        PartitionSet homes = {};                ///< The partitions whose updates it judges.
        std::vector<quint64> longAttempts = {}; ///< See Transactions::longAttempts().
        bool operator==(const RoutingPart &) const = default;
    } routing = {};

    /// See Health.
    struct HealthPart
    {
        quint32 problems = 0;               ///< What is wrong with the sender, see ProblemKind.
        std::vector<NodeId> unreached = {}; ///< See Health::unreachedMembers().
        std::vector<NodeId> slow = {};      ///< See Health::slowMembers().
        bool operator==(const HealthPart &) const = default;
    } health = {};

    /// See ApiState.
    struct ApiPart
    {
        quint32 requestsPerSecond = 0;
        quint32 meanLatencyUs = 0;
        quint16 redisPort = 0;
        QByteArray tokenWarning = {};
        QByteArray doubtfulFile = {};
        base::api::RedisRefusals redisRefusals = {};
        QByteArray limitWarning = {};
        bool operator==(const ApiPart &) const = default;
    } api = {};

    bool operator==(const Heartbeat &) const = default;
};

/// Records of the member table.
struct Gossip
{
    std::vector<MemberRecord> members = {};
    bool isWholeTable = false;
    std::vector<NodeId> forgotten = {}; ///< See MemberTable::forgotten().
    bool operator==(const Gossip &) const = default;
};

/// Asks whether the receiver hears the subject, which is silent here.
struct ProbeRequest
{
    quint64 id = 0;
    NodeId subject = 0;
    bool operator==(const ProbeRequest &) const = default;
};
struct ProbeReply
{
    quint64 id = 0;
    NodeId subject = 0;
    bool isHeard = false;
    bool operator==(const ProbeReply &) const = default;
};

/// Records that the receiver has to store. It answers when they are durable there.
struct Push
{
    quint64 id = 0;
    std::vector<Record> records = {};
    /// From an anti-entropy session. The sender holds everything, so these keys were not deleted:
    /// values that the receiver has purged are stored again.
    bool restores = false;
    bool operator==(const Push &) const = default;
};
struct PushAck
{
    quint64 id = 0;
    bool isStored = false;
    Durability durability = Durability::Sync;
    std::vector<quint64> outbid =
        {}; ///< Indexes of the records that are not accepted, see Acceptor.
    bool operator==(const PushAck &) const = default;
};

/// Anti-entropy: one node asks for the roots of the peer's hash trees, then for leaves and stamps.
/// It fetches the records that are newer there and pushes those that are newer here. The peer keeps
/// no state.
struct RootsRequest
{
    quint64 id = 0;
    bool operator==(const RootsRequest &) const = default;
};
struct RootsReply
{
    quint64 id = 0;
    TreeRoots roots = {};
    bool caughtUp = false;
    quint64 promise = 0; ///< See PurgeWatermark.
    Holdings holdings = {};
    bool mayLack = false;        ///< See Heartbeat.
    Version greatestBallot = {}; ///< See Promises::inherit().
    quint64 heldUpTo = 0;        ///< See PersistedState. No member has a greater watermark.
    bool operator==(const RootsReply &) const = default;
};
struct LeavesRequest
{
    quint64 id = 0;
    quint8 partition = 0;
    bool operator==(const LeavesRequest &) const = default;
};
struct LeavesReply
{
    quint64 id = 0;
    quint8 partition = 0;
    TreeLeaves leaves = {};
    bool operator==(const LeavesReply &) const = default;
};
struct StampsRequest
{
    quint64 id = 0;
    quint8 partition = 0;
    LeafSet leaves = {};
    QByteArray after = {};
    bool lacksAll = false; ///< It has no records in these leaves: send them instead of stamps.
    bool operator==(const StampsRequest &) const = default;
};
struct StampsReply
{
    quint64 id = 0;
    quint8 partition = 0;
    std::vector<KeyStamp> stamps = {};
    QByteArray reached = {}; ///< The reply is complete up to this key. Empty: to the end.
    quint64 watermark = 0;   ///< Deleted keys up to this clock may be missing: they were purged.
    /// Sent instead of stamps if the request has `lacksAll`.
    std::vector<Record> records = {};
    bool operator==(const StampsReply &) const = default;
};
struct FetchRequest
{
    quint64 id = 0;
    std::vector<QByteArray> keys = {};
    bool onlyTombstones = false; ///< The sender has no space for values.
    bool operator==(const FetchRequest &) const = default;
};
struct FetchReply
{
    quint64 id = 0;
    std::vector<Record> records = {}; ///< A key that is not held has none.
    quint32 answeredKeys = 0; ///< The first so many keys are answered. Ask again for the rest.
    bool operator==(const FetchReply &) const = default;
};

/// Asks which version of a key the receiver holds, for a read of several replicas or for an
/// operator.
struct CopyRequest
{
    quint64 id = 0;
    QByteArray key = {};
    bool wantsRecord = false; ///< The sender does not have the partition. This saves a fetch.
    bool operator==(const CopyRequest &) const = default;
};
struct CopyReply
{
    quint64 id = 0;
    ReplicaCopy copy = {};
    bool hasLease = false;   ///< The sender may read the key alone, see Leases.
    quint64 clock = 0;       ///< Not below any record or promise of the sender.
    bool isAccepted = false; ///< The record counts towards a majority, see Acceptor.
    bool isStoring = false;  ///< A record of the key is on its way to the sender's disk.
    /// The record, if it was wanted and its value has at most kQueryValueBytesMax.
    std::vector<Record> records = {};
    bool operator==(const CopyReply &) const = default;
};

/// Asks for the clock of the receiver, see ClockRound.
struct ClockRequest
{
    quint64 id = 0;
    quint64 clock = 0; ///< The receiver moves its own clock past it.
    bool operator==(const ClockRequest &) const = default;
};
struct ClockReply
{
    quint64 id = 0;
    quint64 clock = 0; ///< See CopyReply.
    bool operator==(const ClockReply &) const = default;
};

/// Asks for the promise of a ballot, and for the version that the receiver holds: phase 1 of Paxos.
struct Prepare
{
    quint64 id = 0;
    QByteArray key = {};
    Version ballot = {};      ///< The receiver moves its clock past it.
    bool isForUpdate = false; ///< The round has a function or a condition, see Promises.
    bool operator==(const Prepare &) const = default;
};
/// Answers a Prepare.
struct Promise
{
    quint64 id = 0;
    bool isGiven = false;
    Stamp stamp = {}; ///< The stamp of the record that the sender holds. Zero: it has none.
    qint64 valueBytes = 0;
    bool isAccepted = false; ///< See CopyReply.
    bool isStoring = false;  ///< The same.
    bool operator==(const Promise &) const = default;
};
/// The rounds that begin in one turn share these messages.
struct PrepareRequest
{
    std::vector<Prepare> prepares = {}; ///< At most kSharedMax.
    bool operator==(const PrepareRequest &) const = default;
};
struct PrepareReply
{
    std::vector<Promise> promises = {}; ///< At most kSharedMax. They can answer several requests.
    quint64 clock = 0;                  ///< See CopyReply.
    bool operator==(const PrepareReply &) const = default;
};
/// Limit for the requests that share one message, or one commit.
inline constexpr std::size_t kSharedMax = 64;

/// Writes of a client that the sender does not coordinate itself, see Forwarder. The receiver
/// handles them like those of its own clients.
struct ForwardedGroup
{
    quint64 id = 0;
    std::vector<WriteRequest> writes = {}; ///< See WriteGroup.
    bool operator==(const ForwardedGroup &) const = default;
};
struct GroupOutcome
{
    quint64 id = 0;
    std::vector<WriteOutcome> outcomes = {}; ///< One outcome for each write, in their order.
    bool operator==(const GroupOutcome &) const = default;
};
/// The small groups of one turn share these messages. Each is answered by itself.
struct ForwardedWrite
{
    std::vector<ForwardedGroup> groups = {}; ///< At most kSharedMax.
    quint64 clock = 0;                       ///< The new versions have to be above it.
    bool operator==(const ForwardedWrite &) const = default;
};
struct ForwardedOutcome
{
    std::vector<GroupOutcome> groups = {}; ///< At most kSharedMax.
    bool operator==(const ForwardedOutcome &) const = default;
};

/// Asks a voter for a grant, see Leases.
struct LeaseRequest
{
    qint64 sentMs = 0; ///< The sender's monotonic clock.
    bool operator==(const LeaseRequest &) const = default;
};
/// Answers a LeaseRequest. Also sent when a set changes.
struct LeaseStatus
{
    qint64 grantedMs = 0;              ///< LeaseRequest::sentMs. 0: no grant.
    std::vector<NodeId> late = {};     ///< The members that lack writes of the sender.
    std::vector<NodeId> excluded = {}; ///< The members that have no grant of the sender.
    bool operator==(const LeaseStatus &) const = default;
};

/// Asks for a page of keys, since the sender is not caught up or lacks these partitions.
struct ListRequest
{
    quint64 id = 0;
    ListQuery query = {}; ///< Its wall time is not sent. The receiver uses its own.
    bool hasValues = false;
    /// How long a receiver without a lease may compare with a majority, before it refuses.
    /// Negative: it lists what it has.
    qint64 waitMs = -1;
    /// A page with values ends at this size, but has space for one value.
    qsizetype pageBytesMax = base::limits::kValuePageBytesMax;
    quint64 view = 0; ///< The page is from this view, for all its partitions. 0: from the table.
    quint64 token = 0;
    /// Only the keys that have changed since that view, which had that TableView::mark().
    quint64 earlierView = 0;
    quint64 earlierMark = 0;
    bool operator==(const ListRequest &) const = default;
};
struct ListReply
{
    quint64 id = 0;
    bool isAnswered = false; ///< False: the receiver may lack writes, or is overloaded.
    ListedPage page = {};
    enum class ViewEnd : quint8 { None, Gone, NoMemory };
    ViewEnd viewEnd = ViewEnd::None; ///< Why a view has not answered.
    bool operator==(const ListReply &) const = default;
};

/// One step of a snapshot at a member that has a view of it, see SnapshotOpener.
struct ViewRequest
{
    enum class Step : quint8 {
        Open,      ///< Opens the view, and holds back acknowledgements.
        Confirm,   ///< All views are open. That ends the hold.
        ReadSlot,  ///< Asks for the record of the slot `key`, if it has a commit.
        AddCommit, ///< The locked keys get their changes from `records`, which has one slot.
        Close,     ///< The reader `reader` is done. There is no reply.
        Drop,      ///< The snapshot has failed. There is no reply.
    };
    quint64 view = 0;
    Step step = Step::Open;
    quint64 token = 0;
    QByteArray key = {}; ///< For Open, the prefix.
    PartitionSet partitions = {};
    quint16 reader = 0; ///< For Open, the number of readers.
    qint64 holdMs = 0;  ///< Open: the longest hold. 0: there is no other view, and so no hold.
    qint64 wallMs = 0;  ///< Confirm: the time of the snapshot.
    std::vector<Record> records = {};
    bool operator==(const ViewRequest &) const = default;
};
struct ViewReply
{
    static constexpr std::size_t kSlotsMax = 4096;

    quint64 view = 0;
    ViewRequest::Step step = ViewRequest::Step::Open;
    bool isDone = false;
    /// @name For Open
    /// @{
    qint64 wallMs = 0;
    qint64 restMs = 0; ///< How long the sender needs without a hold, see rule 5 of snapshots.
    quint64 mark = 0;  ///< See TableView.
    std::vector<QByteArray> slotKeys = {};
    /// @}
    std::vector<Record> records = {}; ///< For ReadSlot.
    bool operator==(const ViewReply &) const = default;
};

/// Entries of the list of revoked tokens, see Revocations.
struct RevokedTokens
{
    quint64 id = 0;
    std::vector<RevokedToken> tokens = {};
    bool operator==(const RevokedTokens &) const = default;
};
/// The receiver refuses these tokens from now on.
struct RevokedTokensKept
{
    quint64 id = 0;
    bool hasDisk = true; ///< The sender still knows the tokens after a restart.
    bool operator==(const RevokedTokensKept &) const = default;
};

/// Asks for the changes of the receiver's table, for clients that watch. The driver handles this
/// message and its reply, see cluster::ChangeFollower.
struct ChangesRequest
{
    quint64 id = 0;
    quint64 run = 0; ///< This and `seq` are the position of the last reply. 0: there was none.
    quint64 seq = 0;
    /// Without a position: the time to begin at, by the receiver's clock. 0: only tell that clock.
    qint64 sinceNs = 0;
    PartitionSet partitions = {};
    bool mayWait = false; ///< The receiver may wait for a change before it answers.
    bool operator==(const ChangesRequest &) const = default;
};
/// See table::KeyChange.
struct ChangedKey
{
    QByteArray key = {};
    Version version = {};
    quint8 kind = 0;
    quint32 valueBytes = 0;
    quint32 laterS = 0;
    quint32 aheadS = 0;
    bool operator==(const ChangedKey &) const = default;
};
inline constexpr int kChangesMax = 1024;
struct ChangesReply
{
    quint64 id = 0;
    qint64 nowNs = 0; ///< The sender's monotonic clock.
    quint64 run = 0;  ///< Random, and new each time that the sender has caught up.
    quint64 seq = 0;
    std::vector<ChangedKey> changes = {};
    bool hasMore = false;
    bool isLost = false;     ///< Changes before `seq` are not known any more.
    QByteArray effects = {}; ///< The table::RedisEffect of each change. A missing one is 0.
    bool operator==(const ChangesReply &) const = default;
};

/// Asks the receiver to compact its data file, once for each `erasure`. See CompactionInquiry.
struct CompactionRequest
{
    quint64 erasure = 0;
    ErasedKeys keys = {}; ///< The receiver removes these from its other files too.
    bool operator==(const CompactionRequest &) const = default;
};
struct CompactionReply
{
    static constexpr qsizetype kFaultBytesMax = 512;

    quint64 erasure = 0;
    bool hasEnded = false;
    QByteArray fault = {}; ///< Why it has failed. Empty if it has not.
    bool operator==(const CompactionReply &) const = default;
};

/// Bytes that only the users of a Broadcaster understand.
struct Opaque
{
    QByteArray bytes = {};
    bool operator==(const Opaque &) const = default;
};
inline constexpr std::size_t kNotesMax = 1024; ///< Limit for each list of the next two messages.
/// See HeardNotes. The driver handles this message and its reply, see cluster::NoteRelay.
struct NotesRequest
{
    quint64 id = 0;
    std::vector<Opaque> bodies = {};
    std::vector<Opaque> missedTopics = {};
    bool hasMissedOthers = false;
    bool operator==(const NotesRequest &) const = default;
};
struct NotesReply
{
    quint64 id = 0;
    std::vector<Opaque> answers = {}; ///< One for each body, or none if nobody listens.
    bool operator==(const NotesReply &) const = default;
};

using AnyMessage =
    std::variant<Hello, Refusal, Heartbeat, Gossip, ProbeRequest, ProbeReply, Push, PushAck,
                 RootsRequest, RootsReply, LeavesRequest, LeavesReply, StampsRequest, StampsReply,
                 FetchRequest, FetchReply, CopyRequest, CopyReply, ForwardedWrite, ForwardedOutcome,
                 ListRequest, ListReply, RevokedTokens, RevokedTokensKept, Layout, ChangesRequest,
                 ChangesReply, LeaseRequest, LeaseStatus, ClockRequest, ClockReply, PrepareRequest,
                 PrepareReply, CompactionRequest, CompactionReply, NotesRequest, NotesReply,
                 ViewRequest, ViewReply>;

inline constexpr std::size_t kMessageKinds = std::variant_size_v<AnyMessage>;

/// One message between two nodes. Copying, moving and comparing are compiled in message.cpp alone:
/// the variant is large, and most files only pass messages on.
struct Message : AnyMessage
{
    using AnyMessage::AnyMessage;
    Message();
    Message(const Message &other);
    Message(Message &&other) noexcept;
    Message &operator=(const Message &other);
    Message &operator=(Message &&other) noexcept;
    ~Message();
    bool operator==(const Message &other) const;
    /// Qt asks whether a type of a signal is ordered; the one of the variant does not compile.
    bool operator<(const Message &other) const = delete;
};

/// Returns the name of a kind of message, by its index in the variant, in snake_case.
const char *kindName(std::size_t index);

/// Send queue of a message. Control messages never wait behind data. Neither do queries, small
/// questions and answers that a client's read waits for, unless there are very many.
enum class Lane : quint8 { Control, Query, Data };
Lane laneOf(const Message &message);
inline constexpr qsizetype kQueryValueBytesMax = 16 * 1024;

/// Largest encoded message: one value of 16 MiB and its frame.
inline constexpr qsizetype kFrameBytesMax = qsizetype{20} << 20;
inline constexpr qsizetype kPushBytesTarget = qsizetype{256}
                                              << 10; ///< A push ends above this size.
inline constexpr int kPushRecordsMax = 1024;
/// Records in one message of an anti-entropy session or a replay. Small, so that other work does
/// not wait long.
inline constexpr int kPieceRecords = 128;
inline constexpr int kStampsMax = 4096;
/// Records that one turn may visit in a partition. That takes far less than a millisecond.
inline constexpr int kVisitsMax = 512;
static_assert(kVisitsMax <= kStampsMax);
inline constexpr int kFetchKeysMax = 1024;

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cluster_view.h"
#include "daemon/core/data/erased_keys.h"
#include "daemon/core/data/listing.h"
#include "daemon/core/data/record.h"
#include "daemon/core/data/snapshot_id.h"
#include "shared/base/memory_budget.h"
#include "daemon/core/data/write_condition.h"

#include <map>
#include <optional>
#include <type_traits>
#include <variant>
#include <vector>

/// What a client can ask of a node, and the outcomes.
namespace dynakv::core {

/// When a write counts as durable at a node. Sorted, the weakest first.
enum class Durability : quint8 {
    Memory = 0,   ///< The write is acknowledged immediately. A restart loses it.
    Os = 1,       ///< It is acknowledged after write(2). It survives kill -9, but not a power cut.
    Interval = 2, ///< It is acknowledged after write(2). The file is synced every second.
    Sync = 3,     ///< It is acknowledged when the disk has it.
};
QByteArray toText(Durability durability);
std::optional<Durability> parseDurability(QByteArrayView text);

/// How many replicas must hold a write, durably, before it is answered.
struct WriteConcern
{
    enum class Kind : quint8 {
        Count,
        Quorum,
        All,
        Reachable, ///< Every member that this node reaches and that keeps up.
    };
    Kind kind = Kind::Count;
    int count = 1;
    bool operator==(const WriteConcern &) const = default;
};
/// Concern of a write without `w`.
inline constexpr WriteConcern kDefaultWriteConcern{WriteConcern::Kind::Reachable};
/// Returns how many of \a replicas have to hold the write. For Reachable that is the minimum, 1.
int requiredOf(const WriteConcern &concern, int replicas);
inline int majorityOf(int replicas)
{
    return replicas / 2 + 1;
}
/// Returns whether \a concern asks for a majority or more. Such requests are linearizable.
bool isStrong(const WriteConcern &concern, int replicas);
/// How many replicas are asked for what they hold before a read is answered.
using ReadConcern = WriteConcern;
/// Read `quorum`, `all` or a number from 1. A write also accepts `reachable`.
std::optional<WriteConcern> parseWriteConcern(QByteArrayView text);
std::optional<ReadConcern> parseReadConcern(QByteArrayView text);

/// How much work an update may be at the home of its key. Each effort has its own line there, so
/// that cheap updates never wait behind expensive ones. Sorted.
enum class Effort : quint8 {
    Light, ///< Microseconds, on the node thread.
    Short, ///< About a millisecond, on a second thread.
    Long,  ///< Any longer work, on a third thread.
    Slow,  ///< Only for transactions: seconds, on a fourth thread.
};
/// The number of efforts that an update can have.
inline constexpr std::size_t kEfforts = 3;

/// @name The purposes of a WriteRequest
/// @{
/// A write as a client has sent it.
struct ClientWrite
{
    bool operator==(const ClientWrite &) const = default;
};
/// A plain write that the home of its key decides, so that it keeps its order with updates.
struct OrderedWrite
{
    bool operator==(const OrderedWrite &) const = default;
};
/// A plain write that got its version before it went to its home. The home writes it only if that
/// version is above originOf() the current record.
struct StampedWrite
{
    Version version = {};
    bool operator==(const StampedWrite &) const = default;
};
/// One key of a deletion by prefix. It uses `clock` instead of a new one, and replaces only a value
/// with an older tag. Otherwise nothing is written, and the outcome has no version.
struct PrefixDeletion
{
    quint64 clock = 0;
    bool operator==(const PrefixDeletion &) const = default;
};
/// A PrefixDeletion that was stored under `version` and outbid, so that its home has to decide.
struct StampedDeletion
{
    quint64 clock = 0;
    Version version = {};
    bool operator==(const StampedDeletion &) const = default;
};
/// Asks the home for the settled record of the key, see WriteOutcome::records. Without a function
/// or a condition it changes nothing.
struct HomeRead
{
    bool operator==(const HomeRead &) const = default;
};
/// One step of a transaction, which `function` names. See transactions/step.h.
struct TransactionStep
{
    bool operator==(const TransactionStep &) const = default;
};
using Purpose = std::variant<ClientWrite, OrderedWrite, StampedWrite, PrefixDeletion,
                             StampedDeletion, HomeRead, TransactionStep>;
/// @}

/// A client's write. The REST layer has checked its limits. A put or delete without a condition is
/// a *plain write*. All others are *updates*: the home of the key decides them, see UpdateJudge.
struct WriteRequest
{
    using Outcome = struct WriteOutcome;
    QByteArray key = {};
    RecordKind kind = RecordKind::Value;
    QByteArray value = {};
    QByteArray contentType = {};
    std::optional<qint64> ttlMs = {};
    WriteConcern concern = {};
    WriteCondition condition = {};
    Purpose purpose = {};
    /// Durability at the coordinator, if it differs from that node's mode. The other members use
    /// their own mode.
    std::optional<Durability> durability = {};
    int timeoutMs = 3000;
    /// Name of the UpdateFunction that computes the new value. Empty: this is a put or delete.
    QByteArray function = {};
    std::vector<qint64> arguments = {}; ///< The arguments of that function. At most kArgumentsMax.
    qint64 expiresAtMs = 0; ///< The expiry of a put without `ttlMs`, in Unix ms. 0: never.
    Author author = {};     ///< The author that the history of the key shows.
    /// The least effort that its function needs. The home raises it for large values.
    Effort effort = Effort::Light;
    /// Updates with the same number wait in one line, and the lines take turns. 0: NodeService
    /// gives the request a number of its own.
    quint64 client = 0;
    bool isEviction = false; ///< See evictionWriter(). It is not sent to other members.
    /// For the first write of a WriteGroup: all must become visible in their order. If they cannot
    /// share one commit and one push, all are Rejected. It is not sent to other members.
    bool isInOrder = false;

    /// Returns when the value expires if it is written at \a wallMs. 0: never.
    [[nodiscard]] qint64 expiryAt(qint64 wallMs) const
    {
        return ttlMs ? wallMs + *ttlMs : expiresAtMs;
    }
    [[nodiscard]] bool isUpdate() const { return !function.isEmpty() || !condition.isEmpty(); }
    /// Whether only the home of its key may decide it.
    [[nodiscard]] bool isJudged() const
    {
        return isUpdate() || !(is<ClientWrite>() || is<PrefixDeletion>());
    }
    template <typename Kind>
    [[nodiscard]] bool is() const
    {
        return std::holds_alternative<Kind>(purpose);
    }
    /// Returns the clock of a PrefixDeletion or a StampedDeletion.
    [[nodiscard]] std::optional<quint64> deletionClock() const;
    /// Returns the version of a StampedWrite or a StampedDeletion.
    [[nodiscard]] std::optional<Version> stampedVersion() const;
    bool operator==(const WriteRequest &) const = default;
};

inline constexpr std::size_t kArgumentsMax = 8;
inline constexpr qsizetype kFunctionBytesMax = 32;

/// Writes that are stored with one append, and sent to each peer in one message, or in a few if
/// there are more than kGroupWritesMax. Not atomic: each has its own outcome. Those of one key
/// keep their order. Concern, durability and time-out are those of the first one. There must be at
/// least one.
struct WriteGroup
{
    using Outcome = std::vector<WriteOutcome>; ///< One outcome for each write, in their order.
    std::vector<WriteRequest> writes = {};
};

/// Return the size of keys and values.
inline qsizetype bytesOf(const WriteRequest &write)
{
    return write.key.size() + write.value.size();
}
qsizetype bytesOf(const std::vector<WriteRequest> &writes);

/// Limits for a group of writes in one turn: their number, and their bytes of keys and values. A
/// single write may have more bytes.
inline constexpr std::size_t kGroupWritesMax = 1000;
inline constexpr qsizetype kGroupBytesMax = qsizetype{1} << 20;

struct WriteOutcome
{
    enum class Status : quint8 {
        Done,            ///< Durable on `acked` replicas, at least `required`.
        TooFewReplicas,  ///< Only `acked` replicas had it in time. It may still spread: unknown.
        NotReady,        ///< This node cannot coordinate the write now. Nothing was changed.
        ClockOff,        ///< This node's clock is wrong. Nothing was changed.
        NoSpace,         ///< Disk or memory is full. Nothing was changed.
        Failed,          ///< The file could not be written.
        ConditionFailed, ///< `version` and `existed` describe the current value. Nothing was
                         ///< changed.
        Rejected,        ///< Its UpdateFunction has rejected it. Nothing was changed.
        Overloaded,      ///< A node has more work than it can do in time. Nothing was changed.
    };
    Status status = Status::Done;
    Version version = {};
    /// Whether the key had a value before. For a value in a group this is only known if another
    /// write of the key was under way: looking it up would take too long.
    bool existed = false;
    Durability durability = Durability::Sync;
    int acked = 0;
    int required = 1;
    int replicas = 1; ///< N, see Placement::replicasOf().
    QByteArray detail = {};
    std::optional<Version> tag = {};  ///< If set, clients get it instead of `version`, see tagOf().
    QByteArray reply = {};            ///< The reply of the UpdateFunction. Core does not read it.
    std::vector<Record> records = {}; ///< The record that a HomeRead has found.
    QByteArray notes = {};         ///< More from the UpdateFunction, which a node may do without.
    bool isBehindLongLock = false; ///< See kLongTransaction.
    bool operator==(const WriteOutcome &) const = default;
};
/// Returns the name in snake_case.
QByteArray toText(WriteOutcome::Status status);
/// Returns whether a node has refused the write and changed nothing, so that another one may try.
inline bool isRefusal(WriteOutcome::Status status)
{
    using Status = WriteOutcome::Status;
    return status == Status::NotReady || status == Status::NoSpace || status == Status::ClockOff ||
           status == Status::Overloaded;
}

/// The record that one node holds for a key.
struct ReplicaCopy
{
    bool isHeld = false; ///< True for a tombstone too. If false, the other fields mean nothing.
    Stamp stamp = {};
    RecordKind kind = RecordKind::Value;
    qint64 expiresAtMs = 0; ///< Unix ms, 0: never.
    qint64 valueBytes = 0;
    qint64 updatedAtMs = 0; ///< Unix ms.
    bool operator==(const ReplicaCopy &) const = default;
};

/// One member's answer to a ReplicaQuestion.
struct ReplicaView
{
    NodeId id = 0;
    QByteArray address = {}; ///< API address.
    MemberState state = MemberState::Alive;
    bool isSelf = false;
    QByteArray detail = {};               ///< Why there is no answer.
    std::optional<ReplicaCopy> copy = {}; ///< The answer.
    bool operator==(const ReplicaView &) const = default;
};

/// Asks every member for its copy of a key. Answered after \a timeoutMs at the latest.
struct ReplicaQuestion
{
    using Outcome = std::vector<ReplicaView>; ///< One for each member. Empty if this node refuses.
    QByteArray key = {};
    int timeoutMs = 3000;
    bool operator==(const ReplicaQuestion &) const = default;
};

/// A read that must not be answered from this node's table alone: it asks for several replicas, or
/// this node is not caught up, or it may lack a version that the client has seen.
struct ReadRequest
{
    using Outcome = struct ReadOutcome;
    QByteArray key = {};
    ReadConcern concern = {};
    std::optional<Version> atLeast = {}; ///< An older record is no answer.
    int timeoutMs = 3000;
    std::shared_ptr<base::Reservation> memory = {}; ///< Counts the value. Null: there is no limit.
    /// The version that this node has told its watches. An older record is the answer only if no
    /// member with that version answers.
    std::optional<Version> announced = {};
    /// For a quorum read: the version of a settled record, or zero for none. If it is still the
    /// newest, no record is returned. Such reads share their messages.
    std::optional<Version> expected = {};
    bool operator==(const ReadRequest &) const = default;
};

struct ReadOutcome
{
    enum class Status : quint8 {
        Done,           ///< `record` is the newest of `acked` replicas, at least `required`.
        TooFewReplicas, ///< Only `acked` replicas have answered, or the record did not arrive.
        TooOld,         ///< No reachable member has a record as new as `atLeast`.
        NotReady,       ///< This node is stopping or overloaded.
    };
    Status status = Status::Done;
    std::optional<Record> record = {}; ///< It can be a tombstone or expired.
    int acked = 0;
    int required = 1;
    int replicas = 1; ///< N, see Placement::replicasOf().
    QByteArray detail = {};
    /// Whether no later strong request can find an older record. A value that is settled counts as
    /// live, even if its expiry time passes before the client has it.
    bool isSettled = false;
    bool isStale = false;      ///< Neither a majority nor a member with a lease has answered.
    bool isAsExpected = false; ///< See ReadRequest::expected.
    bool isBehindLongLock = false; ///< See kLongTransaction.
    bool operator==(const ReadOutcome &) const = default;
};

/// Reads of several keys, each like a ReadRequest. The remaining keys get NotReady when the time is
/// up, or when more than limits::kBatchBytesMax were read. There must be at least one key.
struct ReadGroup
{
    using Outcome = std::vector<ReadOutcome>; ///< One outcome for each key, in their order.
    std::vector<QByteArray> keys = {};
    ReadConcern concern = {};
    int timeoutMs = 3000;
    std::shared_ptr<base::Reservation> memory = {}; ///< See ReadRequest.
    /// The least versions, by the index of the key. See ReadRequest.
    std::map<std::size_t, Version> atLeast = {};
    std::map<std::size_t, Version> announced = {}; ///< The same.
};

/// A page of keys that other members have to list, because this node is not caught up or has only
/// some partitions.
struct ListingRequest
{
    using Outcome = struct ListingOutcome;
    /// Its wall time is set by the member that answers. With `hasDead`, a majority is asked for
    /// keys and values, see MajorityLister. The outcome still has only live keys.
    ListQuery query = {};
    bool hasValues = false; ///< Whether values are wanted, up to limits::kValuePageBytesMax.
    int timeoutMs = 3000;
    /// Partitions without a reachable member are left out. Otherwise they make the listing fail.
    bool mayBePartial = false;
    /// The page is from this snapshot, whose prefix must cover that of the query.
    std::optional<SnapshotId> snapshot = {};
    quint64 token = 0; ///< The token for which the snapshot was opened.
    /// An earlier snapshot that `snapshot` follows. The page has only the keys that may differ, and
    /// a row without a value for those that are gone. It fails or has more if those are too many.
    std::optional<SnapshotId> changedSince = {};
    bool operator==(const ListingRequest &) const = default;
};

struct ListingOutcome
{
    std::optional<ListedPage> page = {}; ///< The page of a member that is caught up.
    QByteArray detail = {};              ///< Why there is no page.
    bool isStale = false;                ///< A member has listed that may lack acknowledged writes.
    int withoutMajority = 0; ///< MajorityLister: partitions that no majority has listed.
    int unread = 0;          ///< Partitions that no member has listed.
    /// MajorityLister: the keys, also deleted ones, on which the members that were asked differ.
    int keysDiffering = 0;
    bool hasSnapshotEnded = false; ///< It is of no use to ask for this page again.
    bool operator==(const ListingOutcome &) const = default;
};

/// Opens a snapshot of the keys below a prefix, see SnapshotOpener.
struct SnapshotRequest
{
    using Outcome = struct SnapshotOutcome;
    QByteArray prefix = {};
    quint64 token = 0; ///< The client's token. Only it can use the snapshot.
    int timeoutMs = 3000;
};

struct SnapshotOutcome
{
    enum class Status : quint8 {
        Open,
        LowLevel,    ///< The cluster is below kSnapshotLevel.
        SlowNetwork, ///< The round trips are too long for leases.
        NoMajority,
        Refused, ///< Another try may succeed.
    };
    Status status = Status::Open;
    SnapshotId id = {};
    qint64 wallMs = 0; ///< Its time, which decides what has expired.
    QByteArray detail = {};
};

/// Says that a reader no longer needs its snapshot.
struct EndSnapshot
{
    using Outcome = std::monostate;
    SnapshotId id = {};
    quint64 token = 0;
};

/// Asks for the clock of a PrefixDeletion, see ClockCut.
struct CutRequest
{
    using Outcome = struct CutOutcome;
    int timeoutMs = 3000;
};

struct CutOutcome
{
    quint64 clock = 0; ///< 0: the request was refused.
    bool hasMajority = false;
    QByteArray detail = {};
};

/// Waits until this node has all acknowledged writes of its partitions, see WriteWaits.
struct WaitForWrites
{
    using Outcome = bool; ///< Whether it has them.
    int timeoutMs = 2000;
};

/// An operator's command to one node. Answered immediately, except for Leave, Revoke and Compact.
struct OperatorRequest
{
    using Outcome = struct OperatorOutcome;
    enum class Kind : quint8 {
        Forget,  ///< Removes `member`, which is down, permanently. 0: all members that are down.
        Repair,  ///< Compares the records with those of every linked member now.
        Leave,   ///< This node hands over its data and leaves permanently.
        Revoke,  ///< All members refuse `token` from now on, see Revocations.
        Copies,  ///< The cluster keeps `copies` copies of each key from now on.
        History, ///< The keys of a prefix keep as many versions as `history` says.
        Compact, ///< All members compact their files after `erasure`, see CompactionInquiry.
        Cache,   ///< A prefix becomes a cache or stops being one, as `cache` says.
    };
    Kind kind = Kind::Repair;
    NodeId member = 0;
    RevokedToken token = {};
    bool isForced = false;    ///< Forget: also if this node reaches no majority, or keys are lost.
    int copies = 0;           ///< The new number, from kCopiesMin to limits::kMembersMax.
    HistoryRule history = {}; ///< The new rule, without a clock.
    quint64 erasure = 0;      ///< Compact: a random number for the erasure.
    int timeoutMs = 0; ///< Compact: the answer is NotInTime after so long, and the members go on.
    CacheRule cache = {};   ///< The new rule, without a clock.
    ErasedKeys erased = {}; ///< Compact: the members remove these from their other files.
    bool operator==(const OperatorRequest &) const = default;
};

struct OperatorOutcome
{
    enum class Status : quint8 { Done, UnknownMember, Conflict, NotInTime };
    Status status = Status::Done;
    QByteArray detail = {}; ///< Why it failed, or what it means, for the operator.
    /// Repair: members that are compared. Leave: members that have all the data. Revoke: members
    /// that refuse the token. Copies: members that will have each key.
    int members = 0;
    /// Revoke: the API addresses of the others.
    std::vector<QByteArray> notReached = {};
    bool isOnDisk = true; ///< Revoke: one of the members that refuse the token has a data file.
    /// Forget: when this node last heard the member, Unix ms. Nothing if not since its own start.
    std::optional<qint64> contactMs = {};
    /// Forget: when the last complete anti-entropy session with the member began. Other members
    /// hold all the records that it had then.
    std::optional<qint64> comparedMs = {};
    int partitionsEqual = 0; ///< Equal partitions, of 256, at the start of that session.
    bool operator==(const OperatorOutcome &) const = default;
};

struct TransactionRequest; // See transaction.h.

/// Every kind of request, each in the form `Form<Request>`. A new operation needs a request with
/// its Outcome above, a line here, and a handler in core::Node.
template <template <typename> typename Form, typename... Others>
using ForEachRequest =
    std::variant<Others..., Form<WriteRequest>, Form<WriteGroup>, Form<ReadRequest>,
                 Form<ReadGroup>, Form<ListingRequest>, Form<WaitForWrites>, Form<ReplicaQuestion>,
                 Form<OperatorRequest>, Form<TransactionRequest>, Form<SnapshotRequest>,
                 Form<EndSnapshot>, Form<CutRequest>>;

/// Each returns the outcome of a request that this node does not accept now. \a why is for people.
WriteOutcome refusalOf(const WriteRequest &request, const QByteArray &why);
std::vector<WriteOutcome> refusalOf(const WriteGroup &group, const QByteArray &why);
ReadOutcome refusalOf(const ReadRequest &request, const QByteArray &why);
std::vector<ReadOutcome> refusalOf(const ReadGroup &group, const QByteArray &why);
ListingOutcome refusalOf(const ListingRequest &request, const QByteArray &why);
SnapshotOutcome refusalOf(const SnapshotRequest &request, const QByteArray &why);
std::monostate refusalOf(const EndSnapshot &request, const QByteArray &why);
CutOutcome refusalOf(const CutRequest &request, const QByteArray &why);
bool refusalOf(const WaitForWrites &request, const QByteArray &why);
std::vector<ReplicaView> refusalOf(const ReplicaQuestion &question, const QByteArray &why);
OperatorOutcome refusalOf(const OperatorRequest &request, const QByteArray &why);
/// The same for a node that has too much to do.
template <typename Request>
typename Request::Outcome overloadOf(const Request &request, const QByteArray &why)
{
    auto outcome = refusalOf(request, why);
    if constexpr (std::is_same_v<Request, WriteRequest>) {
        outcome.status = WriteOutcome::Status::Overloaded;
    } else if constexpr (std::is_same_v<Request, TransactionRequest>) {
        outcome.written.status = WriteOutcome::Status::Overloaded;
    } else if constexpr (std::is_same_v<Request, WriteGroup>) {
        for (WriteOutcome &each : outcome)
            each.status = WriteOutcome::Status::Overloaded;
    }
    return outcome;
}

} // namespace dynakv::core

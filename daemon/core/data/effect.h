// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/event.h"
#include "daemon/core/data/purge_bound.h"
#include "daemon/core/data/time.h"
#include "daemon/core/data/transaction.h"

#include <functional>
#include <variant>
#include <vector>

/// Everything that a core::Node can ask its driver to do. The driver carries effects out in their
/// order. Nothing changes an effect after it was emitted.
namespace dynakv::core {

class TableView;

/// Connects to a cluster address. A host name is resolved at each dial. Answered by LinkOpened, or
/// by DialFailed after kDialTimeoutMs at the latest.
struct Dial
{
    DialId dial = 0;
    base::Endpoint target = {};
    /// Number of earlier dials of this target. Each one starts with another address of its name, so
    /// that all machines of that name are reached.
    int turn = 0;
};

/// Closes a connection after the messages already sent on it were delivered, or after a second.
struct CloseLink
{
    LinkId link = 0;
};

/// For kOwnLink, the driver passes the message to this node in a later turn, as Received.
struct Send
{
    LinkId link = 0;
    Message message = {};
    qint64 waitMs = 0; ///< How long a client still waits for this message. 0: not known.
};

/// Appends records to the file, and applies them to the table once they are durable. Answered by
/// Committed. A record that is older than the one in the table is not applied, and counts as done.
struct Append
{
    Ticket ticket = 0;
    std::vector<Record> records = {};
    /// Whether the records come from another node, or renew a lock. They may use the memory and
    /// the disk reserve, which clients' values may not.
    bool mayUseReserve = false;
    std::optional<Durability> durability = {}; ///< If it differs from the one of the file.
    /// A partition whose records are removed instead. They do not return at the next start.
    std::optional<quint8> dropped = {};
    /// Values that `records` delete, see Doubts. They are first saved to a file for the operator.
    /// If that fails, so does the Append.
    std::vector<Record> doubtful = {};
};

/// Continues background work in a later turn. Answered by Resumed once the driver has handled what
/// already waits and the node has time.
struct Resume
{
    Ticket ticket = 0;
};

/// Runs update functions on the thread for `effort`, which is not Effort::Light. Answered by
/// Computed. `work` uses nothing of the node but its NodeConfig. It calls `hasTime` between two
/// functions, and ends if that returns false.
struct Compute
{
    Ticket ticket = 0;
    Effort effort = Effort::Short;
    std::function<void(const std::function<bool()> &hasTime)> work = {};
};

struct SaveState
{
    quint64 revision = 0;
    PersistedState state = {};
};

/// Answers Requested<Request>.
template <typename Request>
struct Answered
{
    RequestId request = 0;
    typename Request::Outcome outcome = {};
};

/// A member asks for a page of the table. The driver reads it on another thread, since a large page
/// takes too long for a turn, and sends the ListReply on \a link. For kOwnLink it passes the reply
/// to this node, as Received.
struct AnswerListing
{
    LinkId link = 0;
    ListRequest request = {};
    std::shared_ptr<TableView> view = {}; ///< If the page is from a view, see pageOf().
};

/// A member asks for the compaction after an erasure. The driver begins it unless it has already,
/// and sends the CompactionReply as for AnswerListing.
struct AnswerCompaction
{
    LinkId link = 0;
    CompactionRequest request = {};
};

/// Publishes Node::view(), which has changed.
struct ViewChanged
{
};

/// Publishes Node::lease(), which has changed. That happens several times a second.
struct LeaseChanged
{
};

/// Rebuilds the table's hash tree, which depends on the cluster id, before the next event.
struct ClusterIdChanged
{
    quint64 clusterId = 0;
};

/// Removes the records that isPurgeable() from the table. The clock in \a upTo is on the disk.
struct Purge
{
    PurgeBound upTo = {};
};

struct Log
{
    enum class Level : quint8 { Debug, Info, Warning };
    Level level = Level::Info;
    QByteArray text = {};
};

using AnyEffect =
    ForEachRequest<Answered, Dial, CloseLink, Send, Append, SaveState, AnswerListing, ViewChanged,
                   LeaseChanged, ClusterIdChanged, Purge, Log, Resume, Compute, AnswerCompaction>;
/// One effect. Copying and moving are compiled in effect.cpp alone, as those of Message are.
struct Effect : AnyEffect
{
    using AnyEffect::AnyEffect;
    Effect(const Effect &other);
    Effect(Effect &&other) noexcept;
    Effect &operator=(const Effect &other);
    Effect &operator=(Effect &&other) noexcept;
    ~Effect();
};
using Effects = std::vector<Effect>;

inline constexpr int kDialTimeoutMs = 2000;
inline constexpr int kTickMs = 100;

} // namespace dynakv::core

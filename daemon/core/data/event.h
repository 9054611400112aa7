// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"
#include "daemon/core/data/requests.h"
#include "daemon/core/data/transaction.h"

#include <variant>
#include <vector>

/// Everything that can happen to a core::Node.
namespace dynakv::core {

using LinkId = quint64;    ///< Chosen by the driver, never reused in one process.
using DialId = quint64;    ///< Chosen by core.
using Ticket = quint64;    ///< Chosen by core.
using RequestId = quint64; ///< Chosen by the driver.

inline constexpr LinkId kOwnLink = 0; ///< Stands for this node. Real links have numbers from 1.

/// The state of the data file and its disk.
struct DiskUse
{
    quint32 usedPermille = 0;        ///< The used share of the disk. 0: not known.
    QByteArray whyFull = {};         ///< Why clients' values are refused. Empty: they are not.
    QByteArray broken = {};          ///< Why nothing can be written. Empty: it can.
    QByteArray whyNotCompacted = {}; ///< Why the last compaction failed. Empty: it did not.
    qint64 freeBytes = -1;           ///< Free space for values, in bytes. -1: not known.
    bool refusesCopies = false;      ///< Not even a small value of another member fits.
    qint64 heldBytes = -1; ///< RecordSource::byteCount() at the time of freeBytes. -1: not known.
};

/// The load of the REST API, and what needs attention there.
struct ApiState
{
    QByteArray certificateWarning = {}; ///< About the expiry of --tls-cert. Empty: none.
    bool wasFull = false;               ///< It could not accept new clients lately.
    quint32 requestsPerSecond = 0;      ///< The rate of key requests, batches and Redis commands.
    quint32 meanLatencyUs = 0;          ///< Their mean time until the answer.
    bool isImporting = false;           ///< See ProblemKind::Importing.
    quint16 redisPort = 0;              ///< 0: the node has no Redis port.
    /// Names the tokens in use that expire soon, for people. Empty: there is none.
    QByteArray tokenWarning = {};
    QByteArray doubtfulFile = {}; ///< The path of the file with Append::doubtful, if it exists.
    base::api::RedisRefusals redisRefusals = {}; ///< At most kRedisRefusalKindsMax.
    QByteArray limitWarning = {};                ///< See base::WritesBeyondLimit::warning().
};

/// Comes every kTickMs, or later if the driver was busy.
struct Tick
{
    DiskUse disk = {};
    /// Links on which data waits to be sent, or a large message is arriving. On a slow line that
    /// takes minutes, so this tick does not count towards the time-outs of repairs there.
    std::vector<LinkId> busyLinks = {};
    ApiState api = {};
    /// Links on which a part of a message has arrived since the last tick, or which the driver does
    /// not read now. They are not silent.
    std::vector<LinkId> receivingLinks = {};
};

/// A connection is open. If this node opened it, \a dial is the id of the Dial effect.
struct LinkOpened
{
    LinkId link = 0;
    bool isOutgoing = false;
    DialId dial = 0;
    QByteArray localHost = {}; ///< IP address at which the peer can reach this node. Empty: none.
    QByteArray peerHost = {};  ///< IP address of the other end of the socket.
    /// How many machines the name that was dialled may stand for: the number of its IP addresses.
    int addresses = 1;
};

/// The connection was closed by the peer or has failed. Not sent for a link that core has closed.
struct LinkClosed
{
    LinkId link = 0;
    QByteArray fault = {}; ///< What the peer did wrong, for an operator. Empty: nothing.
};

struct DialFailed
{
    enum class Reason : quint8 {
        Refused, ///< The host is up, but no process listens there: the node does not run.
        TimedOut,
        Unreachable,
        UnknownName,
        NoNameServer, ///< The look-up of the name has not ended in time.
        Other,
    };
    DialId dial = 0;
    Reason reason = Reason::Other;
};

struct Received
{
    LinkId link = 0;
    Message message = {};
};

/// The link's send queue was full: some Push messages were dropped, and more may be. Requests and
/// replies that were dropped too are repeated by the node that waits for them.
struct LinkOverflowed
{
    LinkId link = 0;
    bool isOver = false; ///< The queue has space again, and drops nothing until the next event.
};

/// A request. A client gets Answered<Request> with the same number.
template <typename Request>
struct Requested
{
    RequestId request = 0;
    Request what = {};
};

/// Single writes that have arrived at the same time. Each has its own outcome, as if it had come
/// alone, but they may share a commit and a push.
struct RequestedTogether
{
    std::vector<Requested<WriteRequest>> writes = {};
};

/// An Append has ended. On success the table holds each record, or a newer one of the same key.
/// Appends of the same durability end in their order. One with a weaker durability may end before
/// an earlier one that still waits for the disk.
struct Committed
{
    enum class Result : quint8 { Done, NoSpace, Failed };
    Ticket ticket = 0;
    Result result = Result::Done;
    Durability durability = Durability::Sync; ///< How durable the records are now.
    QByteArray detail = {};
};

/// Answers a Resume effect.
struct Resumed
{
    Ticket ticket = 0;
};

/// Answers a Compute effect.
struct Computed
{
    Ticket ticket = 0;
};

/// Answers a SaveState effect.
struct StateSaved
{
    quint64 revision = 0;
    bool isSaved = false;
    bool isDiskFull = false; ///< The reason, if it was not saved.
};

/// The process will end soon. The node sends kIsStopping to its peers, and refuses new forwarded
/// writes.
struct Stopping
{
};

/// The event that brings a request. Single writes always arrive as RequestedTogether.
template <typename Request>
using RequestEvent = std::conditional_t<std::is_same_v<Request, WriteRequest>, RequestedTogether,
                                        Requested<Request>>;

using Event = ForEachRequest<RequestEvent, Tick, LinkOpened, LinkClosed, DialFailed, Received,
                             LinkOverflowed, Committed, StateSaved, Resumed, Computed, Stopping>;

} // namespace dynakv::core

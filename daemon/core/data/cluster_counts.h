// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/histogram.h"

#include <array>
#include <vector>

namespace dynakv::core {

/// How many values WriteOutcome::Status has.
inline constexpr std::size_t kWriteStatuses = 9;

/// Anti-entropy led by this node.
struct SyncCounts
{
    qint64 completed = 0;
    qint64 failed = 0;
    qint64 outOfSpace = 0; ///< Ended, but this node had no space for every record that it lacked.
    qint64 fetched = 0;    ///< Records.
    qint64 pushed = 0;     ///< Records.
    bool operator==(const SyncCounts &) const = default;
};

/// Hints: keys of this node's writes that another member missed.
struct HintCounts
{
    qint64 replayed = 0; ///< The member has stored the record.
    qint64 dropped = 0;  ///< There was no space for the hint. Anti-entropy repairs the key.
    bool operator==(const HintCounts &) const = default;
};

/// Messages of one kind of the cluster protocol.
struct MessageCount
{
    const char *kind = "";
    qint64 sent = 0;
    qint64 received = 0;
    bool operator==(const MessageCount &) const = default;
};

struct TrafficCounts
{
    std::vector<MessageCount> messages = {}; ///< One for each kind.
    qint64 bytesSent = 0;                    ///< Written to sockets.
    qint64 bytesReceived = 0;
    qint64 overflows = 0;   ///< Times that a send queue was full and records were dropped.
    qint64 faults = 0;      ///< Links closed because the peer broke the protocol.
    qint64 dialsFailed = 0; ///< Failed attempts to connect to another node.
    qint64 links = 0;       ///< Open now.
    bool operator==(const TrafficCounts &) const = default;
};

/// What the driver of core::Node counts.
struct DriverCounts
{
    TrafficCounts traffic = {};
    /// The number of writes with each WriteOutcome::Status.
    std::array<qint64, kWriteStatuses> writes = {};
    base::HistogramCounts turnUs = {};     ///< Time that the node thread was busy without a break.
    base::HistogramCounts tickLateUs = {}; ///< Delay of its timer.
    bool operator==(const DriverCounts &) const = default;
};

/// Everything that a node counts since its start. Published with the ClusterView, so up to a second
/// old.
struct ClusterCounts : DriverCounts
{
    SyncCounts syncs = {};
    HintCounts hints = {};
    qint64 refusedRecords = 0; ///< Records that a peer sent although they were purged here.
    qint64 evictedKeys = 0;    ///< Keys of caches that this node has deleted.
    qint64 commits = 0;        ///< Of the transactions that this node has coordinated.
    qint64 attempts = 0;       ///< The attempts that those have shared.
    qint64 conflicts = 0;      ///< See Transactions::conflictCount().
    qint64 views = 0;          ///< Open now, see ViewHolder.
    qint64 viewBytes = 0;      ///< The memory of the records that they keep.
    qint64 settledLocks = 0;   ///< See LockSettler::settledCount().
    bool operator==(const ClusterCounts &) const = default;
};

} // namespace dynakv::core

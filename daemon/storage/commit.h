// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/event.h"

#include <QByteArray>

#include <map>
#include <optional>
#include <vector>

namespace dynakv::storage {

/// Small named values that belong to the node itself, such as its identity and the member table.
/// The last value written for a name is the valid one.
using Metas = std::map<QByteArray, QByteArray>;

/// Name of the meta of a file that was recovered after it lost acknowledged data. Its value
/// describes the loss for people. The next start stores in the node's state that data may be
/// missing, and empties this value.
inline constexpr QByteArrayView kLossMetaName("loss");

/// Name of the meta with the feature level of the cluster, as decimal text. No program reads a file
/// whose level it does not know.
inline constexpr QByteArrayView kLevelMetaName("level");

/// The result of opening the file, for operators.
struct OpenReport
{
    bool isNew = false;     ///< There was no storage.db; an empty one was created.
    qint64 records = 0;     ///< Records read, including superseded ones.
    qint64 baseRecords = 0; ///< Records read from the base section.
    qint64 fileBytes = 0;   ///< The size without the space reserved after the log.
    quint64 generation = 1;
    bool isSuperblockDamaged = false; ///< One of the two copies is damaged; the other one was used.
    bool mayLack = false;             ///< Writes that this node acknowledged may be missing.
    qint64 tornBytes = 0; ///< Size of the torn tail that was cut off; 0 if there was none.
    bool operator==(const OpenReport &) const = default;
};

/// Records and metas to be written atomically: after a crash either all of them are there or none.
///
/// Records must respect the limits in shared/base/limits.h, metas those in frame_codec.h, and the
/// whole request 64 MiB. A request that exceeds a limit fails without affecting others.
struct CommitRequest
{
    std::vector<core::Record> records = {};
    Metas metas = {};
    /// Durability of this request, if it differs from the mode of the storage.
    std::optional<core::Durability> durability = {};
    /// Whether its values may use a part of the disk reserve, see DiskReserve. If they do not fit,
    /// the request fails with NoSpace, but its tombstones are still stored.
    bool mayUseReserve = true;
    /// A partition whose records are all removed, from the table and for every later start. Such a
    /// request has no records.
    std::optional<quint8> dropped = {};
};

struct CommitResult
{
    using Status = core::Committed::Result;
    Status status = Status::Done;
    core::Durability durability = core::Durability::Sync;
    QByteArray detail = {};
    bool operator==(const CommitResult &) const = default;
};

} // namespace dynakv::storage

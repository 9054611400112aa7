// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/version.h"

#include <QByteArray>

#include <optional>
#include <QByteArrayView>

namespace dynakv::core {

enum class RecordKind : quint8 { Value = 0, Tombstone = 1 };

/// What the cluster holds for one key. File and cluster protocol have the same fields.
struct Record
{
    QByteArray key = {}; ///< 1 to 1024 bytes, any.
    RecordKind kind = RecordKind::Value;
    Version version = {};
    qint64 expiresAtMs = 0;      ///< Unix ms, 0: never. An expired record counts as a tombstone.
    QByteArray contentType = {}; ///< Empty: `value` is JSON text. Else the value's media type.
    QByteArray context = {};     ///< See tagOf(), originOf() and lockOf().
    QByteArray value = {};       ///< Empty for a tombstone.
    quint32 aheadS = 0;          ///< See setUpdatedAt().
    /// Whether this node stored the record without accepting it, see Acceptor. Each node has its
    /// own mark, so hashes and anti-entropy sessions ignore it.
    bool isCopy = false;

    [[nodiscard]] bool isLive(qint64 wallMs) const
    {
        return kind == RecordKind::Value && (expiresAtMs == 0 || wallMs < expiresAtMs);
    }
    [[nodiscard]] bool isExpired(qint64 wallMs) const
    {
        return kind == RecordKind::Value && !isLive(wallMs);
    }
    /// Sets the Unix time of the write. The version must be set before. Its clock is for order
    /// only, and can be ahead of real time. The record keeps by how many seconds it is.
    void setUpdatedAt(qint64 wallMs);
    /// Sets what tagOf() and originOf() return. The version must be set before.
    void setTagAndOrigin(const Version &tag, const Version &origin);
    /// Gives the record a new version. Its tag, origin, lock and the time of its write stay.
    void takeOver(const Version &newVersion);
    bool operator==(const Record &other) const;
};

/// A record that does not own its bytes. Their owner must keep them while it is used.
struct RecordView
{
    QByteArrayView key = {};
    RecordKind kind = RecordKind::Value;
    Version version = {};
    qint64 expiresAtMs = 0;
    QByteArrayView contentType = {};
    QByteArrayView context = {};
    QByteArrayView value = {};
    quint32 aheadS = 0;
    bool isCopy = false;

    [[nodiscard]] bool isLive(qint64 wallMs) const
    {
        return kind == RecordKind::Value && (expiresAtMs == 0 || wallMs < expiresAtMs);
    }
    /// Returns a copy that owns its bytes.
    [[nodiscard]] Record toRecord() const;
    bool operator==(const RecordView &) const = default;
};

RecordView viewOf(const Record &record);

/// Returns the version under which the value was first written. Clients see only this version, as
/// ETag. It differs from `version` after Record::takeOver().
Version tagOf(const RecordView &record);
Version tagOf(const Record &record);
/// Returns the version of the last plain write in the history of \a record: of the put or delete
/// without a condition from which all later updates were computed. Zero if there was none.
Version originOf(const Record &record);

/// Returns when \a record was written, Unix ms. At most a second too late.
template <typename R>
qint64 updatedAtMsOf(const R &record)
{
    if constexpr (requires { record.context; })
        return tagOf(record).clockMs() - qint64{record.aheadS} * 1000;
    else
        return record.version.clockMs() - qint64{record.aheadS} * 1000;
}

/// Returns the XXH3-64 of kind, expiry, content type, context and value.
quint64 contentHashOf(const RecordView &record);
quint64 contentHashOf(const Record &record);

/// Order of the records of one key: version, then content hash. Two records only have the same
/// version if a virtual machine went on twice from one snapshot of its memory. Even then all
/// replicas keep the same one.
struct Stamp
{
    Version version = {};
    quint64 contentHash = 0;
    auto operator<=>(const Stamp &) const = default;
};

/// The newest version of a key, and whether a read would find a value.
struct KeyState
{
    Version version = {}; ///< Zero if there is no record.
    bool isLive = false;
    bool operator==(const KeyState &) const = default;
};

Stamp stampOf(const RecordView &record);
Stamp stampOf(const Record &record);

} // namespace dynakv::core

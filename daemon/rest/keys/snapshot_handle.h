// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/snapshot_id.h"
#include "daemon/rest/watch/watch_event.h"

namespace dynakv::rest {

/// What a client gets as the id of a snapshot. It is no secret: the members answer only for the
/// token and the prefix of the snapshot.
struct SnapshotHandle
{
    core::SnapshotId id = {};
    quint16 prefixBytes = 0;
    quint64 prefixHash = 0;
    bool endsWithList = false; ///< It was opened for one list, whose last page ends it.

    static SnapshotHandle of(core::SnapshotId id, QByteArrayView prefix, bool endsWithList);
    /// Whether the snapshot has all keys below \a prefix.
    [[nodiscard]] bool covers(QByteArrayView prefix) const;
    /// Returns base64url.
    [[nodiscard]] QByteArray toText() const;
    static std::optional<SnapshotHandle> fromText(QByteArrayView text);
};

/// Returns where a watch can begin that must miss no change after the snapshot \a id. \a before was
/// this node's place before the snapshot was opened.
EventId eventIdOf(const core::SnapshotId &id, const EventId &before, const core::ClusterView &view);

} // namespace dynakv::rest

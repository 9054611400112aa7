// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/snapshot_handle.h"

#include "daemon/core/data/cluster_view.h"
#include "shared/base/limits.h"

#include <QDataStream>
#include <QIODevice>

#include <algorithm>

namespace dynakv::rest {

SnapshotHandle SnapshotHandle::of(core::SnapshotId id, QByteArrayView prefix, bool endsWithList)
{
    return {std::move(id), static_cast<quint16>(prefix.size()), core::hashBytes(prefix, 0),
            endsWithList};
}

bool SnapshotHandle::covers(QByteArrayView prefix) const
{
    return prefix.size() >= prefixBytes &&
           core::hashBytes(prefix.first(prefixBytes), 0) == prefixHash;
}

QByteArray SnapshotHandle::toText() const
{
    QByteArray bytes;
    QDataStream out(&bytes, QIODevice::WriteOnly);
    out << endsWithList << id.view << id.reader << id.split << prefixBytes << prefixHash;
    for (const auto &[node, mark] : id.holders)
        out << node << mark;
    return bytes.toBase64(QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals);
}

std::optional<SnapshotHandle> SnapshotHandle::fromText(QByteArrayView text)
{
    QDataStream in(QByteArray::fromBase64(text.toByteArray(), QByteArray::Base64UrlEncoding));
    SnapshotHandle handle;
    core::SnapshotId &id = handle.id;
    in >> handle.endsWithList >> id.view >> id.reader >> id.split >> handle.prefixBytes >>
        handle.prefixHash;
    while (!in.atEnd() && in.status() == QDataStream::Ok) {
        auto &[node, mark] = id.holders.emplace_back();
        in >> node >> mark;
    }
    const bool isSorted =
        std::ranges::adjacent_find(id.holders, std::greater_equal(),
                                   &core::SnapshotId::Holder::node) == id.holders.end();
    if (in.status() != QDataStream::Ok || id.view == 0 || id.holders.empty() || !isSorted ||
        std::ssize(id.holders) > base::limits::kMembersMax)
        return std::nullopt;
    return handle;
}

/// If this node has all keys, another member may lack a write whose event is before that place.
/// The watch then starts with a `reset`.
EventId eventIdOf(const core::SnapshotId &id, const EventId &before, const core::ClusterView &view)
{
    const bool isOwn = id.holders.size() == 1 && id.holders.front().node == view.self;
    return isOwn || !view.placement.hasAllKeys() ? before : EventId();
}

} // namespace dynakv::rest

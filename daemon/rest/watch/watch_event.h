// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/cluster_view.h"
#include "daemon/core/data/record.h"
#include "daemon/table/table.h"

#include <QByteArray>

#include <optional>

/// Writes the text of `GET /v1/watch`: server-sent events (WHATWG HTML standard).
namespace dynakv::rest {

/// A position in the change log of one run of a node. Clients see it as 32 hex digits, and
/// `:<clock>` with 16 hex digits if the clock is known, or `-<sinceNs>`. The first part is
/// encrypted, and only this process can read it: `seq` would tell how many changes there were, also
/// of keys that the client may not read.
struct EventId
{
    quint64 boot = 0;
    quint64 seq = 0; ///< The last change that the client has seen.
    /// Every change of the cluster up to this clock comes before that position. So the client can
    /// go on at another node, with the changes after this clock. 0: not known.
    quint64 clock = 0;
    /// Only with a layout, instead of the clock. The client needs the changes that other members
    /// have applied since then, see table::WatchDemand.
    qint64 sinceNs = 0;

    [[nodiscard]] QByteArray toText() const;
    static std::optional<EventId> fromText(QByteArrayView text);
    bool operator==(const EventId &) const = default;
};

/// Returns the id for a listing that is about to begin.
EventId idBeforeListing(const table::Table &table, const core::ClusterView &view);

/// Largest value that is sent with its event.
inline constexpr qsizetype kWatchValueBytesMax = 64 * 1024;

/// Appends an event. \a record is null if the value is not wanted or has changed since.
void appendChange(QByteArray &text, EventId id, const table::KeyChange &change,
                  const core::Record *record);
/// Appends a `bookmark` event: the client has seen all of its changes up to \a id.
void appendBookmark(QByteArray &text, EventId id);
/// Appends a `reset` event: changes before \a id may be missing. \a reason is a word for programs.
void appendReset(QByteArray &text, EventId id, QByteArrayView reason);
/// Appends a comment, which keeps the connection alive.
void appendComment(QByteArray &text);

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"

#include <QHash>
#include <QMap>
#include <QList>
#include <QString>

namespace dynakv::admin {

/// Partitions go from one member to another. Both are named by their ids.
struct NodeMove
{
    QByteArray from = {};
    QByteArray to = {};
    bool operator==(const NodeMove &) const = default;
    bool operator<(const NodeMove &other) const
    {
        return std::tie(from, to) < std::tie(other.from, other.to);
    }
};

/// Remembers what the window has seen of a cluster: the load of each member, and what has changed.
/// Nodes keep no such history.
class ClusterHistory
{
public:
    /// Samples are kept for this long.
    static constexpr qint64 kSpanMs = 120'000;

    /// A move is shown for so long after its end, because a small one takes less than a second.
    static constexpr qint64 kMoveShownMs = 5000;

    struct Sample
    {
        qint64 atMs = 0;
        qint64 requestsPerSecond = 0;
        qint64 meanLatencyUs = 0;
    };
    struct Event
    {
        enum class Kind : quint8 { Connected, Joined, Down, Back, Left, Moving, Moved };
        Kind kind = Kind::Joined;
        QString text = {};
    };

    /// Takes the next status, and returns what has changed since the one before. \a nowMs is any
    /// monotonic time.
    QList<Event> add(const base::api::ClusterStatus &status, qint64 nowMs);
    /// Notes that there is no status. Returns an event with \a why, once for each outage.
    QList<Event> addOutage(const QString &why);
    /// Returns the samples of a member, the oldest first. There are none while it is not reached.
    [[nodiscard]] QList<Sample> samplesOf(const QByteArray &id) const
    {
        return m_samples.value(id);
    }

    /// Returns the moves that are under way or have just ended.
    [[nodiscard]] QList<NodeMove> moves() const { return m_moves.keys(); }

private:
    void noteMoves(const base::api::ClusterStatus &status, qint64 nowMs);

    /// The state of each member id: `alive`, `down` or `left`.
    QHash<QByteArray, QByteArray> m_states;
    QHash<QByteArray, QList<Sample>> m_samples;
    QList<base::api::GroupStatus> m_groups; ///< Those of the last status.
    QMap<NodeMove, qint64> m_moves;         ///< When each move was last seen.
    bool m_isMoving = false;
    bool m_isOutage = false;
};

/// Returns a mean latency in ms, without the unit. Nodes do not time the Redis commands that they
/// answer immediately, so the smallest result is `< 0.01`.
QString displayLatency(double ms);

} // namespace dynakv::admin

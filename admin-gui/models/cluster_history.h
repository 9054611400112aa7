// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"

#include <QHash>
#include <QList>
#include <QString>

namespace dynakv::admin {

/// Remembers what the window has seen of a cluster: the load of each member, and what has changed.
/// Nodes keep no such history.
class ClusterHistory
{
public:
    /// Samples are kept for this long.
    static constexpr qint64 kSpanMs = 120'000;

    struct Sample
    {
        qint64 atMs = 0;
        qint64 requestsPerSecond = 0;
        qint64 meanLatencyUs = 0;
    };
    struct Event
    {
        enum class Kind : quint8 { Joined, Down, Back, Left, Moving, Moved };
        Kind kind = Kind::Joined;
        QString text = {};
    };

    /// Takes the next status, and returns what has changed since the one before. \a nowMs is any
    /// monotonic time.
    QList<Event> add(const base::api::ClusterStatus &status, qint64 nowMs);
    /// Returns the samples of a member, the oldest first. There are none while it is not reached.
    [[nodiscard]] QList<Sample> samplesOf(const QByteArray &id) const
    {
        return m_samples.value(id);
    }

private:
    /// The state of each member id: `alive`, `down` or `left`.
    QHash<QByteArray, QByteArray> m_states;
    QHash<QByteArray, QList<Sample>> m_samples;
    bool m_isMoving = false;
};

} // namespace dynakv::admin

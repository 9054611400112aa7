// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/models/cluster_history.h"

#include "admin-gui/models/display_text.h"

#include <utility>

namespace dynakv::admin {

QList<ClusterHistory::Event> ClusterHistory::add(const base::api::ClusterStatus &status,
                                                 qint64 nowMs)
{
    using Kind = Event::Kind;
    const bool isFirst = m_states.isEmpty();
    QList<Event> events;
    for (const base::api::MemberStatus &member : status.members) {
        QList<Sample> &samples = m_samples[member.id];
        samples.removeIf([nowMs](const Sample &each) { return each.atMs < nowMs - kSpanMs; });
        if (member.requestsPerSecond && member.state != "down" && member.state != "suspect")
            samples.append({nowMs, *member.requestsPerSecond, member.meanLatencyUs});
        if (member.state != "alive" && member.state != "down" && member.state != "left")
            continue; // The other states last only a moment.
        const QByteArray before = std::exchange(m_states[member.id], member.state);
        if (isFirst || before == member.state)
            continue;
        const Event event = member.state == "down"   ? Event{Kind::Down, tr("%1 went down")}
                            : member.state == "left" ? Event{Kind::Left, tr("%1 was removed")}
                            : before.isEmpty()       ? Event{Kind::Joined, tr("%1 joined")}
                                                     : Event{Kind::Back, tr("%1 is back")};
        events.append({event.kind, event.text.arg(displayKey(member.address))});
    }
    const bool isMoving = status.placement.moving > 0;
    if (std::exchange(m_isMoving, isMoving) != isMoving)
        events += isMoving ? Event{Kind::Moving, tr("Data began to move")}
                           : Event{Kind::Moved, tr("Data has moved")};
    return events;
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/cluster_history.h"

#include "admin-gui/widgets/display_text.h"

#include <QLocale>

#include <algorithm>
#include <utility>

namespace dynakv::admin {

/// A move that began and ended between two statuses shows as a new voter of its partition.
void ClusterHistory::noteMoves(const base::api::ClusterStatus &status, qint64 nowMs)
{
    using base::api::GroupStatus;
    m_moves.removeIf(
        [nowMs](QMap<NodeMove, qint64>::iterator move) { return *move < nowMs - kMoveShownMs; });
    const QList<GroupStatus> before =
        std::exchange(m_groups, status.groups.value_or(QList<GroupStatus>()));
    for (qsizetype i = 0; i < m_groups.size(); ++i) {
        const GroupStatus &now = m_groups.at(i);
        const QByteArrayList &oldVoters = (before.isEmpty() ? now : before[i]).voters;
        NodeMove move{now.outgoing, now.incoming};
        for (const QByteArray &id : now.voters)
            if (!oldVoters.contains(id))
                move.to = id;
        for (const QByteArray &id : oldVoters)
            if (!now.voters.contains(id))
                move.from = id;
        if (move.from.isEmpty()) // The partition gets one more copy.
            move.from = oldVoters.value(0);
        if (!move.from.isEmpty() && !move.to.isEmpty() && move.from != move.to)
            m_moves[move] = nowMs;
    }
}

QList<ClusterHistory::Event> ClusterHistory::add(const base::api::ClusterStatus &status,
                                                 qint64 nowMs)
{
    using Kind = Event::Kind;
    const bool isFirst = m_states.isEmpty();
    QList<Event> events;
    if (std::exchange(m_isOutage, false))
        events += Event{Kind::Back, tr("The cluster answers again")};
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
    noteMoves(status, nowMs);
    const bool isMoving = status.placement.moving > 0;
    if (std::exchange(m_isMoving, isMoving) != isMoving)
        events += isMoving ? Event{Kind::Moving, tr("Data started moving")}
                           : Event{Kind::Moved, tr("Data finished moving")};
    return events;
}

QList<ClusterHistory::Event> ClusterHistory::addOutage(const QString &why)
{
    if (std::exchange(m_isOutage, true))
        return {};
    return {Event{Event::Kind::Down, why}};
}

QString displayLatency(double ms)
{
    constexpr double msMin = 0.01;
    return (ms < msMin ? QStringLiteral("< ") : QString()) +
           QLocale().toString(std::max(ms, msMin), 'f', 2);
}

} // namespace dynakv::admin

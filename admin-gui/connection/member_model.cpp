// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/connection/member_model.h"

#include "admin-gui/widgets/display_text.h"

#include <QLocale>

#include <algorithm>
#include <tuple>

namespace dynakv::admin {
namespace {

using base::api::MemberStatus;

QString unknown()
{
    return QStringLiteral("–");
}

QString roundTrip(const MemberStatus &member)
{
    if (member.isSelf || !member.rttMs || member.state == "down")
        return unknown();
    return tr("%1 ms").arg(QLocale().toString(*member.rttMs, 'f', *member.rttMs < 10 ? 1 : 0));
}

/// Returns how many changes the node in use still has to send to \a member.
QString behind(const MemberStatus &member)
{
    if (member.isSelf || !member.hintsPending)
        return unknown();
    if (*member.hintsPending > 0)
        return displayKeyCount(*member.hintsPending);
    const qint64 seconds = member.replicationLagMs.value_or(0) / 1000;
    return seconds > 0 ? displayDuration(seconds) : tr("Nothing");
}

/// Sorts by address, then by ID. A member that lost its disk returns with a new ID and its old
/// address, so two members can have the same address.
bool isSortedBefore(const MemberStatus &a, const MemberStatus &b)
{
    return std::tie(a.address, a.id) < std::tie(b.address, b.id);
}

bool isFigure(MemberModel::Column column)
{
    return column >= MemberModel::PartitionsColumn && column <= MemberModel::BehindColumn;
}

} // namespace

qint64 countUp(const std::vector<MemberStatus> &members)
{
    return std::ranges::count(members, "alive", &MemberStatus::state);
}

qint64 countAll(const std::vector<MemberStatus> &members)
{
    return std::ssize(members) - std::ranges::count(members, "left", &MemberStatus::state);
}

QString problemText(const std::vector<base::api::MemberProblem> &problems)
{
    QStringList lines;
    for (const base::api::MemberProblem &problem : problems)
        lines.append(displayKey(problem.detail));
    return lines.join(QLatin1Char('\n'));
}

QString displayState(const QByteArray &state)
{
    const QByteArrayList known{"joining", "suspect", "down", "leaving", "left"};
    return state == "alive"        ? tr("Up")
           : known.contains(state) ? displaySentence(state).chopped(1)
                                   : displayKey(state);
}

void MemberModel::setMembers(std::vector<MemberStatus> members, qint64 nowMs)
{
    std::ranges::sort(members, isSortedBefore);
    m_nowMs = nowMs;
    for (std::size_t row = 0; row < std::max(members.size(), m_members.size());) {
        const int at = static_cast<int>(row);
        if (row == members.size() ||
            (row < m_members.size() && isSortedBefore(m_members[row], members[row]))) {
            beginRemoveRows({}, at, at);
            m_members.erase(m_members.begin() + at);
            endRemoveRows();
            continue;
        }
        if (row == m_members.size() || isSortedBefore(members[row], m_members[row])) {
            beginInsertRows({}, at, at);
            m_members.insert(m_members.begin() + at, members[row]);
            endInsertRows();
        } else {
            m_members[row] = members[row];
        }
        ++row;
    }
    if (!m_members.empty())
        Q_EMIT dataChanged(index(0, 0), index(rowCount() - 1, ColumnCount - 1));
}

int MemberModel::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : static_cast<int>(m_members.size());
}

int MemberModel::columnCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : ColumnCount;
}

QString MemberModel::text(const MemberStatus &member, Column column) const
{
    switch (column) {
    case StateColumn:
        return displayState(member.isGivingAway && member.state == "alive" ? "leaving"
                                                                           : member.state);
    case AddressColumn:
        return displayKey(member.address);
    case ZoneColumn:
        return member.zone.isEmpty() ? unknown() : displayKey(member.zone);
    case PartitionsColumn:
        return displayCount(member.partitions);
    case KeysColumn:
        return member.keys ? displayCount(*member.keys) : unknown();
    case DataColumn:
        return member.bytes ? displaySize(*member.bytes) : unknown();
    case MemoryColumn:
        return displayShare(member.memoryUsedPermille);
    case DiskColumn:
        return displayShare(member.diskUsedPermille);
    case BehindColumn:
        return behind(member);
    case ComparedColumn:
        return member.comparedMs ? displayAge(*member.comparedMs, m_nowMs) : unknown();
    case RoundTripColumn:
        return roundTrip(member);
    case SinceColumn:
        return displayAge(member.sinceMs, m_nowMs);
    case VersionColumn:
        return member.version.isEmpty() ? unknown() : displayKey(member.version);
    case ColumnCount:
        break;
    }
    return {};
}

QVariant MemberModel::data(const QModelIndex &index, int role) const
{
    if (!checkIndex(index, CheckIndexOption::IndexIsValid | CheckIndexOption::ParentIsInvalid))
        return {};
    const MemberStatus &member = m_members[static_cast<std::size_t>(index.row())];
    const auto column = static_cast<Column>(index.column());
    if (role == Qt::DisplayRole)
        return text(member, column);
    if (role == StateRole)
        return member.state;
    if (role == AddressRole)
        return member.address;
    if (role == IdRole)
        return member.id;
    if (role == ProblemsRole)
        return problemText(member.problems);
    if (role == InUseRole)
        return member.isSelf;
    if (role == Qt::ToolTipRole && column == StateColumn && !member.problems.empty())
        return toolTipOf(problemText(member.problems));
    if (role == Qt::ToolTipRole && column == SinceColumn)
        return displayTime(member.sinceMs);
    if (role == Qt::ToolTipRole && column == AddressColumn)
        return toolTipOf(tr("Node ID: %1").arg(displayKey(member.id)));
    if (role == Qt::AccessibleTextRole)
        return tr("%1: %2").arg(
            headerData(index.column(), Qt::Horizontal, Qt::DisplayRole).toString(),
            text(member, column));
    if (role == Qt::TextAlignmentRole && isFigure(column))
        return QVariant::fromValue(Qt::Alignment(Qt::AlignRight | Qt::AlignVCenter));
    return {};
}

QVariant MemberModel::headerData(int section, Qt::Orientation orientation, int role) const
{
    if (orientation != Qt::Horizontal || section < 0 || section >= ColumnCount)
        return {};
    if (role == Qt::TextAlignmentRole) {
        return QVariant::fromValue(Qt::Alignment(
            (isFigure(static_cast<Column>(section)) ? Qt::AlignRight : Qt::AlignLeft) |
            Qt::AlignVCenter));
    }
    if (role != Qt::DisplayRole)
        return {};
    static constexpr const char *kTitles[] = {
        QT_TR_NOOP("State"),      QT_TR_NOOP("Address"),    QT_TR_NOOP("Zone"),
        QT_TR_NOOP("Partitions"), QT_TR_NOOP("Keys"),       QT_TR_NOOP("Data"),
        QT_TR_NOOP("Memory"),     QT_TR_NOOP("Disk"),       QT_TR_NOOP("Pending"),
        QT_TR_NOOP("Compared"),   QT_TR_NOOP("Round trip"), QT_TR_NOOP("Since"),
        QT_TR_NOOP("Version")};
    return tr(kTitles[section]);
}

} // namespace dynakv::admin

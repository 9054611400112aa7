// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/cluster_status.h"

#include <QAbstractTableModel>

#include <vector>

namespace dynakv::admin {

/// The members of the cluster, sorted by address. An update changes single rows and never resets,
/// so that selection and scroll position stay.
class MemberModel final : public QAbstractTableModel
{
    Q_OBJECT
public:
    enum Column {
        StateColumn,
        AddressColumn,
        ZoneColumn,
        PartitionsColumn,
        KeysColumn,
        DataColumn,
        MemoryColumn,
        DiskColumn,
        BehindColumn,
        ComparedColumn,
        RoundTripColumn,
        SinceColumn,
        VersionColumn,
        ColumnCount
    };
    /// ProblemsRole: what an operator should look at, one sentence a line.
    enum Role { StateRole = Qt::UserRole, InUseRole, AddressRole, IdRole, ProblemsRole };

    /// \a nowMs is the time on the node that sent the status.
    void setMembers(std::vector<base::api::MemberStatus> members, qint64 nowMs);
    void clear() { setMembers({}, 0); }
    [[nodiscard]] const std::vector<base::api::MemberStatus> &members() const { return m_members; }

    [[nodiscard]] int rowCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] int columnCount(const QModelIndex &parent = {}) const override;
    [[nodiscard]] QVariant data(const QModelIndex &index, int role) const override;
    [[nodiscard]] QVariant headerData(int section, Qt::Orientation orientation,
                                      int role) const override;

private:
    [[nodiscard]] QString text(const base::api::MemberStatus &member, Column column) const;

    std::vector<base::api::MemberStatus> m_members;
    qint64 m_nowMs = 0;
};

/// Returns the number of members that are up.
qint64 countUp(const std::vector<base::api::MemberStatus> &members);
/// Returns the number of members without those that have left.
qint64 countAll(const std::vector<base::api::MemberStatus> &members);
/// Returns \a problems as text, one sentence a line.
QString problemText(const std::vector<base::api::MemberProblem> &problems);

/// Returns the word for a state. States that only newer nodes know are returned unchanged.
QString displayState(const QByteArray &state);

} // namespace dynakv::admin

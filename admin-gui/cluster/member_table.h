// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/connection/member_model.h"

#include <QFrame>

namespace dynakv::admin {

class RowTable;
class Session;
class TextLabel;

/// The second view of the Cluster page: all figures of all members, also of those that have left.
class MemberTable final : public QFrame
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive the table.
    MemberTable(Session &session, QWidget *parent);

    void refresh();
    /// Selects the row of the member \a id, or none if it is empty.
    void select(const QByteArray &id);

Q_SIGNALS:
    void selected(const QByteArray &id);

private:
    Session &m_session;
    MemberModel m_model;
    RowTable *m_table;
    TextLabel *m_cluster;
    bool m_isUpdating = false; ///< The program changes the current row, not the user.
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/cluster/cluster_history.h"
#include "shared/client/request.h"

#include <QFrame>

class QLabel;

namespace dynakv::admin {

class Chart;
class Session;

/// Shows the load of one node, and offers the operations on it.
class NodePanel final : public QFrame
{
    Q_OBJECT
public:
    NodePanel(Session &session, QWidget *parent);
    /// \a nowMs is by the clock of the \a samples.
    void showMember(const base::api::MemberStatus &member,
                    const QList<ClusterHistory::Sample> &samples, qint64 nowMs);
    /// Asks whether to forget the member that is shown.
    void askToForget();

private:
    enum class Operation : quint8 { Compact, Repair, Leave, Forget };

    [[nodiscard]] client::Request requestFor(Operation operation,
                                             const base::api::MemberStatus &member) const;
    void run(const QString &title, Operation operation, const base::api::MemberStatus &member);

    Session &m_session;
    base::api::MemberStatus m_member;
    QLabel *m_title;
    QLabel *m_fullness;
    Chart *m_rate;
    Chart *m_latency;
    QLabel *m_result;
};

} // namespace dynakv::admin

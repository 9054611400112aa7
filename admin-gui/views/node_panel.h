// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/rest_client.h"

#include <QElapsedTimer>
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
    /// Shows \a member and requests the next point of the charts.
    void showMember(const base::api::MemberStatus &member);

private:
    void addSample(const client::Exchange &metrics);
    /// Returns where to ask for \a member. A load balancer may be the only way there, so the
    /// address in use comes first, until it \a hasRefused.
    [[nodiscard]] base::Endpoint routeTo(const base::api::MemberStatus &member,
                                         bool hasRefused) const;
    void run(const QString &title, const QByteArray &operation,
             const base::api::MemberStatus &member, bool hasRefused = false);

    Session &m_session;
    base::api::MemberStatus m_member;
    std::unique_ptr<client::RestClient> m_client;
    QLabel *m_title;
    QLabel *m_fullness;
    Chart *m_rate;
    Chart *m_latency;
    QLabel *m_result;
    bool m_isAsking = false;
    QElapsedTimer m_sinceSample;
    double m_requests = 0; ///< Counters of the node at the last sample.
    double m_seconds = 0;
};

} // namespace dynakv::admin

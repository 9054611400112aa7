// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/api/load_report.h"

#include <QFrame>

#include <memory>

class QTreeWidget;

namespace dynakv::admin {

class Session;

/// Lists the keys and the clients with the most requests. Asks the nodes after each status, but
/// only while it is visible and the cluster has requests.
class BusiestPanel final : public QFrame
{
    Q_OBJECT
public:
    /// Borrows the session, which must outlive the panel.
    BusiestPanel(Session &session, QWidget *parent);

Q_SIGNALS:
    void keyRequested(const QByteArray &key);

private:
    QTreeWidget *newRanking(const char *objectName, const QString &title, int rows);
    void ask();
    /// \a whyEmpty is shown in a list without rows.
    void showReport(const base::api::LoadReport &report, const QString &whyEmpty);

    Session &m_session;
    QTreeWidget *m_keys;
    QTreeWidget *m_clients;
    std::unique_ptr<QObject> m_asking; ///< The context of the running requests.
};

} // namespace dynakv::admin

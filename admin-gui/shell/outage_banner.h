// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/widgets/banner.h"
#include "shared/base/endpoint.h"

namespace dynakv::admin {

class Session;

/// The one banner about the state of the cluster. If several things are wrong, it names the worst.
class OutageBanner final : public Banner
{
    Q_OBJECT
public:
    OutageBanner(Session &session, QWidget *parent);

    void setAccessFile(const QString &path) { m_accessFile = path; }
    /// Sets how many partitions the list of keys lacks.
    void setPartitionsMissing(qint64 count);
    /// While another widget shows the state of the cluster, the banner tells only what that does
    /// not.
    void setQuiet(bool isQuiet);

Q_SIGNALS:
    void reloadRequested();

private:
    void followState();
    void showUnreachable(const QString &why, int status);
    void showNodeChange(const base::Endpoint &from, const base::Endpoint &to,
                        const QString &reason);
    void hideOutdatedWarning();
    /// Shows the worst lasting trouble, unless it is the last one that was shown.
    void showTrouble();

    Session &m_session;
    QString m_accessFile;
    QString m_trouble; ///< The last sentence of showTrouble().
    QString m_refusal;
    QString m_whyUnreachable;
    qint64 m_partitionsMissing = 0;
    bool m_isUnreachable = false;
    bool m_isStale = false;
    bool m_isQuiet = false;
    bool m_wasAnyDown = false;
};

} // namespace dynakv::admin

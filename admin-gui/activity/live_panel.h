// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QTimer>
#include <QWidget>

#include <memory>

namespace dynakv::admin {

class Session;

/// A panel that asks the cluster again and again, but only while it is in sight.
class LivePanel : public QWidget
{
    Q_OBJECT
public:
    /// Asks now. The responses to earlier requests are dropped.
    void refresh();

protected:
    /// With an \a intervalMs of 0, it asks only when it appears.
    LivePanel(Session &session, int intervalMs, QWidget *parent);

    /// Sends the requests with this \a context. Call answered() when they have ended.
    virtual void ask(QObject *context) = 0;
    /// Drops what belongs to the last cluster.
    virtual void forget() = 0;
    void answered();
    void showEvent(QShowEvent *event) override;
    void hideEvent(QHideEvent *event) override;

    Session &m_session;

private:
    std::unique_ptr<QObject> m_requests;
    QTimer m_timer;
};

} // namespace dynakv::admin

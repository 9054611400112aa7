// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/live_panel.h"

#include "admin-gui/connection/session.h"

namespace dynakv::admin {

LivePanel::LivePanel(Session &session, int intervalMs, QWidget *parent)
    : QWidget(parent)
    , m_session(session)
{
    m_timer.setSingleShot(true);
    m_timer.setInterval(intervalMs);
    m_timer.callOnTimeout(this, &LivePanel::refresh);
    connect(&session, &Session::stateChanged, this, [this] {
        if (m_session.isOpen())
            return;
        m_requests.reset();
        forget();
    });
}

void LivePanel::refresh()
{
    m_timer.stop();
    m_requests = std::make_unique<QObject>();
    if (isVisible() && m_session.isOpen())
        ask(m_requests.get());
}

void LivePanel::answered()
{
    if (m_timer.interval() > 0)
        m_timer.start();
}

void LivePanel::showEvent(QShowEvent *)
{
    refresh();
}

void LivePanel::hideEvent(QHideEvent *)
{
    m_timer.stop();
    m_requests.reset();
}

} // namespace dynakv::admin

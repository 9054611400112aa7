// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/activity_page.h"

#include "admin-gui/activity/channels_panel.h"
#include "admin-gui/activity/clients_panel.h"
#include "admin-gui/activity/load_panel.h"
#include "admin-gui/activity/memory_panel.h"
#include "admin-gui/activity/slow_panel.h"
#include "admin-gui/widgets/parts.h"

#include <QStackedWidget>
#include <QTabBar>

namespace dynakv::admin {

ActivityPage::ActivityPage(Session &session, QWidget *parent)
    : QWidget(parent)
    , m_panels(new QStackedWidget(this))
{
    auto *tabs = named(new QTabBar(this), "activityTabs");
    tabs->setAccessibleName(tr("Activity"));
    tabs->setExpanding(false);
    tabs->setDrawBase(false);
    const auto add = [this, tabs](const QString &title, QWidget *panel) {
        tabs->addTab(title);
        m_panels->addWidget(panel);
    };
    add(tr("Load"), new LoadPanel(session, this));
    add(tr("Slow requests"), new SlowPanel(session, this));
    add(tr("Clients"), new ClientsPanel(session, this));
    add(tr("Channels"), new ChannelsPanel(session, this));
    add(tr("Memory"), new MemoryPanel(session, this));
    fillBox(new QVBoxLayout(this), {space::kMedium, space::kTiny, space::kMedium, space::kSmall},
            space::kSmall, {tabs, {m_panels, 1}});
    setFocusProxy(tabs);
    connect(tabs, &QTabBar::currentChanged, m_panels, &QStackedWidget::setCurrentIndex);
}

void ActivityPage::refresh()
{
    if (auto *panel = qobject_cast<LivePanel *>(m_panels->currentWidget()))
        panel->refresh();
}

} // namespace dynakv::admin

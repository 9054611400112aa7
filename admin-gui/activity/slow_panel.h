// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/activity/live_panel.h"

class QLabel;
class QTreeWidget;

namespace dynakv::admin {

/// The last slow requests of all nodes, the newest first.
class SlowPanel final : public LivePanel
{
    Q_OBJECT
public:
    SlowPanel(Session &session, QWidget *parent);

private:
    void ask(QObject *context) override;
    void forget() override;

    QTreeWidget *m_list;
    QLabel *m_state;
};

} // namespace dynakv::admin

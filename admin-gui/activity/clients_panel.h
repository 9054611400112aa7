// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "admin-gui/activity/live_panel.h"

class QLabel;
class QLineEdit;
class QTreeWidget;

namespace dynakv::admin {

/// The connections to the Redis ports of all nodes.
class ClientsPanel final : public LivePanel
{
    Q_OBJECT
public:
    ClientsPanel(Session &session, QWidget *parent);

private:
    void ask(QObject *context) override;
    void forget() override;

    QLineEdit *m_search;
    QTreeWidget *m_list;
    QLabel *m_state;
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QWidget>

class QStackedWidget;

namespace dynakv::admin {

class Session;

/// Shows one of the panels about what goes on in the cluster.
class ActivityPage final : public QWidget
{
    Q_OBJECT
public:
    ActivityPage(Session &session, QWidget *parent);
    void refresh();

private:
    QStackedWidget *m_panels;
};

} // namespace dynakv::admin

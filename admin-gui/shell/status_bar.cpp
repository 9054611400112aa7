// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/status_bar.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/parts.h"

#include <QAction>
#include <QLabel>
#include <QToolButton>

namespace dynakv::admin {

StatusBar::StatusBar(Session &session, QWidget *parent)
    : QStatusBar(parent)
    , m_session(session)
    , m_node(named(newHelpLabel({}, this), "statusNode", "muted"))
{
    m_node->setWordWrap(false);
    addPermanentWidget(m_node);
    setSizeGripEnabled(false);
    connect(&session, &Session::stateChanged, this, &StatusBar::showNode);
    connect(&session, &Session::overdue, this, &StatusBar::showNode);
    connect(&session, &Session::clusterUpdated, this, &StatusBar::showNode);
    connect(&session, &Session::nodeChanged, this, &StatusBar::showNode);
}

void StatusBar::addButton(QAction *action, const char *objectName)
{
    auto *button = named(new QToolButton(this), objectName);
    button->setToolButtonStyle(Qt::ToolButtonTextBesideIcon);
    button->setDefaultAction(action);
    insertPermanentWidget(m_buttons++, button);
    button->setVisible(action->isEnabled());
    connect(action, &QAction::enabledChanged, button, &QWidget::setVisible);
    setFixedHeight(std::max(34, button->sizeHint().height())); // Also without the button.
}

void StatusBar::showBriefly(const QString &text)
{
    constexpr int kStatusMessageMs = 5000;
    showMessage(text, kStatusMessageMs);
}

void StatusBar::showNode()
{
    const bool isLost = m_session.state() == Session::State::Unreachable || m_session.isOverdue();
    const QString node = QString::fromUtf8(m_session.nodeInUse().toString());
    m_node->setText(isLost ? tr("%1  ·  no answer").arg(node)
                           : tr("%1  ·  %2 ms").arg(node).arg(m_session.latencyMs()));
}

} // namespace dynakv::admin

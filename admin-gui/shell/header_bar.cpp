// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/shell/header_bar.h"

#include "admin-gui/cluster/cluster_banner.h"
#include "admin-gui/connection/member_model.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/cluster_colour.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"
#include "admin-gui/widgets/pill.h"

#include <QButtonGroup>
#include <QEvent>
#include <QMenu>
#include <QPainter>
#include <QPushButton>
#include <QToolButton>

namespace dynakv::admin {

constexpr int kColourHeight = 5;

HeaderBar::HeaderBar(Session &session, QWidget *parent)
    : QFrame(parent)
    , m_session(session)
    , m_pages(new QButtonGroup(this))
    , m_cluster(named(new QToolButton(this), "clusterButton"))
    , m_access(named(new Pill(this), "accessPill"))
    , m_readOnly(named(new Pill(this), "readOnlyPill"))
    , m_health(named(new Pill(this), "healthPill"))
    , m_node(named(new QToolButton(this), "nodeButton"))
    , m_nodeMenu(new QMenu(this))
    , m_refresh(newTool("refreshButton", icon("refresh"), tr("Refresh (F5)"), this))
{
    setObjectName(QStringLiteral("headerBar"));
    m_cluster->setToolButtonStyle(Qt::ToolButtonTextBesideIcon);
    m_cluster->setPopupMode(QToolButton::InstantPopup);
    m_cluster->setMenu(new QMenu(this));
    m_cluster->setToolTip(tr("Switch to another cluster"));
    m_cluster->setMaximumWidth(220);
    connect(m_cluster->menu(), &QMenu::aboutToShow, this, &HeaderBar::fillClusterMenu);
    m_readOnly->setContent(Tone::Warning, tr("Read only"), "lock");
    m_node->setToolButtonStyle(Qt::ToolButtonTextBesideIcon);
    m_node->setText(tr("Node "));
    m_node->setIcon(icon("connect", Tone::Muted));
    m_node->setPopupMode(QToolButton::InstantPopup);
    m_node->setMenu(m_nodeMenu);
    QPushButton *keys = addPage(KeysPage, "key", tr("Keys"), tr("Keys and values (Ctrl+1)"));
    QPushButton *cluster =
        addPage(ClusterPage, "cluster", tr("Cluster"), tr("Members of the cluster (Ctrl+2)"));
    QPushButton *changes =
        addPage(ChangesPage, "history", tr("Changes"), tr("Live changes (Ctrl+3)"));
    QPushButton *activity =
        addPage(ActivityPage, "activity", tr("Activity"),
                tr("Load, slow requests, clients, channels and memory (Ctrl+4)"));
    m_refresh->setAccessibleName(tr("Refresh"));
    m_refresh->setText(tr("Refresh"));
    // The label must not keep the window from getting narrower.
    m_refresh->setSizePolicy(QSizePolicy::Maximum, QSizePolicy::Fixed);
    m_refresh->setMinimumWidth(m_refresh->sizeHint().width());
    fillBox(new QHBoxLayout(this), {space::kMedium, space::kSmall, space::kMedium, space::kSmall},
            space::kSmall,
            {m_cluster, keys, cluster, changes, activity, m_access, m_readOnly, spring(1), m_health,
             m_node, m_refresh});

    connect(m_refresh, &QToolButton::clicked, this, &HeaderBar::refreshRequested);
    connect(m_health, &Pill::clicked, cluster, &QPushButton::click);
    connect(m_pages, &QButtonGroup::idClicked, this, &HeaderBar::pageChosen);
    connect(m_nodeMenu, &QMenu::aboutToShow, this, &HeaderBar::fillNodeMenu);
    connect(&m_session, &Session::clusterUpdated, this, &HeaderBar::refresh);
    connect(&m_session, &Session::nodeChanged, this, &HeaderBar::refresh);
    connect(&m_session, &Session::stateChanged, this, &HeaderBar::refresh);
    connect(&m_session, &Session::overdue, this, &HeaderBar::refresh);
    connect(&m_session, &Session::stillUnreachable, this, &HeaderBar::refresh);
    refresh();
}

QPushButton *HeaderBar::addPage(Page page, const char *iconName, const QString &text,
                                const QString &help)
{
    auto *button = new QPushButton(icon(iconName), text, this);
    button->setObjectName(QStringLiteral("page%1").arg(int(page)));
    button->setToolTip(help);
    button->setAccessibleName(help);
    button->setCheckable(true);
    button->setFocusPolicy(Qt::TabFocus);
    setRole(button, "tab");
    m_pages->addButton(button, page);
    return button;
}

void HeaderBar::setPage(Page page)
{
    m_pages->button(page)->setChecked(true);
}

void HeaderBar::setConnection(const Connection &connection)
{
    m_colour = clusterColour(connection.colour);
    m_connection = connection;
    QString name = connection.title();
    m_cluster->setAccessibleName(tr("Cluster: %1").arg(name));
    m_cluster->setText(name.replace(u'&', QLatin1String("&&")));
    m_cluster->setIcon(clusterIcon(connection.colour));
    const bool isSecret = m_session.isSecret();
    m_access->setContent(Tone::Muted, isSecret ? tr("Secret") : tr("Token"),
                         isSecret ? "lock" : "key");
    m_access->setToolTip(toolTipOf(tr("Connected with the %1").arg(connection.access)));
    m_access->setVisible(m_session.isProtected());
    m_readOnly->setVisible(connection.isReadOnly);
    update();
}

bool HeaderBar::event(QEvent *event)
{
    if (event->type() == QEvent::Resize || event->type() == QEvent::LayoutRequest)
        fitLabel();
    return QFrame::event(event);
}

/// Shows the label of the refresh button if everything else has its full width beside it.
void HeaderBar::fitLabel()
{
    const int others = layout()->sizeHint().width() - m_refresh->sizeHint().width();
    const int labelled = m_refresh->minimumWidth() + space::kMedium +
                         fontMetrics().horizontalAdvance(m_refresh->text());
    m_refresh->setToolButtonStyle(others + labelled <= width() ? Qt::ToolButtonTextBesideIcon
                                                               : Qt::ToolButtonIconOnly);
}

void HeaderBar::paintEvent(QPaintEvent *event)
{
    QFrame::paintEvent(event);
    if (!m_colour.isValid())
        return;
    // Only a line: a tinted area would look like the banner that shows the health.
    QPainter painter(this);
    painter.fillRect(0, 0, width(), kColourHeight, m_colour);
}

void HeaderBar::refresh()
{
    const auto &members = m_session.status().members;
    const qint64 up = countUp(members);
    const qint64 all = countAll(members);
    const Verdict verdict = verdictOf(m_session);
    const QString count =
        tr("%1 of %2 up").arg(up).arg(displayCount(all, tr("1 node"), tr("%1 nodes")));
    const Tone tone = toneOf(verdict.level);
    m_health->setContent(tone,
                         !m_session.isCurrent()               ? verdict.headline
                         : tone == Tone::Bad                  ? tr("Outage: %1").arg(count)
                         : tone == Tone::Warning && up == all ? tr("Needs attention")
                                                              : count,
                         toneIcon(tone));
    m_health->setToolTip(toolTipOf((QStringList(verdict.headline) + verdict.causes).join(u'\n')));
    const QString node = QString::fromUtf8(m_session.nodeInUse().toString());
    m_node->setToolTip(tr("The node in use is %1. Click to choose another one.").arg(node));
    m_node->setAccessibleName(tr("Node in use: %1").arg(node));
}

void HeaderBar::fillClusterMenu()
{
    QMenu *const menu = m_cluster->menu();
    menu->clear();
    std::vector<Connection> all = connections::all();
    std::ranges::stable_sort(all, {}, &Connection::title); // The order must not change with use.
    for (const Connection &each : all) {
        QAction *action = menu->addAction(
            clusterIcon(each.colour), displayConnection(each).replace(u'&', QLatin1String("&&")),
            this, [this, each] { Q_EMIT connectionChosen(each); });
        action->setEnabled(!each.isSame(m_connection));
    }
    menu->addSeparator();
    menu->addAction(icon("connect", Tone::Muted), tr("Connect to another cluster…"), this,
                    &HeaderBar::newConnectionRequested);
}

void HeaderBar::fillNodeMenu()
{
    m_nodeMenu->clear();
    for (const auto &member : m_session.status().members) {
        const auto node = base::parseEndpoint(member.address);
        if (!node || member.state == "left")
            continue;
        const StateMark mark = stateMark(member.state);
        // No need to escape ampersands, because parseEndpoint() accepts none.
        QAction *action = m_nodeMenu->addAction(
            icon(mark.icon, mark.tone),
            QString::fromUtf8(member.address) + QStringLiteral("   ") + displayState(member.state));
        action->setCheckable(true);
        action->setChecked(member.isSelf);
        connect(action, &QAction::triggered, this,
                [this, chosen = *node] { m_session.useNode(chosen); });
    }
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/busiest_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/cluster_load.h"

#include <QLabel>
#include <QLocale>
#include <QTreeWidget>

namespace dynakv::admin {

constexpr int kBusyRowHeight = 20;
constexpr int kBusyRowsMax = 20;

/// Changes the rows in place, so that the list keeps its position.
static void fillRanking(QTreeWidget &list, const std::vector<base::api::BusyRow> &rows,
                        const QString &whyEmpty)
{
    const int count = std::clamp(static_cast<int>(rows.size()), 1, kBusyRowsMax);
    while (list.topLevelItemCount() > count)
        delete list.topLevelItem(count);
    for (int i = 0; i < count; ++i) {
        QTreeWidgetItem *const item =
            i < list.topLevelItemCount() ? list.topLevelItem(i) : new QTreeWidgetItem(&list);
        const base::api::BusyRow row = rows.empty() ? base::api::BusyRow() : rows[std::size_t(i)];
        const QByteArray &client = row.caller.name.isEmpty() ? row.caller.address : row.caller.name;
        const QString rate = QLocale().toString(row.perSecond, 'f', row.perSecond < 10 ? 1 : 0);
        item->setText(0,
                      rows.empty() ? whyEmpty : displayKey(row.key.isEmpty() ? client : row.key));
        item->setText(1, rows.empty() ? QString() : tr("%1 req/s").arg(rate));
        item->setTextAlignment(1, Qt::AlignRight | Qt::AlignVCenter);
        item->setToolTip(0, toolTipOf(rows.empty() ? whyEmpty : displayKey(row.caller.text())));
        item->setData(0, Qt::UserRole, row.key);
        item->setDisabled(rows.empty());
    }
}

BusiestPanel::BusiestPanel(Session &session, QWidget *parent)
    : QFrame(parent)
    , m_session(session)
    , m_keys(newRanking("busiestKeys", tr("Busiest keys"), 4))
    , m_clients(newRanking("busiestClients", tr("Busiest clients"), 2))
{
    fillBox(new QVBoxLayout(setRole(this, "card")),
            {space::kMedium, space::kSmall, space::kMedium, space::kTiny}, 2,
            {newHelpLabel(m_keys->accessibleName(), this, "field"),
             {m_keys, 2},
             gap(space::kTiny),
             newHelpLabel(m_clients->accessibleName(), this, "field"),
             {m_clients, 1}});
    setMinimumHeight(layout()->minimumSize().height());
    connect(m_keys, &QTreeWidget::itemActivated, this, [this](const QTreeWidgetItem *row) {
        if (const QByteArray key = row->data(0, Qt::UserRole).toByteArray(); !key.isEmpty())
            Q_EMIT keyRequested(key);
    });
    connect(&session, &Session::clusterUpdated, this, &BusiestPanel::ask);
    connect(&session, &Session::stateChanged, this, [this] {
        m_asking.reset();
        showReport({}, QStringLiteral("–"));
    });
}

QTreeWidget *BusiestPanel::newRanking(const char *objectName, const QString &title, int rows)
{
    QTreeWidget *const list = newList(objectName, {title, {}}, this);
    list->setHeaderHidden(true);
    list->setColumnWidth(1, 92);
    list->setTextElideMode(Qt::ElideMiddle);
    list->setSizePolicy(QSizePolicy::Preferred, QSizePolicy::Ignored);
    list->setMinimumHeight(rows * kBusyRowHeight);
    return list;
}

void BusiestPanel::ask()
{
    const auto isBusy = [](const auto &member) { return member.requestsPerSecond > 0; };
    if (m_asking || !isVisible())
        return;
    const QString idle = tr("No requests right now");
    if (std::ranges::none_of(m_session.status().members, isBusy))
        return showReport({}, idle);
    m_asking = std::make_unique<QObject>();
    client::askLoad(*m_session.client(), m_session.status(), m_session.nodeInUse(), m_asking.get(),
                    [this, idle](const client::Result<client::ClusterLoad> &load) {
                        m_asking.release()->deleteLater();
                        if (load.ok())
                            showReport(load.value->busiest, idle);
                        else
                            showReport({}, displaySentence(load.failure.message));
                    });
}

void BusiestPanel::showReport(const base::api::LoadReport &report, const QString &whyEmpty)
{
    fillRanking(*m_keys, report.keys, whyEmpty);
    fillRanking(*m_clients, report.clients, whyEmpty);
}

} // namespace dynakv::admin

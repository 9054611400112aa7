// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/clients_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/activity.h"

#include <QLabel>
#include <QLineEdit>
#include <QTreeWidget>

namespace dynakv::admin {

static QStringList cellsOf(const base::api::ConnectedClient &client)
{
    const QString command = displayKey(client.command.toUpper());
    return {displayKey(client.name.isEmpty() ? client.address : client.name),
            client.state == "waiting"      ? tr("Waits in %1").arg(command)
            : client.state == "subscribed" ? tr("Subscribed")
                                           : command,
            displayKey(client.user),
            displayKey(client.library),
            displayKey(client.node),
            displayDuration(client.ageSeconds),
            displayDuration(client.idleSeconds)};
}

ClientsPanel::ClientsPanel(Session &session, QWidget *parent)
    : LivePanel(session, 2000, parent)
    , m_search(newField("clientSearch", tr("Search by name, address, token or command"), this))
    , m_list(newList("clientList",
                     {tr("Client"), tr("Last command"), tr("Token"), tr("Library"), tr("Node"),
                      tr("Connected"), tr("Idle")},
                     this))
    , m_state(named(newHelpLabel({}, this), "clientState", "muted"))
{
    setColumnWidths(*m_list, {180, 100, 130, 135, 105, 105});
    fillBox(new QVBoxLayout(this), {}, space::kSmall, {m_search, {m_list, 1}, m_state});
    connect(m_search, &QLineEdit::textChanged, this, &LivePanel::refresh);
}

void ClientsPanel::forget()
{
    m_list->clear();
    m_search->clear();
}

void ClientsPanel::ask(QObject *context)
{
    constexpr qint64 kShownClientsMax = 1000;
    m_session.client()->send(
        client::clientsRequest(m_search->text().toUtf8(), kShownClientsMax), client::readClients,
        context, [this](const auto &result) {
            answered();
            if (!result.value)
                return m_state->setText(displaySentence(result.failure.message));
            QList<QStringList> rows;
            for (const base::api::ConnectedClient &client : result.value->clients)
                rows += cellsOf(client);
            setRows(*m_list, rows);
            const QString count =
                displayCount(result.value->count, tr("1 Redis client"), tr("%1 Redis clients"));
            m_state->setText(
                rows.size() < result.value->count
                    ? tr("The first %1 of %2.").arg(displayCount(rows.size()), count)
                    : tr("%1. The Cluster page shows the busiest clients, also those of REST.")
                          .arg(count));
        });
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/activity/slow_panel.h"

#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"
#include "shared/client/activity.h"

#include <QDateTime>
#include <QLabel>
#include <QTreeWidget>

namespace dynakv::admin {

static QStringList slowCellsOf(const base::api::SlowRequest &request)
{
    constexpr qsizetype kShortShaBytes = 8;
    return {displayKey(request.key),
            displayKey(
                QByteArray(request.command + ' ' + request.script.left(kShortShaBytes)).trimmed()),
            tr("%1 ms").arg(displayCount(request.tookUs / 1000)),
            displayKey(request.cause),
            displayKey(request.clientName.isEmpty() ? request.client : request.clientName),
            displayKey(request.node),
            QDateTime::fromMSecsSinceEpoch(request.atMs).time().toString()};
}

SlowPanel::SlowPanel(Session &session, QWidget *parent)
    : LivePanel(session, 2000, parent)
    , m_list(newList("slowList",
                     {tr("Key"), tr("Request"), tr("Took"), tr("Waited for"), tr("Client"),
                      tr("Node"), tr("Time")},
                     this))
    , m_state(named(newHelpLabel({}, this), "slowState", "muted"))
{
    setColumnWidths(*m_list, {135, 75, 290, 120, 125, 80});
    fillBox(new QVBoxLayout(this), {}, space::kSmall, {{m_list, 1}, m_state});
}

void SlowPanel::forget()
{
    m_list->clear();
}

void SlowPanel::ask(QObject *context)
{
    m_session.client()->send(
        client::slowRequestsRequest(), client::readSlowRequests, context,
        [this](const auto &result) {
            answered();
            if (!result.value)
                return m_state->setText(displaySentence(result.failure.message));
            QList<QStringList> rows;
            for (const base::api::SlowRequest &request : *result.value)
                rows += slowCellsOf(request);
            setRows(*m_list, rows);
            m_state->setText(rows.isEmpty() ? tr("No request was slow.")
                                            : tr("Each node keeps its last 128 slow requests. By "
                                                 "default, these take 10 ms or more."));
        });
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/totals_row.h"

#include "admin-gui/cluster/cluster_history.h"
#include "admin-gui/connection/session.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"

#include <QFrame>
#include <QLabel>
#include <QLocale>

namespace dynakv::admin {

TotalsRow::TotalsRow(QWidget *parent)
    : QWidget(parent)
{
    fillBox(new QHBoxLayout(this), {}, space::kSmall, {});
    m_keys = addTile("totalKeys", tr("Keys"));
    m_data = addTile("totalData", tr("Data"));
    m_rate = addTile("totalRate", tr("Requests per second"));
    m_latency = addTile("totalLatency", tr("Mean latency"));
}

QLabel *TotalsRow::addTile(const char *objectName, const QString &title)
{
    auto *const tile = setRole(new QFrame(this), "card");
    tile->setSizePolicy(QSizePolicy::Ignored, QSizePolicy::Fixed); // A figure must not move a tile.
    auto *const figure = named(new QLabel(tile), objectName, "figure");
    fillBox(new QVBoxLayout(tile), {space::kMedium, space::kTiny + 2, space::kSmall, space::kTiny},
            0, {setRole(new QLabel(title, tile), "muted"), figure});
    layout()->addWidget(tile);
    return figure;
}

void TotalsRow::refresh(const Session &session)
{
    const base::api::ClusterStatus &status = session.status();
    double rate = 0;
    double busyUs = 0;
    for (const base::api::MemberStatus &member : status.members) {
        const auto own = double(member.state == "down" ? 0 : member.requestsPerSecond.value_or(0));
        rate += own;
        busyUs += own * double(member.meanLatencyUs);
    }
    const QString unknown = QStringLiteral("–");
    const bool isCurrent = session.isCurrent();
    const qint64 keys = status.placement.keys;
    m_keys->setText(!isCurrent                          ? unknown
                    : status.isSpread() && keys >= 1000 ? displayEstimate(keys)
                                                        : displayCount(keys));
    m_data->setText(isCurrent ? displaySize(status.placement.bytes) : unknown);
    m_rate->setText(isCurrent ? QLocale().toString(rate, 'f', 0) : unknown);
    m_latency->setText(isCurrent && rate > 0 ? tr("%1 ms").arg(displayLatency(busyUs / rate / 1000))
                                             : unknown);
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/cluster_colour.h"

#include "admin-gui/models/display_text.h"
#include "admin-gui/widgets/icon.h"

#include <QPainter>

namespace dynakv::admin {

constexpr int kDotPixels = 64;

std::array<ClusterColour, 6> clusterColours()
{
    return {{{QString(), tr("None"), QColor()},
             {QStringLiteral("red"), tr("Red"), QColor(0xd6, 0x3b, 0x3b)},
             {QStringLiteral("orange"), tr("Orange"), QColor(0xd9, 0x7a, 0x06)},
             {QStringLiteral("green"), tr("Green"), QColor(0x2b, 0x9a, 0x55)},
             {QStringLiteral("blue"), tr("Blue"), QColor(0x2f, 0x7b, 0xe0)},
             {QStringLiteral("purple"), tr("Purple"), QColor(0x93, 0x5a, 0xdb)}}};
}

QColor clusterColour(const QString &id)
{
    for (const ClusterColour &each : clusterColours())
        if (each.id == id)
            return each.colour;
    return {};
}

QIcon clusterIcon(const QString &id)
{
    const QColor colour = clusterColour(id);
    if (!colour.isValid())
        return icon("history", Tone::Muted);
    QPixmap dot(kDotPixels, kDotPixels);
    dot.fill(Qt::transparent);
    QPainter painter(&dot);
    painter.setRenderHint(QPainter::Antialiasing);
    painter.setPen(Qt::NoPen);
    painter.setBrush(colour);
    painter.drawEllipse(dot.rect().adjusted(8, 8, -8, -8));
    return QIcon(dot);
}

} // namespace dynakv::admin

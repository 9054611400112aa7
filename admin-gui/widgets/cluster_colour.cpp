// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/cluster_colour.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"

#include <QPainter>

namespace dynakv::admin {

constexpr int kBookmarkPixels = 64;

std::array<ClusterColour, 9> clusterColours()
{
    return {{{QString(), tr("None"), QColor()},
             {QStringLiteral("purple"), tr("Purple"), QColor(0x8b, 0x4f, 0xdb)},
             {QStringLiteral("pink"), tr("Pink"), QColor(0xd4, 0x4c, 0xc0)},
             {QStringLiteral("red"), tr("Red"), QColor(0xdc, 0x35, 0x45)},
             {QStringLiteral("orange"), tr("Orange"), QColor(0xe8, 0x74, 0x0c)},
             {QStringLiteral("green"), tr("Green"), QColor(0x3f, 0x9b, 0x2f)},
             {QStringLiteral("teal"), tr("Teal"), QColor(0x12, 0x9c, 0xa8)},
             {QStringLiteral("blue"), tr("Blue"), QColor(0x2f, 0x7b, 0xe0)},
             {QStringLiteral("grey"), tr("Grey"), QColor(0x77, 0x80, 0x8f)}}};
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
        return icon("cluster", Tone::Muted);
    QPixmap mark(kBookmarkPixels, kBookmarkPixels);
    mark.fill(Qt::transparent);
    QPainter painter(&mark);
    painter.setRenderHint(QPainter::Antialiasing);
    painter.setPen(Qt::NoPen);
    painter.setBrush(colour);
    painter.drawPolygon(QPolygon({{12, 4}, {52, 4}, {52, 62}, {32, 44}, {12, 62}}));
    return QIcon(mark);
}

} // namespace dynakv::admin

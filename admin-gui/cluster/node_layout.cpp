// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_layout.h"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <numeric>

namespace dynakv::admin {
namespace {

constexpr QSize kLargeCard(204, 84);
constexpr QSize kSmallCard(130, 46);
constexpr int kRingMax = 6;
constexpr int kGap = 6;
constexpr int kTitleHeight = 24;

QRect cardAt(QPointF centre, QSize size)
{
    return {(centre - QPointF(size.width(), size.height()) / 2).toPoint(), size};
}

NodeLayout ringOf(int count, QSize area)
{
    constexpr double pi = std::numbers::pi;
    NodeLayout layout{.zones = {QRect({}, area)}, .heightMin = count > 2 ? 320 : 160};
    area = area.expandedTo({0, layout.heightMin});
    const QSizeF available =
        QSizeF(area - kLargeCard - QSize(32, 2 * kTitleHeight)).boundedTo({640, 400});
    // With an even number, two nodes are at the top. The ring is then stretched to fill the space.
    QPolygonF ring;
    for (int i = 0; i < count; ++i) {
        const double angle = (2 * i - (count + 1) % 2) * pi / count;
        ring += QPointF(std::sin(angle), -std::cos(angle));
    }
    const QRectF box = ring.boundingRect();
    const double width = count > 4 ? available.width() : std::min(available.width(), 420.0);
    for (const QPointF &point : ring) {
        const QPointF offset = point - box.center();
        layout.cards += cardAt(
            {area.width() / 2.0 + offset.x() * width / std::max(box.width(), 1.0),
             area.height() / 2.0 + offset.y() * available.height() / std::max(box.height(), 1.0)},
            kLargeCard);
    }
    return layout;
}

NodeLayout gridOf(const QList<int> &counts, QSize card, QSize area)
{
    const int zones = static_cast<int>(counts.size());
    const int zonesInRow = std::clamp(area.width() / (card.width() + 3 * kGap), 1, zones);
    const int zoneRows = (zones + zonesInRow - 1) / zonesInRow;
    const int zoneWidth = (area.width() + kGap) / zonesInRow - kGap;
    const int columnsMax = std::max((zoneWidth - kGap) / (card.width() + kGap), 1);
    const int rowsMax = (std::ranges::max(counts) + columnsMax - 1) / columnsMax;
    // Large cards need space for the lines between them.
    const int rowHeight = card.height() + (card == kLargeCard ? 4 * kGap : kGap);
    NodeLayout layout;
    layout.heightMin = zoneRows * (kTitleHeight + rowsMax * rowHeight + 2 * kGap) - kGap;
    const int zoneHeight = (std::max(area.height(), layout.heightMin) + kGap) / zoneRows - kGap;
    for (int zone = 0; zone < zones; ++zone) {
        layout.zones += QRect(zone % zonesInRow * (zoneWidth + kGap),
                              zone / zonesInRow * (zoneHeight + kGap), zoneWidth, zoneHeight);
        const QRectF inner = layout.zones.last().adjusted(kGap / 2, kTitleHeight, -kGap / 2, -kGap);
        const int rows = (counts[zone] + columnsMax - 1) / columnsMax;
        const int columns = (counts[zone] + rows - 1) / rows;
        const QSizeF cell(inner.width() / columns, inner.height() / rows);
        // Spare space makes the cards wider, for long addresses.
        const QSize wide(std::clamp(int(cell.width()) - 4 * kGap, card.width(), kLargeCard.width()),
                         card.height());
        for (int i = 0; i < counts[zone]; ++i) {
            const auto [row, column] = std::div(i, columns);
            layout.cards += cardAt(inner.topLeft() + QPointF((column + 0.5) * cell.width(),
                                                             (row + 0.5) * cell.height()),
                                   wide);
        }
    }
    return layout;
}

} // namespace

NodeLayout layOutNodes(const QList<int> &counts, QSize area)
{
    const int all = std::reduce(counts.begin(), counts.end());
    if (all == 0)
        return {};
    const int ringWidthMin = (all > 4 ? 3 : 2) * (kLargeCard.width() + 4 * kGap);
    if (all <= kRingMax && counts.size() == 1 && area.width() >= ringWidthMin)
        return ringOf(all, area);
    return gridOf(counts, all <= kLargeCardsMax ? kLargeCard : kSmallCard, area);
}

QPainterPath routeBetween(const QList<QRect> &cards, qsizetype from, qsizetype to, QSize area)
{
    const QLineF straight(QRectF(cards[from]).center(), QRectF(cards[to]).center());
    const QLineF normal = straight.normalVector().unitVector();
    const auto routeWith = [&](double bend) {
        QPainterPath route(straight.p1());
        route.quadTo(straight.center() + QPointF(normal.dx(), normal.dy()) * bend, straight.p2());
        return route;
    };
    const auto isFree = [&](const QPainterPath &route) {
        for (int step = 1; step < 20; ++step) {
            const QPoint point = route.pointAtPercent(step / 20.0).toPoint();
            for (qsizetype i = 0; i < cards.size(); ++i)
                if (i != from && i != to && (cards[i] + QMargins(3, 3, 3, 3)).contains(point))
                    return false;
            if (!QRect({}, area).contains(point))
                return false;
        }
        return true;
    };
    for (const double bend : {0, -90, 90, -140, 140, -190, 190, -240, 240})
        if (isFree(routeWith(bend)))
            return routeWith(bend);
    return routeWith(0);
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_layout.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>
#include <numeric>

namespace dynakv::admin {
namespace {

constexpr QSize kLargeCard(184, 88);
constexpr QSize kSmallCard(130, 46);
constexpr int kCardWidthMax = 220;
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
    NodeLayout layout{.zones = {QRect({}, area)}};
    const QSize card(std::min(kCardWidthMax, area.width() / (count > 4 ? 3 : 2) - 4 * kGap),
                     kLargeCard.height());
    const QSizeF available = QSizeF(area - card - QSize(24, 24)).boundedTo({640, 400});
    // With an even number, two nodes are at the top. The ring is then stretched to fill the space.
    QPolygonF ring;
    for (int i = 0; i < count; ++i) {
        const double angle = (2 * i - (count + 1) % 2) * pi / count;
        ring += QPointF(std::sin(angle), -std::cos(angle));
    }
    const QRectF box = ring.boundingRect();
    const double width = count > 4 ? available.width() : std::min(available.width(), 460.0);
    for (const QPointF &point : ring) {
        const QPointF offset = point - box.center();
        layout.cards += cardAt(
            {area.width() / 2.0 + offset.x() * width / std::max(box.width(), 1.0),
             area.height() / 2.0 + offset.y() * available.height() / std::max(box.height(), 1.0)},
            card);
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
    const int rowHeight = card.height() + (card == kLargeCard ? 3 * kGap : kGap);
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
        const QSize wide(std::clamp(int(cell.width()) - 4 * kGap, card.width(), kCardWidthMax),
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

/// Returns whether \a line passes through \a box.
bool crosses(const QLineF &line, const QRectF &box)
{
    // A line between two points outside of a box passes through it if it crosses a diagonal.
    return box.contains(line.p1()) || box.contains(line.p2()) ||
           line.intersects({box.topLeft(), box.bottomRight()}) == QLineF::BoundedIntersection ||
           line.intersects({box.topRight(), box.bottomLeft()}) == QLineF::BoundedIntersection;
}

/// Returns the shortest way from the first of the \a points to the second that avoids the
/// \a obstacles, by Dijkstra's algorithm. It is the straight line if there is no such way.
QPolygonF shortestWay(const QPolygonF &points, const QList<QRectF> &obstacles)
{
    QList<double> distances(points.size(), std::numeric_limits<double>::infinity());
    QList<qsizetype> previous(points.size(), 0);
    QList<qsizetype> open(points.size());
    std::iota(open.begin(), open.end(), 0);
    distances[0] = 0;
    while (open.contains(1)) {
        const qsizetype at = std::ranges::min(open, {}, [&](qsizetype i) { return distances[i]; });
        open.removeOne(at);
        for (const qsizetype next : std::as_const(open)) {
            const QLineF step(points[at], points[next]);
            if (distances[at] + step.length() < distances[next] &&
                std::ranges::none_of(obstacles,
                                     [&](const QRectF &box) { return crosses(step, box); })) {
                distances[next] = distances[at] + step.length();
                previous[next] = at;
            }
        }
    }
    QPolygonF way({points[1]});
    for (qsizetype at = 1; at != 0; at = previous[at])
        way.prepend(points[previous[at]]);
    return way;
}

} // namespace

NodeLayout layOutNodes(const QList<int> &counts, QSize area)
{
    const int all = std::reduce(counts.begin(), counts.end());
    if (all == 0)
        return {};
    const NodeLayout grid = gridOf(counts, all <= kLargeCardsMax ? kLargeCard : kSmallCard, area);
    const QSize ringMin = (kLargeCard + QSize(4 * kGap, 4 * kGap)) * (all > 4 ? 3 : 2);
    if (all > kRingMax || counts.size() > 1 || area.boundedTo(ringMin) != ringMin)
        return grid;
    NodeLayout ring = ringOf(all, area);
    ring.heightMin = grid.heightMin;
    return ring;
}

QPainterPath routeBetween(const QList<QRect> &cards, qsizetype from, qsizetype to, QSize area)
{
    const double clearance = cards[from].height() < kLargeCard.height() ? 2 : 8;
    QPolygonF points({QRectF(cards[from]).center(), QRectF(cards[to]).center()});
    QList<QRectF> obstacles;
    for (qsizetype i = 0; i < cards.size(); ++i) {
        if (i == from || i == to)
            continue;
        obstacles += QRectF(cards[i]) + (QMarginsF() + clearance * 0.9);
        const QRectF box = QRectF(cards[i]) + (QMarginsF() + clearance);
        for (const QPointF &corner :
             {box.topLeft(), box.topRight(), box.bottomLeft(), box.bottomRight()})
            if (QRectF({}, area).contains(corner))
                points += corner;
    }
    const QPolygonF way = shortestWay(points, obstacles);
    QPainterPath route(way.first());
    for (qsizetype i = 1; i + 1 < way.size(); ++i) { // Rounds each bend.
        QLineF back(way[i], way[i - 1]);
        QLineF ahead(way[i], way[i + 1]);
        for (QLineF *leg : {&back, &ahead})
            leg->setLength(std::min(2 * clearance, leg->length() / 2));
        route.lineTo(back.p2());
        route.quadTo(way[i], ahead.p2());
    }
    route.lineTo(way.last());
    return route;
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QPainterPath>
#include <QRect>

/// The geometry of the picture of the nodes, in device-independent pixels.
namespace dynakv::admin {

/// Up to this many nodes get large cards, and all connections are drawn.
inline constexpr int kLargeCardsMax = 9;

struct NodeLayout
{
    QList<QRect> cards = {}; ///< Zone by zone.
    QList<QRect> zones = {};
    int heightMin = 0; ///< If the area is lower than this, the cards end below it.
};

/// Places the cards of zones that have \a counts nodes. A few nodes of one zone form a ring if it
/// fits. Otherwise each zone is a box with a grid.
NodeLayout layOutNodes(const QList<int> &counts, QSize area);

/// Returns the shortest line between the centres of two \a cards that touches no other card.
QPainterPath routeBetween(const QList<QRect> &cards, qsizetype from, qsizetype to, QSize area);

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/partition_map.h"

#include "admin-gui/widgets/tokens.h"

#include <QPainter>

#include <algorithm>

namespace dynakv::admin {
namespace {

constexpr int kColumns = 32;
constexpr int kCell = 9;
constexpr int kMapHeight = kPartitions / kColumns * kCell;
constexpr int kLegendRowHeight = 18;
constexpr Copies kLegend[] = {Copies::All, Copies::Moving, Copies::Fewer, Copies::NoMajority,
                              Copies::None};

QString nameOf(Copies state)
{
    // In the order of Copies.
    const QString names[] = {PartitionMap::tr("All copies"), PartitionMap::tr("Moving"),
                             PartitionMap::tr("Fewer copies"), PartitionMap::tr("No majority"),
                             PartitionMap::tr("Unreachable")};
    return names[static_cast<std::size_t>(state)];
}

void paintCell(QPainter &painter, QPointF corner, Copies state)
{
    const Tokens &colours = tokens();
    const QRectF box(corner, QSizeF(kCell - 1, kCell - 1));
    const QRectF inner = box.adjusted(2, 2, -2, -2);
    const auto fill = [&](const QColor &colour) { painter.fillRect(box, colour); };
    painter.setPen(QPen(colours.surface, 1.25));
    switch (state) {
    case Copies::All:
        return fill(colours.goodFill);
    case Copies::Moving: // An arrow.
        fill(colours.accent);
        return painter.drawPolyline(QPolygonF({inner.topLeft() + QPointF(1, 0),
                                               QPointF(inner.right() - 1, inner.center().y()),
                                               inner.bottomLeft() + QPointF(1, 0)}));
    case Copies::Fewer: // A minus.
        fill(colours.warningFill);
        return painter.drawLine(QPointF(inner.left(), inner.center().y()),
                                QPointF(inner.right(), inner.center().y()));
    case Copies::NoMajority: // A hollow square.
        fill(colours.badFill);
        return painter.fillRect(inner, colours.badTint);
    case Copies::None: // A cross.
        fill(colours.badFill);
        painter.drawLine(inner.topLeft(), inner.bottomRight());
        return painter.drawLine(inner.bottomLeft(), inner.topRight());
    }
}

} // namespace

PartitionMap::PartitionMap(QWidget *parent)
    : QWidget(parent)
{
    setObjectName(QStringLiteral("partitionMap"));
    setToolTip(tr("The keys are spread over 256 partitions. Each square is one of them."));
    setFixedSize(kColumns * kCell, kMapHeight + space::kTiny + 2 * kLegendRowHeight);
}

void PartitionMap::setContent(const Content &content)
{
    if (std::exchange(m_content, content) == content && !accessibleName().isEmpty())
        return;
    QStringList counts;
    for (const Copies state : kLegend)
        if (const auto count = std::ranges::count(content.states, state))
            counts += tr("%1: %2").arg(nameOf(state)).arg(count);
    setAccessibleName(tr("Partitions. %1").arg(counts.join(u", ")));
    update();
}

void PartitionMap::paintEvent(QPaintEvent *)
{
    QPainter painter(this);
    painter.setRenderHint(QPainter::Antialiasing);
    for (int i = 0; i < kPartitions; ++i) {
        const QPoint corner(i % kColumns * kCell, i / kColumns * kCell);
        painter.setOpacity(m_content.lit[std::size_t(i)] ? 1 : 0.18);
        if (m_content.isOutdated)
            painter.fillRect(QRect(corner, QSize(kCell - 1, kCell - 1)), tokens().border);
        else
            paintCell(painter, corner, m_content.states[std::size_t(i)]);
    }
    painter.setOpacity(1);
    // The legend names only the states that the map has.
    QPoint at(0, kMapHeight + space::kTiny);
    for (const Copies state : kLegend) {
        const auto count = m_content.isOutdated ? 0 : std::ranges::count(m_content.states, state);
        if (count == 0)
            continue;
        const QString text = tr("%1: %2").arg(nameOf(state)).arg(count);
        const int needed = kCell + space::kTiny + fontMetrics().horizontalAdvance(text);
        if (at.x() + needed > width())
            at = {0, at.y() + kLegendRowHeight};
        paintCell(painter, at + QPoint(0, (kLegendRowHeight - kCell) / 2 + 1), state);
        painter.setPen(tokens().text);
        painter.drawText(QRect(at, QSize(needed, kLegendRowHeight)),
                         Qt::AlignVCenter | Qt::AlignRight, text);
        at.rx() += needed + space::kSmall;
    }
}

} // namespace dynakv::admin

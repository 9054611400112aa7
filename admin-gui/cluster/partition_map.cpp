// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/partition_map.h"

#include "admin-gui/widgets/tokens.h"

#include <QPainter>

#include <algorithm>

namespace dynakv::admin {
namespace {

constexpr int kColumns = 16;
constexpr int kCell = 12;
constexpr int kMapSize = kColumns * kCell;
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
    const QRectF box(corner, QSizeF(kCell - 2, kCell - 2));
    const QRectF inner = box.adjusted(2, 2, -2, -2);
    const auto fill = [&](const QColor &colour) { painter.fillRect(box, colour); };
    painter.setPen(QPen(colours.surface, 1.5));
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
    setFixedHeight(kMapSize);
    setMinimumWidth(kMapSize + 140);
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
            painter.fillRect(QRect(corner, QSize(kCell - 2, kCell - 2)), tokens().border);
        else
            paintCell(painter, corner, m_content.states[std::size_t(i)]);
    }
    QRect row(kMapSize + space::kMedium, 0, width() - kMapSize - space::kMedium, 24);
    for (const Copies state : kLegend) {
        const auto count = m_content.isOutdated ? 0 : std::ranges::count(m_content.states, state);
        painter.setOpacity(count > 0 ? 1 : 0.45);
        paintCell(painter, {qreal(row.left()), row.center().y() - 4.0}, state);
        painter.setOpacity(1);
        painter.setPen(count > 0 ? tokens().text : tokens().muted);
        painter.drawText(row.adjusted(kCell + space::kTiny, 0, 0, 0), Qt::AlignVCenter,
                         nameOf(state));
        if (count > 0)
            painter.drawText(row, Qt::AlignVCenter | Qt::AlignRight, QString::number(count));
        row.translate(0, row.height());
    }
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_card.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/icon.h"
#include "admin-gui/widgets/parts.h"

#include <QPainter>
#include <QPushButton>

#include <algorithm>

namespace dynakv::admin {

static QString rateText(const NodeFace &face)
{
    return NodeCard::tr("%1 req/s").arg(displayCount(face.requestsPerSecond.value_or(0)));
}

static QString contentText(const NodeFace &face)
{
    const qint64 keys = face.keys.value_or(0);
    return NodeCard::tr("%1 · %2 partitions")
        .arg(keys < 10'000 ? displayKeyCount(keys)
                           : NodeCard::tr("%1 keys").arg(displayEstimate(keys)))
        .arg(face.partitions);
}

NodeCard::NodeCard(QWidget *parent)
    : QAbstractButton(parent)
    , m_power(newSmallButton("cardPower", {}, false, this))
    , m_forget(newSmallButton("cardForget", tr("Forget…"), true, this))
{
    setObjectName(QStringLiteral("nodeCard"));
    setCheckable(true);
    setCursor(Qt::PointingHandCursor);
    connect(m_power, &QPushButton::clicked, this, &NodeCard::powerRequested);
    connect(m_forget, &QPushButton::clicked, this, &NodeCard::forgetRequested);
}

void NodeCard::setFace(const NodeFace &face)
{
    if (face == m_face)
        return;
    m_face = face;
    const QString address = displayKey(face.address);
    QStringList lines{address, face.state};
    if (face.requestsPerSecond)
        lines << tr("Memory %1, %2").arg(displayShare(face.memoryPermille), rateText(face))
              << contentText(face);
    lines << face.copy << face.detail;
    lines.removeAll(QString());
    setAccessibleName(lines.join(u", "));
    setToolTip(toolTipOf(lines.join(u'\n')));
    m_power->setText(face.process == NodeFace::Process::Running ? tr("Stop") : tr("Start"));
    m_power->setAccessibleName(m_power->text() + u' ' + address);
    m_forget->setAccessibleName(tr("Forget %1").arg(address));
    placeButtons();
    update();
}

void NodeCard::resizeEvent(QResizeEvent *)
{
    placeButtons();
}

void NodeCard::placeButtons()
{
    m_power->setVisible(m_face.process != NodeFace::Process::Foreign);
    m_forget->setVisible(m_face.mayForget && (!isSmall() || m_power->isHidden()));
    const int margin = isSmall() ? space::kTiny : space::kSmall;
    for (QPushButton *button : {m_power, m_forget}) {
        if (button->isHidden())
            continue;
        const QSize size = button->sizeHint();
        // Start must appear where Stop was.
        const bool isInLastRow = isSmall() || button == m_forget;
        const int top =
            isInLastRow ? height() - margin - size.height() : height() * 3 / 8 - size.height() / 2;
        button->setGeometry({{width() - margin - size.width(), top}, size});
    }
}

void NodeCard::paintEvent(QPaintEvent *)
{
    const Tokens &colours = tokens();
    const bool isCalm = m_face.tone == Tone::Good || m_face.tone == Tone::Muted;
    const bool isLit = isChecked() || !m_face.copy.isEmpty();
    QPainter painter(this);
    painter.setRenderHint(QPainter::Antialiasing);
    painter.setBrush(!isCalm ? colours.tintOf(m_face.tone)
                     : isLit ? colours.selection
                             : colours.surface);
    painter.setPen(QPen(isLit || hasFocus() ? colours.accent
                        : isCalm            ? colours.line
                                            : colours.of(m_face.tone),
                        isLit || hasFocus() || !isCalm ? 2 : 1,
                        hasFocus() ? Qt::DashLine : Qt::SolidLine));
    painter.drawRoundedRect(QRectF(rect()).adjusted(1, 1, -1, -1), 8, 8);
    painter.setOpacity(m_face.isDimmed ? 0.4 : 1);

    const int margin = isSmall() ? space::kTiny + 1 : space::kSmall;
    const int rows = isSmall() ? 2 : 4;
    const int iconSize = isSmall() ? 14 : 18;
    QRect row(margin, margin - 2, width() - 2 * margin, (height() - 2 * margin + 2) / rows);
    const auto write = [&painter](const QRect &box, const QColor &colour, const QString &text,
                                  Qt::TextElideMode mode) {
        painter.setPen(colour);
        painter.drawText(box, Qt::AlignVCenter,
                         painter.fontMetrics().elidedText(text, mode, box.width()));
    };
    admin::icon(m_face.icon.constData(), m_face.tone)
        .paint(&painter, row.left(), row.center().y() - iconSize / 2 + 1, iconSize, iconSize);
    QFont bold = font();
    bold.setBold(!isSmall());
    painter.setFont(bold);
    write(row.adjusted(iconSize + space::kTiny, 0, 0, 0), colours.text, displayKey(m_face.address),
          Qt::ElideMiddle);
    painter.setFont(font());
    row.translate(0, row.height());
    const bool hasFigures = m_face.requestsPerSecond.has_value();
    if (!isSmall() || !hasFigures || (!isCalm && m_face.copy.isEmpty())) {
        const bool hasButton = !isSmall() && !m_power->isHidden();
        const QString memory =
            tr("%1 · Memory %2").arg(m_face.state, displayShare(m_face.memoryPermille));
        write(row.adjusted(0, 0, hasButton ? -m_power->width() : 0, 0), colours.of(m_face.tone),
              hasFigures && isCalm && m_face.memoryPermille ? memory : m_face.state,
              Qt::ElideRight);
        row.translate(0, row.height());
    }
    if (hasFigures && !isSmall()) {
        write(row, colours.muted, contentText(m_face), Qt::ElideRight);
        row.translate(0, row.height());
    }
    if (hasFigures && row.bottom() < height() && !m_face.copy.isEmpty())
        write(row, colours.text, m_face.copy, Qt::ElideRight);
    else if (hasFigures && row.bottom() < height())
        paintLoad(painter, row);
}

void NodeCard::paintLoad(QPainter &painter, const QRect &row) const
{
    painter.setPen(tokens().text);
    painter.drawText(row, Qt::AlignVCenter | Qt::AlignRight, rateText(m_face));
    const int textWidth = std::max(fontMetrics().horizontalAdvance(rateText(m_face)),
                                   fontMetrics().horizontalAdvance(tr("%1 req/s").arg(888)));
    paintRates(painter, row.adjusted(0, 2, -textWidth - space::kSmall, -2));
}

/// Paints a small chart without axes. The newest rate is at the right.
void NodeCard::paintRates(QPainter &painter, const QRectF &box) const
{
    const QList<qint64> &rates = m_face.recentRates;
    painter.setPen(tokens().border);
    painter.drawLine(box.bottomLeft(), box.bottomRight());
    if (rates.size() < 2)
        return;
    const double top = double(std::max<qint64>(std::ranges::max(rates), 5));
    const double step = box.width() / double(NodeFace::kRatesMax - 1);
    const double left = box.right() - step * double(rates.size() - 1);
    QPolygonF line;
    for (const qint64 rate : rates)
        line += QPointF(left + step * double(line.size()),
                        box.bottom() - box.height() * double(rate) / top);
    painter.setPen(Qt::NoPen);
    painter.setBrush(tokens().selection);
    painter.drawPolygon(QPolygonF(line) << box.bottomRight() << QPointF(left, box.bottom()));
    painter.setPen(QPen(tokens().accent, 1.25));
    painter.drawPolyline(line);
}

} // namespace dynakv::admin

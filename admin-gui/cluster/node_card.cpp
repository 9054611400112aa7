// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/cluster/node_card.h"

#include "admin-gui/models/display_text.h"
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

NodeCard::NodeCard(QWidget *parent)
    : QAbstractButton(parent)
    , m_power(named(new QPushButton(this), "cardPower", "small"))
    , m_forget(named(new QPushButton(tr("Forget…"), this), "cardForget", "small"))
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
        lines << tr("Memory %1, %2").arg(displayShare(face.memoryPermille), rateText(face));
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

/// A card without figures has its buttons in their place.
void NodeCard::placeButtons()
{
    m_power->setVisible(m_face.process != NodeFace::Process::Foreign);
    m_forget->setVisible(m_face.mayForget && (!isSmall() || m_power->isHidden()));
    const int margin = isSmall() ? space::kTiny : space::kSmall;
    int right = width() - margin;
    for (QPushButton *button : {m_power, m_forget}) {
        if (button->isHidden())
            continue;
        const QSize size = button->sizeHint();
        const bool isInLastRow = isSmall() || !m_face.requestsPerSecond;
        const int top =
            isInLastRow ? height() - margin - size.height() : (height() - size.height()) / 2;
        button->setGeometry({{right - size.width(), top}, size});
        right -= size.width() + space::kTiny;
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

    const int margin = isSmall() ? space::kTiny + 1 : space::kSmall + 2;
    const int rows = isSmall() ? 2 : 3;
    const int iconSize = isSmall() ? 14 : 20;
    QRect row(margin, margin - 2, width() - 2 * margin, (height() - 2 * margin + 4) / rows);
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
        write(row, colours.of(m_face.tone), m_face.state, Qt::ElideRight);
        row.translate(0, row.height());
    }
    if (hasFigures && row.bottom() < height() && !m_face.copy.isEmpty())
        write(row, colours.text, m_face.copy, Qt::ElideRight);
    else if (hasFigures && row.bottom() < height())
        paintLoad(painter, row);
}

void NodeCard::paintLoad(QPainter &painter, const QRect &row) const
{
    const QString memory = displayShare(m_face.memoryPermille);
    painter.setPen(tokens().muted);
    painter.drawText(row, Qt::AlignVCenter | Qt::AlignRight, rateText(m_face));
    for (const QString &text : {tr("Memory %1").arg(memory), tr("Mem %1").arg(memory), memory}) {
        if (fontMetrics().horizontalAdvance(text + u' ' + rateText(m_face)) < row.width()) {
            painter.drawText(row, Qt::AlignVCenter, text);
            break;
        }
    }
    const QRectF bar(row.left(), row.bottom() - 1, row.width(), isSmall() ? 2 : 3);
    const double share = std::clamp(double(m_face.memoryPermille.value_or(0)) / 1000, 0.0, 1.0);
    painter.fillRect(bar, tokens().border);
    painter.fillRect(QRectF(bar.topLeft(), QSizeF(bar.width() * share, bar.height())),
                     share >= 0.9 ? tokens().warningFill : tokens().accent);
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/chart.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/tokens.h"

#include <QLocale>
#include <QPainter>

#include <algorithm>
#include <cmath>

namespace dynakv::admin {

/// Returns the smallest of 1, 2, 5, 10, 20 and so on that is at least \a value.
static double axisEndOf(double value)
{
    const double power = std::pow(10, std::floor(std::log10(std::max(value, 1.0))));
    for (const double step : {1, 2, 5})
        if (step * power >= value)
            return step * power;
    return 10 * power;
}

Chart::Chart(qint64 spanMs, QWidget *parent)
    : QLabel(parent)
    , m_spanMs(spanMs)
{
    setTextFormat(Qt::PlainText);
    setAlignment(Qt::AlignTop);
    // A new title must not move the charts.
    setSizePolicy(QSizePolicy::Ignored, QSizePolicy::Ignored);
    setMinimumSize(200, 92);
}

void Chart::setPoints(const QString &title, const QList<QPointF> &points)
{
    m_points = points;
    setText(title);
    update();
}

QList<QPolygonF> Chart::runs() const
{
    QList<QPolygonF> runs;
    for (const QPointF &point : m_points) {
        if (runs.isEmpty() || runs.last().last().x() - point.x() > kGapMs)
            runs.append(QPolygonF());
        runs.last().append(point);
    }
    return runs;
}

void Chart::paintEvent(QPaintEvent *event)
{
    QLabel::paintEvent(event);
    const double top =
        axisEndOf(m_points.isEmpty() ? 0 : std::ranges::max(m_points, {}, &QPointF::y).y());
    const QString topText = QLocale().toString(top, 'f', 0);
    const int line = fontMetrics().height();
    const int left = std::max(fontMetrics().horizontalAdvance(topText), 24) + space::kSmall;
    const QRect plot = rect().adjusted(left, 2 * line, -2, -line - space::kTiny);
    QPainter painter(this);
    painter.setPen(tokens().border);
    painter.drawLine(plot.topLeft(), plot.topRight());
    painter.setPen(tokens().muted);
    painter.drawLine(plot.bottomLeft(), plot.bottomRight());
    painter.drawLine(plot.bottomLeft(), plot.topLeft());
    const QRect yLabels(0, plot.top() - line / 2, left - space::kTiny, plot.height() + line);
    painter.drawText(yLabels, Qt::AlignRight | Qt::AlignTop, topText);
    painter.drawText(yLabels, Qt::AlignRight | Qt::AlignBottom, QStringLiteral("0"));
    const QRect xLabels(left, height() - line, plot.width(), line);
    painter.drawText(xLabels, Qt::AlignLeft, tr("%1 ago").arg(displayDuration(m_spanMs / 1000)));
    painter.drawText(xLabels, Qt::AlignRight, tr("now"));

    const QTransform toPlot = QTransform::fromTranslate(plot.right(), plot.bottom())
                                  .scale(-plot.width() / double(m_spanMs), -plot.height() / top);
    painter.setClipRect(plot.adjusted(0, -2, 2, 2));
    painter.setRenderHint(QPainter::Antialiasing);
    painter.setPen(QPen(tokens().accent, 2, Qt::SolidLine, Qt::RoundCap, Qt::RoundJoin));
    for (const QPolygonF &run : runs()) {
        // A level run needs only its ends, which keeps an idle window cheap.
        const bool isLevel = std::ranges::count(run, run.first().y(), &QPointF::y) == run.size();
        if (run.size() == 1)
            painter.drawPoint(toPlot.map(run.first()));
        else
            painter.drawPolyline(toPlot.map(isLevel ? QPolygonF({run.first(), run.last()}) : run));
    }
}

} // namespace dynakv::admin

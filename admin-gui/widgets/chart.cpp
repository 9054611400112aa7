// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/widgets/chart.h"

#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/tokens.h"

#include <QLocale>
#include <QMouseEvent>
#include <QPainter>

#include <algorithm>
#include <array>
#include <cmath>

namespace dynakv::admin {
namespace {

/// Returns the smallest of 1, 2, 5, 10, 20 and so on that is at least \a value, or of their tenths.
double roundStepOf(double value)
{
    const double power = std::pow(10, std::floor(std::log10(value)));
    for (const double step : {1, 2, 5})
        if (step * power >= value)
            return step * power;
    return 10 * power;
}

QString chartNumberOf(double value)
{
    return value >= 100 ? displayCount(std::llround(value)) : QLocale().toString(value, 'g', 3);
}

} // namespace

Chart::Chart(qint64 spanMs, QWidget *parent)
    : QLabel(parent)
    , m_spanMs(spanMs)
{
    setTextFormat(Qt::PlainText);
    setAlignment(Qt::AlignTop);
    setMouseTracking(true);
    // A new title must not move the charts.
    setSizePolicy(QSizePolicy::Ignored, QSizePolicy::Ignored);
    setMinimumSize(200, 92);
}

void Chart::setSpan(qint64 spanMs, qint64 gapMs)
{
    m_spanMs = spanMs;
    m_gapMs = gapMs;
    update();
}

void Chart::setLines(const QString &title, const QList<Line> &lines)
{
    m_lines = lines;
    setText(title);
    update();
}

QColor Chart::colourOf(qsizetype line)
{
    const Tokens &all = tokens();
    const std::array colours{all.accent,   all.goodFill, all.warningFill,
                             all.jsonWord, all.badFill,  all.muted};
    return colours.at(static_cast<std::size_t>(line) % colours.size());
}

QList<QPolygonF> Chart::runs(qsizetype line) const
{
    QList<QPolygonF> runs;
    for (const QPointF &point : m_lines.value(line).points) {
        if (runs.isEmpty() || runs.last().last().x() - point.x() > static_cast<double>(m_gapMs))
            runs.append(QPolygonF());
        runs.last().append(point);
    }
    return runs;
}

Chart::Plot Chart::plot() const
{
    double highest = 0;
    bool isWhole = true;
    for (const Line &line : m_lines) {
        for (const QPointF &point : line.points) {
            highest = std::max(highest, point.y());
            isWhole = isWhole && point.y() == std::floor(point.y());
        }
    }
    const int text = fontMetrics().height();
    Plot at{rect().adjusted(0, text + text / 2 + space::kTiny, -2, -text - space::kTiny)};
    const int stepsMax = std::clamp(at.area.height() / (text + space::kSmall), 2, 5);
    at.step = roundStepOf(std::max(highest / stepsMax, isWhole ? 1 : 0.01));
    at.steps = std::max(static_cast<int>(std::ceil(highest / at.step)), 1);
    const double top = at.step * at.steps;
    at.area.setLeft(std::max(fontMetrics().horizontalAdvance(chartNumberOf(top)), 28) +
                    space::kSmall);
    at.fromPoints =
        QTransform::fromTranslate(at.area.right(), at.area.bottom())
            .scale(-at.area.width() / static_cast<double>(m_spanMs), -at.area.height() / top);
    return at;
}

void Chart::paintGrid(QPainter &painter, const Plot &at) const
{
    const int text = fontMetrics().height();
    for (int i = 0; i <= at.steps; ++i) {
        const int y = at.fromPoints.map(QPointF(0, i * at.step)).toPoint().y();
        painter.setPen(i == 0 ? tokens().line : tokens().border);
        painter.drawLine(at.area.left(), y, at.area.right(), y);
        painter.setPen(tokens().muted);
        painter.drawText(QRect(0, y - text / 2, at.area.left() - space::kSmall, text),
                         Qt::AlignRight | Qt::AlignVCenter | Qt::TextDontClip,
                         chartNumberOf(i * at.step));
    }
    constexpr int kTickWidth = 90;
    constexpr std::array kTickSeconds{15, 30, 60, 120, 300, 600, 900, 1800, 3600};
    const qint64 seconds = *std::ranges::find_if(kTickSeconds, [&](qint64 each) {
        return each == kTickSeconds.back() ||
               each * 1000 * at.area.width() >= kTickWidth * m_spanMs;
    });
    for (qint64 age = 0; age * 1000 <= m_spanMs; age += seconds) {
        const int x = at.fromPoints.map(QPointF(static_cast<double>(age) * 1000, 0)).toPoint().x();
        painter.setPen(tokens().border);
        painter.drawLine(x, at.area.top(), x, at.area.bottom() + 2);
        painter.setPen(tokens().muted);
        const QString label = age == 0 ? tr("now") : tr("−%1").arg(displayDuration(age));
        const int labelWidth = fontMetrics().horizontalAdvance(label);
        painter.drawText(std::clamp(x - labelWidth / 2, 0, std::max(width() - labelWidth, 0)),
                         height() - fontMetrics().descent(), label);
    }
}

std::optional<QPointF> Chart::pointNear(int x, const Line &line, const Plot &at) const
{
    const double age = at.fromPoints.inverted().map(QPointF(x, 0)).x();
    const auto distance = [age](const QPointF &point) { return std::abs(point.x() - age); };
    const auto nearest = std::ranges::min_element(line.points, {}, distance);
    if (nearest == line.points.end() || distance(*nearest) > static_cast<double>(m_gapMs))
        return std::nullopt;
    return *nearest;
}

QStringList Chart::readingAt(int x) const
{
    const Plot at = plot();
    QStringList reading;
    for (const Line &line : m_lines) {
        const auto point = pointNear(x, line, at);
        if (!point)
            continue;
        if (reading.isEmpty())
            reading += tr("%1 ago").arg(displayDuration(std::llround(point->x() / 1000)));
        reading += line.name.isEmpty() ? chartNumberOf(point->y())
                                       : tr("%1: %2").arg(line.name, chartNumberOf(point->y()));
    }
    return reading;
}

void Chart::paintReading(QPainter &painter, const Plot &at, int x) const
{
    const QString reading = readingAt(x).join(u'\n');
    if (reading.isEmpty())
        return;
    painter.setPen(tokens().line);
    painter.drawLine(x, at.area.top(), x, at.area.bottom());
    for (qsizetype i = 0; i < m_lines.size(); ++i) {
        painter.setPen(QPen(colourOf(i), 7, Qt::SolidLine, Qt::RoundCap));
        if (const auto point = pointNear(x, m_lines[i], at))
            painter.drawPoint(at.fromPoints.map(*point));
    }
    QRect box(QPoint(x + space::kMedium, at.area.top()),
              fontMetrics().size(0, reading) + QSize(space::kLarge, space::kSmall));
    if (box.right() > width())
        box.moveRight(x - space::kMedium);
    painter.setPen(tokens().border);
    painter.setBrush(tokens().raised);
    painter.drawRoundedRect(box, 4, 4);
    painter.setPen(tokens().text);
    painter.drawText(box.adjusted(space::kSmall, 0, 0, 0), Qt::AlignVCenter, reading);
}

void Chart::paintEvent(QPaintEvent *event)
{
    QLabel::paintEvent(event);
    const Plot at = plot();
    QPainter painter(this);
    paintGrid(painter, at);
    painter.setClipRect(at.area.adjusted(0, -2, 2, 2));
    painter.setRenderHint(QPainter::Antialiasing);
    for (qsizetype i = 0; i < m_lines.size(); ++i) {
        painter.setPen(QPen(colourOf(i), 2, Qt::SolidLine, Qt::RoundCap, Qt::RoundJoin));
        for (const QPolygonF &run : runs(i)) {
            // A level run needs only its ends, which keeps an idle window cheap.
            const bool isLevel =
                std::ranges::count(run, run.first().y(), &QPointF::y) == run.size();
            if (run.size() == 1)
                painter.drawPoint(at.fromPoints.map(run.first()));
            else
                painter.drawPolyline(
                    at.fromPoints.map(isLevel ? QPolygonF({run.first(), run.last()}) : run));
        }
    }
    painter.setClipping(false);
    if (m_pointerX)
        paintReading(painter, at, *m_pointerX);
}

void Chart::mouseMoveEvent(QMouseEvent *event)
{
    m_pointerX = event->position().toPoint().x();
    update();
}

void Chart::leaveEvent(QEvent *)
{
    m_pointerX.reset();
    update();
}

} // namespace dynakv::admin

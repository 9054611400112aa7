// SPDX-License-Identifier: GPL-3.0-or-later
#include "admin-gui/values/tables/length_chart.h"

#include "admin-gui/widgets/chart.h"
#include "admin-gui/widgets/display_text.h"
#include "admin-gui/widgets/parts.h"

#include <cmath>

namespace dynakv::admin {
namespace {

constexpr qint64 kLengthSpanMs = 120'000;

void addLength(QList<QPointF> &points, qint64 passedMs, std::optional<qint64> length)
{
    for (QPointF &point : points)
        point.rx() += double(passedMs);
    points.removeIf([](const QPointF &point) { return point.x() > kLengthSpanMs; });
    if (length)
        points.append({0, double(*length)});
}

} // namespace

std::optional<qint64> drainSecondsOf(const QList<QPointF> &lengths)
{
    constexpr double kTrendMs = 20'000;
    const auto first =
        std::ranges::find_if(lengths, [](const QPointF &point) { return point.x() <= kTrendMs; });
    if (first == lengths.end() || first->y() <= lengths.last().y() || lengths.last().y() == 0)
        return std::nullopt;
    const double msForEach = (first->x() - lengths.last().x()) / (first->y() - lengths.last().y());
    return qint64(std::ceil(lengths.last().y() * msForEach / 1000));
}

LengthChart::LengthChart(QWidget *parent)
    : QFrame(parent)
    , m_chart(named(new Chart(kLengthSpanMs, this), "lengthChart"))
{
    setRole(this, "panelFooter");
    m_chart->setFixedHeight(96);
    fillBox(new QVBoxLayout(this), {space::kMedium, space::kSmall, space::kMedium, space::kTiny}, 0,
            {m_chart});
    m_timer.callOnTimeout(this, &LengthChart::sample);
    m_sinceSample.start();
    hide();
}

void LengthChart::follow(const QByteArray &key)
{
    m_length.reset();
    m_backlog.reset();
    if (key.isEmpty()) {
        m_timer.stop();
        return hide();
    }
    m_timer.start(1000);
    if (std::exchange(m_key, key) != key) {
        m_lengths.clear();
        m_backlogs.clear();
    }
    hide();
}

void LengthChart::sample()
{
    const qint64 passedMs = m_sinceSample.restart();
    addLength(m_lengths, passedMs, m_length);
    addLength(m_backlogs, passedMs, m_backlog);
    const auto hasChanged = [](const QList<QPointF> &points) {
        return points.size() > 1 && points.last().y() != points[points.size() - 2].y();
    };
    if (hasChanged(m_lengths) || hasChanged(m_backlogs))
        show();
    QStringList title{tr("Length: %1").arg(displayCount(m_length.value_or(0)))};
    if (m_backlog)
        title += tr("%1 not acknowledged").arg(displayCount(*m_backlog));
    const auto seconds = drainSecondsOf(m_backlog ? m_backlogs : m_lengths);
    if (m_backlog.value_or(m_length.value_or(0)) > 0)
        title +=
            seconds ? tr("drains in about %1").arg(displayDuration(*seconds)) : tr("not draining");
    m_chart->setPoints(title.join(QStringLiteral("  ·  ")), m_lengths);
}

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QLabel>

#include <optional>

namespace dynakv::admin {

/// A line chart of the last minutes, with a grid and the values under the pointer. The text of the
/// label is its title.
class Chart final : public QLabel
{
    Q_OBJECT
public:
    static constexpr qint64 kGapMs = 2500;

    struct Line
    {
        QString name = {};
        /// The oldest first. The x of a point is its age in ms. No y is negative.
        QList<QPointF> points = {};
    };

    Chart(qint64 spanMs, QWidget *parent);

    /// Points further apart than \a gapMs are not connected.
    void setSpan(qint64 spanMs, qint64 gapMs = kGapMs);
    void setLines(const QString &title, const QList<Line> &lines);
    void setPoints(const QString &title, const QList<QPointF> &points)
    {
        setLines(title, {{{}, points}});
    }
    /// Returns the parts of a line between its gaps.
    [[nodiscard]] QList<QPolygonF> runs(qsizetype line = 0) const;
    /// Returns what the chart shows beside a pointer at \a x: the time, and a value for each line.
    [[nodiscard]] QStringList readingAt(int x) const;
    [[nodiscard]] static QColor colourOf(qsizetype line);

protected:
    void paintEvent(QPaintEvent *event) override;
    void mouseMoveEvent(QMouseEvent *event) override;
    void leaveEvent(QEvent *event) override;

private:
    /// The area of the lines, and what it stands for.
    struct Plot
    {
        QRect area = {};
        double step = 1; ///< Between two lines of the grid.
        int steps = 1;
        QTransform fromPoints = {};
    };

    [[nodiscard]] Plot plot() const;
    [[nodiscard]] std::optional<QPointF> pointNear(int x, const Line &line, const Plot &at) const;
    void paintGrid(QPainter &painter, const Plot &at) const;
    void paintReading(QPainter &painter, const Plot &at, int x) const;

    qint64 m_spanMs;
    qint64 m_gapMs = kGapMs;
    QList<Line> m_lines;
    std::optional<int> m_pointerX;
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QLabel>

namespace dynakv::admin {

/// A line chart of the last minutes, with axes. The text of the label is its title.
class Chart final : public QLabel
{
    Q_OBJECT
public:
    /// Points further apart than this are not connected.
    static constexpr qint64 kGapMs = 2500;

    Chart(qint64 spanMs, QWidget *parent);

    /// Shows the \a points, oldest first. The x of a point is its age in ms. No y is negative.
    void setPoints(const QString &title, const QList<QPointF> &points);
    /// Returns the parts of the line between its gaps.
    [[nodiscard]] QList<QPolygonF> runs() const;

protected:
    void paintEvent(QPaintEvent *event) override;

private:
    qint64 m_spanMs;
    QList<QPointF> m_points;
};

} // namespace dynakv::admin

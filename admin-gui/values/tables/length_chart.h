// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QElapsedTimer>
#include <QFrame>
#include <QTimer>

namespace dynakv::admin {

class Chart;

/// Returns how long a queue with these lengths needs to drain, or nothing if it does not shrink.
/// The x of a point is its age in ms, and the oldest comes first.
std::optional<qint64> drainSecondsOf(const QList<QPointF> &lengths);

/// Shows the length of a queue over the last minutes, and when it will be empty. It appears when
/// the length changes.
class LengthChart final : public QFrame
{
    Q_OBJECT

public:
    explicit LengthChart(QWidget *parent);

    /// Begins again unless \a key is the one that it follows. Empty: it shows nothing.
    void follow(const QByteArray &key);
    void setLength(qint64 length) { m_length = length; }
    /// For a stream with groups: the entries that the slowest one has not acknowledged.
    void setBacklog(std::optional<qint64> backlog) { m_backlog = backlog; }

private:
    void sample();

    Chart *m_chart;
    QTimer m_timer;
    QElapsedTimer m_sinceSample;
    QByteArray m_key;
    std::optional<qint64> m_length;
    std::optional<qint64> m_backlog;
    QList<QPointF> m_lengths;
    QList<QPointF> m_backlogs;
};

} // namespace dynakv::admin

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/histogram.h"

#include <QByteArray>

#include <initializer_list>
#include <utility>

namespace dynakv::rest {

/// Writes the Prometheus text format, version 0.0.4: for each family HELP, TYPE and the samples.
class MetricsText
{
public:
    using Labels = std::initializer_list<std::pair<const char *, QByteArray>>;
    enum class Type : quint8 { Counter, Gauge, Histogram };

    /// Begins a family for the samples that follow. \a name has no prefix `dynakv_`.
    void family(const QByteArray &name, Type type, const char *help);
    /// The same for names without our prefix (`process_...`).
    void foreignFamily(const QByteArray &name, Type type, const char *help);

    void sample(qint64 value) { sample({}, value); }
    void sample(Labels labels, qint64 value);
    void sample(double value) { sample({}, value); }
    void sample(Labels labels, double value);
    /// Writes buckets from 2^\a fromPower to 2^\a toPower. Bounds and sum are multiplied by \a
    /// unit, for example 1e-6 for microseconds.
    void histogram(Labels labels, const base::HistogramCounts &counts, int fromPower, int toPower,
                   double unit);
    /// Writes a histogram of microseconds in seconds, from 64 us to 17 s.
    void seconds(Labels labels, const base::HistogramCounts &us)
    {
        histogram(labels, us, 6, 24, 1e-6);
    }

    /// Writes a family with one sample.
    void counter(const QByteArray &name, const char *help, qint64 value);
    void gauge(const QByteArray &name, const char *help, qint64 value);

    [[nodiscard]] QByteArray take() { return std::move(m_text); }

private:
    void line(const char *suffix, Labels labels, const QByteArray &bound, const QByteArray &value);

    QByteArray m_text;
    QByteArray m_name;
};

} // namespace dynakv::rest

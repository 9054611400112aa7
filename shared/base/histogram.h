// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/counter.h"

#include <array>

namespace dynakv::base {

/// A histogram of whole numbers from 0 up. Like HdrHistogram, it has four buckets for each power of
/// two up to 2^26, and one for greater values. A percentile is at most 25 % too high, the number of
/// values up to a power of two is exact, and adding a value needs no search.
struct HistogramCounts
{
    static constexpr int kPowers = 26;
    static constexpr int kBuckets = 4 * (kPowers - 1) + 1;

    std::array<qint64, kBuckets> buckets = {};
    qint64 count = 0;
    qint64 sum = 0;

    void add(qint64 value);
    HistogramCounts &operator+=(const HistogramCounts &other);
    /// Returns the values that were added since these counts were \a earlier.
    [[nodiscard]] HistogramCounts since(const HistogramCounts &earlier) const;
    /// Returns how many values are at most 2^\a power; \a power is 0 to kPowers.
    [[nodiscard]] qint64 countUpTo(int power) const;
    /// Returns the upper end of the bucket that holds the percentile, which is given in thousandths
    /// (990 for p99). Returns 0 for an empty histogram, and 2^kPowers for anything greater.
    [[nodiscard]] qint64 percentile(int permille) const;
    bool operator==(const HistogramCounts &) const = default;

    static int bucketOf(qint64 value);
};

/// Written by one thread, read by any. counts() may miss values that are added while it runs.
class Histogram
{
public:
    void add(qint64 value);
    void add(const HistogramCounts &counts);
    [[nodiscard]] HistogramCounts counts() const;

private:
    std::array<Counter, HistogramCounts::kBuckets> m_buckets = {};
    Counter m_sum;
};

} // namespace dynakv::base

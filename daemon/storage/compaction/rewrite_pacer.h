// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

#include <vector>

namespace dynakv::storage {

/// Limits how fast a compaction writes, so that the 99th percentile of the log's sync
/// time at most doubles. The limit only applies while there are commits.
///
/// The rate is halved when syncs get too slow, and rises by a quarter when they are fast again.
/// Adding a fixed amount instead, as TCP does, would take minutes on a fast disk.
///
/// Has no clock: the time is an argument. Thread: its owner's.
class RewritePacer
{
public:
    /// Records a sync of the log that took \a tookUs and ended at \a nowUs.
    void addSync(qint64 tookUs, qint64 nowUs)
    {
        m_ring[m_count++ % m_ring.size()] = {tookUs, nowUs};
    }
    /// Starts a compaction. The syncs since the last one ended are the baseline.
    void begin(qint64 nowUs);
    void end() { m_countAtEnd = m_count; }
    /// Returns how long to wait after writing \a bytes. \a bytesPerSecondMin is a lower limit for
    /// the rate, even if that slows down commits more: the log must be copied faster than it grows.
    qint64 pauseUs(qint64 bytes, qint64 nowUs, double bytesPerSecondMin = 0);

    [[nodiscard]] double bytesPerSecond() const { return m_bytesPerSecond; }
    /// Returns the baseline; 0 if there were not enough syncs to measure it.
    [[nodiscard]] qint64 baselineP99Us() const { return m_baselineP99Us; }

private:
    void adapt(qint64 nowUs);

    struct Sample
    {
        qint64 tookUs = 0;
        qint64 endedUs = 0;
    };
    std::vector<Sample> m_ring = std::vector<Sample>(8192);
    std::size_t m_count = 0;      ///< Syncs recorded since the start.
    std::size_t m_countAtEnd = 0; ///< Value of m_count when the last compaction ended.
    qint64 m_beganUs = 0;
    qint64 m_adaptedUs = 0;
    qint64 m_baselineP99Us = 0;
    double m_bytesPerSecond = 0;
    double m_debtUs = 0; ///< Time still to wait for the bytes written so far.
    qint64 m_debtUpdatedUs = 0;
};

} // namespace dynakv::storage

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/storage/compaction/rewrite_pacer.h"

#include <algorithm>

namespace dynakv::storage {
namespace {

constexpr double kBytesPerSecondMin = 2.0 * 1024 * 1024;
constexpr double kBytesPerSecondFirst = 32.0 * 1024 * 1024;
constexpr double kBytesPerSecondMax = 4096.0 * 1024 * 1024;
/// Time without a sync after which there is no limit.
constexpr qint64 kIdleUs = 500'000;
constexpr qint64 kAdaptUs = 200'000;
constexpr qint64 kWindowUs = 1'000'000;
constexpr std::size_t kSamplesMin = 20;
/// The rate falls if the 99th percentile exceeds the baseline by this factor.
constexpr double kSlowDownFrom = 1.5;
/// The rate rises if the 99th percentile is below the baseline times this factor.
constexpr double kSpeedUpBelow = 1.25;
constexpr qint64 kPauseUsMax = 100'000;

qint64 p99Of(std::vector<qint64> &times)
{
    const auto at = times.begin() + static_cast<std::ptrdiff_t>(times.size() * 99 / 100);
    std::nth_element(times.begin(), at, times.end());
    return *at;
}

} // namespace

void RewritePacer::begin(qint64 nowUs)
{
    // If there were too few syncs since the last compaction, keep the old baseline.
    const std::size_t undisturbed = qMin(m_count - m_countAtEnd, m_ring.size());
    std::vector<qint64> baseline;
    for (std::size_t i = m_count - undisturbed; i < m_count; ++i)
        baseline.push_back(m_ring[i % m_ring.size()].tookUs);
    if (baseline.size() >= kSamplesMin)
        m_baselineP99Us = p99Of(baseline);
    m_bytesPerSecond = kBytesPerSecondFirst;
    m_beganUs = m_adaptedUs = m_debtUpdatedUs = nowUs;
    m_debtUs = 0;
}

void RewritePacer::adapt(qint64 nowUs)
{
    if (nowUs - m_adaptedUs < kAdaptUs)
        return;
    m_adaptedUs = nowUs;
    std::vector<qint64> recent;
    for (std::size_t i = 0; i < qMin(m_count, m_ring.size()); ++i) {
        if (m_ring[i].endedUs > qMax(m_beganUs, nowUs - kWindowUs))
            recent.push_back(m_ring[i].tookUs);
    }
    if (recent.size() < kSamplesMin)
        return;
    const qint64 p99 = p99Of(recent);
    // Commits began only after the compaction did, so there is no baseline yet.
    if (m_baselineP99Us == 0)
        m_baselineP99Us = p99;
    const double ratio =
        static_cast<double>(p99) / static_cast<double>(qMax<qint64>(1, m_baselineP99Us));
    if (ratio > kSlowDownFrom)
        m_bytesPerSecond = qMax(kBytesPerSecondMin, m_bytesPerSecond * 0.5);
    else if (ratio < kSpeedUpBelow)
        m_bytesPerSecond = qMin(kBytesPerSecondMax, m_bytesPerSecond * 1.25);
}

qint64 RewritePacer::pauseUs(qint64 bytes, qint64 nowUs, double bytesPerSecondMin)
{
    const bool isIdle =
        m_count == 0 || nowUs - m_ring[(m_count - 1) % m_ring.size()].endedUs > kIdleUs;
    if (isIdle) {
        m_debtUs = 0;
        m_debtUpdatedUs = nowUs;
        return 0;
    }
    adapt(nowUs);
    m_debtUs = qMax(0.0, m_debtUs - static_cast<double>(nowUs - m_debtUpdatedUs));
    m_debtUpdatedUs = nowUs;
    m_debtUs += static_cast<double>(bytes) / qMax(m_bytesPerSecond, bytesPerSecondMin) * 1e6;
    // Very short waits are added up until they are worth a sleep.
    constexpr double kWorthSleepingUs = 1000;
    if (m_debtUs < kWorthSleepingUs)
        return 0;
    return qMin(kPauseUsMax, static_cast<qint64>(m_debtUs));
}

} // namespace dynakv::storage

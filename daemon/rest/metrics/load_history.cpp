// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/metrics/load_history.h"

namespace dynakv::rest {

using base::api::LoadSample;

void LoadHistory::add(qint64 monoMs, qint64 wallMs, const server::Activity::Responses &totals,
                      qint64 memoryBytes)
{
    constexpr qint64 kJitterMs = 500;
    const std::scoped_lock lock(m_mutex);
    if (m_lastMs) {
        if (monoMs - *m_lastMs < LoadSample::kEveryMs - kJitterMs)
            return;
        const double seconds = static_cast<double>(monoMs - *m_lastMs) / 1000;
        const base::HistogramCounts tookUs = totals.tookUs.since(m_totals.tookUs);
        m_samples.push_back({wallMs, static_cast<double>(tookUs.count) / seconds,
                             static_cast<double>(totals.errors - m_totals.errors) / seconds,
                             tookUs.percentile(500), tookUs.percentile(990), memoryBytes});
    }
    if (std::ssize(m_samples) > LoadSample::kKeptMs / LoadSample::kEveryMs)
        m_samples.pop_front();
    m_lastMs = monoMs;
    m_totals = totals;
}

std::vector<LoadSample> LoadHistory::samples() const
{
    const std::scoped_lock lock(m_mutex);
    return {m_samples.begin(), m_samples.end()};
}

} // namespace dynakv::rest

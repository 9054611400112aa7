// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/table/watch_demand.h"

#include <algorithm>

namespace dynakv::table {

bool WatchDemand::begin(qint64 sinceNs, qint64 nowNs)
{
    const std::scoped_lock lock(m_mutex);
    sinceNs = std::max(std::min(sinceNs, nowNs), m_completeNs);
    const bool isPossible = sinceNs >= std::min(m_sinceNs, nowNs - kRewindNs);
    if (!isPossible)
        sinceNs = nowNs;
    // Each rewind restarts the streams of all members, so clients must not cause many.
    constexpr qint64 kStepNs = 10'000'000'000;
    if (sinceNs < m_sinceNs && (m_watches > 0 || nowNs < m_endNs))
        sinceNs = std::max(sinceNs - sinceNs % kStepNs, m_completeNs);
    if (sinceNs < m_sinceNs || (m_watches == 0 && sinceNs > m_endNs))
        m_sinceNs = sinceNs;
    ++m_watches;
    return isPossible;
}

void WatchDemand::end(qint64 nowNs)
{
    const std::scoped_lock lock(m_mutex);
    --m_watches;
    m_endNs = nowNs + kLingerNs;
}

void WatchDemand::setComplete(qint64 nowNs)
{
    const std::scoped_lock lock(m_mutex);
    m_sinceNs = m_completeNs = nowNs;
}

WatchDemand::Period WatchDemand::period(qint64 nowNs) const
{
    const std::scoped_lock lock(m_mutex);
    return {m_sinceNs, m_watches > 0 || nowNs < m_endNs};
}

} // namespace dynakv::table

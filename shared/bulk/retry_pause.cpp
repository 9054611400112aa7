// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/bulk/retry_pause.h"

#include <algorithm>

namespace dynakv::bulk {
namespace {

constexpr int kFirstMs = 100;
constexpr int kGreatestMs = 5000;
constexpr qint64 kPatienceMs = 60'000;

} // namespace

std::optional<int> RetryPause::refused(qint64 nowMs)
{
    if (!m_sinceMs)
        m_sinceMs = nowMs;
    m_pauseMs = m_pauseMs == 0 ? kFirstMs : std::min(2 * m_pauseMs, kGreatestMs);
    if (nowMs + m_pauseMs - *m_sinceMs > kPatienceMs)
        return std::nullopt;
    return m_pauseMs;
}

void RetryPause::succeeded()
{
    m_sinceMs.reset();
    m_pauseMs = 0;
}

} // namespace dynakv::bulk

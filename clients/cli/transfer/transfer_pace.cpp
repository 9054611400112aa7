// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/transfer_pace.h"

#include "shared/base/api/amount_text.h"

#include <algorithm>

namespace dynakv::cli {
namespace {

constexpr qint64 kPauseMs = 250;

constexpr int kFirstMs = 100;
constexpr int kGreatestMs = 5000;
constexpr qint64 kPatienceMs = 60'000;

} // namespace

std::optional<QByteArray> ProgressMeter::update(qint64 done, qint64 total, qint64 nowMs)
{
    if (!m_startMs) {
        // Keys from before a --resume do not count for the speed.
        m_startMs = m_lastMs = nowMs;
        m_startDone = done;
        return std::nullopt;
    }
    if (nowMs - m_lastMs < kPauseMs)
        return std::nullopt;
    m_lastMs = nowMs;
    const qint64 rate = (done - m_startDone) * 1000 / std::max<qint64>(nowMs - *m_startMs, 1);
    QByteArray line = m_verb + ' ';
    if (total > 0)
        line += QByteArray::number(done) + " of ";
    line += base::api::countText(std::max(done, total), "key") + ", " + QByteArray::number(rate) +
            " keys/s";
    m_isLineOpen = m_isTerminal;
    return m_isTerminal ? '\r' + line + "\x1b[K" : line + '\n';
}

QByteArray ProgressMeter::end()
{
    const bool wasOpen = std::exchange(m_isLineOpen, false);
    return wasOpen ? QByteArray("\r\x1b[K") : QByteArray();
}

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

} // namespace dynakv::cli

// SPDX-License-Identifier: GPL-3.0-or-later
#include "clients/cli/transfer/transfer_pace.h"

#include "shared/base/api/amount_text.h"

#include <algorithm>

namespace dynakv::cli {
namespace {

constexpr qint64 kPauseMs = 250;

} // namespace

std::optional<QByteArray> ProgressMeter::update(qint64 done, qint64 total, qint64 nowMs)
{
    if (!m_startMs || done < m_startDone) {
        // Keys from before a --resume do not count for the speed. An export can also begin again.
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

} // namespace dynakv::cli

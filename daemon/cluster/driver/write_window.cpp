// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/cluster/driver/write_window.h"

#include <algorithm>
#include <utility>

namespace dynakv::cluster {

void WriteWindow::add(Write write, qint64 nowMs)
{
    m_waiting.push_back({std::move(write), nowMs});
    startWaiting(nowMs);
}

/// A quick write at most doubles the window. A slow one sets it to what the target time allows.
void WriteWindow::finish(Ticket ticket, qint64 nowMs)
{
    const Running write = m_running.extract(ticket).mapped();
    m_runningBytes -= write.bytes;
    const qint64 tookMs = nowMs - write.sinceMs;
    const bool wasAlone = write.aheadBytes == write.bytes;
    m_quickestMs = wasAlone ? tookMs : std::min(m_quickestMs, tookMs);
    // With distant members, the window must still be able to grow from one write to two.
    const qint64 targetMs = std::min(m_quickestMs + std::max(kQueueMs, m_quickestMs), kTargetMsMax);
    const auto fitting =
        static_cast<qsizetype>(write.aheadBytes * targetMs / std::max(tookMs, targetMs / 2));
    m_windowBytes = tookMs > targetMs ? fitting : std::max(m_windowBytes, fitting);
    startWaiting(nowMs);
}

void WriteWindow::tick(bool isBusy, qint64 nowMs)
{
    if (isBusy)
        m_busyMs = nowMs;
    for (auto &[ticket, write] : m_running) {
        if (nowMs - write.sinceMs > kHoldMsMax)
            m_runningBytes -= std::exchange(write.bytes, 0);
    }
    startWaiting(nowMs);
    std::erase_if(m_waiting, [nowMs](const Waiting &each) {
        const bool isOver = nowMs - each.sinceMs > each.write.timeoutMs / 2;
        if (isOver)
            each.write.refuse();
        return isOver;
    });
}

void WriteWindow::startWaiting(qint64 nowMs)
{
    for (; !m_waiting.empty(); m_waiting.pop_front()) {
        const auto &[write, sinceMs] = m_waiting.front();
        // After a pause of this node, the client may have written a newer value elsewhere.
        if (nowMs - sinceMs > write.timeoutMs / 2) {
            write.refuse();
            continue;
        }
        const qint64 idleMs = nowMs - std::max(m_busyMs, sinceMs);
        const bool fits = m_runningBytes == 0 || m_runningBytes + write.bytes <= m_windowBytes;
        if (!fits && idleMs < kIdleMs)
            return;
        m_runningBytes += write.bytes;
        m_running[++m_lastTicket] = {write.bytes, m_runningBytes, nowMs};
        write.start(m_lastTicket, static_cast<int>(nowMs - sinceMs));
    }
}

} // namespace dynakv::cluster

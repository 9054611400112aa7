// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/disk_space.h"

#include "shared/base/limits.h"

#include <utility>

namespace dynakv::core {
namespace {

/// The disk has space again if it was not full for this time. A small record may fit although a
/// large one did not.
constexpr qint64 kCalmMs = 5000;
constexpr qint64 kLongWaitMs = 1000;

} // namespace

void DiskSpace::refused(const QByteArray &why, const Turn &turn)
{
    m_fullMs = turn.now.monoMs;
    const bool isNew = m_whyFull.isEmpty();
    m_whyFull = why.isEmpty() ? QByteArray("the disk is full") : why;
    if (isNew)
        turn.warn(m_whyFull);
}

void DiskSpace::wrote(const QByteArray &fault, const Turn &turn)
{
    if (fault.isEmpty() == m_fault.isEmpty())
        return;
    m_fault = fault;
    if (fault.isEmpty())
        turn.info("the disk takes writes again");
    else
        turn.warn("the disk does not take writes: " + fault);
}

bool DiskSpace::tick(const DiskUse &use, qint64 waitMs, const Turn &turn)
{
    const qint64 nowMs = turn.now.monoMs;
    m_use = use;
    if (!use.whyFull.isEmpty()) {
        refused(use.whyFull, turn);
    } else if (!m_whyFull.isEmpty() && nowMs - m_fullMs >= kCalmMs) {
        m_whyFull.clear();
        turn.info("the disk has space again: writes are taken");
    }
    const bool hasLagged = lags();
    if (waitMs >= kLongWaitMs) {
        m_lag = m_lag.value_or(Lag{nowMs});
        m_lag->lastMs = nowMs;
        m_lag->isProbed = m_lag->wasQuick = false;
        if (waitMs >= base::limits::kRequestTimeoutMsDefault - kTickMs)
            m_lag->tooLongMs = nowMs;
        if ((isSlow() || m_lag->isTooLong()) && !std::exchange(m_lag->isLogged, true))
            turn.warn("the disk is slow or hangs: writes wait for more than a second");
    } else if (m_lag && m_lag->wasQuick && nowMs - m_lag->lastMs >= kLagMs) {
        if (m_lag->isLogged)
            turn.info("the disk is fast again");
        m_lag.reset();
    }
    return lags() != hasLagged;
}

void DiskSpace::waitEnded(qint64 nowMs)
{
    if (m_lag && nowMs - m_lag->lastMs >= kLongWaitMs)
        m_lag->wasQuick = true;
}

bool DiskSpace::takeProbe(qint64 nowMs)
{
    if (!m_lag || m_lag->wasQuick)
        return false;
    // A probe can delay the write of a client. So probes are rare while writes still end in time.
    // The odd interval keeps them apart from clients that write every 30 or 60 seconds.
    const qint64 idleMs = m_lag->isTooLong() ? 6000 : 23'000;
    return nowMs - m_lag->lastMs >= idleMs && !std::exchange(m_lag->isProbed, true);
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/disk_space.h"

#include "shared/base/limits.h"

namespace dynakv::core {
namespace {

/// The disk has space again if it was not full for this time. A small record may fit although a
/// large one did not.
constexpr qint64 kCalmMs = 5000;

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
    constexpr qint64 kLongWaitMs = 1000;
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
        if (waitMs >= base::limits::kRequestTimeoutMsDefault - kTickMs)
            m_lag->tooLongMs = nowMs;
    } else if (m_lag && nowMs - m_lag->lastMs >= kLagMs) {
        m_lag.reset();
    }
    return lags() != hasLagged;
}

} // namespace dynakv::core

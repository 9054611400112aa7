// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/disk_space.h"

namespace dynakv::core {
namespace {

/// The disk has space again if it was not full for this time. A small record may fit although a
/// large one did not.
constexpr qint64 kCalmMs = 5000;

} // namespace

void DiskSpace::refused(const QByteArray &why, const Turn &turn)
{
    m_fullMs = turn.now.monoMs;
    if (!m_whyFull.isEmpty())
        return;
    m_whyFull = why.isEmpty() ? QByteArray("the disk is full") : why;
    turn.log(Log::Level::Warning, m_whyFull);
}

void DiskSpace::wrote(const QByteArray &fault, const Turn &turn)
{
    if (fault.isEmpty() == m_fault.isEmpty())
        return;
    m_fault = fault;
    if (fault.isEmpty())
        turn.log(Log::Level::Info, "the disk takes writes again");
    else
        turn.log(Log::Level::Warning, "the disk does not take writes: " + fault);
}

void DiskSpace::tick(const DiskUse &use, const Turn &turn)
{
    m_usedPermille = use.usedPermille;
    m_broken = use.broken;
    if (!use.whyFull.isEmpty())
        return refused(use.whyFull, turn);
    if (m_whyFull.isEmpty() || turn.now.monoMs - m_fullMs < kCalmMs)
        return;
    m_whyFull.clear();
    turn.log(Log::Level::Info, "the disk has space again: writes are taken");
}

} // namespace dynakv::core

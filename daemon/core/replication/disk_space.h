// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/turn.h"
#include "daemon/core/event.h"

namespace dynakv::core {

/// Knows whether this node can store values. Its disk is full if the storage says so, or has
/// refused an append for lack of space. Logs when the disk becomes full and when it has space
/// again.
class DiskSpace
{
public:
    /// An append was refused. \a why is for people.
    void refused(const QByteArray &why, const Turn &turn);
    /// An append has ended, or the state was stored. \a fault: why it failed for another reason
    /// than space. Empty: it did not.
    void wrote(const QByteArray &fault, const Turn &turn);
    /// To be called at each tick.
    void tick(const DiskUse &use, const Turn &turn);

    /// Returns why clients' values are refused. Empty: the disk has space.
    [[nodiscard]] const QByteArray &whyFull() const { return m_whyFull; }
    /// Returns why nothing can be written to the data file. Empty: it can.
    [[nodiscard]] const QByteArray &broken() const
    {
        return m_broken.isEmpty() ? m_fault : m_broken;
    }
    [[nodiscard]] quint32 usedPermille() const { return m_usedPermille; }

private:
    quint32 m_usedPermille = 0;
    QByteArray m_whyFull;
    QByteArray m_broken;
    QByteArray m_fault;  ///< Why the last write failed. Empty: it did not.
    qint64 m_fullMs = 0; ///< When the disk was full last.
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/event.h"
#include "daemon/core/data/turn.h"

namespace dynakv::core {

/// Knows whether this node can store values. Its disk is full if the storage says so, or has
/// refused an append for lack of space. Logs when the disk becomes full and when it has space
/// again.
class DiskSpace
{
public:
    /// An append was refused. \a why is for people.
    void refused(const QByteArray &why, const Turn &turn);
    /// The refused append had values of another member, which may use a part of the reserve.
    void refusedCopies(qint64 nowMs) { m_refusesCopiesUntilMs = nowMs + kRefusalMs; }
    /// An append has ended, or the state was stored. \a fault: why it failed for another reason
    /// than space. Empty: it did not.
    void wrote(const QByteArray &fault, const Turn &turn);
    /// To be called at each tick. \a waitMs: for how long the oldest write has waited for the disk.
    /// Returns whether lags() has changed.
    bool tick(const DiskUse &use, qint64 waitMs, const Turn &turn);
    /// A write has ended whose wait was passed to tick(). The writes of anti-entropy sessions are
    /// not timed.
    void waitEnded(qint64 nowMs);
    /// Returns true once if a disk that lags has been idle for some time. The caller must then
    /// write to it, because only a quick write ends the lag.
    bool takeProbe(qint64 nowMs);

    /// Returns why clients' values are refused. Empty: the disk has space.
    [[nodiscard]] const QByteArray &whyFull() const { return m_whyFull; }
    /// Whether the disk is full, and has no space for values of another member or has refused some
    /// within kRefusalMs.
    [[nodiscard]] bool refusesCopies(qint64 nowMs) const
    {
        return !m_whyFull.isEmpty() && (m_use.refusesCopies || nowMs < m_refusesCopiesUntilMs);
    }
    /// Returns why nothing can be written to the data file. Empty: it can.
    [[nodiscard]] const QByteArray &broken() const
    {
        return m_use.broken.isEmpty() ? m_fault : m_use.broken;
    }
    [[nodiscard]] quint32 usedPermille() const { return m_use.usedPermille; }
    /// Returns the space that is left now that the table has \a heldBytes. -1: not known.
    [[nodiscard]] qint64 freeBytes(qint64 heldBytes) const
    {
        if (m_use.freeBytes < 0 || m_use.heldBytes < 0)
            return m_use.freeBytes;
        return qBound<qint64>(0, m_use.freeBytes + m_use.heldBytes - heldBytes, m_use.freeBytes);
    }
    [[nodiscard]] const QByteArray &whyNotCompacted() const { return m_use.whyNotCompacted; }
    /// Whether a write has waited for a second lately. Other members then judge conditional writes.
    [[nodiscard]] bool lags() const { return m_lag.has_value(); }
    /// Whether the disk has lagged for so long that an operator should know.
    [[nodiscard]] bool isSlow() const { return m_lag && m_lag->lastMs - m_lag->firstMs >= kLagMs; }
    /// Whether the disk is slow, and a write has lately waited for the whole default time-out.
    [[nodiscard]] bool isTooSlow() const { return isSlow() && m_lag->isTooLong(); }

private:
    /// The disk lags until no write has waited long for this time, and one was quick.
    static constexpr qint64 kLagMs = 10'000;
    /// A small value may fit although a large one did not. So the members try again after this
    /// time.
    static constexpr qint64 kRefusalMs = 30'000;
    struct Lag
    {
        qint64 firstMs = 0;
        qint64 lastMs = 0;
        std::optional<qint64> tooLongMs = {}; ///< When a request has last run out of time.
        bool isProbed = false;                ///< Whether the disk was probed since lastMs.
        bool wasQuick = false;                ///< A write since lastMs.
        bool isLogged = false;

        [[nodiscard]] bool isTooLong() const { return tooLongMs && lastMs - *tooLongMs < kLagMs; }
    };

    std::optional<Lag> m_lag;
    DiskUse m_use;
    QByteArray m_whyFull;
    QByteArray m_fault;  ///< Why the last write failed. Empty: it did not.
    qint64 m_fullMs = 0; ///< When the disk was full last.
    qint64 m_refusesCopiesUntilMs = 0;
};

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/transfer/future_entries.h"

#include "shared/base/api/hidden_keys.h"
#include "shared/base/limits.h"

#include <QtEndian>

#include <algorithm>
#include <utility>

namespace dynakv::transfer {

QByteArray FutureEntries::rewrite(QByteArray recordKey)
{
    // The end of an entry's key is described in docs/formats/storage_db.md.
    constexpr qsizetype kHeadBytes = base::api::kHiddenPrefix.size();
    constexpr qsizetype kTrailerBytes =
        base::limits::kKeyBytesMax - base::limits::kHistoryKeyBytesMax - kHeadBytes;
    constexpr qsizetype kVersionOffset = 1;
    constexpr qsizetype kVersionBytes = 16;
    constexpr qsizetype kTimeOffset = 18;
    constexpr int kCounterBits = 16;
    // This leaves space for the older entries below an entry that has no usable time.
    constexpr quint64 kClockMin = quint64{1} << 32;
    // Half of the limit, because the clock of another node may be a little behind.
    constexpr qint64 kAheadMsMax = base::limits::kEntryAheadMsMax / 2;

    if (!base::api::isHidden(recordKey) || recordKey.size() <= kHeadBytes + kTrailerBytes)
        return recordKey;
    const QByteArray owner = recordKey.chopped(kTrailerBytes);
    char *const trailer = recordKey.data() + owner.size();
    const QByteArray version(trailer + kVersionOffset, kVersionBytes);
    const quint64 clock = ~qFromBigEndian<quint64>(trailer + kVersionOffset);
    if (std::exchange(m_owner, owner) != owner)
        m_clock.reset();
    if (!m_clock && static_cast<qint64>(clock >> kCounterBits) <= m_nowMs + kAheadMsMax)
        return recordKey;

    // One version can have two entries. They must get the same new version.
    if (std::exchange(m_oldVersion, version) != version || !m_clock) {
        const auto writtenMs = qFromBigEndian<quint64>(trailer + kTimeOffset);
        const bool isPast = writtenMs <= static_cast<quint64>(m_nowMs);
        const quint64 written = std::max(isPast ? writtenMs << kCounterBits : 0, kClockMin);
        m_clock = m_clock ? std::min(written, *m_clock - 1) : written;
    }
    qToBigEndian(~*m_clock, trailer + kVersionOffset);
    ++m_count;
    return recordKey;
}

} // namespace dynakv::transfer

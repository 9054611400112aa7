// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/state/own_memory.h"

#include <algorithm>

namespace dynakv::core {

qint64 OwnMemory::bytesOf(const Record &record)
{
    constexpr qint64 kOverhead = 48;
    return record.key.size() + record.contentType.size() + record.context.size() +
           record.value.size() + kOverhead;
}

qint64 OwnMemory::growthOf(const Record &record) const
{
    // find() copies the value, so it is only called where the difference matters.
    constexpr qint64 kSmallBytes = 4096;
    const qint64 bytes = bytesOf(record);
    const bool matters = usedPermille() >= (bytes > kSmallBytes ? 250U : 750U);
    const auto held = matters ? m_records.find(record.key) : std::nullopt;
    return held ? std::max<qint64>(bytes - bytesOf(*held), 0) : bytes;
}

quint32 OwnMemory::usedPermille() const
{
    constexpr qint64 kShownMax = 1'000'000;
    if (m_limitBytes <= 0)
        return 0;
    const qint64 used = m_records.memoryBytes() + m_aheadBytes;
    const qint64 permille = (used * 1000 + m_limitBytes - 1) / m_limitBytes;
    return static_cast<quint32>(std::clamp<qint64>(permille, 0, kShownMax));
}

qint64 OwnMemory::bytesAbove(quint32 permille) const
{
    if (m_limitBytes <= 0)
        return 0;
    const qint64 used = m_records.memoryBytes() - m_records.wastedBytes();
    return std::max<qint64>(used - m_limitBytes / 1000 * permille, 0);
}

bool OwnMemory::hasSpaceFor(const Record &record, qint64 extraBytes) const
{
    const qint64 after = m_records.memoryBytes() + m_aheadBytes + bytesOf(record) + extraBytes;
    if (m_limitBytes <= 0 || after <= m_limitBytes)
        return true;
    const auto held = m_records.find(record.key);
    return held && after - bytesOf(*held) <= m_limitBytes;
}

std::size_t OwnMemory::dropUnfit(std::vector<Record> &records) const
{
    if (m_limitBytes <= 0)
        return 0;
    const qint64 reserveEnd = m_limitBytes + m_limitBytes / 1000 * (kReservePermille - 1000);
    qint64 used = m_records.memoryBytes() + m_aheadBytes;
    return std::erase_if(records, [&](const Record &record) {
        qint64 growth = bytesOf(record);
        // find() copies the value, so it is only called near the limit.
        if (used + growth > reserveEnd) {
            if (const auto held = m_records.find(record.key))
                growth -= bytesOf(*held);
            if (growth > 0 && used + growth > reserveEnd)
                return true;
        }
        used += std::max<qint64>(growth, 0);
        return false;
    });
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/memory_budget.h"

#include <algorithm>

namespace dynakv::base {

qsizetype MemoryBudget::usedBytes() const
{
    const std::scoped_lock lock(m_mutex);
    return m_usedBytes;
}

bool MemoryBudget::change(quint64 token, qsizetype fromBytes, qsizetype toBytes, bool isForced)
{
    const std::scoped_lock lock(m_mutex);
    const qsizetype moreBytes = toBytes - fromBytes;
    const qsizetype reservations = m_reservations + (toBytes > 0) - (fromBytes > 0);
    const qsizetype tokenBytes = m_bytesByToken.value(token) + moreBytes;
    // The system is asked only if its answer can matter.
    const bool mayBeShort =
        m_spareBytes && moreBytes > 0 && m_usedBytes + moreBytes > kBytesMin / 2;
    const qint64 spareBytes = mayBeShort ? std::max<qint64>(m_spareBytes(), kBytesMin) : m_bytesMax;
    const auto bytesMax = static_cast<qsizetype>(std::min<qint64>(m_bytesMax, spareBytes));
    const qsizetype half = bytesMax / 2;
    const bool fits =
        moreBytes < 0 || (m_usedBytes + moreBytes <= bytesMax &&
                          (tokenBytes <= half || (token == 0 && toBytes <= half / reservations)));
    if (!fits && !isForced)
        return false;
    m_usedBytes += moreBytes;
    m_reservations = reservations;
    if (tokenBytes == 0)
        m_bytesByToken.remove(token);
    else
        m_bytesByToken[token] = tokenBytes;
    return fits;
}

void Reservation::setToken(quint64 token)
{
    if (token == m_token)
        return;
    const qsizetype bytes = m_bytes;
    count(0);
    m_token = token;
    count(bytes);
}

} // namespace dynakv::base

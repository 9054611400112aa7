// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record_source.h"

#include <vector>

namespace dynakv::core {

/// Tells how much of its memory limit a node uses, and what still fits, see
/// docs/operations.md. Only the keys of a cache are evicted. At the limit, new values are refused.
/// At a start the whole file is loaded, even if it exceeds the limit.
class OwnMemory
{
public:
    static constexpr quint32 kEvictionPermille = 700;  ///< Above this, caches lose their old keys.
    static constexpr quint32 kCacheFullPermille = 850; ///< Above this, their values are refused.
    static constexpr quint32 kFullPermille = 950;      ///< Above this, clients' values are refused.
    /// Below this the node no longer counts as full. The gap keeps it from alternating.
    static constexpr quint32 kEasedPermille = 930;
    static constexpr quint32 kLimitPermille = 1000; ///< Above this, the reserve is in use.
    /// Limit for records of other nodes, which were acknowledged there and must find space.
    static constexpr quint32 kReservePermille = 1100;

    /// \a limitBytes 0: there is no limit.
    OwnMemory(const RecordSource &records, qint64 limitBytes)
        : m_records(records)
        , m_limitBytes(limitBytes)
    {
    }

    /// Returns the used part of the limit, rounded up, with records on their way to the disk. 0 if
    /// there is no limit.
    [[nodiscard]] quint32 usedPermille() const;
    /// Returns by how much the records exceed \a permille of the limit. The holes that removed
    /// records have left do not count. 0 if there is no limit.
    [[nodiscard]] qint64 bytesAbove(quint32 permille) const;
    /// Returns whether the limit still holds if \a record replaces the current one of its key,
    /// and \a extraBytes are stored too.
    [[nodiscard]] bool hasSpaceFor(const Record &record, qint64 extraBytes = 0) const;
    /// Removes the records that would exceed the reserve, and returns how many. A record stays if
    /// it does not need more memory than the one it replaces, like the delete of a value.
    std::size_t dropUnfit(std::vector<Record> &records) const;

    /// Returns by how much the table grows if \a record replaces the current one of its key. Far
    /// from the limit, a record counts in full.
    [[nodiscard]] qint64 growthOf(const Record &record) const;
    /// Counts \a bytes as on their way to the table. Negative: their way has ended.
    void expect(qint64 bytes) { m_aheadBytes += bytes; }

    /// Returns about how much memory the table uses for \a record.
    static qint64 bytesOf(const Record &record);

private:
    const RecordSource &m_records;
    qint64 m_limitBytes;
    qint64 m_aheadBytes = 0;
};

} // namespace dynakv::core

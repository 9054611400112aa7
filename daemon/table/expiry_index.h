// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/database_counts.h"

#include <absl/container/btree_set.h>

#include <QtGlobal>

#include <array>
#include <mutex>
#include <vector>

namespace dynakv::table {

/// A value that expires. Ordered by time.
struct Expiry
{
    qint64 atMs = 0;
    quintptr record = 0; ///< Address of its PackedRecord, as a number so that it can be compared.

    static Expiry of(qint64 atMs, const PackedRecord *record)
    {
        return {atMs, reinterpret_cast<quintptr>(record)};
    }
    [[nodiscard]] const PackedRecord &held() const
    {
        return *reinterpret_cast<const PackedRecord *>(record);
    }
    auto operator<=>(const Expiry &) const = default;
};

/// All values with an expiry, in the order in which they expire. It counts how many have expired at
/// a given time, and returns each value once to each reader after it has expired.
///
/// The count is kept up to date: each call only counts the values that expire between the time of
/// the last call and its own. The clock may go backwards.
///
/// Thread: any. Remove a value before it is freed. Only the table's writer may use the record that
/// Expiry::held() returns.
class ExpiryIndex
{
public:
    enum Reader : quint8 { Watches, Purge };

    void add(Expiry expiry);
    void remove(Expiry expiry);
    /// A value has moved in memory. Returns false, and changes nothing, while a reader is in the
    /// middle of the values of that millisecond: their addresses are their order.
    [[nodiscard]] bool move(Expiry from, Expiry to);
    /// Returns how many values have expired at \a wallMs.
    qint64 expiredAt(qint64 wallMs);
    /// Returns those of them that are in the Redis \a database.
    DatabaseUse expiredAt(qint64 wallMs, std::size_t database);
    /// Returns what expiredAt() returned last, corrected by the changes since.
    [[nodiscard]] qint64 expired() const;
    /// Returns the sum of PackedRecord::chargedBytes() of those values.
    [[nodiscard]] qint64 expiredBytes() const;

    /// Makes takeExpired() skip everything that has expired at \a wallMs.
    void skipExpired(Reader reader, qint64 wallMs);
    /// Returns up to \a max values that have expired at \a wallMs and were not returned to
    /// \a reader before.
    [[nodiscard]] std::vector<Expiry> takeExpired(Reader reader, qint64 wallMs, int max);
    /// Returns up to \a max values that were returned to \a reader before, but have not expired at
    /// \a wallMs: the clock was set back. takeExpired() will return them again.
    [[nodiscard]] std::vector<Expiry> takeUnexpired(Reader reader, qint64 wallMs, int max);
    /// Whether takeExpired() has returned or skipped \a expiry for \a reader.
    [[nodiscard]] bool wasTaken(Reader reader, Expiry expiry) const;

    [[nodiscard]] qint64 memoryBytes() const;

private:
    using Set = absl::btree_set<Expiry>;
    struct Place
    {
        Expiry upTo = {}; ///< All values up to here were returned, except those in `late`.
        /// Values added later that had expired by then: they came late, or the clock was set back.
        Set late = {};
    };

    void count(Expiry expiry, int sign);
    void moveBoundary(qint64 wallMs);

    mutable std::mutex m_mutex;
    Set m_expiries;
    qint64 m_boundaryMs = 0; ///< The time for which m_expired is valid.
    qint64 m_expired = 0;    ///< Number of values that expire at or before m_boundaryMs.
    qint64 m_expiredBytes = 0;
    DatabaseCounts m_expiredInDatabases = {};
    std::array<Place, 2> m_places = {}; ///< The place of each Reader.
};

} // namespace dynakv::table

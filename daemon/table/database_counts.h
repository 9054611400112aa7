// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/packed_record.h"
#include "shared/base/api/redis_databases.h"

#include <algorithm>
#include <array>

namespace dynakv::table {

/// The values of one Redis database.
struct DatabaseUse
{
    qint64 values = 0;
    qint64 expiring = 0;   ///< Those of them that have an expiry.
    qint64 expirySumS = 0; ///< The sum of their Unix times, in seconds.

    void add(const DatabaseUse &other, int sign)
    {
        values += sign * other.values;
        expiring += sign * other.expiring;
        expirySumS += sign * other.expirySumS;
    }
};

/// Counts the values of each Redis database, so that DBSIZE and INFO need no listing.
struct DatabaseCounts
{
    std::array<DatabaseUse, base::api::kRedisDatabases> uses = {};

    void count(const PackedRecord &record, int sign)
    {
        const auto database = base::api::redisDatabaseOf(record.key());
        if (!database || record.kind() != core::RecordKind::Value)
            return;
        constexpr qint64 kLastMs = qint64{1}
                                   << 45; // In a thousand years. The sum must not overflow.
        const qint64 atMs = std::min(record.expiresAtMs(), kLastMs);
        uses[*database].add({1, atMs != 0 ? 1 : 0, (atMs + 500) / 1000}, sign);
    }
};

} // namespace dynakv::table

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/table/packed_record.h"
#include "shared/base/api/redis_databases.h"

#include <array>

namespace dynakv::table {

/// Counts values for each Redis database, so that DBSIZE needs no listing.
struct DatabaseCounts
{
    std::array<qint64, base::api::kRedisDatabases> values = {};

    void count(const PackedRecord &record, int sign)
    {
        const auto database = base::api::redisDatabaseOf(record.key());
        if (database && record.kind() == core::RecordKind::Value)
            values[*database] += sign;
    }
};

} // namespace dynakv::table

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/lock.h"

namespace dynakv::core {

/// Up to where deleted keys and expired values are purged.
struct PurgeBound
{
    quint64 clock = 0;    ///< All members hold every record up to this clock, see PurgeWatermark.
    qint64 expiredMs = 0; ///< Unix ms. Values that have expired by then are purged.
    bool operator==(const PurgeBound &) const = default;
};

/// A tombstone that has replaced an expired value keeps its expiry, and stays as long as the value
/// would have.
template <typename R>
bool isPurgeable(const R &record, const PurgeBound &bound)
{
    return record.version.clock <= bound.clock && !isLocked(record) &&
           (record.expiresAtMs != 0 ? record.expiresAtMs <= bound.expiredMs
                                    : record.kind == RecordKind::Tombstone);
}

} // namespace dynakv::core

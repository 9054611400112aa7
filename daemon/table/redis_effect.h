// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace dynakv::core {
struct RecordView;
}

namespace dynakv::table {

class PackedRecord;

/// What a change has done to a key of Redis clients, in bits. A record does not say which command
/// has made it, so this is all that their notifications know. The cluster protocol has these
/// numbers too.
struct RedisEffect
{
    /// The kind of the value that was written: kString, or kCollection plus its
    /// text::Collection::Kind. 0: the value has stayed.
    static constexpr quint8 kKindBits = 7;
    static constexpr quint8 kString = 1;
    static constexpr quint8 kCollection = 2;

    static constexpr quint8 kCreates = 8;
    static constexpr quint8 kSetsExpiry = 16;
    static constexpr quint8 kPersists = 32;    ///< The value stays, and loses its expiry.
    static constexpr quint8 kKeepsExpiry = 64; ///< The key expires at the same time as before.
    static constexpr quint8 kEvicts = 128;

    /// Returns the effect of storing \a next. \a replaced is null if the key has no record.
    static quint8 of(const core::RecordView &next, const PackedRecord *replaced, bool hadExpired);
};

} // namespace dynakv::table

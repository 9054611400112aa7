// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/listing.h"

/// The types of a listing. Core defines them, because nodes also send listings to each other.
namespace dynakv::table {

using core::Bound;
using core::endOfPrefix;
using core::ListedKey;
using core::ListedPrefix;
using core::Listing;
using core::ListQuery;
using core::Order;

/// The most records to visit while holding a lock.
inline constexpr int kSliceItems = 256;

/// How a slice of a walk ended.
enum class Walk : quint8 {
    Ended,     ///< There are no more records.
    Stopped,   ///< The visitor returned false.
    SliceFull, ///< The limit of a slice was reached; the walk can continue.
};

} // namespace dynakv::table

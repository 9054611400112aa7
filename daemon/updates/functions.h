// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/update.h"

#include <limits>

/// The updates of the REST API. Each `make` function turns a write into one of them.
///
/// If an update is rejected, WriteOutcome::reply is the error code of the API, and `detail` a
/// sentence for people.
namespace dynakv::updates {

/// Returns the functions for core::NodeConfig.
const core::UpdateFunctions &functions();

/// Makes \a write set the expiry to its `ttlMs`. The value and its tag stay.
/// Errors: `not_found`.
void makeRenewal(core::WriteRequest &write);

/// Makes \a write store its value with the expiry of the one that it replaces.
void makeReplacement(core::WriteRequest &write);

/// A change of a counter, and the bounds of its result.
struct Addition
{
    qint64 amount = 0;
    qint64 min = std::numeric_limits<qint64>::min();
    qint64 max = std::numeric_limits<qint64>::max();
};
/// Makes \a write add to a JSON integer of 64 bits. A missing counter is 0, and gets the `ttlMs` of
/// \a write. An existing one keeps its expiry. The reply is the new value.
/// Errors: `not_an_integer`, `overflow`, `out_of_bounds`.
void makeAddition(core::WriteRequest &write, const Addition &addition);

/// Makes \a write apply its value as a JSON merge patch (RFC 7396). The stored value and the patch
/// must be objects. The expiry stays unless \a write has a `ttlMs`. The result may have
/// \a valueBytesMax bytes. The reply is the result, or empty if that has more than \a replyBytesMax
/// bytes.
/// Errors: `not_found`, `not_json`, `not_an_object`, `too_large`.
void makeMerge(core::WriteRequest &write, qsizetype valueBytesMax, qsizetype replyBytesMax);

} // namespace dynakv::updates

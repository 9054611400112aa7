// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/commands/collection_commands.h"

namespace dynakv::redis {

/// Returns up to \a count different entries, in the order of \a collection. Returns none if \a
/// keyContext reaches a limit.
std::vector<Item> randomEntries(const CollectionView &collection, qint64 count,
                                KeyContext &keyContext);
/// HRANDFIELD, SRANDMEMBER and ZRANDMEMBER.
void tellRandomEntries(Collection::Kind kind, const Args &args, KeyContext &keyContext,
                       Reply &reply);

} // namespace dynakv::redis

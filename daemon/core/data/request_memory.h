// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/requests.h"

/// The memory that a short request of a client makes a node hold: pages, and deletes of their keys.
namespace dynakv::core {

/// Adds the page in \a outcome to \a memory. If there is no space, it replaces the outcome with a
/// refusal. Call it before the outcome waits for another thread.
inline void countPage(ListingOutcome &outcome, base::Reservation &memory)
{
    if (!outcome.page)
        return;
    qsizetype bytes = 0;
    for (const ListedKey &row : outcome.page->listing.keys)
        bytes += qsizetype{sizeof row} + row.key.size();
    for (const ListedPrefix &row : outcome.page->listing.prefixes)
        bytes += qsizetype{sizeof row} + row.prefix.size();
    for (const Record &record : outcome.page->values)
        bytes += qsizetype{sizeof record} + record.key.size() + record.value.size();
    if (!memory.take(bytes))
        outcome = refusalOf(ListingRequest(), base::Reservation::kRefusal);
}

/// Returns about what \a deletes need until they are answered: as requests, records and messages.
inline qsizetype memoryOfDeletes(const std::vector<WriteRequest> &deletes)
{
    constexpr qsizetype kEachBytes = 1024;
    return (2 * bytesOf(deletes)) + (std::ssize(deletes) * kEachBytes);
}

} // namespace dynakv::core

// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/api_context.h"

#include <functional>
#include <optional>
#include <vector>

/// Clients get a large collection like any value, if a value may have its size. Otherwise they are
/// told to read it in parts.
namespace dynakv::rest {

/// Where pages are read: as they are now, or in a snapshot.
struct PageSource
{
    std::optional<core::SnapshotId> snapshot = {};
    quint64 token = 0;
};

/// Whether \a record is a root that withWholeValues() replaces.
bool becomesWhole(const core::Record &record, const ApiContext &context);

/// Replaces such \a records with their collections, and passes all to \a then. If one changes
/// meanwhile, the newer record takes its place, which can be a tombstone. Behind the first 16 MiB,
/// roots stay as they are.
HandlerResult withWholeValues(std::vector<core::Record> records, const PageSource &source,
                              const ApiContext &context,
                              std::function<HandlerResult(std::vector<core::Record>)> then);

/// Does the work of \a listing, and gives \a then its values as withWholeValues() does.
HandlerResult listWholeValues(core::ListingRequest listing, const ApiContext &context,
                              std::function<HandlerResult(const core::ListingOutcome &)> then);

/// Returns the response for a listing that has brought no page.
HttpResponse notListedOrEnded(const core::ListingOutcome &outcome, const ApiContext &context);
/// Returns the response for a collection whose pages are lost.
HttpResponse lostPageResponse();

} // namespace dynakv::rest

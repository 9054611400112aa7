// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/message.h"
#include "daemon/core/data/table_view.h"
#include "daemon/pages/page_set.h"

#include <limits>
#include <optional>

/// How a large collection leaves a node: as JSON, whole or in parts. Its root and its pages never
/// do.
namespace dynakv::pages {

/// Entries of a large collection, as the JSON of its kind.
struct Part
{
    static constexpr qsizetype kBytes = base::limits::kValuePageBytesMax;

    QByteArray json = {};
    qint64 count = 0;
};

/// Returns the entries from the index \a from on, up to the one that reaches Part::kBytes. Nothing:
/// a page does not fit \a root.
std::optional<Part> partOf(const core::Record &root, qint64 from, PageSet &pages,
                           qint64 countMax = std::numeric_limits<qint64>::max());
/// Returns \a root with all entries as its value, as if it were a small collection.
std::optional<core::Record> wholeOf(core::Record root, PageSet &pages);
/// Returns \a root with \a json as its value, and the content type of its kind.
core::Record withJson(core::Record root, QByteArray json);

/// Returns the listing that asks for \a root from the index \a from on. Nothing: for all of it.
core::ListingRequest partRequest(const core::Record &root, std::optional<qint64> from);
/// Answers such a listing with the pages that \a find returns.
core::ListReply partReply(const core::ListRequest &request, const PageSet::Find &find);
/// The same for a view, which may be that of other partitions.
core::ListReply partReply(const core::ListRequest &request, core::TableView &view);

} // namespace dynakv::pages

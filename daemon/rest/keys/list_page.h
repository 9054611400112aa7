// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/record.h"
#include "daemon/table/listing.h"

#include <QByteArray>

#include <functional>
#include <optional>

namespace dynakv::rest {

/// Reads a key again. Returns nothing if it has no live value any more.
using ReadLive = std::function<std::optional<core::Record>(const QByteArray &key)>;

/// One page of a listing in JSON, and how far into the listing it goes. It holds at least one row,
/// and ends before it would exceed limits::kPageBytesMax, or with values
/// limits::kValuePageBytesMax.
struct ListPage
{
    QByteArray keys = {};     ///< A JSON array.
    QByteArray prefixes = {}; ///< The same for groups.
    QByteArray lastRow = {};  ///< The last key or group of the listing that this page covers.
    bool hasMore = false;
};

/// Makes a page from \a listing in the given \a order. With \a readLive each key is read again, so
/// that value and version belong together. Keys that are gone by then are left out.
ListPage makeListPage(const table::Listing &listing, table::Order order, const ReadLive &readLive);

/// Where the next page of a listing starts: after the last listed key. A cursor belongs to one
/// query and is refused with another one. It is opaque to clients, but no secret: a forged one can
/// only name another place in the same listing.
struct PageCursor
{
    QByteArray lastKey = {};

    /// Returns base64url. \a query is everything that must be the same on each page.
    [[nodiscard]] QByteArray toText(QByteArrayView query) const;
    /// Returns nothing if \a text is malformed or belongs to another query.
    static std::optional<PageCursor> fromText(QByteArrayView text, QByteArrayView query);
};

} // namespace dynakv::rest

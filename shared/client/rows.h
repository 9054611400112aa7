// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/client/api.h"
#include "shared/text/collection.h"

/// `GET /v1/rows`: some rows of a collection of any size.
namespace dynakv::client {

struct Rows
{
    /// In the order of their indexes. The row of a stream has its id as the name, and the fields as
    /// a JSON object.
    text::Collection rows = {};
    std::vector<qint64> indexes = {};
    qint64 count = 0; ///< These two are about the whole collection.
    qint64 bytes = 0;
    std::optional<qint64> next = {}; ///< The first row that the node has not looked at.
    QByteArray version = {};
    qint64 ttlSeconds = 0;
    QByteArray mark = {}; ///< With it, the next request goes on behind the same row.
};

/// Asks for at most \a limit rows from the index \a from on, which contain \a search.
Request rowsRequest(const QByteArray &key, qint64 from, int limit, const QByteArray &search = {},
                    const QByteArray &mark = {});
base::Result<Rows> readRows(const Response &response);

} // namespace dynakv::client

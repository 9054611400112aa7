// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/redis/sessions/request.h"
#include "shared/base/result.h"

/// The JSON of `POST /v1/redis`. docs/rest-api.md describes it.
namespace dynakv::rest {

/// Returns at least the number of words in \a body minus one, without parsing it.
qsizetype countSeparators(QByteArrayView body);
/// Reads the database and the commands of a request from its \a body.
base::Result<redis::Request> redisRequestFrom(QByteArrayView body);
/// Returns the body for \a replies, an array of RESP2. \a memory grows by its size. Returns nothing
/// if there is no space for it.
std::optional<QByteArray> redisRepliesToJson(QByteArrayView replies, base::Reservation &memory);

} // namespace dynakv::rest

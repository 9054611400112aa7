// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_message.h"
#include "shared/base/api/json_writer.h"

#include <QByteArray>

namespace dynakv::http {

struct Refusal;

using base::api::JsonMembers;
using base::api::JsonWriter;

/// Returns an error as an RFC 9457 problem document, which must not be cached. It contains the
/// request id of base::RequestScope, and the \a extra members.
HttpResponse problemResponse(int status, const QByteArray &code, const QByteArray &detail,
                             const JsonMembers &extra = {});
/// Returns 503 with Retry-After.
HttpResponse unavailableResponse(const QByteArray &code, const QByteArray &detail,
                                 const JsonMembers &extra = {});
/// The same for a request that may have changed something.
HttpResponse unknownOutcomeResponse(const QByteArray &code, const QByteArray &detail);
HttpResponse refusalResponse(const Refusal &refusal);
/// Returns the 503 \a unavailable as an event stream that ends at once, with the problem in a
/// comment. An EventSource then connects again. After any status but 200 it would give up.
HttpResponse reconnectResponse(const HttpResponse &unavailable);

HttpResponse jsonResponse(const QByteArray &body);
/// Returns an object with the \a members.
HttpResponse jsonResponse(const JsonMembers &members);

} // namespace dynakv::http

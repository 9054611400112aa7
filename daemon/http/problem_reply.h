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
HttpReply problemReply(int status, const QByteArray &code, const QByteArray &detail,
                       const JsonMembers &extra = {});
/// Returns 503 with Retry-After.
HttpReply unavailableReply(const QByteArray &code, const QByteArray &detail,
                           const JsonMembers &extra = {});
/// The same for a request that may have changed something.
HttpReply unknownOutcomeReply(const QByteArray &code, const QByteArray &detail);
HttpReply refusalReply(const Refusal &refusal);

HttpReply jsonReply(const QByteArray &body);
/// Returns an object with the \a members.
HttpReply jsonReply(const JsonMembers &members);

} // namespace dynakv::http

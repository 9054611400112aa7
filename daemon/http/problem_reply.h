// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/http/http_message.h"

#include <QByteArray>
#include <QJsonObject>

namespace dynakv::http {

struct Refusal;

/// Returns an error answer in JSON, which must not be cached. It contains the request id of
/// base::RequestScope.
HttpReply problemReply(int status, const QByteArray &code, const QByteArray &detail,
                       const QJsonObject &extra = {});
/// Returns 503 with Retry-After.
HttpReply unavailableReply(const QByteArray &code, const QByteArray &detail,
                           const QJsonObject &extra = {});
/// The same for a request that may have changed something.
HttpReply unknownOutcomeReply(const QByteArray &code, const QByteArray &detail);
HttpReply refusalReply(const Refusal &refusal);

HttpReply jsonReply(const QByteArray &body);
HttpReply jsonReply(const QJsonObject &body);
/// Returns \a unixMs in the time format of the API.
QString timeOf(qint64 unixMs);

} // namespace dynakv::http

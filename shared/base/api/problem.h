// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QJsonObject>

namespace dynakv::base::api {

/// An RFC 9457 problem document (`application/problem+json`) with the additional fields `code` and
/// `request_id`. Every error response of the API has one.
struct Problem
{
    int status = 0;       ///< HTTP status.
    QByteArray code = {}; ///< Stable snake_case name of the error, for programs.
    QByteArray title = {};
    QByteArray detail = {}; ///< What went wrong and what to do.
    QByteArray requestId = {};
    QJsonObject extra = {}; ///< Further fields, e.g. `outcome`, `acked`, `required`.
    bool operator==(const Problem &) const = default;
};

/// Fails with Invalid if \a body is not a JSON object with a valid `status`.
Result<Problem> problemFromJson(const QByteArray &body);

} // namespace dynakv::base::api

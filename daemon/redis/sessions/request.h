// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/data/write_condition.h"
#include "daemon/redis/protocol/resp.h"
#include "shared/base/memory_budget.h"
#include "shared/security/access_token.h"

namespace dynakv::redis {

struct RequestOutcome
{
    static RequestOutcome of(const Error &error) { return {error.message(), ErrorNote::of(error)}; }

    /// If this error of Redis is set, there are no replies. Nothing was changed, unless its cause
    /// says that the outcome is unknown.
    QByteArray error = {};
    ErrorNote cause = {};
    bool hasFailedCondition = false;
    std::optional<core::Version> tag = {};          ///< The ETag that has failed the condition.
    QByteArray replies = {};                        ///< An array of RESP2, one for each command.
    std::shared_ptr<base::Reservation> memory = {}; ///< Counts the replies.
};

/// Commands of a client without a Redis connection. See RequestRun.
struct Request
{
    using Outcome = RequestOutcome;

    int database = 0;
    std::vector<Args> commands = {};              ///< At least one, and none without words.
    std::optional<core::VersionSet> ifMatch = {}; ///< The ETags that their key may have.
    std::shared_ptr<const security::Rights> rights = {};
};

} // namespace dynakv::redis

// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/safety_policy.h"

namespace dynakv::client {
namespace {

QByteArray withWayOut(const QByteArray &why, const char *purpose, const QByteArray &option)
{
    if (option.isEmpty())
        return why;
    return why.chopped(why.endsWith('.') ? 1 : 0) + "; " + purpose + ", " + option;
}

} // namespace

bool SafetyPolicy::refuses(const Response &response, bool isShown) const
{
    constexpr int kMissing = 404;
    return response.isStale && !isWaived && (!isShown || response.status == kMissing);
}

Failure SafetyPolicy::staleFailure() const
{
    return {FailureKind::NoMajority,
            withWayOut("no majority of the members answers, so keys may be missing or old",
                       "to go on anyway", option),
            {.status = kUnavailable, .code = "stale"}};
}

QByteArray SafetyPolicy::objectionTo(const transfer::Coverage &coverage) const
{
    const QByteArray lack = toText(coverage);
    if (lack.isEmpty() || isWaived)
        return {};
    return withWayOut("when it was written, " + lack, "to load it anyway", option);
}

QByteArray SafetyPolicy::explained(const QByteArray &code, const QByteArray &detail) const
{
    if (isWaived || (code != "too_few_replicas" && code != "not_ready"))
        return detail;
    return withWayOut(detail, "to go on without a majority", option);
}

} // namespace dynakv::client

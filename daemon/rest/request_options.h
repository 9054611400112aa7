// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/rest/api_context.h"
#include "daemon/rest/query.h"
#include "daemon/updates/functions.h"

#include <optional>

/// Reads the options and the body of a request. Functions that return an optional answer return the
/// one that refuses the request, or nothing if it is fine.
namespace dynakv::rest {

inline constexpr const char *kMergePatchType = "application/merge-patch+json";

/// Parses a list of entity tags, or `*` (RFC 9110, 8.8.3), into versions. A tag that is not one of
/// our versions matches nothing; a weak tag (`W/`) matches only if \a takesWeak.
base::Result<core::VersionSet> versionsOf(QByteArrayView list, bool takesWeak);
/// Parses If-Match and If-None-Match, with the errors of versionsOf().
base::Result<core::WriteCondition> conditionOf(const HttpRequest &request);
/// Whether If-Match has a weak tag, which never matches.
bool hasWeakMatch(const HttpRequest &request);
/// Tells the client why its If-Match with such a tag has failed.
inline constexpr const char *kWeakMatch =
    "If-Match has a weak tag (W/), which never matches. Proxies that compress answers make tags "
    "weak. Send it without W/.";

/// Reads `r`.
base::Result<core::ReadConcern> readConcernOf(const Query &query, const ApiContext &context);
base::Result<int> timeoutMsOf(const Query &query);
/// Reads `w`, `durability` and `timeout` into \a write.
std::optional<HttpResponse> readWriteOptions(const HttpRequest &request, const Query &query,
                                             const ApiContext &context, core::WriteRequest &write);

/// Reads value, content type and time to live from a PUT into \a write. The body is raw bytes with
/// `application/octet-stream` or `?raw`, and JSON otherwise.
std::optional<HttpResponse> readPutBody(const HttpRequest &request, const Query &query,
                                        qsizetype valueBytesMax, core::WriteRequest &write);
/// Reads a merge patch, and a time to live if there is one, from a PATCH into \a write.
std::optional<HttpResponse> readMergeBody(const HttpRequest &request, const Query &query,
                                          qsizetype valueBytesMax, core::WriteRequest &write);
/// Reads the parameter `ttl`, if there is one, into \a write.
std::optional<HttpResponse> readTtlParameter(const Query &query, core::WriteRequest &write);
/// Converts the numbers of an addition. A bound that is not given is null. \a amountName is for the
/// error message.
base::Result<updates::Addition> additionFrom(const char *amountName, QByteArrayView amount,
                                             QByteArrayView min, QByteArrayView max);
/// Converts a time to live, from one second to ten years, to milliseconds.
base::Result<qint64> ttlMsFrom(QByteArrayView seconds);
/// Reads the `expires_at` of a put, as Unix ms. Invalid if the put \a hasTtl too.
base::Result<qint64> expiresAtMsFrom(QByteArrayView text, bool hasTtl);
QByteArray valueTooLargeText(qsizetype valueBytesMax);
/// Returns a content type without its parameters, in lower case.
QByteArray bareType(const QByteArray &contentType);
/// If \a contentType names a collection, checks \a value and gives both their stored form.
base::Result<void> normalizeCollection(QByteArray &value, QByteArray &contentType);
/// Returns why the Content-Encoding of the body is refused. Empty: it leaves the body unchanged.
QByteArray encodingFault(const HttpRequest &request);
/// Returns 411 for a missing body.
HttpResponse lengthRequiredResponse();

} // namespace dynakv::rest

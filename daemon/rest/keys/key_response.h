// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "daemon/core/coordinator.h"
#include "daemon/rest/http_names.h"

/// Answers to requests for one key, and the parts of them that other answers have too.
namespace dynakv::rest {

struct KeyViewOptions
{
    bool isRaw = false;
    bool withMeta = false;
};
/// Returns the response to a GET. \a record is null if the key has no live value.
HttpResponse keyResponse(const HttpRequest &request, const core::Record *record,
                         KeyViewOptions options, qint64 wallMs);
/// Returns 412 with the current \a version, if there is one.
HttpResponse conditionFailedResponse(const std::optional<core::Version> &version,
                                     const QByteArray &detail);
/// Whether an Accept field asks for bytes instead of JSON.
bool prefersBytes(QByteArrayView accept);

/// Return the response for the outcome of a write. \a readiness is that of this node, now. The
/// reply of an addition or a merge becomes the member `value`.
HttpResponse putResponse(const QByteArray &key, const core::WriteOutcome &outcome,
                         core::Readiness readiness);
HttpResponse deleteResponse(const QByteArray &key, const core::WriteOutcome &outcome,
                            core::Readiness readiness);
/// Return the response for an outcome other than Done.
HttpResponse failureResponse(const core::WriteOutcome &outcome, core::Readiness readiness);
Failure failureOf(const core::WriteOutcome &outcome, core::Readiness readiness);
/// Returns whether a failed write may still take effect. Its response has `"outcome": "unknown"`.
bool isUnknown(const core::WriteOutcome &outcome);
/// Returns the version that the client sees.
core::Version etagOf(const core::WriteOutcome &outcome);

/// Returns the weakest durability and the fewest replicas of all writes that were done.
std::optional<core::WriteOutcome> weakest(const std::vector<core::WriteOutcome> &outcomes);
/// Adds the header `DynaKV-Durability`.
void addDurability(HttpResponse &response, const core::WriteOutcome &outcome);
/// Adds the member `value` with the exact text. Raw bytes are in base64, and have the members
/// `encoding` and `content_type` too. The root of a large collection has `count` instead.
void writeValue(JsonWriter &json, const core::Record &record);
/// The error for a GET of a collection that is larger than a value may be, and its further members.
Failure largeCollection(const core::Record &root);
void writeLargeCollection(JsonWriter &json, const core::Record &root);

} // namespace dynakv::rest

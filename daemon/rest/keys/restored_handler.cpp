// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/core/data/history.h"
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/request_options.h"
#include "shared/base/limits.h"

#include <QCryptographicHash>

#include <algorithm>

namespace dynakv::rest {
namespace {

/// A longer restored prefix counts only for itself, because each length costs a read.
constexpr qsizetype kCoveringBytesMax = 48;

/// Returns the key of the record that says: a restore of \a prefix into this cluster has ended.
/// See docs/formats/storage_db.md.
QByteArray restoreMarkOf(quint64 clusterId, QByteArrayView prefix)
{
    QCryptographicHash hash(QCryptographicHash::Sha256);
    hash.addData(core::toHex16(clusterId));
    hash.addData(prefix);
    const QByteArray owner =
        base::api::kHiddenPrefix.toByteArray() + "restored/" + hash.result().toHex();
    return core::HistoryEntry{.key = owner, .version = {0, 1}}.recordKey();
}

std::optional<HttpResponse> refusedRestorePrefix(const QByteArray &prefix,
                                                 const ApiContext &context)
{
    if (prefix.size() > base::limits::kKeyBytesMax)
        return problemResponse(400, "bad_parameter", "No key is longer than 1024 bytes.");
    return refusedUntilCaughtUp(context); // Until then, the node may not know its cluster.
}

HttpResponse restoredResponse(bool isRestored)
{
    return jsonResponse([isRestored](JsonWriter &json) { json.flag("restored", isRestored); });
}

HandlerResult responseForMarks(const core::ReadGroup::Outcome &marks)
{
    using core::ReadOutcome;
    const auto exists = [](const ReadOutcome &mark) {
        return mark.record && mark.record->kind != core::RecordKind::Tombstone;
    };
    if (std::ranges::any_of(marks, exists))
        return restoredResponse(true);
    for (const ReadOutcome &mark : marks) {
        if (mark.status != ReadOutcome::Status::Done)
            return unavailableResponse("too_few_replicas", "The read failed: " + mark.detail + '.');
    }
    HttpResponse response = restoredResponse(false);
    markStale(response, std::ranges::any_of(marks, &ReadOutcome::isStale));
    return response;
}

} // namespace

HandlerResult getRestored(const HttpRequest & /*request*/, const Query &query,
                          const ApiContext &context)
{
    const QByteArray prefix = query.value("prefix").value_or(QByteArray());
    if (auto refused = refusedRestorePrefix(prefix, context))
        return *std::move(refused);
    const quint64 clusterId = context.coordinator.clusterView()->clusterId;
    core::ReadGroup reads;
    for (qsizetype length = 0; length < prefix.size() && length <= kCoveringBytesMax; ++length)
        reads.keys.push_back(restoreMarkOf(clusterId, QByteArrayView(prefix).first(length)));
    reads.keys.push_back(restoreMarkOf(clusterId, prefix));
    return Pending<core::ReadGroup>{std::move(reads), responseForMarks};
}

HandlerResult postRestored(const HttpRequest &request, const Query &query,
                           const ApiContext &context)
{
    const QByteArray prefix = query.value("prefix").value_or(QByteArray());
    if (auto refused = refusedBody(request))
        return *std::move(refused);
    if (auto refused = refusedRestorePrefix(prefix, context))
        return *std::move(refused);
    core::WriteRequest write;
    if (auto refused = readWriteOptions(request, query, context, write))
        return *std::move(refused);
    write.key = restoreMarkOf(context.coordinator.clusterView()->clusterId, prefix);
    write.value = "true";
    const auto toResponse = [&context](const core::WriteOutcome &outcome) {
        return outcome.status == core::WriteOutcome::Status::Done
                   ? restoredResponse(true)
                   : failureResponse(outcome, context.coordinator.clusterView()->readiness);
    };
    return Pending<core::WriteRequest>{std::move(write), toResponse};
}

} // namespace dynakv::rest

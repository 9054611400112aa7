// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/handlers.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/snapshot_handle.h"
#include "shared/base/limits.h"

/// Snapshots that a client uses for several lists.
namespace dynakv::rest {

HandlerResult postSnapshot(const HttpRequest &request, const Query &query,
                           const ApiContext &context)
{
    if (auto refused = refusedBody(request))
        return *std::move(refused);
    const QByteArray prefix = query.value("prefix").value_or(QByteArray());
    if (prefix.size() > base::limits::kKeyBytesMax)
        return problemResponse(400, "bad_parameter", "No key is longer than 1024 bytes.");
    if (auto refused = refusedUntilCaughtUp(context))
        return *std::move(refused);
    const auto view = context.coordinator.clusterView();
    const auto then = [prefix, view, before = idBeforeListing(context.table, *view)](
                          const core::SnapshotOutcome &outcome) -> HandlerResult {
        using enum core::SnapshotOutcome::Status;
        if (outcome.status == Refused)
            return unavailableResponse("overload", outcome.detail);
        if (outcome.status != Open) {
            return jsonResponse([&outcome](JsonWriter &json) {
                json.text("reason", outcome.status == LowLevel      ? "feature_level"
                                    : outcome.status == SlowNetwork ? "slow_network"
                                                                    : "no_majority");
            });
        }
        HttpResponse response = jsonResponse([&](JsonWriter &json) {
            json.text("snapshot", SnapshotHandle::of(outcome.id, prefix, false).toText());
            json.timestamp("at", outcome.wallMs);
        });
        response.headers.emplace_back("DynaKV-Event-Id",
                                      eventIdOf(outcome.id, before, *view).toText());
        return response;
    };
    return Pending<core::SnapshotRequest>{{prefix, request.rights->id}, then};
}

HandlerResult deleteSnapshot(const HttpRequest &request, const Query &, const ApiContext &)
{
    constexpr QByteArrayView kPath("/v1/snapshots/");
    const auto handle = SnapshotHandle::fromText(QByteArrayView(request.path).sliced(kPath.size()));
    if (!handle)
        return problemResponse(400, "bad_parameter", "This is not the id of a snapshot.");
    return Pending<core::EndSnapshot>{{handle->id, request.rights->id}, [](std::monostate) {
                                          return jsonResponse([](JsonWriter &) {});
                                      }};
}

} // namespace dynakv::rest

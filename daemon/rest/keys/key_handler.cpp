// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/core/data/key_hash.h"
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/whole_values.h"
#include "daemon/rest/request_options.h"
#include "daemon/table/table.h"
#include "shared/base/api/key_text.h"
#include "shared/base/limits.h"
#include "shared/base/writes_beyond_limit.h"

namespace dynakv::rest {
namespace {

constexpr QByteArrayView kKeyPath = "/key/";
constexpr QByteArrayView kReplicasPath = "/v1/key-replicas/";
constexpr QByteArrayView kPartsPath = "/v1/parts/";
constexpr QByteArrayView kRowsPath = "/v1/rows/";

/// The checked options of a GET of one key.
struct KeyRead
{
    core::ReadRequest request = {};
    KeyViewOptions view = {};
};

/// Reads `r`, `timeout`, `raw`, `meta` and `DynaKV-At-Least`. The caller sets the key.
base::Result<KeyRead> readOptionsFrom(const HttpRequest &request, const Query &query,
                                      const ApiContext &context)
{
    const auto raw = query.flag("raw");
    if (!raw)
        return raw.error();
    const auto meta = query.flag("meta");
    if (!meta)
        return meta.error();
    const auto timeoutMs = timeoutMsOf(query);
    if (!timeoutMs)
        return timeoutMs.error();
    const auto concern = readConcernOf(query, context);
    if (!concern)
        return concern.error();
    KeyRead read{{{}, *concern, {}, *timeoutMs}, {*raw, *meta}};
    if (!request.atLeast.isEmpty()) {
        read.request.atLeast = core::parseVersion(request.atLeast);
        if (!read.request.atLeast)
            return base::Error{
                base::ErrorCode::Invalid,
                "DynaKV-At-Least must be a version as the answer to a write tells it."};
    }
    return read;
}

/// Returns the response for the outcome of a read. \a cluster is this node's current view.
HttpResponse readResponse(const HttpRequest &request, KeyViewOptions view,
                          const core::ReadOutcome &outcome, const core::ClusterView &cluster,
                          qint64 wallMs)
{
    const bool isReady = cluster.readiness == core::Readiness::Ready;
    switch (outcome.status) {
    case core::ReadOutcome::Status::Done: {
        const bool isLive =
            outcome.record && outcome.record->isLive(outcome.isSettled ? 0 : wallMs);
        HttpResponse response =
            keyResponse(request, isLive ? &*outcome.record : nullptr, view, wallMs);
        markStale(response, outcome.isStale);
        return response;
    }
    case core::ReadOutcome::Status::TooFewReplicas:
        // If no replica could be asked, the readiness of this node explains more.
        if (outcome.acked == 0 && !isReady)
            break;
        return unavailableResponse(
            "too_few_replicas", "The read failed: " + outcome.detail + '.', [&](JsonWriter &json) {
                json.integer("acked", outcome.acked).integer("required", outcome.required);
            });
    case core::ReadOutcome::Status::TooOld:
        return unavailableResponse("version_not_reached",
                                   "No replica that could be asked holds the version of "
                                   "DynaKV-At-Least or a later one.");
    case core::ReadOutcome::Status::NotReady:
        if (isReady)
            return unavailableResponse("overload", outcome.detail);
        break;
    }
    return notReadyResponse(cluster);
}

/// The same. A large collection is put together first, unless a condition decides the response.
HandlerResult wholeResponse(const HttpRequest &request, KeyViewOptions view,
                            const core::ReadOutcome &outcome, const core::ClusterView &cluster,
                            const ApiContext &context)
{
    HttpResponse response = readResponse(request, view, outcome, cluster, context.wallMs());
    if (response.status != 413 || !becomesWhole(*outcome.record, context))
        return response;
    const auto then = [request, view, whole = outcome,
                       &context](std::vector<core::Record> records) mutable {
        whole.record = std::move(records.front());
        return readResponse(request, view, whole, *context.coordinator.clusterView(),
                            context.wallMs());
    };
    return withWholeValues({*outcome.record}, {}, context, then);
}

/// Reads what all writes have in common, or returns the response that refuses the request.
std::optional<HttpResponse> readWrite(const HttpRequest &request, const Query &query,
                                      const ApiContext &context, core::WriteRequest &write)
{
    if (!request.atLeast.isEmpty())
        return problemResponse(400, "bad_parameter", "DynaKV-At-Least is for reading only.");
    auto condition = conditionOf(request);
    if (!condition)
        return problemResponse(400, "bad_condition", condition.error().message);
    auto key = keyOf(request, query);
    if (!key && request.path.size() + request.query.size() > base::limits::kKeyBytesMax)
        base::WritesBeyondLimit::ofProcess().add("a REST request, because its key is too long");
    if (!key)
        return problemResponse(400, "bad_key", key.error().message);
    write.key = *std::move(key);
    write.condition = *std::move(condition);
    return readWriteOptions(request, query, context, write);
}

std::optional<HttpResponse> refusedByHistory(const HttpRequest &request, const QByteArray &key,
                                             KeyUse use, const ApiContext &context)
{
    const auto fault = historyFaultOf(key, use, *request.rights, context);
    return fault ? std::optional(problemResponse(fault->status, fault->code, fault->detail))
                 : std::nullopt;
}

KeyUse useOf(const core::WriteRequest &write)
{
    if (write.kind == core::RecordKind::Tombstone)
        return KeyUse::Delete;
    return write.function.isEmpty() && !write.ttlMs && write.expiresAtMs == 0 ? KeyUse::Put
                                                                              : KeyUse::Change;
}

HandlerResult pending(const HttpRequest &request, core::WriteRequest write,
                      const ApiContext &context, decltype(putResponse) *toResponse)
{
    if (auto refused = refusedByHistory(request, write.key, useOf(write), context))
        return *std::move(refused);
    auto response = [key = write.key, &coordinator = context.coordinator, toResponse,
                     isWeak = hasWeakMatch(request)](const core::WriteOutcome &outcome) {
        if (isWeak && outcome.existed &&
            outcome.status == core::WriteOutcome::Status::ConditionFailed)
            return conditionFailedResponse(etagOf(outcome), kWeakMatch);
        return toResponse(key, outcome, coordinator.clusterView()->readiness);
    };
    const bool writesHistory = core::isHidden(write.key);
    HandlerResult result = Pending<core::WriteRequest>{std::move(write), std::move(response)};
    result.writesHistory = writesHistory;
    return result;
}

void writeCopy(JsonWriter &json, const core::ReplicaCopy &copy, qint64 wallMs)
{
    json.flag("held", copy.isHeld);
    if (!copy.isHeld)
        return;
    const bool hasExpired = copy.expiresAtMs > 0 && copy.expiresAtMs <= wallMs;
    json.text("version", copy.stamp.version.toString());
    json.text("hash", core::toHex16(copy.stamp.contentHash));
    json.text("kind", copy.kind == core::RecordKind::Tombstone ? "tombstone"
                      : hasExpired                             ? "expired"
                                                               : "value");
    json.timestamp("updated_at", copy.updatedAtMs).integer("age_ms", wallMs - copy.updatedAtMs);
    json.integer("size", copy.valueBytes);
    if (copy.expiresAtMs > 0)
        json.timestamp("expires_at", copy.expiresAtMs);
}

void writeReplica(JsonWriter &json, const core::ReplicaView &replica, qint64 wallMs)
{
    json.beginObject().text("id", core::toHex16(replica.id)).text("address", replica.address);
    json.text("state", toText(replica.state)).flag("self", replica.isSelf);
    json.flag("answered", replica.copy.has_value());
    if (replica.copy)
        writeCopy(json, *replica.copy, wallMs);
    else
        json.text("detail", replica.detail);
    json.endObject();
}

/// Whether all members that answered hold the same version, or all hold none.
bool areEqual(const std::vector<core::ReplicaView> &replicas)
{
    const core::ReplicaCopy *first = nullptr;
    for (const core::ReplicaView &replica : replicas) {
        if (!replica.copy)
            continue;
        if (first && (first->isHeld != replica.copy->isHeld ||
                      (first->isHeld && first->stamp != replica.copy->stamp)))
            return false;
        first = &*replica.copy;
    }
    return true;
}

HttpResponse replicasResponse(const QByteArray &key, const std::vector<core::ReplicaView> &replicas,
                              qint64 wallMs)
{
    return jsonResponse([&](JsonWriter &json) {
        json.bytes("key", key).integer("partition", core::slotOf(key).partition);
        json.flag("equal", areEqual(replicas)).beginArray("replicas");
        for (const core::ReplicaView &replica : replicas)
            writeReplica(json, replica, wallMs);
        json.endArray();
    });
}

} // namespace

base::Result<QByteArray> keyOf(const HttpRequest &request, const Query &query)
{
    const auto encoded = query.value("k64");
    const qsizetype pathBytes = request.path.startsWith(kKeyPath)        ? kKeyPath.size()
                                : request.path.startsWith(kReplicasPath) ? kReplicasPath.size()
                                : request.path.startsWith(kPartsPath)    ? kPartsPath.size()
                                : request.path.startsWith(kRowsPath)     ? kRowsPath.size()
                                                                         : 0;
    QByteArray key;
    if (pathBytes > 0) {
        if (encoded)
            return base::Error{base::ErrorCode::Invalid,
                               "The key is given twice, in the path and as 'k64'."};
        auto decoded = base::api::percentDecoded(QByteArrayView(request.path).sliced(pathBytes));
        if (!decoded)
            return base::Error{base::ErrorCode::Invalid,
                               "In the key " + decoded.error().message + "."};
        key = *std::move(decoded);
    } else {
        if (!encoded)
            return base::Error{base::ErrorCode::Invalid,
                               "Name the key: /key/KEY, or /key?k64= with base64url."};
        auto decoded = QByteArray::fromBase64Encoding(
            *encoded, QByteArray::Base64UrlEncoding | QByteArray::AbortOnBase64DecodingErrors);
        if (!decoded)
            return base::Error{base::ErrorCode::Invalid, "The parameter 'k64' is not base64url."};
        key = std::move(*decoded);
    }
    if (key.isEmpty() || key.size() > base::limits::kKeyBytesMax)
        return base::Error{base::ErrorCode::Invalid, "A key has 1 to 1024 bytes."};
    return key;
}

HandlerResult getKey(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    auto key = keyOf(request, query);
    if (!key)
        return problemResponse(400, "bad_key", key.error().message);
    if (auto refused = refusedByHistory(request, *key, KeyUse::Read, context))
        return *std::move(refused);
    auto read = readOptionsFrom(request, query, context);
    if (!read)
        return problemResponse(400, "bad_parameter", read.error().message);
    const auto cluster = context.coordinator.clusterView();
    if (cluster->readsAlone(*key, context.coordinator.monoMs()) &&
        read->request.concern == core::ReadConcern{}) {
        auto record = context.table.find(*key);
        const auto &atLeast = read->request.atLeast;
        if (record ? !core::isLocked(*record) && (!atLeast || record->version >= *atLeast)
                   : !atLeast)
            return wholeResponse(request, read->view, {.record = std::move(record)}, *cluster,
                                 context);
    }
    read->request.key = *std::move(key);
    const auto memory = std::make_shared<base::Reservation>(context.memory, request.rights->id);
    read->request.memory = memory; // The reply keeps it too, as long as the value exists.
    return Pending<core::ReadRequest>{
        std::move(read->request),
        [request, memory, view = read->view, &context](const core::ReadOutcome &outcome) {
            return wholeResponse(request, view, outcome, *context.coordinator.clusterView(),
                                 context);
        }};
}

HandlerResult putKey(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    core::WriteRequest write;
    if (auto refused = readWrite(request, query, context, write))
        return *std::move(refused);
    if (auto refused = readPutBody(request, query, context.settings.valueBytesMax, write))
        return *std::move(refused);
    return pending(request, std::move(write), context, putResponse);
}

HandlerResult patchKey(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    core::WriteRequest write;
    if (auto refused = readWrite(request, query, context, write))
        return *std::move(refused);
    if (!request.body.isEmpty() || bareType(request.contentType) == kMergePatchType) {
        if (auto refused = readMergeBody(request, query, context.settings.valueBytesMax, write))
            return *std::move(refused);
    } else if (query.value("ttl") == QByteArray("never")) {
        updates::makeRenewal(write);
    } else {
        const auto ttlMs = ttlMsFrom(query.value("ttl").value_or(QByteArray()));
        if (!ttlMs)
            return problemResponse(400, "bad_ttl", ttlMs.error().message);
        write.ttlMs = *ttlMs;
        updates::makeRenewal(write);
    }
    return pending(request, std::move(write), context, putResponse);
}

HandlerResult postKey(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    core::WriteRequest write;
    if (auto refused = readWrite(request, query, context, write))
        return *std::move(refused);
    if (!query.has("add"))
        return problemResponse(400, "bad_parameter",
                               "POST adds to a counter, as in ?add=1. Use PUT to write a value.");
    if (auto refused = refusedBody(request))
        return *std::move(refused);
    const auto textOf = [&query](const char *name) {
        const auto text = query.value(name);
        return text && text->isEmpty() ? QByteArray("") : text.value_or(QByteArray());
    };
    const auto addition = additionFrom("add", textOf("add"), textOf("min"), textOf("max"));
    if (!addition)
        return problemResponse(400, "bad_parameter", addition.error().message);
    if (auto refused = readTtlParameter(query, write))
        return *std::move(refused);
    updates::makeAddition(write, *addition);
    return pending(request, std::move(write), context, putResponse);
}

HandlerResult deleteKey(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    core::WriteRequest write;
    if (auto refused = readWrite(request, query, context, write))
        return *std::move(refused);
    write.kind = core::RecordKind::Tombstone;
    return pending(request, std::move(write), context, deleteResponse);
}

HandlerResult getKeyReplicas(const HttpRequest &request, const Query &query,
                             const ApiContext &context)
{
    const auto timeoutMs = timeoutMsOf(query);
    if (!timeoutMs)
        return problemResponse(400, "bad_parameter", timeoutMs.error().message);
    const auto key = keyOf(request, query);
    if (!key)
        return problemResponse(400, "bad_key", key.error().message);
    if (auto refused = refusedByHistory(request, *key, KeyUse::Read, context))
        return *std::move(refused);
    return Pending<core::ReplicaQuestion>{
        {*key, *timeoutMs},
        [key = *key, wallMs = context.wallMs](const std::vector<core::ReplicaView> &replicas) {
            if (replicas.empty())
                return unavailableResponse("not_ready", "This node cannot ask the others now.");
            return replicasResponse(key, replicas, wallMs());
        }};
}

} // namespace dynakv::rest

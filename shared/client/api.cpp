// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/client/api.h"

#include "shared/base/api/cluster_status.h"
#include "shared/base/api/json_writer.h"
#include "shared/base/limits.h"
#include "shared/client/result_reader.h"
#include "shared/text/member_reader.h"
#include "shared/text/report_readers.h"

#include <QJsonDocument>

#include <algorithm>

namespace dynakv::client {
namespace {

using text::MemberReader;

constexpr qsizetype kListResponseMax = qsizetype{8} << 20;
/// The largest value in base64, plus the other fields.
constexpr qsizetype kValueResponseMax = base::limits::kValueBytesMax / 3 * 4 + kSmallResponseMax;

Request operation(const QByteArray &name)
{
    return {.method = Method::Post, .target = "/v1/admin/" + name};
}

Replica replicaFrom(MemberReader &fields)
{
    Replica replica{fields.text("id"), fields.text("address")};
    if (!fields.optionalFlag("answered")) {
        replica.detail = fields.optionalText("detail");
    } else if (!fields.optionalFlag("held")) {
        replica.state = Replica::State::Missing;
    } else {
        const QByteArray kind = fields.text("kind");
        replica.state = kind == "tombstone" ? Replica::State::Tombstone
                        : kind == "expired" ? Replica::State::Expired
                                            : Replica::State::Value;
        replica.version = fields.text("version");
        replica.size = fields.number("size");
        // The age is negative if the clock of the writer was ahead.
        replica.ageMs = qRound64(std::clamp(fields.optionalReal("age_ms").value_or(0), 0.0, 1e18));
    }
    return replica;
}

} // namespace

Request getRequest(const QByteArray &key, const QByteArray &replicas)
{
    Request request{.target = keyTarget(key), .responseBytesMax = kValueResponseMax};
    addParameter(request.target, "meta", "true");
    addParameter(request.target, "r", replicas);
    return request;
}

Request readKeysRequest(const std::vector<QByteArray> &keys, const QByteArray &replicas)
{
    base::api::JsonWriter lines;
    for (const QByteArray &key : keys)
        lines.beginObject().text("op", "get").bytes("key", key).endObject().endLine();
    QByteArray target = "/v1/batch?meta=true";
    addParameter(target, "r", replicas);
    return {.method = Method::Post,
            .target = target,
            .body = lines.take(),
            .contentType = "application/x-ndjson",
            .responseBytesMax = 2 * base::limits::kBatchBytesMax,
            .isDryRun = true};
}

base::Result<std::vector<KeyRead>> readKeyReads(const Response &response)
{
    std::vector<KeyRead> reads;
    for (const QByteArray &line : response.body.trimmed().split('\n')) {
        const auto members = text::parseJsonObject(line);
        const text::JsonMember *const status =
            members ? text::findMember(*members, "status") : nullptr;
        if (!status)
            return base::Error{base::ErrorCode::Invalid, "a line of the batch has no status"};
        KeyRead &read = reads.emplace_back(KeyRead{status->text.toByteArray().toInt()});
        if (read.status == 200) {
            auto value = storedValueFrom(*members);
            if (!value)
                return value.error();
            read.value = *std::move(value);
        } else if (read.status != 404) {
            if (auto large = storedValueFrom(*members))
                read.large = *std::move(large);
            read.detail = QJsonDocument::fromJson(line)[u"error"][u"detail"].toString().toUtf8();
        }
    }
    return reads;
}

Request listRequest(const ListQuery &query)
{
    // A page of values can exceed the usual limit, because it always has its first value.
    Request request{.target = "/v1/keys",
                    .responseBytesMax =
                        std::max(kListResponseMax, query.hasValues ? kValueResponseMax : 0),
                    .isShown = query.isShown};
    request.snapshot = query.snapshot;
    if (query.limit != 0)
        addParameter(request.target, "limit", QByteArray::number(query.limit));
    addParameter(request.target, "prefix", query.prefix);
    addParameter(request.target, "from", query.from);
    addParameter(request.target, "after", query.after);
    addParameter(request.target, "delimiter", query.delimiter);
    addParameter(request.target, "search", query.search);
    addParameter(request.target, "value_search", query.valueSearch);
    addParameter(request.target, "kind", query.kind);
    addParameter(request.target, "partial", query.mayBePartial ? "true" : "");
    addParameter(request.target, "history", query.hasHistory ? "true" : "");
    addParameter(request.target, "reverse", query.isReverse ? "true" : "");
    addParameter(request.target, "values", query.hasValues ? "true" : "");
    addParameter(request.target, "majority", query.isOfMajority ? "true" : "");
    return request;
}

Request openSnapshotRequest(const QByteArray &prefix)
{
    Request request{.method = Method::Post, .target = "/v1/snapshots", .isDryRun = true};
    addParameter(request.target, "prefix", prefix);
    return request;
}

base::Result<OpenedSnapshot> readOpenedSnapshot(const Response &response)
{
    MemberReader fields(response.body, "snapshot");
    const QByteArray id = fields.optionalText("snapshot");
    return fields.result(id.isEmpty() ? OpenedSnapshot{.reason = fields.text("reason")}
                                      : OpenedSnapshot{id, fields.timestamp("at")});
}

Request releaseSnapshotRequest(const QByteArray &id)
{
    return {.method = Method::Delete,
            .target = "/v1/snapshots/" + id.toPercentEncoding(),
            .isOneRound = true,
            .isDryRun = true};
}

Request watchRequest(const QByteArray &prefix)
{
    Request request{.target = "/v1/watch"};
    addParameter(request.target, "prefix", prefix);
    return request;
}

Request renewRequest(const QByteArray &key, qint64 ttlSeconds)
{
    Request request{.method = Method::Patch, .target = keyTarget(key)};
    addParameter(request.target, "ttl", QByteArray::number(ttlSeconds));
    return request;
}

Request persistRequest(const QByteArray &key)
{
    Request request{.method = Method::Patch, .target = keyTarget(key)};
    addParameter(request.target, "ttl", "never");
    return request;
}

Request mergeRequest(const QByteArray &key, const QByteArray &patch)
{
    return {.method = Method::Patch,
            .target = keyTarget(key),
            .body = patch,
            .contentType = "application/merge-patch+json",
            .responseBytesMax = base::limits::kValueBytesMax + kSmallResponseMax};
}

Request deletePrefixRequest(const QByteArray &prefix, bool isMajorityWaived)
{
    Request request{.method = Method::Delete, .target = "/v1/keys", .isWaivable = true};
    addParameter(request.target, "prefix", prefix);
    addParameter(request.target, "all", prefix.isEmpty() ? "true" : "");
    addParameter(request.target, "without_majority", isMajorityWaived ? "true" : "");
    return request;
}

base::Result<qint64> readDeletedCount(const Response &response)
{
    MemberReader fields(response.body, "deletion");
    return fields.result(fields.number("deleted"));
}

Request countRequest(const QByteArray &prefix)
{
    Request request = deletePrefixRequest(prefix);
    addParameter(request.target, "dry_run", "true");
    request.isDryRun = true;
    return request;
}

base::Result<KeyCount> readKeyCount(const Response &response)
{
    MemberReader fields(response.body, "count of keys");
    return fields.result(KeyCount{fields.number("count"), fields.optionalFlag("estimated")});
}

Request usageRequest(const QByteArray &prefix, const QByteArray &delimiter, const QByteArray &after,
                     bool hasGroups)
{
    Request request{.target = "/v1/usage", .responseBytesMax = kListResponseMax, .isShown = true};
    addParameter(request.target, "groups", hasGroups ? "true" : "");
    addParameter(request.target, "prefix", prefix);
    addParameter(request.target, "delimiter", delimiter);
    addParameter(request.target, "after", after);
    return request;
}

base::Result<base::api::KeyUsage> readUsage(const Response &response)
{
    return text::keyUsageFromJson(response.body);
}

Request restoredRequest(const QByteArray &prefix)
{
    Request request{.method = Method::Post, .target = "/v1/restored", .isRepeatable = true};
    addParameter(request.target, "prefix", prefix);
    return request;
}

QByteArray restoredWarning(const Response &response)
{
    if (response.status == 200)
        return {};
    return "restart the programs whose cache still has the error new_cluster, because the end of "
           "the restore was not noted: " +
           response.failure.message;
}

Request replicasRequest(const QByteArray &key, int timeoutMs)
{
    Request request{.target = keyTarget(key, "/v1/key-replicas"),
                    .extraWaitMs = std::max(timeoutMs - 1000, 0)};
    addParameter(request.target, "timeout", QByteArray::number(timeoutMs));
    return request;
}

base::Result<Replicas> readReplicas(const Response &response)
{
    MemberReader fields(response.body, "replicas of a key");
    Replicas result{int(std::min<qint64>(fields.number("partition"), base::api::kPartitions - 1)),
                    fields.optionalFlag("equal")};
    for (MemberReader &member : fields.objects("replicas"))
        result.replicas.push_back(replicaFrom(member));
    return fields.result(result);
}

Request statusRequest(bool hasGroups)
{
    return {.target = hasGroups ? "/v1/cluster?placement" : "/v1/cluster",
            .responseBytesMax = kListResponseMax};
}

Request readinessRequest(Readiness readiness)
{
    return {.target = readiness == Readiness::ForReads  ? "/readyz?reads"
                      : readiness == Readiness::Current ? "/readyz?current"
                                                        : "/readyz"};
}

Request copiesRequest(qint64 copies)
{
    return operation("copies?count=" + QByteArray::number(copies));
}

Request cacheRequest(const base::api::Cache &cache, bool isOn)
{
    return {.method = isOn ? Method::Post : Method::Delete,
            .target = "/v1/admin/cache?prefix=" + cache.prefix.toPercentEncoding() +
                      (cache.isOnlyExpiring ? "&only_expiring=true" : "")};
}

Request compactRequest()
{
    return operation("compact");
}

Request repairRequest()
{
    return operation("repair");
}

base::Result<qint64> readRepairPeers(const Response &response)
{
    MemberReader fields(response.body, "repair");
    return fields.result(fields.number("comparing_with"));
}

Request leaveRequest(const QByteArray &member)
{
    Request request = operation("leave");
    request.member = member;
    // A node moves its partitions for up to 50 s before it answers. Its last handover can then take
    // a minute more.
    request.extraWaitMs = 130'000;
    return request;
}

Request forgetRequest(const QByteArray &member, bool isForced)
{
    return operation("forget?member=" + member.toPercentEncoding() + (isForced ? "&force" : ""));
}

QByteArray readDetail(const Response &response)
{
    return MemberReader(response.body, "operation").optionalText("detail");
}

Request logLevelRequest(const QByteArray &rules)
{
    Request request = operation("log-level");
    addParameter(request.target, "level", rules);
    return request;
}

base::Result<LogRules> readLogRules(const Response &response)
{
    MemberReader fields(response.body, "log level");
    return fields.result(LogRules{fields.text("level"), fields.text("before")});
}

Request revokeRequest(const QByteArray &id, std::optional<qint64> untilSeconds)
{
    Request request = operation("revoke");
    addParameter(request.target, "token", id);
    if (untilSeconds)
        addParameter(request.target, "until", QByteArray::number(*untilSeconds));
    return request;
}

base::Result<Revocation> readRevocation(const Response &response)
{
    MemberReader fields(response.body, "revocation");
    return fields.result(Revocation{fields.number("members"), fields.optionalTexts("not_reached"),
                                    fields.optionalFlag("on_disk"), fields.optionalText("detail")});
}

Request redisCommandsRequest()
{
    return {.target = "/version?redis=true"};
}

base::Result<RedisCommands> readRedisCommands(const Response &response)
{
    MemberReader fields(response.body, "version");
    return fields.result(RedisCommands{fields.texts("redis_commands"),
                                       fields.optionalTexts("missing_redis_subcommands")});
}

Request revokedTokensRequest()
{
    return {.target = "/v1/revoked-tokens", .responseBytesMax = kListResponseMax};
}

base::Result<std::map<QByteArray, qint64>> readRevokedTokens(const Response &response)
{
    MemberReader fields(response.body, "revoked tokens");
    std::map<QByteArray, qint64> tokens;
    for (MemberReader &token : fields.objects("tokens"))
        tokens[token.text("id")] = token.timestamp("expires_at") / 1000;
    return fields.result(tokens);
}

} // namespace dynakv::client

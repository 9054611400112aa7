// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/text/report_readers.h"

#include "shared/base/limits.h"
#include "shared/text/member_reader.h"

#include <algorithm>

namespace dynakv::text {
namespace {

using base::api::BusyRow;
using base::api::ClusterStatus;
using base::api::MemberStatus;
using base::api::PlacementStatus;

MemberStatus memberStatusIn(MemberReader &reader)
{
    MemberStatus member;
    member.id = reader.text("id");
    member.address = reader.text("address");
    member.clusterAddress = reader.text("cluster_address");
    member.state = reader.text("state");
    member.sinceMs = reader.timestamp("since");
    member.isSelf = reader.optionalFlag("self");
    member.version = reader.optionalText("version");
    member.knownLevel = reader.number("known_level");
    member.keys = reader.optionalNumber("keys");
    member.bytes = reader.optionalNumber("bytes");
    member.rttMs = reader.optionalReal("rtt_ms");
    member.memoryUsedPermille = reader.optionalNumber("memory_used_permille");
    member.diskUsedPermille = reader.optionalNumber("disk_used_permille");
    member.mayLack = reader.optionalFlag("may_lack");
    member.clockOffsetMs = reader.optionalReal("clock_offset_ms");
    member.replicationLagMs = reader.optionalNumber("replication_lag_ms");
    member.hintsPending = reader.optionalNumber("hints_pending");
    member.areHintsDropped = reader.optionalFlag("hints_dropped");
    member.partitionsEqual = reader.optionalNumber("partitions_equal");
    member.comparedMs = reader.optionalTimestamp("compared_at");
    member.holdsPurgeBack = reader.optionalFlag("holds_purge_back");
    member.partitions = reader.number("partitions");
    member.zone = reader.optionalText("zone");
    member.isGivingAway = reader.optionalFlag("giving_away");
    member.holdsMovesBack = reader.optionalFlag("holds_moves_back");
    member.requestsPerSecond = reader.optionalNumber("requests_per_second");
    member.meanLatencyUs = reader.optionalNumber("mean_latency_us").value_or(0);
    member.redisPort = reader.optionalNumber("redis_port").value_or(0);
    if (const auto valueBytes = reader.optionalNumber("memory_value_bytes")) {
        member.memory = {*valueBytes, reader.optionalNumber("memory_history_bytes").value_or(0),
                         reader.optionalNumber("memory_deleted_bytes").value_or(0)};
    }
    member.unreached = reader.optionalTexts("unreached");
    member.slow = reader.optionalTexts("slow");
    for (MemberReader &refusal : reader.optionalObjects("redis_refusals"))
        member.redisRefusals.push_back({refusal.text("kind"), refusal.number("count")});
    for (MemberReader &problem : reader.optionalObjects("problems"))
        member.problems.push_back({problem.text("code"), problem.text("detail")});
    return member;
}

PlacementStatus placementIn(MemberReader reader)
{
    PlacementStatus placement;
    placement.copies = reader.number("copies");
    placement.step = reader.number("step");
    placement.moving = reader.number("moving");
    placement.full = reader.number("full");
    placement.copiesUp = reader.number("copies_up");
    placement.keys = reader.number("keys");
    placement.bytes = reader.number("bytes");
    if (const auto maxBytes = reader.optionalNumber("capacity_max_bytes")) {
        placement.capacity = PlacementStatus::Capacity{
            reader.number("capacity_used_bytes"), *maxBytes, reader.optionalFlag("survives_loss")};
    }
    return placement;
}

double rateIn(MemberReader &reader, const char *name)
{
    return std::clamp(reader.optionalReal(name).value_or(0), 0.0, 1e12);
}

std::vector<BusyRow> busyRowsIn(std::vector<MemberReader> rows, bool hasKeys)
{
    std::vector<BusyRow> all;
    all.reserve(rows.size());
    for (MemberReader &row : rows) {
        all.push_back(
            {hasKeys ? row.textOrBytes("key", "key_b64") : QByteArray(),
             {row.text("address"), row.optionalText("token"), row.optionalText("token_name")},
             rateIn(row, "requests_per_second"),
             row.optionalFlag("estimated")});
    }
    return all;
}

} // namespace

base::Result<ClusterStatus> clusterStatusFromJson(QByteArrayView json)
{
    MemberReader reader(json, "cluster status");
    ClusterStatus status;
    status.clusterId = reader.text("cluster_id");
    status.nodeId = reader.text("node_id");
    status.timeMs = reader.timestamp("time");
    status.state = reader.text("state");
    status.detail = reader.optionalText("detail");
    status.takesWrites = reader.optionalFlag("takes_writes");
    status.featureLevel = reader.number("feature_level");
    status.valueBytesMax = reader.number("max_value_bytes");
    status.purgedUpToMs = reader.optionalTimestamp("purged_up_to");
    for (MemberReader &member : reader.objects("members"))
        status.members.push_back(memberStatusIn(member));
    if (std::ssize(status.members) > base::limits::kMembersMax)
        reader.fail("too many members");
    status.placement = placementIn(reader.object("placement"));
    if (reader.has("groups")) {
        auto &groups = status.groups.emplace();
        for (MemberReader &group : reader.objects("groups"))
            groups.append({group.texts("voters"), group.optionalText("incoming"),
                           group.optionalText("outgoing")});
        if (!groups.isEmpty() && groups.size() != base::api::kPartitions)
            reader.fail("there must be 256 groups");
    }
    for (MemberReader &cache : reader.optionalObjects("caches"))
        status.caches.append(
            {cache.textOrBytes("prefix", "prefix_b64"), cache.optionalFlag("only_expiring")});
    return reader.result(std::move(status));
}

base::Result<base::api::KeyUsage> keyUsageFromJson(QByteArrayView json)
{
    MemberReader reader(json, "usage");
    base::api::KeyUsage usage;
    usage.keys = reader.number("keys");
    usage.bytes = reader.number("bytes");
    usage.totalEstimate = reader.number("total_estimate");
    usage.next = reader.optionalText("next");
    for (MemberReader &folder : reader.objects("folders"))
        usage.folders.push_back({folder.textOrBytes("prefix", "prefix_b64"), folder.number("keys"),
                                 folder.number("bytes")});
    for (MemberReader &large : reader.objects("largest"))
        usage.largest.push_back({large.textOrBytes("key", "key_b64"), large.number("bytes")});
    for (MemberReader &kind : reader.optionalObjects("kinds"))
        usage.kinds[kind.text("name")] = {kind.number("keys"), kind.number("bytes")};
    for (MemberReader &expiry : reader.optionalObjects("expiries"))
        usage.expiries[expiry.text("name")] = {expiry.number("keys"), expiry.number("bytes")};
    return reader.result(std::move(usage));
}

base::Result<base::api::LoadReport> loadReportFromJson(QByteArrayView json)
{
    MemberReader reader(json, "load report");
    base::api::LoadReport report{.mayHideKeys = reader.optionalFlag("may_hide_keys")};
    for (MemberReader &load : reader.objects("protocols")) {
        report.protocols.push_back({load.text("protocol"), rateIn(load, "requests_per_second"),
                                    rateIn(load, "errors_per_second"), load.number("p50_us"),
                                    load.number("p99_us")});
    }
    report.keys = busyRowsIn(reader.objects("keys"), true);
    report.clients = busyRowsIn(reader.objects("clients"), false);
    return reader.result(std::move(report));
}

} // namespace dynakv::text

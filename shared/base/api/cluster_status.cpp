// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/cluster_status.h"

#include "shared/base/api/json_writer.h"

#include <algorithm>

namespace dynakv::base::api {
namespace {

void writeGroups(JsonWriter &json, const QList<GroupStatus> &groups)
{
    json.beginArray("groups");
    for (const GroupStatus &group : groups) {
        json.beginObject().texts("voters", group.voters);
        if (!group.incoming.isEmpty())
            json.text("incoming", group.incoming);
        if (!group.outgoing.isEmpty())
            json.text("outgoing", group.outgoing);
        json.endObject();
    }
    json.endArray();
}

void writeMember(JsonWriter &json, const MemberStatus &member)
{
    json.beginObject();
    json.text("id", member.id);
    json.text("address", member.address);
    json.text("cluster_address", member.clusterAddress);
    json.text("state", member.state);
    json.timestamp("since", member.sinceMs);
    json.flag("self", member.isSelf);
    if (!member.version.isEmpty())
        json.text("version", member.version);
    json.integer("known_level", member.knownLevel);
    if (member.keys)
        json.integer("keys", *member.keys);
    if (member.bytes)
        json.integer("bytes", *member.bytes);
    if (member.rttMs)
        json.number("rtt_ms", *member.rttMs);
    if (member.memoryUsedPermille)
        json.integer("memory_used_permille", *member.memoryUsedPermille);
    if (member.diskUsedPermille)
        json.integer("disk_used_permille", *member.diskUsedPermille);
    if (member.mayLack)
        json.flag("may_lack", true);
    if (member.clockOffsetMs)
        json.number("clock_offset_ms", *member.clockOffsetMs);
    if (member.replicationLagMs)
        json.integer("replication_lag_ms", *member.replicationLagMs);
    if (member.hintsPending)
        json.integer("hints_pending", *member.hintsPending);
    if (member.areHintsDropped)
        json.flag("hints_dropped", true);
    if (member.partitionsEqual)
        json.integer("partitions_equal", *member.partitionsEqual);
    if (member.comparedMs)
        json.timestamp("compared_at", *member.comparedMs);
    if (member.holdsPurgeBack)
        json.flag("holds_purge_back", true);
    json.integer("partitions", member.partitions);
    if (!member.zone.isEmpty())
        json.text("zone", member.zone);
    if (member.isGivingAway)
        json.flag("giving_away", true);
    if (member.holdsMovesBack)
        json.flag("holds_moves_back", true);
    if (member.requestsPerSecond) {
        json.integer("requests_per_second", *member.requestsPerSecond);
        json.integer("mean_latency_us", member.meanLatencyUs);
    }
    if (member.redisPort != 0)
        json.integer("redis_port", member.redisPort);
    if (!member.redisRefusals.empty()) {
        json.beginArray("redis_refusals");
        for (const auto &[kind, count] : member.redisRefusals)
            json.beginObject().text("kind", kind).integer("count", count).endObject();
        json.endArray();
    }
    if (member.memory) {
        json.integer("memory_value_bytes", member.memory->valueBytes);
        json.integer("memory_history_bytes", member.memory->historyBytes);
        json.integer("memory_deleted_bytes", member.memory->deletedBytes);
    }
    if (!member.unreached.isEmpty())
        json.texts("unreached", member.unreached);
    if (!member.slow.isEmpty())
        json.texts("slow", member.slow);
    if (!member.problems.empty()) {
        json.beginArray("problems");
        for (const MemberProblem &problem : member.problems)
            json.beginObject()
                .text("code", problem.code)
                .text("detail", problem.detail)
                .endObject();
        json.endArray();
    }
    json.endObject();
}

void writePlacement(JsonWriter &json, const PlacementStatus &placement)
{
    json.beginObject("placement");
    json.integer("copies", placement.copies).integer("copies_up", placement.copiesUp);
    json.integer("step", placement.step).integer("moving", placement.moving);
    json.integer("full", placement.full);
    json.integer("keys", placement.keys).integer("bytes", placement.bytes);
    if (const auto &capacity = placement.capacity) {
        json.integer("capacity_used_bytes", capacity->usedBytes);
        json.integer("capacity_max_bytes", capacity->maxBytes);
        json.flag("survives_loss", capacity->survivesLoss);
    }
    json.endObject();
}

} // namespace

bool MemberStatus::has(const char *code) const
{
    return std::ranges::count(problems, code, &MemberProblem::code) > 0;
}

bool ClusterStatus::isSpread() const
{
    const auto lacksSome = [](const MemberStatus &each) {
        return each.state != "left" && each.partitions < kPartitions &&
               (each.partitions > 0 || each.state == "alive" || each.state == "suspect");
    };
    const auto holders =
        std::ranges::count_if(members, [](auto &each) { return each.partitions > 0; });
    return placement.step > 0 &&
           (holders > placement.copies || std::ranges::any_of(members, lacksSome));
}

MemberStatus ClusterStatus::self() const
{
    const auto found = std::ranges::find_if(members, &MemberStatus::isSelf);
    return found == members.end() ? MemberStatus{} : *found;
}

std::vector<MemberProblem> problemsOf(const ClusterStatus &status)
{
    std::vector<MemberProblem> problems;
    for (const MemberStatus &member : status.members)
        problems.insert(problems.end(), member.problems.begin(), member.problems.end());
    return problems;
}

QByteArray levelText(const ClusterStatus &status)
{
    qint64 highest = status.featureLevel;
    for (const MemberStatus &member : status.members)
        highest = std::max(highest, member.knownLevel);
    QByteArrayList older;
    for (const MemberStatus &member : status.members) {
        if (member.knownLevel < highest && member.state != "left")
            older += member.address;
    }
    return QByteArray::number(status.featureLevel) +
           (older.isEmpty()
                ? QByteArray()
                : "; for level " + QByteArray::number(highest) + ", upgrade " + older.join(", "));
}

QByteArray toJson(const ClusterStatus &status)
{
    JsonWriter json;
    json.beginObject();
    json.text("cluster_id", status.clusterId);
    json.text("node_id", status.nodeId);
    json.timestamp("time", status.timeMs);
    json.text("state", status.state);
    if (!status.detail.isEmpty())
        json.text("detail", status.detail);
    json.flag("takes_writes", status.takesWrites);
    json.integer("feature_level", status.featureLevel);
    json.integer("max_value_bytes", status.valueBytesMax);
    json.beginArray("members");
    for (const MemberStatus &member : status.members)
        writeMember(json, member);
    json.endArray();
    writePlacement(json, status.placement);
    if (status.groups)
        writeGroups(json, *status.groups);
    if (!status.caches.isEmpty()) {
        json.beginArray("caches");
        for (const Cache &cache : status.caches)
            writeCache(json, cache);
        json.endArray();
    }
    if (status.purgedUpToMs)
        json.timestamp("purged_up_to", *status.purgedUpToMs);
    return json.endObject().take();
}

} // namespace dynakv::base::api

// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/api/cluster_status.h"

#include "shared/base/api/json_reader.h"
#include "shared/base/api/timestamp.h"
#include "shared/base/limits.h"

#include <QDateTime>
#include <QJsonArray>

#include <algorithm>

namespace dynakv::base::api {
namespace {

void putText(QJsonObject &object, const char *name, const QByteArray &text)
{
    object.insert(QLatin1String(name), QString::fromUtf8(text));
}

/// Leaves an empty list out.
void putTexts(QJsonObject &object, const char *name, const QByteArrayList &texts)
{
    QJsonArray array;
    for (const QByteArray &text : texts)
        array.append(QString::fromUtf8(text));
    if (!array.isEmpty())
        object.insert(QLatin1String(name), array);
}

QByteArrayList textsOf(const QJsonValue &array)
{
    QByteArrayList texts;
    for (const auto &value : array.toArray())
        texts.append(value.toString().toUtf8());
    return texts;
}

QJsonArray groupsToJson(const QList<GroupStatus> &groups)
{
    QJsonArray array;
    for (const GroupStatus &group : groups) {
        QJsonObject object{{QLatin1String("voters"), QJsonArray()}};
        putTexts(object, "voters", group.voters);
        if (!group.incoming.isEmpty())
            putText(object, "incoming", group.incoming);
        if (!group.outgoing.isEmpty())
            putText(object, "outgoing", group.outgoing);
        array.append(object);
    }
    return array;
}

QList<GroupStatus> groupsFromJson(const QJsonArray &array)
{
    QList<GroupStatus> groups;
    for (const QJsonValue group : array)
        groups.append({textsOf(group[u"voters"]), group[u"incoming"].toString().toUtf8(),
                       group[u"outgoing"].toString().toUtf8()});
    return groups;
}

QJsonObject memberToJson(const MemberStatus &member)
{
    QJsonObject object;
    putText(object, "id", member.id);
    putText(object, "address", member.address);
    putText(object, "cluster_address", member.clusterAddress);
    putText(object, "state", member.state);
    putText(object, "since", toTimestamp(member.sinceMs));
    object.insert(QLatin1String("self"), member.isSelf);
    if (!member.version.isEmpty())
        putText(object, "version", member.version);
    if (member.keys)
        object.insert(QLatin1String("keys"), *member.keys);
    if (member.bytes)
        object.insert(QLatin1String("bytes"), *member.bytes);
    if (member.rttMs)
        object.insert(QLatin1String("rtt_ms"), *member.rttMs);
    if (member.memoryUsedPermille)
        object.insert(QLatin1String("memory_used_permille"), *member.memoryUsedPermille);
    if (member.diskUsedPermille)
        object.insert(QLatin1String("disk_used_permille"), *member.diskUsedPermille);
    if (member.mayLack)
        object.insert(QLatin1String("may_lack"), true);
    if (member.clockOffsetMs)
        object.insert(QLatin1String("clock_offset_ms"), *member.clockOffsetMs);
    if (member.replicationLagMs)
        object.insert(QLatin1String("replication_lag_ms"), *member.replicationLagMs);
    if (member.hintsPending)
        object.insert(QLatin1String("hints_pending"), *member.hintsPending);
    if (member.areHintsDropped)
        object.insert(QLatin1String("hints_dropped"), true);
    if (member.partitionsEqual)
        object.insert(QLatin1String("partitions_equal"), *member.partitionsEqual);
    if (member.comparedMs)
        putText(object, "compared_at", toTimestamp(*member.comparedMs));
    if (member.holdsPurgeBack)
        object.insert(QLatin1String("holds_purge_back"), true);
    object.insert(QLatin1String("partitions"), member.partitions);
    if (!member.zone.isEmpty())
        putText(object, "zone", member.zone);
    if (member.isGivingAway)
        object.insert(QLatin1String("giving_away"), true);
    if (member.holdsMovesBack)
        object.insert(QLatin1String("holds_moves_back"), true);
    if (member.requestsPerSecond) {
        object.insert(QLatin1String("requests_per_second"), *member.requestsPerSecond);
        object.insert(QLatin1String("mean_latency_us"), member.meanLatencyUs);
    }
    if (member.redisPort != 0)
        object.insert(QLatin1String("redis_port"), member.redisPort);
    if (member.memory) {
        object.insert(QLatin1String("memory_value_bytes"), member.memory->valueBytes);
        object.insert(QLatin1String("memory_history_bytes"), member.memory->historyBytes);
        object.insert(QLatin1String("memory_deleted_bytes"), member.memory->deletedBytes);
    }
    putTexts(object, "unreached", member.unreached);
    putTexts(object, "slow", member.slow);
    QJsonArray problems;
    for (const MemberProblem &problem : member.problems) {
        QJsonObject each;
        putText(each, "code", problem.code);
        putText(each, "detail", problem.detail);
        problems.append(each);
    }
    if (!problems.isEmpty())
        object.insert(QLatin1String("problems"), problems);
    return object;
}

Result<MemberStatus> memberFromJson(const QJsonObject &object)
{
    JsonReader reader(object, "cluster member");
    MemberStatus member;
    member.id = reader.text("id");
    member.address = reader.text("address");
    member.clusterAddress = reader.text("cluster_address");
    member.state = reader.text("state");
    member.sinceMs = reader.timestamp("since");
    member.isSelf = reader.optionalFlag("self");
    member.version = reader.optionalText("version");
    member.keys = reader.optionalInteger("keys");
    member.bytes = reader.optionalInteger("bytes");
    member.rttMs = reader.optionalNumber("rtt_ms");
    member.memoryUsedPermille = reader.optionalInteger("memory_used_permille");
    member.diskUsedPermille = reader.optionalInteger("disk_used_permille");
    member.mayLack = reader.optionalFlag("may_lack");
    member.clockOffsetMs = reader.optionalNumber("clock_offset_ms");
    member.replicationLagMs = reader.optionalInteger("replication_lag_ms");
    member.hintsPending = reader.optionalInteger("hints_pending");
    member.areHintsDropped = reader.optionalFlag("hints_dropped");
    member.partitionsEqual = reader.optionalInteger("partitions_equal");
    member.comparedMs = reader.optionalTimestamp("compared_at");
    member.holdsPurgeBack = reader.optionalFlag("holds_purge_back");
    member.partitions = reader.optionalInteger("partitions").value_or(0);
    member.zone = reader.optionalText("zone");
    member.isGivingAway = reader.optionalFlag("giving_away");
    member.holdsMovesBack = reader.optionalFlag("holds_moves_back");
    member.requestsPerSecond = reader.optionalInteger("requests_per_second");
    member.meanLatencyUs = reader.optionalInteger("mean_latency_us").value_or(0);
    member.redisPort = reader.optionalInteger("redis_port").value_or(0);
    if (const auto valueBytes = reader.optionalInteger("memory_value_bytes")) {
        member.memory = {*valueBytes, reader.optionalInteger("memory_history_bytes").value_or(0),
                         reader.optionalInteger("memory_deleted_bytes").value_or(0)};
    }
    member.unreached = textsOf(object.value(QLatin1String("unreached")));
    member.slow = textsOf(object.value(QLatin1String("slow")));
    for (const auto &value : object.value(QLatin1String("problems")).toArray()) {
        const QJsonObject each = value.toObject();
        JsonReader problem(each, "problem of a member");
        member.problems.push_back({problem.text("code"), problem.text("detail")});
        if (!problem.ok())
            return problem.error();
    }
    if (!reader.ok())
        return reader.error();
    return member;
}

QJsonObject placementToJson(const PlacementStatus &placement)
{
    QJsonObject object{
        {QLatin1String("copies"), placement.copies},      {QLatin1String("step"), placement.step},
        {QLatin1String("moving"), placement.moving},      {QLatin1String("full"), placement.full},
        {QLatin1String("copies_up"), placement.copiesUp}, {QLatin1String("keys"), placement.keys},
        {QLatin1String("bytes"), placement.bytes}};
    if (const auto &room = placement.room) {
        object.insert(QLatin1String("room_used_bytes"), room->usedBytes);
        object.insert(QLatin1String("room_max_bytes"), room->maxBytes);
        object.insert(QLatin1String("survives_loss"), room->survivesLoss);
    }
    return object;
}

Result<PlacementStatus> placementFromJson(const QJsonObject &object)
{
    JsonReader reader(object, "placement");
    PlacementStatus placement;
    placement.copies = reader.integer("copies");
    placement.step = reader.integer("step");
    placement.moving = reader.integer("moving");
    placement.full = reader.integer("full");
    placement.copiesUp = reader.integer("copies_up");
    placement.keys = reader.integer("keys");
    placement.bytes = reader.integer("bytes");
    if (const auto maxBytes = reader.optionalInteger("room_max_bytes")) {
        placement.room = PlacementStatus::Room{reader.integer("room_used_bytes"), *maxBytes,
                                               reader.optionalFlag("survives_loss")};
    }
    if (!reader.ok())
        return reader.error();
    return placement;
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

QJsonObject toJson(const ClusterStatus &status)
{
    QJsonArray members;
    for (const MemberStatus &member : status.members)
        members.append(memberToJson(member));
    QJsonObject object;
    putText(object, "cluster_id", status.clusterId);
    putText(object, "node_id", status.nodeId);
    putText(object, "time", toTimestamp(status.timeMs));
    putText(object, "state", status.state);
    if (!status.detail.isEmpty())
        putText(object, "detail", status.detail);
    object.insert(QLatin1String("takes_writes"), status.takesWrites);
    object.insert(QLatin1String("members"), members);
    object.insert(QLatin1String("placement"), placementToJson(status.placement));
    if (status.groups)
        object.insert(QLatin1String("groups"), groupsToJson(*status.groups));
    if (status.purgedUpToMs)
        putText(object, "purged_up_to", toTimestamp(*status.purgedUpToMs));
    return object;
}

Result<ClusterStatus> clusterStatusFromJson(const QJsonObject &object)
{
    JsonReader reader(object, "cluster status");
    ClusterStatus status;
    status.clusterId = reader.text("cluster_id");
    status.nodeId = reader.text("node_id");
    // A node of an earlier version does not say it.
    status.timeMs = reader.optionalTimestamp("time").value_or(QDateTime::currentMSecsSinceEpoch());
    status.state = reader.text("state");
    status.detail = reader.optionalText("detail");
    status.takesWrites = reader.optionalFlag("takes_writes");
    status.purgedUpToMs = reader.optionalTimestamp("purged_up_to");
    const QJsonArray members = reader.array("members");
    if (!reader.ok())
        return reader.error();
    if (const QJsonValue value = object.value(QLatin1String("placement")); !value.isUndefined()) {
        const auto placement = placementFromJson(value.toObject());
        if (!placement)
            return placement.error();
        status.placement = *placement;
    }
    if (const QJsonValue groups = object.value(QLatin1String("groups")); groups.isArray())
        status.groups = groupsFromJson(groups.toArray());
    if (status.groups && !status.groups->isEmpty() && status.groups->size() != kPartitions)
        return {ErrorCode::Invalid, "cluster status: there must be 256 groups"};
    if (members.size() > limits::kMembersMax)
        return {ErrorCode::Invalid, "cluster status: too many members"};
    status.members.reserve(static_cast<std::size_t>(members.size()));
    for (const auto &value : members) {
        auto member = memberFromJson(value.toObject());
        if (!member)
            return member.error();
        status.members.push_back(*std::move(member));
    }
    return status;
}

} // namespace dynakv::base::api

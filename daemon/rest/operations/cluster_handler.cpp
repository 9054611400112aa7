// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handlers.h"

#include "daemon/rest/handler_checks.h"
#include "daemon/rest/http_names.h"
#include "daemon/table/table.h"
#include "shared/base/api/cluster_status.h"
#include "shared/base/limits.h"

#include <algorithm>
#include <set>

namespace dynakv::rest {
namespace {

using core::OperatorOutcome;
using core::OperatorRequest;

QByteArrayList idsOf(const std::vector<core::NodeId> &members)
{
    QByteArrayList ids;
    for (const core::NodeId id : members)
        ids.append(core::toHex16(id));
    return ids;
}

base::api::MemberStatus toStatus(const core::MemberView &member)
{
    std::vector<base::api::MemberProblem> problems;
    for (const core::Problem &problem : member.problems)
        problems.push_back({core::toText(problem.kind), problem.text});
    return {core::toHex16(member.id),
            member.address,
            member.clusterAddress,
            core::toText(member.state),
            member.sinceMs,
            member.isSelf,
            member.programVersion,
            member.keys,
            member.bytes,
            member.rttMs,
            member.memoryUsedPermille,
            member.diskUsedPermille,
            member.mayLack,
            member.clockOffsetMs,
            member.pushLagMs,
            member.isSelf ? std::nullopt : std::optional(member.hintsPending),
            member.areHintsDropped,
            member.partitionsEqual,
            member.comparedMs == 0 ? std::nullopt : std::optional(member.comparedMs),
            member.holdsPurgeBack,
            std::move(problems),
            member.places,
            member.zone,
            member.isGivingAway,
            member.holdsMovesBack,
            member.requestsPerSecond,
            member.meanLatencyUs,
            idsOf(member.unreached),
            idsOf(member.slow),
            member.redisPort,
            member.memory,
            member.knownLevel,
            member.redisRefusals};
}

base::api::PlacementStatus toStatus(const core::PlacementView &view)
{
    base::api::PlacementStatus status{view.copies, static_cast<qint64>(view.step), view.moving,
                                      view.full, view.copiesUp};
    if (const auto &capacity = view.capacity)
        status.capacity = {capacity->usedBytes, capacity->maxBytes, capacity->survivesLoss};
    return status;
}

/// Estimates the keys and bytes of all partitions from those of the members that told theirs. The
/// result is too high during a move, because members have partitions that do not count for them.
void estimateTotals(base::api::ClusterStatus &status)
{
    double keys = 0;
    double bytes = 0;
    double partitions = 0;
    for (const base::api::MemberStatus &member : status.members) {
        const bool counts = status.isSpread() ? member.partitions > 0 : member.isSelf;
        if (!counts || !member.keys || !member.bytes)
            continue;
        keys += static_cast<double>(*member.keys);
        bytes += static_cast<double>(*member.bytes);
        partitions += static_cast<double>(member.partitions);
    }
    const double scale = partitions > 0 ? core::kPartitionCount / partitions : 1;
    // The numbers come from other nodes, so they need a limit.
    const auto scaled = [scale](double sum) {
        return qRound64(std::clamp(sum * scale, 0.0, 1e18));
    };
    status.placement.keys = scaled(keys);
    status.placement.bytes = scaled(bytes);
}

QList<base::api::GroupStatus> groupsOf(const core::Groups &groups)
{
    const auto idOf = [](core::NodeId id) { return id == 0 ? QByteArray() : core::toHex16(id); };
    QList<base::api::GroupStatus> list;
    for (const core::Group &group : groups)
        list.append({idsOf(group.voters), idOf(group.incoming), idOf(group.outgoing)});
    return list;
}

base::api::ClusterStatus toStatus(const core::ClusterView &view)
{
    base::api::ClusterStatus status;
    if (view.clusterId != 0)
        status.clusterId = core::toHex16(view.clusterId);
    status.nodeId = core::toHex16(view.self);
    status.state = readinessCode(view.readiness);
    if (view.readiness != core::Readiness::Ready)
        status.detail = readinessDetail(view);
    status.takesWrites = view.takesWrites();
    status.featureLevel = view.featureLevel;
    if (view.purgedUpToMs != 0)
        status.purgedUpToMs = view.purgedUpToMs;
    for (const core::MemberView &member : view.members)
        status.members.push_back(toStatus(member));
    status.placement = toStatus(view.placement);
    return status;
}

/// Returns \a request as work for the node thread. If it succeeds, \a describe writes
/// the members of the response.
template <typename Describe>
Pending<OperatorRequest> operate(OperatorRequest request, Describe describe)
{
    const auto toResponse = [describe](const OperatorOutcome &outcome) {
        switch (outcome.status) {
        case OperatorOutcome::Status::UnknownMember:
            return problemResponse(404, "no_such_member", outcome.detail);
        case OperatorOutcome::Status::Conflict:
            return problemResponse(409, "conflict", outcome.detail);
        case OperatorOutcome::Status::NotInTime:
            return unavailableResponse("not_handed_over", outcome.detail);
        case OperatorOutcome::Status::Done:
            break;
        }
        return jsonResponse([&](JsonWriter &json) { describe(json, outcome); });
    };
    return Pending<OperatorRequest>{request, toResponse};
}

void writeRule(JsonWriter &json, const core::HistoryRule &rule)
{
    json.bytes("prefix", rule.prefix).integer("keep", rule.keep);
}

HandlerResult setCache(const Query &query, bool isOn)
{
    const QByteArray prefix = query.value("prefix").value_or(QByteArray());
    if (prefix.isEmpty() || prefix.size() > core::kRulePrefixBytesMax)
        return problemResponse(400, "bad_parameter", "Name a 'prefix' of 1 to 255 bytes.");
    if (isOn && QByteArrayView("redis/").startsWith(prefix))
        return problemResponse(
            400, "bad_parameter",
            "This prefix also has the scripts and the settings of Redis clients. "
            "Name one database, such as redis/1/.");
    const auto isOnlyExpiring = query.flag("only_expiring");
    if (!isOnlyExpiring)
        return problemResponse(400, "bad_parameter", isOnlyExpiring.error().message);
    const core::CacheRule rule{.prefix = prefix, .isOn = isOn, .isOnlyExpiring = *isOnlyExpiring};
    return operate({.kind = OperatorRequest::Kind::Cache, .cache = rule},
                   [prefix, isOn](JsonWriter &json, const OperatorOutcome &) {
                       json.bytes("prefix", prefix).flag("cache", isOn);
                   });
}

} // namespace

base::api::ClusterStatus statusOf(const core::ClusterView &view, const ApiContext &context)
{
    base::api::ClusterStatus status = toStatus(view);
    status.timeMs = context.wallMs();
    status.valueBytesMax = context.settings.valueBytesMax;
    // The view is up to a second old. A client that has just written a key expects it here.
    const auto self = std::ranges::find(status.members, true, &base::api::MemberStatus::isSelf);
    if (self != status.members.end()) {
        self->keys = context.table.liveCount();
        self->bytes = context.table.byteCount();
    }
    estimateTotals(status);
    return status;
}

HandlerResult getMembership(const HttpRequest &, const Query &, const ApiContext &context)
{
    const auto view = context.coordinator.clusterView();
    std::set<QByteArray> addresses;
    for (const core::MemberView &member : view->members) {
        if (member.state == core::MemberState::Alive || member.state == core::MemberState::Suspect)
            addresses.insert(member.address);
    }
    JsonWriter json;
    json.beginArray();
    for (const QByteArray &address : addresses)
        json.text(address);
    return jsonResponse(json.endArray().take());
}

HandlerResult getCluster(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto wantsGroups = query.flag("placement");
    if (!wantsGroups)
        return problemResponse(400, "bad_parameter", wantsGroups.error().message);
    const auto view = context.coordinator.clusterView();
    base::api::ClusterStatus status = statusOf(*view, context);
    if (*wantsGroups)
        status.groups = groupsOf(view->placement.groups);
    for (const core::Cache &cache : view->caches) {
        if (request.rights->canMonitor || request.rights->mayRead(cache.prefix))
            status.caches += cache;
    }
    return jsonResponse(toJson(status));
}

HandlerResult postCopies(const HttpRequest &, const Query &query, const ApiContext &)
{
    const auto count = query.number("count", 0, core::kCopiesMin, base::limits::kMembersMax);
    if (!count || *count == 0)
        return problemResponse(400, "bad_parameter",
                               "Name the number of copies: ?count= and 2 to 1024.");
    const int copies = static_cast<int>(*count);
    return operate({.kind = OperatorRequest::Kind::Copies, .copies = copies},
                   [copies](JsonWriter &json, const OperatorOutcome &outcome) {
                       json.integer("copies", copies).integer("members", outcome.members);
                   });
}

HandlerResult getHistoryRules(const HttpRequest &, const Query &, const ApiContext &context)
{
    if (auto refused = refusedUntilCaughtUp(context))
        return *std::move(refused);
    const auto view = context.coordinator.clusterView();
    return jsonResponse([&view](JsonWriter &json) {
        json.beginArray("prefixes");
        for (const core::HistoryRule &rule : view->history) {
            writeRule(json.beginObject(), rule);
            json.endObject();
        }
        json.endArray();
    });
}

HandlerResult postHistoryRule(const HttpRequest &, const Query &query, const ApiContext &)
{
    const auto keep = query.number("keep", -1, 0, base::limits::kHistoryKeepMax);
    const auto prefix = query.value("prefix");
    if (!keep || *keep < 0 || !prefix || prefix->size() > base::limits::kHistoryPrefixBytesMax)
        return problemResponse(400, "bad_parameter",
                               "Name a 'prefix' of at most 255 bytes, and in 'keep' the number of "
                               "versions: 1 to 100, or 0 to turn the history off.");
    const core::HistoryRule rule{*prefix, static_cast<int>(*keep)};
    return operate({.kind = OperatorRequest::Kind::History, .history = rule},
                   [rule](JsonWriter &json, const OperatorOutcome &) { writeRule(json, rule); });
}

HandlerResult postCache(const HttpRequest &, const Query &query, const ApiContext &)
{
    return setCache(query, true);
}

HandlerResult deleteCache(const HttpRequest &, const Query &query, const ApiContext &)
{
    return setCache(query, false);
}

HandlerResult postForget(const HttpRequest &, const Query &query, const ApiContext &)
{
    const QByteArray member = query.value("member").value_or(QByteArray());
    const auto isForced = query.flag("force");
    if (!isForced)
        return problemResponse(400, "bad_parameter", isForced.error().message);
    OperatorRequest forget{.kind = OperatorRequest::Kind::Forget, .isForced = *isForced};
    if (member == "down") {
        return operate(forget, [](JsonWriter &json, const OperatorOutcome &outcome) {
            json.integer("members", outcome.members).text("detail", outcome.detail);
        });
    }
    const auto id = core::parseHex16(member);
    if (!id || *id == 0) {
        return problemResponse(
            400, "bad_parameter",
            "Name the member: ?member= and its id, 16 hex digits, as /v1/cluster "
            "lists it, or ?member=down for all that are down.");
    }
    forget.member = *id;
    return operate(forget, [id = *id](JsonWriter &json, const OperatorOutcome &outcome) {
        json.text("forgotten", core::toHex16(id)).text("detail", outcome.detail);
        if (outcome.contactMs)
            json.timestamp("last_contact", *outcome.contactMs);
        if (outcome.comparedMs) {
            json.timestamp("compared_at", *outcome.comparedMs);
            json.integer("partitions_equal", outcome.partitionsEqual);
        }
    });
}

HandlerResult postLeave(const HttpRequest &, const Query &query, const ApiContext &context)
{
    // The router compares it.
    if (!query.has("node")) {
        return problemResponse(400, "bad_parameter",
                               "Name the node that leaves: ?node= and its id, as /v1/cluster lists "
                               "it.");
    }
    const core::NodeId self = context.coordinator.clusterView()->self;
    auto leave = operate({OperatorRequest::Kind::Leave, 0}, [self](JsonWriter &json,
                                                                   const OperatorOutcome &outcome) {
        json.text("left", core::toHex16(self));
        json.integer("handed_to", outcome.members).text("detail", outcome.detail);
    });
    const auto toResponse = [others = leave.toResponse,
                             &node = context.coordinator](const OperatorOutcome &outcome) {
        const auto view = node.clusterView();
        const auto goesOn = [](const core::MemberView &each) {
            return each.isSelf && each.isGivingAway;
        };
        // A node that gives up is not ready until it has stopped giving its partitions away.
        const bool isMoving = outcome.status == OperatorOutcome::Status::NotInTime &&
                              view->readiness == core::Readiness::Ready &&
                              std::ranges::any_of(view->members, goesOn);
        return isMoving ? unavailableResponse("still_moving", outcome.detail) : others(outcome);
    };
    leave.toResponse = toResponse;
    return leave;
}

HandlerResult postRepair(const HttpRequest &, const Query &, const ApiContext &)
{
    return operate({OperatorRequest::Kind::Repair, 0},
                   [](JsonWriter &json, const OperatorOutcome &outcome) {
                       json.integer("comparing_with", outcome.members);
                   });
}

HandlerResult postRevoke(const HttpRequest &, const Query &query, const ApiContext &context)
{
    const auto id = core::parseHex16(query.value("token").value_or(QByteArray()));
    if (!id || *id == 0)
        return problemResponse(400, "bad_parameter",
                               "Name the token: ?token= and its id, 16 hex digits.");
    const qint64 latest = context.wallMs() / 1000 + base::limits::kTtlMsMax / 1000;
    const auto until = query.number("until", latest, 0, latest);
    if (!until)
        return problemResponse(400, "bad_parameter", until.error().message);
    const OperatorRequest revoke{OperatorRequest::Kind::Revoke, 0, {*id, *until}};
    return operate(revoke, [id = *id](JsonWriter &json, const OperatorOutcome &outcome) {
        json.text("revoked", core::toHex16(id)).integer("members", outcome.members);
        json.texts("not_reached", outcome.notReached).flag("on_disk", outcome.isOnDisk);
        json.text("detail", outcome.detail);
    });
}

HandlerResult getRevokedTokens(const HttpRequest &, const Query &, const ApiContext &context)
{
    const auto view = context.coordinator.clusterView();
    return jsonResponse([&view](JsonWriter &json) {
        json.beginArray("tokens");
        for (const core::RevokedToken &each : view->revokedTokens) {
            json.beginObject().text("id", core::toHex16(each.id));
            json.timestamp("expires_at", each.untilSeconds * 1000).endObject();
        }
        json.endArray();
    });
}

} // namespace dynakv::rest

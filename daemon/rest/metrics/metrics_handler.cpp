// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/metrics/metrics_text.h"
#include "daemon/rest/router.h"
#include "daemon/storage/file_keeper.h"
#include "daemon/table/table.h"
#include "shared/base/writes_beyond_limit.h"

/// Name, help text and source of every metric. Labels have few values, and clients choose none of
/// them. A series exists from the start, so that its first increase is visible.
namespace dynakv::rest {
namespace {

using Type = MetricsText::Type;
using core::MemberState;

constexpr std::array kMemberStates{MemberState::Joining, MemberState::Alive,   MemberState::Suspect,
                                   MemberState::Down,    MemberState::Leaving, MemberState::Left};
constexpr std::array kJobKinds{storage::StorageJob::Kind::Compaction,
                               storage::StorageJob::Kind::Healing};

double fromMs(double ms)
{
    return ms / 1000;
}

QByteArray statusText(int status)
{
    return status == 0 ? QByteArray("other") : QByteArray::number(status);
}

struct Endpoint
{
    QByteArray method;
    QByteArray path;
    std::size_t index;
};

/// Returns the routes, and one endpoint for all other requests.
std::vector<Endpoint> endpoints()
{
    std::vector<Endpoint> all;
    for (const Route &route : routes())
        all.push_back({toText(route.method).toByteArray(), route.path, endpointIndexOf(&route)});
    all.push_back({"other", "other", kNoEndpoint});
    return all;
}

void addRequests(MetricsText &text, const AllMetrics &metrics)
{
    const std::vector<Endpoint> all = endpoints();
    text.family("http_requests_total", Type::Counter,
                "Requests answered by a handler, by method (GET includes HEAD), route and status.");
    for (const Endpoint &endpoint : all) {
        for (const int status : EndpointMetrics::kStatuses) {
            const qint64 count = metrics.answers(endpoint.index, status);
            // 200 always has a sample. There are many other statuses, so they get one only when
            // they have occurred.
            if (count > 0 || status == 200) {
                text.sample({{"method", endpoint.method},
                             {"route", endpoint.path},
                             {"code", statusText(status)}},
                            count);
            }
        }
    }
    text.family("http_request_duration_seconds", Type::Histogram,
                "Time from the complete request to its answer, without the network.");
    for (const Endpoint &endpoint : all) {
        text.seconds({{"method", endpoint.method}, {"route", endpoint.path}},
                     metrics.tookUs(endpoint.index));
    }
    text.counter("http_slow_requests_total",
                 "Requests and Redis commands that took longer than slow-request-ms.",
                 metrics.of(&server::ConnectionMetrics::slowRequests));
    text.gauge("http_waiting_requests", "Requests that wait for the node's outcome now.",
               metrics.of(&HttpMetrics::waitingRequests));
}

void addWatches(MetricsText &text, const AllMetrics &metrics)
{
    text.gauge("watchers", "Clients that watch changes now.", metrics.of(&HttpMetrics::watchers));
    text.counter("watch_events_total", "Changes sent to watching clients.",
                 metrics.of(&HttpMetrics::watchEvents));
    text.counter("watch_resets_total",
                 "How often a watching client was told that it may have missed changes.",
                 metrics.of(&HttpMetrics::watchResets));
}

void addHttpFamilies(MetricsText &text, const AllMetrics &metrics)
{
    addRequests(text, metrics);
    addWatches(text, metrics);
    text.counter("writes_beyond_limit_total",
                 "Writes of REST and Redis clients that were refused because they pass a limit.",
                 base::WritesBeyondLimit::ofProcess().total());
    text.family("http_rejected_total", Type::Counter,
                "Requests that the HTTP server refused before any handler, by the answer's code.");
    for (std::size_t i = 0; i < server::ConnectionMetrics::kRefusals.size(); ++i)
        text.sample(
            {{"reason", server::ConnectionMetrics::kRefusals[i]}},
            metrics.sum([i](const auto &each) { return each.connections.refusals[i].value(); }));
    text.family("http_timeouts_total", Type::Counter, "Connections ended by a time-out, by phase.");
    for (std::size_t i = 0; i < server::kCutNames.size(); ++i)
        text.sample({{"phase", server::kCutNames[i]}}, metrics.sum([i](const auto &each) {
            return each.connections.cuts[i].value();
        }));
    text.counter("http_connections_accepted_total", "Connections of clients.",
                 metrics.of(&server::ConnectionMetrics::accepted));
    text.gauge("http_connections", "Connections of clients that are open now.",
               metrics.of(&server::ConnectionMetrics::open));
    text.counter("http_connection_limit_reached_total",
                 "How often the connection limit was reached.",
                 metrics.of(&server::ConnectionMetrics::atConnectionLimit));
    text.counter("http_descriptor_limit_reached_total",
                 "How often no further connection was accepted because too few descriptors were "
                 "left.",
                 metrics.of(&server::ConnectionMetrics::descriptorPauses));
    text.counter("http_accept_failures_total",
                 "Connections that the system refused, for example for lack of descriptors.",
                 metrics.of(&server::ConnectionMetrics::acceptFailures));
    text.counter("http_heads_total", "Whole and well-formed request heads.",
                 metrics.of(&server::ConnectionMetrics::heads));
    text.counter("http_backlog_pauses_total",
                 "How often nothing was read from a client because it did not read its answers.",
                 metrics.of(&server::ConnectionMetrics::backlogPauses));
    text.gauge("http_body_bytes", "Bytes of request bodies held now.",
               metrics.of(&server::ConnectionMetrics::bodyBytes));
    text.gauge("http_unsent_bytes", "Bytes of answers that clients have not taken yet.",
               metrics.of(&server::ConnectionMetrics::unsentBytes));
    text.counter("http_received_bytes_total", "Bytes received from clients.",
                 metrics.of(&server::ConnectionMetrics::bytesReceived));
    text.counter("http_sent_bytes_total", "Bytes of answers to clients.",
                 metrics.of(&server::ConnectionMetrics::bytesSent));
}

void addRedis(MetricsText &text, const RedisStats &stats, const AllMetrics &metrics)
{
    text.gauge("redis_clients", "Redis connections that may send commands now.", stats.clients);
    text.family("redis_commands_total", Type::Counter, "Commands of Redis clients, by name.");
    for (const auto &[name, calls] : stats.commands)
        text.sample({{"command", name}}, calls);
    text.family(
        "redis_command_duration_seconds", Type::Histogram,
        "Time that a command waits for its reply. A read of this node's table counts as 0.");
    text.seconds({}, metrics.redisUs());
    text.family("redis_unsupported_commands_total", Type::Counter,
                "Calls of commands that Redis has and DynaKV lacks, by name.");
    for (const auto &[kind, count] : stats.refusalsByKind) {
        if (kind == kind.toUpper())
            text.sample({{"command", kind.toLower()}}, count);
    }
    text.family("redis_refusals_total", Type::Counter,
                "Errors that Redis would not give, by their reason or by the missing command.");
    for (const auto &[kind, count] : stats.refusalsByKind)
        text.sample({{"kind", kind}}, count);
    text.family("redis_failures_total", Type::Counter,
                "Commands of Redis clients that the cluster refused, or whose outcome is unknown.");
    text.sample({{"outcome", "refused"}}, stats.refusals);
    text.sample({{"outcome", "unknown"}}, stats.unknownOutcomes);
}

void addTokens(MetricsText &text, const ApiContext &context)
{
    const auto tokens = context.tokens->inUse(context.wallMs() / 1000,
                                              context.coordinator.clusterView()->revokedTokens);
    const auto addSamples = [&](auto value) {
        for (const TokenUse::Token &token : tokens)
            text.sample({{"token", security::tokenIdText(token.id)}, {"name", token.name}},
                        qint64{token.*value});
    };
    text.family("token_expiry_timestamp_seconds", Type::Gauge,
                "When a token that clients of this node use expires, Unix time.");
    addSamples(&TokenUse::Token::untilSeconds);
    text.family("token_expiring", Type::Gauge,
                "1 if that is within 14 days, or within the last sixth of a shorter life.");
    addSamples(&TokenUse::Token::expiresSoon);
}

void addProcessFamilies(MetricsText &text, const ApiContext &context)
{
    text.family("build_info", Type::Gauge, "Always 1; the labels name the build.");
    text.sample({{"version", context.settings.programVersion}, {"qt", qVersion()}}, qint64{1});
    const ProcessStats stats = context.settings.process.stats();
    const auto add = [&text](const char *name, Type type, const char *help, const auto &value) {
        if (!value)
            return;
        text.foreignFamily(name, type, help);
        text.sample(*value);
    };
    add("process_resident_memory_bytes", Type::Gauge, "Resident memory.", stats.residentBytes);
    add("process_virtual_memory_bytes", Type::Gauge, "Virtual memory.", stats.virtualBytes);
    add("process_cpu_seconds_total", Type::Counter, "User and system CPU time.", stats.cpuSeconds);
    add("process_open_fds", Type::Gauge, "Open file descriptors.", stats.openDescriptors());
    add("process_max_fds", Type::Gauge, "How many there may be.", stats.descriptorsMax);
    add("process_start_time_seconds", Type::Gauge, "Start of the process, Unix time.",
        stats.startedSeconds);
}

void addTable(MetricsText &text, const ApiContext &context)
{
    const table::TableStats stats = context.table.stats();
    text.gauge("store_keys",
               "Keys with a value on this node, including expired ones that it still holds.",
               stats.keys());
    text.gauge("store_tombstones", "Deleted keys that are still remembered.", stats.tombstones);
    text.counter("store_purged_total", "Deleted keys and expired values that were purged.",
                 stats.purged);
    text.gauge("store_bytes", "Bytes of keys and values.", stats.bytes);
    text.gauge("store_memory_bytes", "Memory that the keys and values take.", stats.memoryBytes);
    const core::MemoryUse use = context.table.memoryUse();
    text.family("store_memory_part_bytes", Type::Gauge,
                "Its parts: values, history, and deleted or expired keys that wait for the purge.");
    text.sample({{"part", "values"}}, use.valueBytes);
    text.sample({{"part", "history"}}, use.historyBytes);
    text.sample({{"part", "deleted"}}, use.deletedBytes);
    text.gauge("store_memory_limit_bytes", "What they may take (max-memory); 0: no limit.",
               context.settings.process.memoryBytesMax);
}

void addFile(MetricsText &text, const ApiContext &context)
{
    const storage::FileStatus file = context.file.status();
    text.gauge("storage_file_bytes", "Size of storage.db.", file.fileBytes);
    text.gauge("storage_base_bytes", "Part of the file before the log.", file.baseBytes);
    text.gauge("storage_dead_bytes", "Estimated part of the file that a compaction would free.",
               file.deadBytes);
    text.gauge("storage_generation", "How often the file was rewritten; 0: there is no file.",
               static_cast<qint64>(file.generation));
}

void addCommits(MetricsText &text, const storage::StorageMetrics &metrics)
{
    text.family("storage_commits_total", Type::Counter, "Requested commits, by result.");
    text.sample({{"result", "done"}}, metrics.commits.value());
    text.sample({{"result", "no_space"}}, metrics.commitsNoSpace.value());
    text.sample({{"result", "failed"}}, metrics.commitsFailed.value());
    text.counter("storage_records_total", "Records applied to the table.", metrics.records.value());
    text.counter("storage_written_bytes_total", "Bytes appended to the log.",
                 metrics.bytesWritten.value());
    text.family("storage_sync_duration_seconds", Type::Histogram, "Duration of fsync.");
    text.seconds({}, metrics.syncUs.counts());
    text.counter("storage_sync_failures_total", "Failed syncs; each costs the file.",
                 metrics.syncsFailed.value());
    text.family("storage_commit_duration_seconds", Type::Histogram,
                "Duration of a group commit, its sync included.");
    text.seconds({}, metrics.commitUs.counts());
    text.family("storage_batch_commits", Type::Histogram, "Commits in one group commit.");
    text.histogram({}, metrics.batchCommits.counts(), 0, 12, 1);
}

void addJobs(MetricsText &text, const ApiContext &context)
{
    const storage::StorageMetrics &metrics = context.file.metrics();
    text.family("storage_jobs_total", Type::Counter,
                "Compactions and healings that ended, by result.");
    for (const auto kind : kJobKinds) {
        const auto &results = metrics.jobs.at(static_cast<std::size_t>(kind));
        text.sample({{"kind", toText(kind)}, {"result", "done"}}, results[0].value());
        text.sample({{"kind", toText(kind)}, {"result", "failed"}}, results[1].value());
    }
    const auto jobs = context.file.jobs();
    const bool isRunning =
        !jobs.empty() && jobs.front().state == storage::StorageJob::State::Running;
    text.gauge("storage_jobs_running", "Compactions and healings that are running now.",
               isRunning ? 1 : 0);
}

/// Returns the members for samples that are labelled with an address. If several members had the
/// same one, only the present one counts: two samples must not have the same labels.
std::vector<const core::MemberView *> membersByAddress(const core::ClusterView &view)
{
    std::vector<const core::MemberView *> members;
    for (const core::MemberView &member : view.members) {
        const bool isSuperseded = std::ranges::any_of(view.members, [&member](const auto &other) {
            return other.address == member.address && other.id != member.id &&
                   std::pair(other.state, other.id) < std::pair(member.state, member.id);
        });
        if (!isSuperseded)
            members.push_back(&member);
    }
    return members;
}

/// Writes a family with one sample for each other member whose \a value is known.
template <typename Value>
void perMember(MetricsText &text, const core::ClusterView &view, const QByteArray &name,
               const char *help, Value value)
{
    text.family(name, Type::Gauge, help);
    for (const core::MemberView *const member : membersByAddress(view)) {
        const auto known = std::invoke(value, *member);
        if (known && !member->isSelf && member->state != MemberState::Left)
            text.sample({{"member", member->address}}, *known);
    }
}

std::optional<double> secondsOf(const std::optional<qint64> &ms)
{
    return ms ? std::optional(fromMs(static_cast<double>(*ms))) : std::nullopt;
}

void addMembers(MetricsText &text, const core::ClusterView &view)
{
    using core::MemberView;
    text.gauge("ready", "1 while this node has joined, has caught up and is not stopping.",
               view.readiness == core::Readiness::Ready ? 1 : 0);
    text.gauge("behind", "1 while this node has no lease, and asks other members for its reads.",
               view.isBehind ? 1 : 0);
    text.gauge("takes_writes", "0 while this node refuses values or all writes.",
               view.takesWrites() ? 1 : 0);
    text.gauge("cluster_feature_level", "The feature level that this node has stored.",
               qint64{view.featureLevel});
    text.family("cluster_problems", Type::Gauge,
                "What needs attention, by code: on how many members, as this node sees them.");
    for (std::size_t i = 0; i < core::kProblemKinds; ++i) {
        const auto kind = static_cast<core::ProblemKind>(i);
        qint64 count = 0;
        for (const MemberView &member : view.members)
            count += std::ranges::count(member.problems, kind, &core::Problem::kind);
        text.sample({{"code", toText(kind)}}, count);
    }
    text.family("cluster_members", Type::Gauge, "Members by state, this node included.");
    for (const MemberState state : kMemberStates) {
        const auto count = std::ranges::count(view.members, state, &MemberView::state);
        text.sample({{"state", toText(state)}}, qint64{count});
    }
    perMember(text, view, "cluster_rtt_seconds", "Round trip to a member.",
              [](const MemberView &member) {
                  return member.rttMs ? std::optional(fromMs(*member.rttMs)) : std::nullopt;
              });
    perMember(text, view, "cluster_clock_offset_seconds", "A member's clock less this node's.",
              [](const MemberView &member) { return secondsOf(member.clockOffsetMs); });
    text.gauge("purge_watermark_seconds",
               "Unix time; what has been dead since then is purged. 0: nothing yet.",
               view.purgedUpToMs / 1000);
    text.family("purge_held_back", Type::Gauge, "1 for a member that purging waits for.");
    for (const MemberView *const member : membersByAddress(view))
        text.sample({{"member", member->address}}, qint64{member->holdsPurgeBack ? 1 : 0});
    text.counter("replication_refused_records_total",
                 "Records that a member sent though they had been purged here; each is one that "
                 "would have come back.",
                 view.counts.refusedRecords);
    text.gauge("cache_prefixes", "Prefixes that are declared as caches.",
               static_cast<qint64>(view.caches.size()));
    text.counter("cache_evicted_keys_total", "Keys of caches that this node deleted to make space.",
                 view.counts.evictedKeys);
    perMember(text, view, "replication_lag_seconds",
              "Age of the oldest record that was sent to a member and is not confirmed.",
              [](const MemberView &member) { return secondsOf(member.pushLagMs); });
    perMember(text, view, "replication_pending",
              "Number of records that were sent to a member and are not confirmed.",
              &MemberView::pushesPending);
    perMember(text, view, "hints_pending",
              "Keys written through this node while a member was away, to be sent to it.",
              [](const MemberView &member) { return std::optional(member.hintsPending); });
    perMember(text, view, "sync_partitions_equal",
              "256 minus the partitions that differed at the last comparison with a member.",
              &MemberView::partitionsEqual);
    perMember(text, view, "sync_last_timestamp_seconds", "When that was, Unix time.",
              [](const MemberView &member) {
                  return member.comparedMs == 0 ? std::nullopt : secondsOf(member.comparedMs);
              });
}

void addPlacement(MetricsText &text, const core::ClusterView &view)
{
    const core::PlacementView &placement = view.placement;
    const auto self = std::ranges::find(view.members, true, &core::MemberView::isSelf);
    text.gauge("placement_copies", "Wanted copies of each key. A member has at most one.",
               placement.copies);
    text.gauge("placement_copies_up", "Fewest copies of any key that this node reaches.",
               placement.copiesUp);
    text.gauge("placement_partitions", "Partitions of 256 that this node has.",
               self == view.members.end() ? 0 : self->places);
    text.gauge("placement_moving", "Partitions that are moving between members.", placement.moving);
    if (!placement.capacity)
        return;
    text.gauge("placement_memory_bytes", "Memory that one copy of all data takes.",
               placement.capacity->usedBytes);
    text.gauge("placement_memory_limit_bytes", "What it may take before a member is full.",
               placement.capacity->maxBytes);
    text.gauge("placement_survives_loss",
               "1 if the other members could take over the data of the largest one.",
               placement.capacity->survivesLoss ? 1 : 0);
}

void addTraffic(MetricsText &text, const core::TrafficCounts &traffic)
{
    text.family("cluster_messages_total", Type::Counter,
                "Messages between members, by kind and direction.");
    for (const core::MessageCount &message : traffic.messages) {
        text.sample({{"type", message.kind}, {"direction", "sent"}}, message.sent);
        text.sample({{"type", message.kind}, {"direction", "received"}}, message.received);
    }
    text.family("cluster_bytes_total", Type::Counter, "Bytes between members, by direction.");
    text.sample({{"direction", "sent"}}, traffic.bytesSent);
    text.sample({{"direction", "received"}}, traffic.bytesReceived);
    text.gauge("cluster_links", "Connections to members that are open now.", traffic.links);
    text.counter("cluster_link_overflows_total",
                 "How often records for a member were dropped, to be fetched by comparison.",
                 traffic.overflows);
    text.counter("cluster_link_faults_total", "Links ended because of a fault of the peer.",
                 traffic.faults);
    text.counter("cluster_dial_failures_total", "Failed connections to members.",
                 traffic.dialsFailed);
}

void addHints(MetricsText &text, const core::HintCounts &hints)
{
    text.counter("hints_replayed_total", "Keys whose record was sent to a member that was away.",
                 hints.replayed);
    text.counter("hints_dropped_total", "Keys that did not fit and are left to comparisons.",
                 hints.dropped);
}

void addSyncs(MetricsText &text, const core::SyncCounts &syncs)
{
    text.family("sync_rounds_total", Type::Counter,
                "Comparisons with a member that this node led, by result.");
    text.sample({{"result", "completed"}}, syncs.completed);
    text.sample({{"result", "failed"}}, syncs.failed);
    text.sample({{"result", "out_of_space"}}, syncs.outOfSpace);
    text.family("sync_records_total", Type::Counter,
                "Records repaired by comparisons, by direction.");
    text.sample({{"direction", "fetched"}}, syncs.fetched);
    text.sample({{"direction", "given"}}, syncs.pushed);
}

void addClusterFamilies(MetricsText &text, const core::ClusterView &view)
{
    addMembers(text, view);
    addPlacement(text, view);
    const core::ClusterCounts &counts = view.counts;
    text.family("writes_total", Type::Counter,
                "Writes that this node coordinated, by what became of them.");
    for (std::size_t i = 0; i < counts.writes.size(); ++i) {
        const auto status = static_cast<core::WriteOutcome::Status>(i);
        text.sample({{"outcome", toText(status)}}, counts.writes[i]);
    }
    text.counter("transaction_commits_total",
                 "Transactions with changes that this node coordinated.", counts.commits);
    text.counter("transaction_attempts_total",
                 "Attempts in which those transactions committed. Many can share one.",
                 counts.attempts);
    text.counter("transaction_conflicts_total",
                 "Times that a transaction waited or began again because of another request.",
                 counts.conflicts);
    text.gauge("snapshots", "Snapshots of which this node holds a view.", counts.views);
    text.gauge("snapshot_bytes", "Memory of the old records that those views keep.",
               counts.viewBytes);
    text.counter("transaction_settled_locks_total",
                 "Attempts whose locks this node ended, because their coordinator did not.",
                 counts.settledLocks);
    addHints(text, counts.hints);
    addSyncs(text, counts.syncs);
    addTraffic(text, counts.traffic);
    text.family("node_turn_duration_seconds", Type::Histogram,
                "How long the node thread was busy without a pause.");
    text.seconds({}, counts.turnUs);
    text.family("node_tick_late_seconds", Type::Histogram,
                "Delay of a 100 ms timer on the node thread.");
    text.seconds({}, counts.tickLateUs);
}

} // namespace

HandlerResult getMetrics(const HttpRequest &, const Query &, const ApiContext &context)
{
    MetricsText text;
    addProcessFamilies(text, context);
    addHttpFamilies(text, context.allMetrics);
    if (const RedisStats redis = context.settings.process.redisStats(); redis.port != 0)
        addRedis(text, redis, context.allMetrics);
    addTokens(text, context);
    addTable(text, context);
    addFile(text, context);
    addCommits(text, context.file.metrics());
    addJobs(text, context);
    addClusterFamilies(text, *context.coordinator.clusterView());
    return HttpResponse{200,
                        "text/plain; version=0.0.4; charset=utf-8",
                        text.take(),
                        {{"Cache-Control", "no-store"}}};
}

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handler_checks.h"

#include "daemon/core/data/request_memory.h"
#include "daemon/core/data/hybrid_clock.h"
#include "daemon/rest/http_names.h"
#include "shared/base/api/key_text.h"

#include <algorithm>
#include <array>

namespace dynakv::rest {
namespace {

struct ReadinessText
{
    const char *code;
    const char *detail;
};

const ReadinessText &textOf(core::Readiness readiness)
{
    static constexpr std::array texts{
        // In the order of core::Readiness.
        ReadinessText{"joining", "This node has not joined a cluster yet."},
        ReadinessText{"catching_up", "This node is still fetching what it lacks."},
        ReadinessText{"ready", "This node is ready."},
        ReadinessText{"leaving", "This node is leaving its cluster."},
        ReadinessText{"stopping", "This node is stopping."},
        ReadinessText{"left", "This node has left its cluster."}};
    return texts.at(static_cast<std::size_t>(readiness));
}

} // namespace

std::optional<HttpResponse> refusedBody(const HttpRequest &request)
{
    if (request.body.isEmpty())
        return std::nullopt;
    return problemResponse(400, "bad_body", "This takes its parameters from the address, no body.");
}

QByteArray allowedKeysText(const security::Rights &rights, bool isWrite)
{
    constexpr qsizetype shownMax = 8;
    std::vector<QByteArray> prefixes = rights.writePrefixes;
    if (!isWrite)
        prefixes.insert(prefixes.end(), rights.readPrefixes.begin(), rights.readPrefixes.end());
    const QByteArray verb = isWrite ? "changing" : "reading";
    if (prefixes.empty())
        return "The token does not allow " + verb + " keys.";
    QByteArrayList shown;
    for (const QByteArray &prefix : prefixes) {
        const QByteArray text =
            base::api::isPlainText(prefix) ? prefix : prefix.toPercentEncoding();
        if (shown.size() < shownMax && !shown.contains(text))
            shown += text;
    }
    return "The token allows " + verb + " only keys that begin with " + shown.join(" or ") + ".";
}

std::optional<Failure> historyFaultOf(const QByteArray &key, KeyUse use,
                                      const security::Rights &rights, const ApiContext &context)
{
    if (core::isHidden(key)) {
        const auto entry = core::HistoryEntry::fromRecordKey(key);
        if (use != KeyUse::Put || !entry ||
            !(entry->author.name.isEmpty() || security::isTokenName(entry->author.name)))
            return Failure{
                400, "bad_key",
                "Keys that begin with the byte 255 and 'dynakv/' belong to the history."};
        if (!rights.isUnlimited)
            return Failure{403, "forbidden", "Only an unlimited token can restore the history."};
        // The clock does not follow such a version, so it would stay ahead of all later writes.
        if (entry->version.clock > core::clockAt(context.wallMs() + base::limits::kEntryAheadMsMax))
            return Failure{400, "bad_key",
                           "The version of this history entry is more than 60 s in the future."};
    } else if (key.size() > base::limits::kHistoryKeyBytesMax &&
               (use == KeyUse::Put || use == KeyUse::Change) &&
               core::keepOf(context.coordinator.clusterView()->history, key) > 0) {
        return Failure{400, "bad_key",
                       "Where history is on, the name of a key has at most 950 bytes."};
    }
    return std::nullopt;
}

bool isCurrent(const ApiContext &context)
{
    const auto view = context.coordinator.clusterView();
    return view->lease.covers(view->placement.readable, context.coordinator.monoMs());
}

void markStale(HttpResponse &response, bool isStale)
{
    if (isStale)
        response.headers.emplace_back("DynaKV-Stale", "true");
}

bool missesChanges(const core::ClusterView &view)
{
    using Kind = core::ProblemKind;
    return view.isBehind && (view.ownProblem(Kind::DiskFull) || view.ownProblem(Kind::MemoryFull) ||
                             view.ownProblem(Kind::FileBroken));
}

std::optional<HttpResponse> refusedUntilCaughtUp(const ApiContext &context)
{
    const auto view = context.coordinator.clusterView();
    return view->isOutside() ? std::optional(notReadyResponse(*view)) : std::nullopt;
}

HandlerResult whenCurrent(const ApiContext &context, std::function<HandlerResult()> then)
{
    auto answer = [&context, then = std::move(then)](bool hasAll) -> HandlerResult {
        if (auto refused = refusedUntilCaughtUp(context))
            return *std::move(refused);
        return hasAll ? then() : behindResponse();
    };
    if (isCurrent(context))
        return answer(true);
    return Pending<core::WaitForWrites>{{}, std::move(answer)};
}

HandlerResult withMemory(Pending<core::WriteGroup> deletes, const ApiContext &context)
{
    const std::vector<core::WriteRequest> &writes = deletes.request.writes;
    const auto memory =
        std::make_shared<base::Reservation>(context.memory, writes.front().author.token);
    if (!memory->take(core::memoryOfDeletes(writes)))
        return unavailableResponse("overload",
                                   "Too many large requests are under way; nothing was changed.");
    deletes.toResponse = [memory, then = std::move(deletes.toResponse)](const auto &outcomes) {
        return then(outcomes);
    };
    return deletes;
}

HttpResponse notListedResponse(const core::ListingOutcome &outcome,
                               const core::ClusterView &cluster)
{
    if (cluster.readiness == core::Readiness::Ready)
        return unavailableResponse(
            cluster.placement.copiesUp == 0 ? "too_few_replicas" : "overload", outcome.detail);
    return unavailableResponse(readinessCode(cluster.readiness),
                               readinessDetail(cluster) + "; " + outcome.detail);
}

HttpResponse behindResponse()
{
    return unavailableResponse("catching_up",
                               "This node may lack recent writes; ask another node.");
}

HttpResponse notReadyResponse(const core::ClusterView &view, const JsonMembers &extra)
{
    // For example, a node with a full disk cannot catch up.
    const core::Problem *const refusal = view.writeRefusal();
    const QByteArray reason = refusal ? refusal->text + "; " : QByteArray();
    return unavailableResponse(readinessCode(view.readiness), reason + readinessDetail(view),
                               extra);
}

QByteArray readinessCode(core::Readiness readiness)
{
    return textOf(readiness).code;
}

QByteArray readinessDetail(const core::ClusterView &view)
{
    return view.detail.isEmpty() ? textOf(view.readiness).detail : view.detail;
}

std::optional<HttpResponse> refusedStream(const ApiContext &context)
{
    if (context.allMetrics.of(&HttpMetrics::watchers) >= context.settings.watchesMax) {
        return unavailableResponse(
            "overload", "This node serves " + QByteArray::number(context.settings.watchesMax) +
                            " watches already. Ask another node, or raise "
                            "--max-connections and the limit on open files.");
    }
    return std::nullopt;
}

} // namespace dynakv::rest

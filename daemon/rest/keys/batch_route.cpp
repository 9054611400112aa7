// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/handlers.h"
#include "daemon/rest/http_names.h"
#include "daemon/rest/keys/atomic_batch.h"
#include "daemon/rest/keys/batch.h"
#include "daemon/rest/keys/key_response.h"
#include "daemon/rest/keys/whole_values.h"
#include "daemon/rest/request_options.h"
#include "daemon/table/table.h"
#include "shared/base/limits.h"
#include "shared/base/text_decoder.h"
#include "shared/base/writes_beyond_limit.h"

#include <algorithm>
#include <memory>
#include <utility>

/// POST /v1/batch: checks the request, and runs its Batch line by line or as one transaction.
namespace dynakv::rest {
namespace {

constexpr const char *kBatchesUnderWay =
    "Too many large requests are under way; nothing was changed.";
constexpr const char *kLinesType = "application/x-ndjson";

std::optional<HttpResponse> refusedLines(const HttpRequest &request, const QByteArray &body)
{
    if (!request.hasBody)
        return lengthRequiredResponse();
    const QByteArray fault = encodingFault(request);
    if (bareType(request.contentType) != kLinesType || !fault.isEmpty()) {
        HttpResponse response = problemResponse(
            415, "unsupported_type",
            !fault.isEmpty() ? fault : "Send lines of JSON as application/x-ndjson.");
        response.headers.emplace_back("Accept", kLinesType);
        return response;
    }
    const qsizetype ends = body.count('\n');
    const qsizetype lines = body.isEmpty() || body.endsWith('\n') ? ends : ends + 1;
    if (lines <= base::limits::kBatchLinesMax)
        return std::nullopt;
    if (parseBatchLine(body.first(body.indexOf('\n')), 0).op != BatchLine::Op::Get)
        base::WritesBeyondLimit::ofProcess().add("a batch, because it has too many lines");
    return problemResponse(413, "too_many_lines",
                           "A batch has at most " +
                               QByteArray::number(base::limits::kBatchLinesMax) +
                               " lines; nothing was changed.");
}

KeyUse useOf(const BatchLine &line)
{
    using Op = BatchLine::Op;
    if (line.op == Op::Get || line.op == Op::Check || line.op == Op::Delete)
        return line.op == Op::Delete ? KeyUse::Delete : KeyUse::Read;
    return line.op == Op::Put && !line.ttlMs && line.expiresAtMs == 0 && !line.keepsExpiry
               ? KeyUse::Put
               : KeyUse::Change;
}

/// Returns \a line, with a fault if the client may not do it.
BatchLine checked(BatchLine line, bool isAtomic, const security::Rights &rights,
                  const ApiContext &context)
{
    const bool isRead = useOf(line) == KeyUse::Read;
    if (!line.fault && !isAtomic && line.op == BatchLine::Op::Check)
        line.fault = Failure{400, "bad_line", "A check needs '?atomic=true'."};
    if (!line.fault && isAtomic && line.atLeast)
        line.fault = Failure{400, "bad_line", "A transaction has no 'at_least'; use '?r=quorum'."};
    if (!line.fault && isAtomic && core::isHidden(line.key))
        line.fault = Failure{400, "bad_key", "A transaction cannot change the history."};
    if (!line.fault && !(isRead ? rights.mayRead(line.key) : rights.mayWrite(line.key)))
        line.fault = Failure{403, "forbidden", allowedKeysText(rights, !isRead)};
    if (!line.fault)
        line.fault = historyFaultOf(line.key, useOf(line), rights, context);
    return line;
}

/// Returns whether a line is forbidden.
bool addLines(Batch &batch, QByteArrayView body, bool isAtomic, const security::Rights &rights,
              const ApiContext &context)
{
    const qsizetype valueBytesMax = context.settings.valueBytesMax;
    bool isForbidden = false;
    while (!body.isEmpty()) {
        const qsizetype end = body.indexOf('\n');
        auto line = checked(parseBatchLine(end < 0 ? body : body.first(end), valueBytesMax),
                            isAtomic, rights, context);
        isForbidden |= line.fault && line.fault->status == 403;
        batch.add(std::move(line));
        body = end < 0 ? QByteArrayView() : body.sliced(end + 1);
    }
    return isForbidden;
}

HttpResponse linesResponse(const QByteArray &lines, bool isStale)
{
    HttpResponse response{200, kLinesType, lines, {{"Cache-Control", "no-store"}}};
    markStale(response, isStale);
    return response;
}

/// Call it once for each batch, with the \a outcomes of its writes.
void countTooLargeValue(const Batch &batch, const std::vector<core::WriteOutcome> &outcomes)
{
    if (batch.hasTooLargeValue(outcomes))
        base::WritesBeyondLimit::ofProcess().add(
            "a batch, because a value would exceed --max-value-bytes");
}

HttpResponse transactionTooLarge(const Batch &batch, const QByteArray &detail)
{
    if (batch.hasChanges())
        base::WritesBeyondLimit::ofProcess().add("a batch, because the transaction is too large");
    return problemResponse(413, "transaction_too_large", detail);
}

/// Returns the step after the gets: the writes of \a batch, or its response if it has no writes.
HandlerResult writesOf(const std::shared_ptr<Batch> &batch, const core::WriteRequest &options,
                       bool isStale, const ApiContext &context)
{
    if (!batch->hasWrites()) {
        countTooLargeValue(*batch, {});
        return linesResponse(batch->answer({}, core::Readiness::Ready), isStale);
    }
    return Pending<core::WriteGroup>{
        {batch->takeWrites(options, context.settings.valueBytesMax)},
        [batch, isStale, &coordinator = context.coordinator](const auto &outcomes) {
            // An overloaded node should not spend its time on the same error for each line.
            const auto isOverload = [](const core::WriteOutcome &each) {
                return each.status == core::WriteOutcome::Status::Overloaded;
            };
            if (std::ranges::all_of(outcomes, isOverload))
                return failureResponse(outcomes.front(), core::Readiness::Ready);
            countTooLargeValue(*batch, outcomes);
            HttpResponse response = linesResponse(
                batch->answer(outcomes, coordinator.clusterView()->readiness), isStale);
            if (const auto held = weakest(outcomes))
                addDurability(response, *held);
            return response;
        }};
}

/// Goes on with the \a outcomes of the gets, whose large collections are put together first.
HandlerResult afterReads(const std::shared_ptr<Batch> &batch, core::ReadGroup::Outcome outcomes,
                         const core::WriteRequest &options, const ApiContext &context)
{
    std::vector<core::Record> roots;
    std::vector<std::size_t> places;
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
        const auto &record = outcomes[i].record;
        if (!record || !becomesWhole(*record, context))
            continue;
        if (batch->memory()->take(core::shownBytesOf(*record))) {
            roots.push_back(*record);
            places.push_back(i);
        } else {
            outcomes[i] = core::refusalOf(core::ReadRequest(), base::Reservation::kRefusal);
        }
    }
    auto then = [batch, options, places, all = std::move(outcomes),
                 &context](std::vector<core::Record> whole) mutable {
        for (std::size_t i = 0; i < places.size(); ++i)
            all[places[i]].record = std::move(whole[i]);
        auto next = all.begin();
        batch->readAll([&next](const QByteArray &) { return *next++; }, context.wallMs());
        return writesOf(batch, options, std::ranges::any_of(all, &core::ReadOutcome::isStale),
                        context);
    };
    return withWholeValues(std::move(roots), {}, context, std::move(then));
}

HandlerResult runBatch(const std::shared_ptr<Batch> &batch, const core::ReadConcern &concern,
                       const core::WriteRequest &options, const ApiContext &context)
{
    const auto view = context.coordinator.clusterView();
    const qint64 monoMs = context.coordinator.monoMs();
    const auto asksOthers = [&](const QByteArray &key) {
        return !view->readsAlone(key, monoMs) || concern != core::ReadConcern{};
    };
    core::ReadGroup reads = batch->reads();
    const auto isTooOldHere = [&](const auto &least) {
        const auto record = context.table.find(reads.keys[least.first]);
        return !record || record->version < least.second;
    };
    const auto isLockedHere = [&](const QByteArray &key) {
        return !context.table.readLive(key, 0, [](auto) {});
    };
    const auto isRootHere = [&](const QByteArray &key) {
        return !context.table.rootTypeOf(key).isEmpty();
    };
    const bool readsElsewhere =
        (context.table.hasPages() && std::ranges::any_of(reads.keys, isRootHere)) ||
        std::ranges::any_of(reads.keys, asksOthers) ||
        (context.table.hasLocks() && std::ranges::any_of(reads.keys, isLockedHere)) ||
        std::ranges::any_of(reads.atLeast, isTooOldHere);
    if (!batch->reserveIn(context.memory))
        return unavailableResponse("overload", kBatchesUnderWay);
    if (readsElsewhere) {
        const auto then = [batch, options, &context](const core::ReadGroup::Outcome &outcomes) {
            return afterReads(batch, outcomes, options, context);
        };
        reads.concern = concern;
        reads.timeoutMs = options.timeoutMs;
        reads.memory = batch->memory();
        return Pending<core::ReadGroup>{std::move(reads), then};
    }
    const auto readHere = [&](const QByteArray &key) {
        if (!batch->memory()->take(context.table.valueBytesOf(key)))
            return core::refusalOf(core::ReadRequest(), base::Reservation::kRefusal);
        return core::ReadOutcome{.record = context.table.find(key)};
    };
    batch->readAll(readHere, context.wallMs());
    return writesOf(batch, options, false, context);
}

HttpResponse transactionResponse(Batch &batch, const core::TransactionOutcome &outcome,
                                 core::Readiness readiness)
{
    if (outcome.isBeyondLimit)
        return transactionTooLarge(batch, outcome.written.detail);
    if (outcome.written.status != core::WriteOutcome::Status::Done)
        return failureResponse(outcome.written, readiness);
    auto run = std::any_cast<AtomicBatch::Run>(outcome.reply);
    if (run.isTooLarge)
        return transactionTooLarge(
            batch,
            "the gets and merges of a transaction return at most 12 MiB of JSON, or 2 MiB of other "
            "values; nothing was changed");
    for (core::WriteOutcome &each : run.outcomes)
        each.tag = each.tag.transform([&](const auto &tag) { return outcome.finalTag(tag); });
    if (auto failed = batch.failure(run.outcomes)) {
        countTooLargeValue(batch, run.outcomes);
        return *std::move(failed);
    }
    const auto foundAt = [&](const QByteArray &key) {
        core::ReadOutcome read{.isSettled = true};
        if (const auto found = run.found.find(key); found != run.found.end()) {
            read.record = found->second;
            read.record->version = outcome.finalTag(read.record->version);
        }
        return read;
    };
    batch.readAll(foundAt, 0);
    for (core::WriteOutcome &each : run.outcomes)
        each.version = outcome.written.version;
    HttpResponse response = linesResponse(batch.answer(run.outcomes, readiness), false);
    if (outcome.written.version != core::Version{})
        addDurability(response, outcome.written);
    return response;
}

HandlerResult runTransaction(const std::shared_ptr<Batch> &batch, const core::ReadConcern &concern,
                             const core::WriteRequest &options, const ApiContext &context)
{
    if (auto failed = batch->failure({})) {
        countTooLargeValue(*batch, {});
        return *std::move(failed);
    }
    if (!batch->reserveIn(context.memory))
        return unavailableResponse("overload", kBatchesUnderWay);
    core::TransactionRequest request =
        batch->takeTransaction(options, context.settings.valueBytesMax);
    if (request.keys.empty() && request.likelyKeys.empty())
        return linesResponse({}, false);
    if (!batch->hasChanges())
        request.reads = concern;
    return Pending<core::TransactionRequest>{
        std::move(request), [batch, &coordinator = context.coordinator](const auto &outcome) {
            return transactionResponse(*batch, outcome, coordinator.clusterView()->readiness);
        }};
}

} // namespace

HandlerResult postBatch(const HttpRequest &request, const Query &query, const ApiContext &context)
{
    const auto concern = readConcernOf(query, context);
    if (!concern)
        return problemResponse(400, "bad_parameter", concern.error().message);
    const auto hasMeta = query.flag("meta");
    if (!hasMeta)
        return problemResponse(400, "bad_parameter", hasMeta.error().message);
    const auto isAtomic = query.flag("atomic");
    if (!isAtomic)
        return problemResponse(400, "bad_parameter", isAtomic.error().message);
    const QByteArray body = base::decodedText(request.body);
    if (auto refused = refusedLines(request, body))
        return *std::move(refused);
    core::WriteRequest options;
    if (auto refused = readWriteOptions(request, query, context, options))
        return *std::move(refused);
    const auto view = context.coordinator.clusterView();
    if (auto refused = view->hasStandIn ? std::nullopt : refusedUntilCaughtUp(context))
        return *std::move(refused);

    // The lines are a copy of the body.
    base::Reservation parsing(context.memory, request.rights->id);
    if (!parsing.take(body.size()))
        return unavailableResponse("overload", kBatchesUnderWay);
    const auto batch = std::make_shared<Batch>(request.rights->id, *hasMeta);
    const bool hasForbiddenLines = addLines(*batch, body, *isAtomic, *request.rights, context);
    parsing.count(0);
    if (*hasMeta && batch->hasChanges())
        return problemResponse(400, "bad_parameter",
                               "With 'meta', a batch has only gets; nothing was changed.");
    HandlerResult answer =
        (*isAtomic ? runTransaction : runBatch)(batch, *concern, options, context);
    answer.hasForbiddenLines = hasForbiddenLines;
    answer.batchKeys = batch->keys();
    answer.writesHistory = batch->writesHistory();
    return answer;
}

} // namespace dynakv::rest

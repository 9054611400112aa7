// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/rest/keys/whole_values.h"

#include "daemon/pages/parts.h"
#include "daemon/rest/handler_checks.h"
#include "daemon/rest/keys/key_response.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace dynakv::rest {
namespace {

struct Assembly
{
    std::vector<core::Record> records;
    PageSource source;
    const ApiContext &context;
    std::function<HandlerResult(std::vector<core::Record>)> then;
    std::size_t next = 0;
    qint64 bytes = 0;
};

HandlerResult assembleNext(const std::shared_ptr<Assembly> &all);

/// The pages have changed since the root was read. A transaction locks the key if that goes on.
HandlerResult assembleInTransaction(const std::shared_ptr<Assembly> &all)
{
    using Found = std::optional<core::Record>; // Nothing: a page is lost.
    const QByteArray key = all->records[all->next].key;
    const auto read = [key, &context = all->context](const core::TransactionInput &input) {
        const core::Record *const live = input.live(key);
        pages::PageSet pages(input);
        return core::TransactionResult{
            .reply = live == nullptr ? Found(core::Record{key, core::RecordKind::Tombstone})
                     : becomesWhole(*live, context) ? pages::wholeOf(*live, pages)
                                                    : Found(*live)};
    };
    const auto then = [all](const core::TransactionOutcome &outcome) -> HandlerResult {
        if (outcome.written.status != core::WriteOutcome::Status::Done)
            return failureResponse(outcome.written,
                                   all->context.coordinator.clusterView()->readiness);
        auto found = std::any_cast<Found>(outcome.reply);
        if (!found)
            return lostPageResponse();
        found->version = outcome.finalTag(found->version);
        all->records[all->next++] = *std::move(found);
        return assembleNext(all);
    };
    return Pending<core::TransactionRequest>{{.function = read,
                                              .likelyKeys = {key},
                                              .reads = core::ReadConcern{},
                                              .effort = core::Effort::Long},
                                             then};
}

HandlerResult assembleNext(const std::shared_ptr<Assembly> &all)
{
    std::vector<core::Record> &records = all->records;
    while (all->next < records.size() && !becomesWhole(records[all->next], all->context))
        ++all->next;
    if (all->next == records.size() || all->bytes > base::limits::kBatchBytesMax)
        return all->then(std::move(records));
    all->bytes += core::shownBytesOf(records[all->next]);
    core::ListingRequest request = pages::partRequest(records[all->next], std::nullopt);
    request.snapshot = all->source.snapshot;
    request.token = all->source.token;
    const auto then = [all](const core::ListingOutcome &outcome) -> HandlerResult {
        if (!outcome.page)
            return notListedOrEnded(outcome, all->context);
        if (outcome.page->values.empty())
            return all->source.snapshot ? lostPageResponse() : assembleInTransaction(all);
        core::Record &record = all->records[all->next++];
        record = pages::withJson(record, outcome.page->values.front().value);
        return assembleNext(all);
    };
    return Pending<core::ListingRequest>{std::move(request), then};
}

} // namespace

bool becomesWhole(const core::Record &record, const ApiContext &context)
{
    return core::isRoot(record) && core::shownBytesOf(record) <= context.settings.valueBytesMax;
}

HandlerResult withWholeValues(std::vector<core::Record> records, const PageSource &source,
                              const ApiContext &context,
                              std::function<HandlerResult(std::vector<core::Record>)> then)
{
    return assembleNext(
        std::make_shared<Assembly>(std::move(records), source, context, std::move(then)));
}

HandlerResult listWholeValues(core::ListingRequest listing, const ApiContext &context,
                              std::function<HandlerResult(const core::ListingOutcome &)> then)
{
    const PageSource source{listing.snapshot, listing.token};
    const auto listed = [source, &context,
                         then = std::move(then)](const core::ListingOutcome &outcome) {
        const auto isPaged = [&context](const core::Record &each) {
            return becomesWhole(each, context);
        };
        if (!outcome.page || std::ranges::none_of(outcome.page->values, isPaged))
            return then(outcome);
        const auto assembled = [then, whole = outcome](std::vector<core::Record> values) mutable {
            std::erase_if(values, [](const core::Record &each) {
                return each.kind != core::RecordKind::Value;
            });
            if (whole.page)
                whole.page->values = std::move(values);
            return then(whole);
        };
        return withWholeValues(outcome.page->values, source, context, assembled);
    };
    return Pending<core::ListingRequest>{std::move(listing), listed};
}

HttpResponse notListedOrEnded(const core::ListingOutcome &outcome, const ApiContext &context)
{
    return outcome.hasSnapshotEnded
               ? problemResponse(410, "snapshot_ended", outcome.detail)
               : notListedResponse(outcome, *context.coordinator.clusterView());
}

HttpResponse lostPageResponse()
{
    return problemResponse(409, "page_lost",
                           "A page of a large collection is lost on all members. Delete its key, "
                           "or restore it from a backup.");
}

} // namespace dynakv::rest

// SPDX-License-Identifier: GPL-3.0-or-later
#include "daemon/core/replication/transactions/snapshot_lister.h"

#include <algorithm>

namespace dynakv::core {
namespace {

constexpr int kFailuresBeforeLocks = 2;

/// Returns the keys of \a before that \a page lacks. Nothing: \a page shows another transaction.
std::optional<std::vector<QByteArray>> keysGone(const Listing &before, const ListedPage &page)
{
    std::map<QByteArray, Version> tags;
    for (const ListedKey &row : before.keys)
        tags[row.key] = row.version;
    const auto isNew = [&tags](const QByteArray &key, const Version &tag) {
        const auto old = tags.extract(key);
        return isOfTransaction(tag) && (!old || old.mapped() != tag);
    };
    // The values are read after the rows, and are what the client gets.
    const bool hasNew =
        page.values.empty()
            ? std::ranges::any_of(page.listing.keys,
                                  [&](const ListedKey &row) { return isNew(row.key, row.version); })
            : std::ranges::any_of(
                  page.values, [&](const Record &value) { return isNew(value.key, tagOf(value)); });
    if (hasNew)
        return std::nullopt;
    std::vector<QByteArray> gone;
    gone.reserve(tags.size());
    for (const auto &[key, tag] : tags)
        gone.push_back(key);
    return gone;
}

} // namespace

void SnapshotLister::list(const Job<ListingRequest> &request, const Turn &turn)
{
    listAgain({request, turn.now.monoMs + request.what.timeoutMs}, turn);
}

void SnapshotLister::listAgain(const Open &open, const Turn &turn)
{
    ListingRequest next = open.what;
    next.timeoutMs = static_cast<int>(open.deadlineMs - turn.now.monoMs);
    if (next.timeoutMs <= 0)
        return open.answer(refusalOf(next, "transactions have kept these keys busy; try again"),
                           turn);
    // The first page is only compared.
    next.hasValues &= open.before || next.locks != ListingRequest::Locks::Snapshot;
    const auto then = [this, open](ListingOutcome outcome, const Turn &) {
        m_sender.soon([this, open, outcome = std::move(outcome)](const Turn &later) {
            listed(open, outcome, later);
        });
    };
    m_lists.handle({next, then}, turn);
}

void SnapshotLister::listed(Open open, ListingOutcome outcome, const Turn &turn)
{
    if (!outcome.page)
        return open.answer(std::move(outcome), turn);
    ListedPage &page = *outcome.page;
    std::erase_if(page.locked, [&open](const QByteArray &key) { return open.held.contains(key); });
    if (open.what.locks == ListingRequest::Locks::Wait && !page.locked.empty()) {
        open.what.locks = ListingRequest::Locks::Ignore;
        return waitFor(open, outcome, turn);
    }
    if (open.what.locks != ListingRequest::Locks::Snapshot)
        return open.answer(std::move(outcome), turn);
    const auto before = std::exchange(open.before, page.listing);
    if (!before)
        return listAgain(open, turn);
    if (outcome.isStale || page.listing.hasMore)
        return open.answer(std::move(outcome), turn);
    auto gone = page.locked.empty() ? keysGone(*before, page) : std::nullopt;
    if (!gone)
        return tryAgain(std::move(open), std::move(outcome), turn);
    const auto then = [this, open, outcome](const ReadGroup::Outcome &read, const Turn &later) {
        // The record of a key that is gone tells who has deleted it, unless it has a new value or
        // is purged.
        const auto isPlain = [&later](const ReadOutcome &each) {
            const auto &record = each.record;
            return each.status == ReadOutcome::Status::Done && record &&
                   (record->kind == RecordKind::Value ? record->isExpired(later.wallMs())
                                                      : !isOfTransaction(tagOf(*record)));
        };
        if (std::ranges::all_of(read, isPlain))
            open.answer(outcome, later);
        else
            tryAgain(open, outcome, later);
    };
    m_sender.read({.keys = *std::move(gone),
                   .timeoutMs = static_cast<int>(open.deadlineMs - turn.now.monoMs),
                   .seesLocks = true},
                  then, turn);
}

void SnapshotLister::tryAgain(Open open, ListingOutcome outcome, const Turn &turn)
{
    const ListedPage &page = *outcome.page;
    std::set<QByteArray> keys{page.locked.begin(), page.locked.end()};
    for (const ListedKey &row : page.listing.keys)
        keys.insert(row.key);
    if (++open.failures == kFailuresBeforeLocks && open.held.empty() && !keys.empty())
        listUnderLocks(open, keys, turn);
    else if (!open.held.empty() && !page.locked.empty())
        open.answer(std::move(outcome), turn); // It must not wait for a lock while it holds one.
    else
        waitFor(open, outcome, turn);
}

/// Waits until the locks of the page are gone. If one of them stays, a snapshot goes on until its
/// time is up. Another page is then stale.
void SnapshotLister::waitFor(const Open &open, const ListingOutcome &outcome, const Turn &turn)
{
    const auto then = [this, open, last = outcome](const ReadGroup::Outcome &read,
                                                   const Turn &later) mutable {
        last.isStale |= std::ranges::any_of(read, [](const ReadOutcome &each) {
            return each.status != ReadOutcome::Status::Done || each.isStale;
        });
        if (!last.isStale)
            listAgain(open, later);
        else if (open.what.locks == ListingRequest::Locks::Snapshot)
            m_sender.afterPause([this, open](const Turn &next) { listAgain(open, next); });
        else
            open.answer(std::move(last), later);
    };
    m_sender.read({outcome.page->locked, {}, static_cast<int>(open.deadlineMs - turn.now.monoMs)},
                  then, turn);
}

void SnapshotLister::listUnderLocks(const Open &open, const std::set<QByteArray> &keys,
                                    const Turn &turn)
{
    const auto held = std::make_shared<std::set<QByteArray>>(keys);
    const auto task = [this, open, held](const auto &done, const Turn &now) {
        Open inner = open;
        inner.held = *held;
        inner.answer = [held, done](ListingOutcome outcome, const Turn &later) {
            const auto more = outcome.page ? outcome.page->locked : std::vector<QByteArray>();
            held->insert(more.begin(), more.end());
            done(std::move(outcome), more, later);
        };
        listAgain(inner, now);
    };
    const auto then = [this, open](TransactionOutcome outcome, const Turn &later) {
        if (outcome.written.status == WriteOutcome::Status::Done)
            open.answer(std::any_cast<ListingOutcome>(std::move(outcome.reply)), later);
        else // Below kJoinLevel, the keys may be too many or too large.
            m_sender.afterPause([this, open](const Turn &next) { listAgain(open, next); });
    };
    const auto timeoutMs = static_cast<int>(open.deadlineMs - turn.now.monoMs);
    m_transactions.add({{.keys = {keys.begin(), keys.end()}, .timeoutMs = timeoutMs}, then}, turn,
                       task);
}

} // namespace dynakv::core
